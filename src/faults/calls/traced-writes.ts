/** Accumulates the `CallWrites` of one call in one trace. Pure. */

import type { CallWrites, Unchecked, Write } from '../model/write.ts';
import type { CallLog } from '../protocols/write-reader.ts';

const uncheckedMax = 20;
const noResponse: Unchecked = { reason: 'outcome', what: 'a write without a response' };
export const traceOverflow: Unchecked = {
  reason: 'outcome',
  what: 'calls and writes beyond the limit of a trace',
  remedy: 'use a smaller action, or less background load',
};

/** How many more writes the calls of a trace may hold. */
export interface WriteBudget {
  remaining: number;
}

export class TracedWrites implements CallLog {
  readonly #budget: WriteBudget;
  readonly #executed: Write[] = [];
  readonly #committed: Write[] = [];
  /** By `what`, each with the number of its statements. */
  readonly #unchecked = new Map<string, { readonly entry: Unchecked; count: number }>();
  #flags: CallWrites = {};
  #awaitedOutcomes = 0;

  constructor(budget: WriteBudget) {
    this.#budget = budget;
  }

  add({ executed = [], committed = [], unchecked = [], ...flags }: CallWrites): void {
    // A call that ends one transaction and begins the next belongs to the first.
    this.#flags = { ...flags, ...this.#flags };
    for (const entry of unchecked) this.#addUnchecked(entry);
    for (const write of executed) this.#addWrite(this.#executed, write);
    for (const write of committed) this.#addWrite(this.#committed, write);
  }

  retract({ what }: Unchecked): void {
    const known = this.#unchecked.get(what);
    if (known !== undefined && --known.count === 0) this.#unchecked.delete(what);
  }

  awaitOutcome(): () => void {
    this.#awaitedOutcomes++;
    return () => {
      this.#awaitedOutcomes--;
    };
  }

  /** Empty lists are left out. */
  snapshot(): CallWrites {
    const unchecked = [
      ...[...this.#unchecked.values()].map(({ entry }) => entry),
      ...(this.#awaitedOutcomes > 0 ? [noResponse] : []),
    ];
    return {
      ...this.#flags,
      ...(this.#executed.length > 0 && { executed: [...this.#executed] }),
      ...(this.#committed.length > 0 && { committed: [...this.#committed] }),
      ...(unchecked.length > 0 && { unchecked }),
    };
  }

  #addWrite(writes: Write[], write: Write): void {
    if (this.#budget.remaining-- > 0) writes.push(write);
    else this.#addUnchecked(traceOverflow);
  }

  #addUnchecked(entry: Unchecked): void {
    const known = this.#unchecked.get(entry.what);
    if (known !== undefined) known.count++;
    else if (this.#unchecked.size < uncheckedMax) this.#unchecked.set(entry.what, { entry, count: 1 });
  }
}
