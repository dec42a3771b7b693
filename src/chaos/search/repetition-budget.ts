/** Keeps repetitions from taking the time of trials that a search must not leave out. Pure. */
import { deferred } from '../../base/deferred.ts';

export class RepetitionBudget {
  readonly #leftMs: () => number;
  readonly #isContested: () => boolean;
  /** What the repetitions have taken, or are expected to take, while the time was contested. */
  #spentMs = 0;
  #changed = deferred();

  /** `isContested`: such a trial waits, and will start once there is room. Call `review` when that may have changed. */
  constructor(leftMs: () => number, isContested: () => boolean) {
    this.#leftMs = leftMs;
    this.#isContested = isContested;
  }

  /**
   * Calls `repeat` at once if the repetitions then have at most half of the time, and leave `reservedMs`. Otherwise calls
   * it when the time is not contested.
   */
  async spend<T>(
    expectedMs: number,
    reservedMs: number,
    repeat: () => Promise<T>,
    tookMs: (done: T) => number,
  ): Promise<T> {
    const fits = () => expectedMs + Math.max(this.#spentMs + expectedMs, reservedMs) <= this.#leftMs();
    while (this.#isContested() && !fits()) await this.#changed.promise;
    if (!this.#isContested()) return repeat();
    this.#spentMs += expectedMs;
    const done = await repeat();
    this.#spentMs += tookMs(done) - expectedMs;
    return done;
  }

  review(): void {
    this.#changed.resolve();
    this.#changed = deferred();
  }
}
