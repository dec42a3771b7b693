/**
 * The time that the input of a client may take in one turn of the event loop. Node reads up to 2 MiB from a socket at once, and they can
 * hold 100,000 requests. Whoever has used up the share stops between two of them, and continues when the others have had their turn.
 */
import type { Clock } from '../../base/ports.ts';

/** An ordinary request takes a few turns, so it waits for a few shares. */
export const shareMs = 4;

export class TurnShare {
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  /** When the share of this turn ends. Infinite until it begins. */
  #endMs = Number.POSITIVE_INFINITY;
  /** The longest waiting is the first. */
  readonly #waiting = new Set<() => void>();

  constructor(clock: Pick<Clock, 'monotonicMs'>) {
    this.#clock = clock;
  }

  /** Returns whether the share is used up. It begins with the first call in each turn. */
  isSpent(): boolean {
    const nowMs = this.#clock.monotonicMs();
    if (this.#endMs !== Number.POSITIVE_INFINITY) return nowMs >= this.#endMs;
    this.#endMs = nowMs + shareMs;
    setImmediate(this.#renew);
    return false;
  }

  /** Calls back once when there is time again. `isSpent` must have returned true in this turn. */
  wait(callback: () => void): void {
    this.#waiting.add(callback);
  }

  readonly #renew = (): void => {
    this.#endMs = Number.POSITIVE_INFINITY;
    for (const callback of this.#waiting) {
      if (this.isSpent()) return;
      this.#waiting.delete(callback);
      callback();
    }
  };
}
