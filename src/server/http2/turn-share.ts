/**
 * The time that the input of a client may take in one turn of the event loop. Node reads up to 2 MiB from a socket at once, and they can
 * hold 100,000 requests. Whoever has used up the share stops between two of them, and continues when the others have had their turn.
 */
import type { Clock } from '../../base/ports.ts';

/** An ordinary request takes a few turns, so it waits for a few shares. */
export const defaultShareMs = 4;

export class TurnShare {
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  readonly #shareMs: number;
  /** When the share of this turn ends. Null until it begins. */
  #endMs: number | null = null;
  /** The longest waiting is the first. */
  readonly #waiting = new Set<() => void>();

  constructor(clock: Pick<Clock, 'monotonicMs'>, shareMs = defaultShareMs) {
    this.#shareMs = shareMs;
    this.#clock = clock;
  }

  /** Returns whether the share is used up. It begins with the first call in each turn. */
  isSpent(): boolean {
    const nowMs = this.#clock.monotonicMs();
    if (this.#endMs !== null) return nowMs >= this.#endMs;
    this.#endMs = nowMs + this.#shareMs;
    setImmediate(this.#renew);
    return false;
  }

  /** Calls back once when there is time again. `isSpent` must have returned true in this turn. */
  wait(callback: () => void): void {
    this.#waiting.add(callback);
  }

  readonly #renew = (): void => {
    this.#endMs = null;
    for (const callback of this.#waiting) {
      this.#waiting.delete(callback);
      callback();
      // A callback that has not looked at the clock has only asked for input, which must find the share unused.
      if (this.#endMs !== null && this.isSpent()) return;
    }
  };
}
