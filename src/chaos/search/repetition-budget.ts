/**
 * Decides whether the repetition of a failed trial starts now, or waits for the priority trials: the essential trials
 * and sequences that a search must not leave out. Otherwise, one finding could use up the whole search. Pure.
 *
 * While priority trials are queued, a repetition starts only if the time that remains after it is at least
 * 1. the total time of the repetitions, including this one, so that repetitions get at most half of the time, and
 * 2. the time that the caller reserves.
 *
 * Example: 100 s remain, a sequence is queued, nothing is reserved, and each repetition takes 20 s.
 *
 *     repetition   total   remains after it   decision
 *     first        20 s    80 s               starts
 *     second       40 s    60 s               starts
 *     third        60 s    40 s               waits until no priority trial is queued
 *
 * If no priority trial is queued, a repetition delays none. It then starts at once, and is not added to the total.
 */
import { deferred } from '../../base/deferred.ts';

export class RepetitionBudget {
  readonly #leftMs: () => number;
  readonly #hasQueuedTrials: () => boolean;
  /** Time spent on repetitions while priority trials were queued. A running repetition counts with its estimate. */
  #spentMs = 0;
  #nextReview = deferred();

  /**
   * `leftMs` returns the time until the deadline of the search. `hasQueuedTrials` returns whether a priority trial is
   * queued, and will start as soon as a stack is free.
   */
  constructor(leftMs: () => number, hasQueuedTrials: () => boolean) {
    this.#leftMs = leftMs;
    this.#hasQueuedTrials = hasQueuedTrials;
  }

  /**
   * Calls `repeat` as soon as the budget allows, and resolves to its result. `expectedMs` is the estimated duration of
   * the repetition, and `tookMs` returns the actual one.
   */
  async spend<T>(
    expectedMs: number,
    reservedMs: number,
    repeat: () => Promise<T>,
    tookMs: (result: T) => number,
  ): Promise<T> {
    while (this.#hasQueuedTrials() && !this.#fits(expectedMs, reservedMs)) await this.#nextReview.promise;
    if (!this.#hasQueuedTrials()) return repeat();

    // Charge the estimate first, so that concurrent repetitions cannot spend the same time.
    this.#spentMs += expectedMs;
    const result = await repeat();
    this.#spentMs += tookMs(result) - expectedMs;
    return result;
  }

  /** Makes the waiting repetitions check the budget again. Call it whenever `hasQueuedTrials` may have changed. */
  review(): void {
    this.#nextReview.resolve();
    this.#nextReview = deferred();
  }

  #fits(expectedMs: number, reservedMs: number): boolean {
    const totalMs = this.#spentMs + expectedMs;
    return expectedMs + Math.max(totalMs, reservedMs) <= this.#leftMs();
  }
}
