/** Keeps repetitions from taking the time of trials that a search must not leave out. Pure. */
import { deferred } from '../../base/deferred.ts';

export class RepetitionBudget {
  readonly #leftMs: () => number;
  readonly #essentialMs: () => number;
  readonly #isContested: () => boolean;
  /** What the repetitions have taken, or are expected to take, while the time was contested. */
  #spentMs = 0;
  #changed = deferred();

  /**
   * `essentialMs`: the time that the waiting essential trials need. `isContested`: such a trial or an election sequence
   * waits, and will start once there is room. Call `review` when that may have changed.
   */
  constructor(leftMs: () => number, essentialMs: () => number, isContested: () => boolean) {
    this.#leftMs = leftMs;
    this.#essentialMs = essentialMs;
    this.#isContested = isContested;
  }

  /**
   * Calls `repeat` at once if the repetitions then have at most half of the time, and the rest is enough for the essential
   * trials. Otherwise calls it when the time is not contested.
   */
  async spend<T>(expectedMs: number, repeat: () => Promise<T>, tookMs: (done: T) => number): Promise<T> {
    const fits = () => expectedMs + Math.max(this.#spentMs + expectedMs, this.#essentialMs()) <= this.#leftMs();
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
