/**
 * Carries out compactions in the background, as etcd does: about a millisecond of work per turn, and a pause after each batch of deletions.
 */
import { Duration } from '../../../base/text/duration.ts';
import type { CompactionProgress } from '../../mvcc/compactor.ts';
import type { Environment } from '../ports.ts';
import { databaseSizes } from '../state/log-lines.ts';
import type { CurrentState } from '../state/state.ts';

/** etcd's default of --compaction-sleep-interval. */
const defaultRestMs = 10;

type CompactionEnvironment = Pick<Environment, 'clock' | 'logger' | 'metrics' | 'schedule' | 'failed'>;

interface Waiter {
  readonly revision: number;
  readonly startedMs: number;
  readonly isPhysical: boolean;
  readonly done: () => void;
  readonly fail: (error: Error) => void;
}

export class CompactionRunner {
  readonly #environment: CompactionEnvironment;
  readonly #restMs: number;
  readonly #states: CurrentState;
  /** In ascending order of their revisions. */
  readonly #waiting: Waiter[] = [];
  #running = false;
  #stopped = false;

  /** `restMs` is --compaction-sleep-interval; 0 means the default. */
  constructor(environment: CompactionEnvironment, restMs: number, states: CurrentState) {
    this.#environment = environment;
    this.#restMs = restMs === 0 ? defaultRestMs : restMs;
    this.#states = states;
  }

  /**
   * Resolves when the compaction to a revision is finished and durable, so that no crash brings old revisions back. Without `isPhysical`,
   * a snapshot that replaces the state ends the wait too. Rejects if the member stops before that, which need not be handled. The store
   * must know of the compaction.
   */
  finish(revision: number, isPhysical = false): Promise<void> {
    const finished = new Promise<void>((done, fail) => {
      this.#waiting.push({ revision, startedMs: this.#environment.clock.monotonicMs(), isPhysical, done, fail });
      this.#wake();
    });
    finished.catch(() => {});
    return finished;
  }

  /** Continues a compaction that an earlier run of the member did not finish. */
  resume(): void {
    const { compactRevision, finishedCompactRevision } = this.#states.current.store;
    if (compactRevision <= finishedCompactRevision) return;
    this.#environment.logger.info('resume scheduled compaction', { 'scheduled-compact-revision': compactRevision });
    void this.finish(compactRevision);
  }

  /** Called when the state was replaced. Compactions of the old one are over, but the new one may still have the old revisions. */
  replaced(): void {
    for (const waiter of this.#waiting.splice(0)) {
      if (waiter.isPhysical) this.#waiting.push(waiter);
      else waiter.done();
    }
    this.resume();
    if (this.#waiting.length > 0) this.#wake();
  }

  stop(): void {
    this.#stopped = true;
    for (const { fail } of this.#waiting.splice(0)) fail(stopped());
  }

  #wake(): void {
    if (this.#running || this.#stopped) return;
    this.#running = true;
    // The work never starts immediately, because an entry may be half applied.
    this.#environment.schedule(this.#step);
  }

  readonly #step = (): void => {
    if (this.#stopped) return;
    const progress = this.#advance();
    if (progress === null) return;
    if (progress === 'more') this.#environment.schedule(this.#step);
    else if (progress === 'pause') this.#environment.clock.after(this.#restMs, this.#step);
    else this.#running = false;
  };

  /** Does one step. Returns null if it can never continue. */
  #advance(): CompactionProgress | null {
    const { clock, metrics } = this.#environment;
    const begunMs = clock.monotonicMs();
    try {
      const progress = this.#states.current.store.compactionStep();
      metrics.maintenance.compactionPauseMs.observe(clock.monotonicMs() - begunMs);
      this.#states.current.markAgain();
      this.#report();
      return progress;
    } catch (error) {
      this.stop();
      this.#environment.failed(error instanceof Error ? error : new Error(String(error)));
      return null;
    }
  }

  #report(): void {
    const { store } = this.#states.current;
    while (this.#waiting[0] !== undefined && this.#waiting[0].revision <= store.finishedCompactRevision) {
      void this.#commit(this.#waiting.shift() as Waiter);
    }
  }

  /** Makes the end of a compaction durable, and then tells of it. */
  async #commit(waiter: Waiter): Promise<void> {
    const state = this.#states.current;
    const { index } = state.applied;
    const isReplaced = (): boolean => this.#states.current !== state;
    try {
      // What was written in the middle of an entry can be committed only with the whole of it.
      while (state.isChanging && state.applied.index === index && !isReplaced()) await this.#rest();
      if (!isReplaced()) await state.backend.commit();
    } catch (error) {
      if (this.#stopped || !isReplaced()) {
        waiter.fail(error instanceof Error ? error : new Error(String(error)));
        return;
      }
    }
    if (!isReplaced()) this.#logEnd(waiter);
    if (!isReplaced() || !waiter.isPhysical) waiter.done();
    else if (this.#stopped) waiter.fail(stopped());
    else {
      this.#waiting.unshift(waiter);
      this.#wake();
    }
  }

  #logEnd({ revision, startedMs }: Waiter): void {
    const { store, backend } = this.#states.current;
    const { clock, logger, metrics } = this.#environment;
    const tookMs = clock.monotonicMs() - startedMs;
    metrics.maintenance.compactionMs.observe(tookMs);
    metrics.maintenance.compacted(clock.now());
    const hash = store.compactionHashes.find(({ hashRevision }) => hashRevision === revision);
    logger.info('finished scheduled compaction', {
      'compact-revision': revision,
      took: Duration.fromMs(tookMs),
      ...(hash !== undefined && { hash: hash.hash }),
      ...databaseSizes(backend),
    });
    if (hash === undefined) logger.info('previous compaction was interrupted, skip storing compaction hash value');
    else {
      logger.info('storing new hash', {
        hash: hash.hash,
        revision: hash.hashRevision,
        'compact-revision': hash.compactRevision,
      });
    }
  }

  async #rest(): Promise<void> {
    await new Promise<void>((done) => this.#environment.clock.after(this.#restMs, done));
    if (this.#stopped) throw stopped();
  }
}

function stopped(): Error {
  return new Error('the member stops');
}
