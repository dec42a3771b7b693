/**
 * Linearizable reads (Raft thesis §6.4): a read waits until this member has applied an index that a quorum confirmed to be current
 * after the read arrived. All reads that arrive while one round is under way share the next one.
 */
import type { Timer } from '../../../base/ports.ts';
import { type RpcError, rpcErrors } from '../../../etcd/grpc/status.ts';
import type { Environment } from '../ports.ts';
import type { RequestIds } from './request-id.ts';

type Done = (error: RpcError | null) => void;

export interface ReadBarrierPorts {
  /** The source of the rounds' contexts. No other member may use the same ones. */
  readonly requestIds: Pick<RequestIds, 'nextId'>;
  /** Asks Raft for a read index. The answer arrives through `confirmed` with the same context, or never. */
  requestReadIndex(context: Uint8Array): void;
  appliedIndex(): number;
}

/** A round without an answer is repeated after this time. The request may have been lost, or sent to a leader that is gone. */
export const retryIntervalMs = 500;
/** Beyond this many pending probes, the oldest counts as lost. */
const probesMax = 64;

interface Round {
  /** The contexts of all its questions. An answer to any of them releases all its reads. */
  readonly contexts: Buffer[];
  readonly waiters: Done[];
  readonly timer: Timer;
  readonly deadlineMs: number;
}

export class ReadBarrier {
  readonly #environment: Pick<Environment, 'clock' | 'metrics' | 'schedule'>;
  readonly #ports: ReadBarrierPorts;
  readonly #timeoutMs: number;
  #arrived: Done[] = [];
  /** The waiters that do not need their round's index to be applied. */
  readonly #quorumOnly = new WeakSet<Done>();
  #round: Round | null = null;
  #probes: { readonly context: Buffer; readonly confirmed: () => void }[] = [];
  /** Rounds that are confirmed, but whose index is not applied here yet. Their indexes never decrease. */
  #confirmedRounds: { readonly index: number; readonly waiters: readonly Done[] }[] = [];
  #scheduled = false;
  #stopped = false;

  /** A round without an answer after `timeoutMs` fails its reads with "request timed out". */
  constructor(
    environment: Pick<Environment, 'clock' | 'metrics' | 'schedule'>,
    timeoutMs: number,
    ports: ReadBarrierPorts,
  ) {
    this.#environment = environment;
    this.#timeoutMs = timeoutMs;
    this.#ports = ports;
  }

  wait(done: Done): void {
    if (this.#stopped) {
      done(rpcErrors.stopped);
      return;
    }
    this.#arrived.push(done);
    if (this.#round === null && !this.#scheduled) {
      this.#scheduled = true;
      this.#environment.schedule(this.#startScheduledRound);
    }
  }

  /** Like `wait`, but calls back as soon as the round is confirmed. */
  waitForQuorum(done: Done): void {
    this.#quorumOnly.add(done);
    this.wait(done);
  }

  /** See `ConsensusApi.probeQuorum`. */
  probe(confirmed: () => void): void {
    if (this.#stopped) return;
    const context = this.#newContext();
    if (this.#probes.push({ context, confirmed }) > probesMax) this.#probes.shift();
    this.#ports.requestReadIndex(context);
  }

  /** Returns whether the context belongs to a probe. Older probes are obsolete then. */
  #confirmProbe(context: Uint8Array): boolean {
    const at = this.#probes.findIndex((probe) => probe.context.equals(context));
    if (at < 0) return false;
    this.#probes.splice(0, at + 1)[at]?.confirmed();
    return true;
  }

  /** Handles a read index that Raft confirmed. Answers to rounds that are over only count as slow, if the next round has begun. */
  confirmed(context: Uint8Array | null, index: number): void {
    const round = this.#round;
    if (context === null || this.#confirmProbe(context) || round === null) return;
    if (!round.contexts.some((one) => one.equals(context))) {
      this.#environment.metrics.slowReadIndexes.inc();
      return;
    }
    this.#round = null;
    round.timer.cancel();
    if (index <= this.#ports.appliedIndex()) release(round.waiters, null);
    else {
      this.#confirmedRounds.push({ index, waiters: round.waiters.filter((done) => !this.#quorumOnly.has(done)) });
      release(
        round.waiters.filter((done) => this.#quorumOnly.has(done)),
        null,
      );
    }
    this.#startRound();
  }

  /** Releases the reads whose index is now applied. */
  applied(index: number): void {
    while (this.#confirmedRounds.length > 0) {
      const first = this.#confirmedRounds[0];
      if (first === undefined || first.index > index) return;
      this.#confirmedRounds.shift();
      release(first.waiters, null);
    }
  }

  /** Fails the current round when a new leader was elected, because the old one may have answered it. As with etcd, clients ask again. */
  leaderChanged(): void {
    this.#probes = [];
    if (this.#round !== null) this.#environment.metrics.readIndexesFailed.inc();
    this.#failRound(rpcErrors.leaderChanged);
  }

  stop(): void {
    this.#stopped = true;
    this.#probes = [];
    const round = this.#round;
    this.#round = null;
    round?.timer.cancel();
    const waiters = [
      ...(round?.waiters ?? []),
      ...this.#arrived,
      ...this.#confirmedRounds.flatMap(({ waiters }) => waiters),
    ];
    this.#arrived = [];
    this.#confirmedRounds = [];
    release(waiters, rpcErrors.stopped);
  }

  readonly #startScheduledRound = (): void => {
    this.#scheduled = false;
    this.#startRound();
  };

  #startRound(): void {
    if (this.#round !== null || this.#arrived.length === 0 || this.#stopped) return;
    const waiters = this.#arrived;
    this.#arrived = [];
    const { clock } = this.#environment;
    const timer = clock.every(retryIntervalMs, () => this.#retry());
    this.#round = { contexts: [], waiters, timer, deadlineMs: clock.monotonicMs() + this.#timeoutMs };
    this.#ask(this.#round);
  }

  /**
   * Asks for a read index, with a new context each time. With the old context, a real leader would take late answers to the heartbeats of an
   * earlier question for answers to this one, and to all questions before it, including those of other members (etcd-io/raft#392).
   */
  #ask({ contexts }: Round): void {
    const context = this.#newContext();
    contexts.push(context);
    this.#ports.requestReadIndex(context);
  }

  #newContext(): Buffer {
    const context = Buffer.allocUnsafe(8);
    context.writeBigUInt64BE(this.#ports.requestIds.nextId());
    return context;
  }

  #retry(): void {
    const round = this.#round;
    if (round === null) return;
    if (this.#environment.clock.monotonicMs() >= round.deadlineMs) {
      this.#environment.metrics.slowReadIndexes.inc();
      this.#failRound(rpcErrors.timeout);
      return;
    }
    this.#ask(round);
  }

  #failRound(error: RpcError): void {
    const round = this.#round;
    if (round === null) return;
    this.#round = null;
    round.timer.cancel();
    release(round.waiters, error);
    this.#startRound();
  }
}

function release(waiters: readonly Done[], error: RpcError | null): void {
  for (const done of waiters) done(error);
}
