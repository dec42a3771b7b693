/** Takes the attempts that faults excuse out of a probe's tally, for scenarios with `fair: true`. Pure. */

import type { ProbeLimits } from '../../scenario/scenario.ts';
import { backOffMaxMs } from '../faults/timeline.ts';
import { type Attempt, comebackMs, lateAnswer } from './probe-tally.ts';

/** A success this soon after a heal does not complete the recovery: other connections may still be broken. */
export const steadyMs = 1_000;

/** After a shorter outage of etcd, a client's back-off must fit into the probe's own limit. */
export const longOutageMs = 8_000;

/** gRPC multiplies its delay between reconnects by 1.6, with a jitter of 20%, so the last delay is up to 3/4 of the outage. */
export function grpcBackOffMs(outageMs: number): number {
  return outageMs < longOutageMs ? 0 : Math.min(0.75 * outageMs, backOffMaxMs);
}

/**
 * Takes out the attempts of one probe that faults excuse, and counts an outage that outlasts the faults from the heal.
 */
export class Excuse {
  readonly #limits: ProbeLimits;
  readonly #excusedUntilMs: () => number;
  /** The last heal after which the probe has come back, or has missed its limit. */
  #settledMs = Number.NEGATIVE_INFINITY;
  #backOffEndMs = Number.NEGATIVE_INFINITY;

  /** `excusedUntilMs` returns when a fault last excused the probe, or -Infinity if none has. */
  constructor(limits: ProbeLimits, excusedUntilMs: () => number) {
    this.#limits = limits;
    this.#excusedUntilMs = excusedUntilMs;
  }

  /** The limit of the current comeback counts from this moment, until which TCP may delay its retransmissions. */
  allowBackOff(endMs: number): void {
    this.#backOffEndMs = Math.max(this.#backOffEndMs, endMs);
  }

  /** Whether the probe has neither come back nor missed its limit since a fault last excused the probe. */
  get isOpen(): boolean {
    return this.#excusedUntilMs() > this.#settledMs;
  }

  /** Faults that were over at this moment excuse nothing any more. */
  expire(atMs = Number.NEGATIVE_INFINITY): void {
    if (atMs > this.#settledMs) this.#settle(atMs);
  }

  #settle(atMs: number): void {
    this.#settledMs = atMs;
    this.#backOffEndMs = Number.NEGATIVE_INFINITY;
  }

  /** Returns the attempt as it counts, or null if the attempt is excused. */
  weigh(attempt: Attempt): Attempt | null {
    const { askedMs, answeredMs, result } = attempt;
    const { outageMs, latency } = this.#limits;
    const healMs = this.#excusedUntilMs();
    if (healMs <= this.#settledMs) return attempt;
    const tookMs = answeredMs - askedMs;
    if (result.type === 'passed' && tookMs <= Math.min(latency?.ms ?? tookMs, outageMs ?? tookMs)) {
      if (askedMs >= healMs + steadyMs) this.#settle(healMs);
      return attempt;
    }
    const limitMs = outageMs ?? comebackMs;
    if (answeredMs - Math.max(healMs, this.#backOffEndMs) <= limitMs) return null;
    this.#settle(healMs);
    const failure = result.type === 'passed' ? lateAnswer(tookMs) : result;
    return { askedMs: healMs, answeredMs, result: failure, isOverdue: true, disruption: attempt.disruption ?? null };
  }
}
