/** Counts and finds the keys of ranges that exist, in logarithmic time (a Fenwick tree), however many keys were ever there. */
import type { KeySpan } from './key-range.ts';

export class LiveKeys {
  /** Row i has the count of the places from i - (lowest bit of i) up to i - 1. */
  readonly #counts: Int32Array;

  constructor(keys: number) {
    this.#counts = new Int32Array(keys + 1);
  }

  /** Adds 1 or -1 to the count of keys at a place. */
  add(place: number, difference: number): void {
    const counts = this.#counts;
    for (let row = place + 1; row < counts.length; row += row & -row)
      counts[row] = (counts[row] as number) + difference;
  }

  countIn({ first, end }: KeySpan): number {
    return this.#countBefore(end) - this.#countBefore(first);
  }

  /** Returns the places of the keys in a span, in ascending order. */
  placesIn(span: KeySpan): number[] {
    const before = this.#countBefore(span.first);
    return Array.from({ length: this.countIn(span) }, (_, at) => this.#placeAt(before + at));
  }

  /** Returns the place of a key that has `count` others before it. */
  #placeAt(count: number): number {
    let place = 0;
    let left = count;
    for (let width = 2 ** Math.floor(Math.log2(this.#counts.length)); width >= 1; width /= 2) {
      const next = this.#counts[place + width];
      if (next === undefined || next > left) continue;
      place += width;
      left -= next;
    }
    return place;
  }

  #countBefore(place: number): number {
    let count = 0;
    for (let row = place; row > 0; row -= row & -row) count += this.#counts[row] as number;
    return count;
  }
}
