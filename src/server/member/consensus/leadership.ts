/**
 * Checks whether a member that believes it leads really does. It may be the last to learn of its successor: a leader that hears nobody
 * steps down only after up to two election time-outs, and after a pause of the process its timers are due before it reads the news
 * (etcd-io/etcd#15247).
 *
 * What counts is when a quorum last confirmed the leader. Any two quorums share a member, and that one votes for nobody else before it has
 * answered. The next leader is therefore elected after the question was asked, whatever time-outs, transfers or pauses there are.
 */

import { rpcErrors } from '../../../etcd/grpc/status.ts';
import { formatId } from '../../cluster/ids.ts';
import type { Environment } from '../ports.ts';
import type { ConsensusApi } from './api.ts';
import { electionTicks } from './raft-config.ts';

/** A confirmation that is in use is renewed this many ticks before it expires, so that nobody has to wait for the next one. */
const ticksAhead = 3;
/** Confirmations are renewed for this many election timeouts after their last use. A longer lease can afford a round trip. */
const inUseTimeouts = 3;

/**
 * leads: a quorum has confirmed this member. follows: this member knows that it does not lead, or that it was elected anew. unheard: no
 * quorum has answered in time.
 */
export type LeaderCheck = 'leads' | 'follows' | 'unheard';

/** Times in milliseconds. */
export interface LeadershipSettings {
  readonly heartbeatIntervalMs: number;
  readonly electionTimeoutMs: number;
}

/**
 * The part of consensus that is needed here. A linearizable read is answered when a quorum has confirmed the leader in a round that began
 * after the call.
 */
export type ConfirmedConsensus = Pick<
  ConsensusApi,
  'memberId' | 'leaderId' | 'isDeposed' | 'probeQuorum' | QuorumRound
>;

type QuorumRound = 'confirmLeader' | 'linearizableRead';

interface Waiter {
  /** A probe that began at this time or later ends the wait too. */
  readonly acceptsFromMs: number;
  readonly done: (check: LeaderCheck) => void;
}

export class Leadership {
  /**
   * How long a confirmation is valid: an election time-out, in whole ticks as etcd counts it. A new leader extends every lease by the same
   * time.
   */
  readonly #goodForMs: number;
  /** The age at which a confirmation that is in use is renewed. */
  readonly #replacedAtMs: number;
  readonly #environment: Pick<Environment, 'clock' | 'logger'>;
  readonly #consensus: ConfirmedConsensus;
  /** The start of the last confirmed round. No later leader was elected before this time. */
  #confirmedMs = Number.NEGATIVE_INFINITY;
  /** How long the last confirmed round took. */
  #roundMs = 0;
  /** The time of the last call of `confirm`. */
  #usedMs = Number.NEGATIVE_INFINITY;
  /** The callbacks that wait for a round. */
  readonly #waiting = new Set<Waiter>();

  constructor(
    environment: Pick<Environment, 'clock' | 'logger'>,
    settings: LeadershipSettings,
    consensus: ConfirmedConsensus,
  ) {
    const { heartbeatIntervalMs } = settings;
    this.#goodForMs = electionTicks(settings) * heartbeatIntervalMs;
    this.#replacedAtMs = this.#goodForMs - ticksAhead * heartbeatIntervalMs;
    this.#environment = environment;
    this.#consensus = consensus;
  }

  /** By how many milliseconds the last confirmation has expired, or 0 while it is valid. */
  get overdueMs(): number {
    return Math.max(0, this.#ageMs() - this.#goodForMs);
  }

  /** Renews the confirmation if it is in use and due. Called at each tick of Raft's clock, so probes overlap on slow links. */
  ticked(): void {
    if (this.#waiting.size > 0 && this.#consensus.isDeposed()) this.deposed();
    const isInUse = this.#nowMs() - this.#usedMs < inUseTimeouts * this.#goodForMs;
    if (isInUse && this.#ageMs() + this.#roundMs >= this.#replacedAtMs && this.#isBelieved()) this.#probe();
  }

  #probe(): void {
    const askedMs = this.#nowMs();
    this.#consensus.probeQuorum(() => {
      if (!this.#isBelieved()) return;
      this.#confirmed(askedMs);
      for (const waiter of [...this.#waiting])
        if (askedMs >= waiter.acceptsFromMs && this.#waiting.delete(waiter)) waiter.done('leads');
    });
  }

  /** Ends all waits. Their rounds would go to the next leader, which this member may be unable to reach. */
  deposed(): void {
    const waiting = [...this.#waiting];
    this.#waiting.clear();
    for (const { done } of waiting) done('follows');
  }

  /**
   * Calls back once: immediately if the last confirmation is valid, else after the first round that is valid for the time of
   * this call. The confirmation may be overdue by then.
   */
  confirm(done: (check: LeaderCheck) => void): void {
    this.#usedMs = this.#nowMs();
    const acceptsFromMs = this.#usedMs - this.#goodForMs;
    if (!this.#isBelieved()) done('follows');
    else if (this.#confirmedMs < acceptsFromMs) this.#ask('confirmLeader', { acceptsFromMs, done });
    else done('leads');
  }

  /**
   * Calls back once, after a round that begins now. If this member leads, it has then applied everything that any leader had committed before
   * the call.
   */
  confirmAnew(done: (check: LeaderCheck) => void): void {
    this.#ask('linearizableRead', { acceptsFromMs: Number.POSITIVE_INFINITY, done });
  }

  #ask(round: QuorumRound, waiter: Waiter): void {
    const consensus = this.#consensus;
    const { logger } = this.#environment;
    const askedMs = this.#nowMs();
    const { done } = waiter;
    this.#waiting.add(waiter);
    consensus[round]((error) => {
      if (!this.#waiting.delete(waiter)) return;
      if (error !== null) {
        logger.warn("Failed to check current member's leadership", { error: error.message });
        done(error === rpcErrors.leaderChanged ? 'follows' : 'unheard');
      } else if (!this.#isBelieved()) {
        logger.warn("Current member isn't a leader", {
          'local-member-id': formatId(consensus.memberId),
          'new-lead': formatId(consensus.leaderId()),
        });
        done('follows');
      } else {
        this.#confirmed(askedMs);
        done('leads');
      }
    });
  }

  #confirmed(askedMs: number): void {
    this.#confirmedMs = Math.max(this.#confirmedMs, askedMs);
    this.#roundMs = this.#ageMs();
  }

  #isBelieved(): boolean {
    return this.#consensus.leaderId() === this.#consensus.memberId;
  }

  #ageMs(): number {
    return this.#nowMs() - this.#confirmedMs;
  }

  #nowMs(): number {
    return this.#environment.clock.monotonicMs();
  }
}
