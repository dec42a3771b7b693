/**
 * The requests that this member has proposed, and whose clients wait. A client gets its answer when the entry is applied, or an error if
 * that takes too long (etcd server/etcdserver/server.go, parseProposeCtxErr).
 */
import type { Caller, CancelListener } from '../../../base/async/caller.ts';
import type { Timer } from '../../../base/ports.ts';
import { err, type Result } from '../../../base/result.ts';
import { type RpcError, rpcErrors } from '../../../etcd/grpc/status.ts';
import type { ApplyResponse } from '../../apply/response.ts';
import type { ConsensusApi, ProposalQueue } from '../consensus/api.ts';
import type { Environment } from '../ports.ts';

export type ProposalDone = (outcome: Result<ApplyResponse, RpcError>) => void;

/** Where proposals go, and the error for a proposal that Raft took but that was not applied in time. */
export interface ProposalPorts {
  readonly driver: ProposalQueue;
  readonly timeouts: ConsensusApi['timeouts'];
}

/** The interval between two checks for time-outs. A proposal may fail late by as much. */
const sweepIntervalMs = 250;

export class Proposals {
  readonly #environment: Pick<Environment, 'clock' | 'metrics'>;
  readonly #driver: ProposalQueue;
  readonly #timeouts: ConsensusApi['timeouts'];
  /** By the low 48 bits of the request id, in the order proposed. The oldest come first, so that a check can stop early. */
  readonly #waiting = new Map<number, Waiting>();
  /** Runs only while clients wait, so that an idle member sleeps. */
  #sweeper: Timer | null = null;
  #stopped = false;

  constructor(environment: Pick<Environment, 'clock' | 'metrics'>, { driver, timeouts }: ProposalPorts) {
    this.#environment = environment;
    this.#driver = driver;
    this.#timeouts = timeouts;
  }

  /** The number of proposals whose clients wait. */
  get pending(): number {
    return this.#waiting.size;
  }

  /**
   * Proposes an entry. `data` is its data, which contains the request id that `key` stands for. Without a caller, this member itself is
   * waiting.
   */
  propose(key: number, data: Uint8Array, done: ProposalDone, caller?: Caller): void {
    if (this.#stopped) {
      done(err(rpcErrors.stopped));
      return;
    }
    if (this.#driver.refusesProposals()) {
      this.#environment.metrics.proposalsFailed.inc();
      done(err(rpcErrors.proposalDropped));
      return;
    }
    const waiting = this.#wait(key, data, done);
    this.#driver.propose(data);
    caller?.tellOfCancel(waiting);
  }

  /** Does the same, but fails with `notLeader` unless this member leads. */
  proposeAsLeader(key: number, data: Uint8Array, done: ProposalDone): void {
    if (this.#stopped) done(err(rpcErrors.stopped));
    else if (this.#driver.proposeAsLeader(data)) this.#wait(key, data, done);
    else done(err(rpcErrors.notLeader));
  }

  #wait(key: number, data: Uint8Array, done: ProposalDone): Waiting {
    const waiting = new Waiting(this, key, data, this.#environment.clock.monotonicMs(), done);
    this.#waiting.set(key, waiting);
    this.#sweeper ??= this.#environment.clock.every(sweepIntervalMs, () => this.#sweep());
    return waiting;
  }

  /** Called when the client of a proposal has cancelled it or disconnected, or when its deadline has passed. */
  abandoned({ key, data, done }: Waiting): void {
    if (!this.#waiting.delete(key)) return;
    this.#driver.withdraw(data);
    this.#environment.metrics.proposalsFailed.inc();
    done(err(rpcErrors.canceled));
  }

  /** Returns whether a client of this member, or the member itself, waits for the entry. */
  isWaiting(key: number): boolean {
    return this.#waiting.has(key);
  }

  /** Passes on the outcome of an applied entry. */
  applied(key: number, outcome: Result<ApplyResponse, RpcError>): void {
    const waiting = this.#waiting.get(key);
    if (waiting === undefined) return;
    this.#waiting.delete(key);
    waiting.done(outcome);
  }

  stop(): void {
    this.#stopped = true;
    this.#stopSweeping();
    const all = [...this.#waiting.values()];
    this.#waiting.clear();
    for (const { done } of all) done(err(rpcErrors.stopped));
  }

  #stopSweeping(): void {
    this.#sweeper?.cancel();
    this.#sweeper = null;
  }

  #sweep(): void {
    if (this.#waiting.size === 0) {
      this.#stopSweeping();
      return;
    }
    const now = this.#environment.clock.monotonicMs();
    const late: Waiting[] = [];
    for (const [key, waiting] of this.#waiting) {
      if (now - waiting.startedMs < this.#timeouts.requestMs) break;
      this.#waiting.delete(key);
      late.push(waiting);
    }
    if (late.length === 0) return;
    const queued = this.#driver.dropQueued(new Set(late.map(({ data }) => data)));
    for (const { data, startedMs, done } of late) {
      this.#environment.metrics.proposalsFailed.inc();
      done(err(queued.has(data) ? rpcErrors.deadlineExceeded : this.#timeouts.error(startedMs)));
    }
  }
}

/** A proposal and the callback for its outcome. Hot path: there is one for each proposal. */
class Waiting implements CancelListener {
  readonly #proposals: Proposals;
  readonly key: number;
  readonly data: Uint8Array;
  readonly startedMs: number;
  readonly done: ProposalDone;

  constructor(proposals: Proposals, key: number, data: Uint8Array, startedMs: number, done: ProposalDone) {
    this.#proposals = proposals;
    this.key = key;
    this.data = data;
    this.startedMs = startedMs;
    this.done = done;
  }

  callCancelled(): void {
    this.#proposals.abandoned(this);
  }
}
