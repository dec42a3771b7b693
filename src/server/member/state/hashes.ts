/** The hashes that members compare (etcd server/storage/mvcc/hash.go): of the whole database, and of the keys up to a revision. */
import { err, ok, type Result } from '../../../base/result.ts';
import { type RpcError, rpcErrors } from '../../../etcd/grpc/status.ts';
import type { BackendHash, KvHashReport } from '../api.ts';
import type { Environment } from '../ports.ts';
import type { CurrentState } from './state.ts';

export class Hashes {
  readonly #environment: Pick<Environment, 'clock' | 'metrics' | 'schedule'>;
  readonly #states: CurrentState;
  #stopped = false;

  constructor(environment: Pick<Environment, 'clock' | 'metrics' | 'schedule'>, states: CurrentState) {
    this.#environment = environment;
    this.#states = states;
  }

  /** Hashes the database as it is now, in the background. */
  ofDatabase(done: (outcome: Result<BackendHash, RpcError>) => void): void {
    const { store, backend } = this.#states.current;
    const { revision } = store;
    backend.hash().then(
      (hash) => done(ok({ hash, revision })),
      () => done(err(rpcErrors.stopped)),
    );
  }

  /**
   * Hashes the keys up to a revision; 0 means the current one. It does one step per turn, and fails if a snapshot replaces the state
   * meanwhile.
   */
  ofKeys(revision: number, done: (outcome: Result<KvHashReport, RpcError>) => void): void {
    const { clock, metrics, schedule } = this.#environment;
    const state = this.#states.current;
    const job = state.store.beginHashKv(revision);
    if (!job.ok) {
      done(err(job.error === 'compacted' ? rpcErrors.compacted : rpcErrors.futureRevision));
      return;
    }
    const begunMs = clock.monotonicMs();
    const step = (): void => {
      if (this.#stopped || this.#states.current !== state) {
        job.value.cancel();
        done(err(rpcErrors.stopped));
        return;
      }
      const hashed = job.value.step();
      if (hashed === null) {
        schedule(step);
        return;
      }
      metrics.maintenance.hashRevisionSeconds.observe((clock.monotonicMs() - begunMs) / 1000);
      done(ok({ ...hashed, currentRevision: state.store.revision }));
    };
    step();
  }

  /** Gives up the hashes of keys that are in progress. */
  stop(): void {
    this.#stopped = true;
  }
}
