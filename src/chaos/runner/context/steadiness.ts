/**
 * Decides when something that is tried again and again is up again: only after a steady stretch of successes. Until
 * then, its failures are one outage. Pure.
 *
 * Examples, with `x` for a failure and `.` for a success:
 *
 *   attempts                outages
 *   xxxxxx....              one, which ends at the first success
 *   x..x..x..x..x...        one, because a client that takes three members in turn is not up while one hangs
 *   xxxxxx...x....x...      three, because the later failures are stray ones
 */

/** A client that picks one of five members at random avoids a broken one this many times in a row in 1 of 800 tries. */
const steadyAttempts = 30;
/** Fewer stray failures stay separate outages. Each connection of a small pool may fail once after a fault. */
const straysMin = 5;
/** So many attempts reach each of five members that a client takes in turn. */
export const roundAttempts = 5;

/** Failures with successes between them. The counts are from the first failure to the last. */
export interface IntermittentFailures {
  readonly fromMs: number;
  readonly attempts: number;
  readonly failures: number;
}

export class Steadiness {
  /** Since the last failure, or since `restart`. */
  #successes = 0;
  /** How long those successes have taken together. */
  #successesMs = 0;
  /** The failures since the last success. */
  #unbroken: { readonly fromMs: number; readonly failures: number } | null = null;
  /** The failures since the last steady stretch, and the most of them that came in a row. */
  #recent: (IntermittentFailures & { readonly inARow: number }) | null = null;

  /** Whether a whole stretch has succeeded since the last failure and the last `restart`. */
  get isSteady(): boolean {
    return this.#successes >= steadyAttempts;
  }

  /** Whether no failure is pending, and attempts too slow for a whole stretch have succeeded for this long. */
  isFlawless(ms: number): boolean {
    return !this.isPending && this.hasWorkedFor(ms);
  }

  /** Whether the successes since the last failure have reached each member, and have taken this long. */
  hasWorkedFor(ms: number): boolean {
    return this.#successes >= roundAttempts && this.#successesMs >= ms;
  }

  /** Whether an attempt has failed, and no steady stretch has followed yet. */
  get isPending(): boolean {
    return this.#recent !== null;
  }

  /** Null unless the failures since the last steady stretch are one outage with successes in it. */
  get intermittent(): IntermittentFailures | null {
    if (this.#recent === null) return null;
    const { inARow, ...all } = this.#recent;
    // The longest series is an outage of its own, beside which fewer failures are stray ones.
    return all.failures >= straysMin && all.failures - inARow >= Math.min(straysMin, inARow) ? all : null;
  }

  /** The start of the outage that has not ended yet, or null. */
  get downSinceMs(): number | null {
    return (this.intermittent ?? this.#unbroken)?.fromMs ?? null;
  }

  succeed(tookMs: number): void {
    this.#successesMs = (this.#successes === 0 ? 0 : this.#successesMs) + tookMs;
    this.#unbroken = null;
    if (++this.#successes >= steadyAttempts) this.#recent = null;
  }

  /** `atMs` is the start of the attempt. */
  fail(atMs: number): void {
    this.#unbroken = { fromMs: this.#unbroken?.fromMs ?? atMs, failures: (this.#unbroken?.failures ?? 0) + 1 };
    const before = this.#recent;
    this.#recent = {
      fromMs: before?.fromMs ?? atMs,
      attempts: before === null ? 1 : before.attempts + this.#successes + 1,
      failures: (before?.failures ?? 0) + 1,
      inARow: Math.max(before?.inARow ?? 0, this.#unbroken.failures),
    };
    this.#successes = 0;
  }

  /** Ends the outage at an attempt that a fault excuses. */
  excuse(): void {
    this.#unbroken = null;
    this.#recent = null;
  }

  /** Begins a new count, as for another fault. Only an unbroken outage goes on. */
  restart(): void {
    const open = this.#unbroken;
    this.#recent = open && { ...open, attempts: open.failures, inARow: open.failures };
    this.#successes = 0;
  }
}

const ordinals = ['second', 'third', 'fourth', 'fifth', 'sixth', 'seventh', 'eighth', 'ninth', 'tenth'];
/** How far the mean distance between failures may be from a whole number that the text names. */
const roundingMax = 0.2;

/** Returns a clause such as "every third request failed", or "8 of 19 requests failed". */
export function failureRateText({ attempts, failures }: IntermittentFailures, noun: string): string {
  const distance = (attempts - 1) / (failures - 1);
  const ordinal = ordinals[Math.round(distance) - 2];
  const isRegular = ordinal !== undefined && Math.abs(distance - Math.round(distance)) <= roundingMax;
  return isRegular ? `every ${ordinal} ${noun} failed` : `${failures} of ${attempts} ${noun}s failed`;
}
