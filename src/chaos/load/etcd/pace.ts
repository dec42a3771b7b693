/**
 * Decides when operations are due. The cluster does not influence that: a load that waits for answers would hide how
 * long they take.
 */

/** A kind of operation, with how many are started in a second. */
export interface Rate<Kind> {
  readonly kind: Kind;
  readonly perSecond: number;
}

export class Pace<Kind> {
  readonly #rates: readonly Rate<Kind>[];
  /** How many of each kind were due so far. */
  readonly #counts: number[];

  constructor(rates: readonly Rate<Kind>[]) {
    this.#rates = rates.filter(({ perSecond }) => perSecond > 0);
    this.#counts = this.#rates.map(() => 0);
  }

  /** Returns when the next operation is due, in milliseconds since the beginning. Infinity if there is none. */
  get nextMs(): number {
    return Math.min(...this.#rates.map((_, at) => this.#dueMs(at)));
  }

  /** Returns the next operation if it is due by now, or null. The order depends on the rates alone. */
  take(nowMs: number): Kind | null {
    const { nextMs } = this;
    if (nextMs > nowMs) return null;
    const at = this.#rates.findIndex((_, index) => this.#dueMs(index) === nextMs);
    const rate = this.#rates[at];
    if (rate === undefined) return null;
    this.#counts[at] = (this.#counts[at] ?? 0) + 1;
    return rate.kind;
  }

  #dueMs(at: number): number {
    return (((this.#counts[at] ?? 0) + 1) * 1000) / (this.#rates[at]?.perSecond ?? 0);
  }
}
