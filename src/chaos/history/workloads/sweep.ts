/** Goes through items in the order of their times, while its caller moves forward in time. */
import { sortedPlaces } from '../sort-numbers.ts';

export class Sweep<T> {
  readonly #items: readonly T[];
  readonly #timeOf: (item: T) => number;
  #next = 0;

  constructor(items: readonly T[], timeOf: (item: T) => number) {
    this.#items = sortedBy(items, timeOf);
    this.#timeOf = timeOf;
  }

  /** Passes on the items before this time that it has not passed on yet. What happened at the same time may have overlapped. */
  before(ms: number, take: (item: T) => void): void {
    for (let item = this.#items[this.#next]; item !== undefined && this.#timeOf(item) < ms;) {
      take(item);
      item = this.#items[++this.#next];
    }
  }
}

/** Sorts in linear time. Items with equal times keep their order. */
export function sortedBy<T>(items: readonly T[], timeOf: (item: T) => number): T[] {
  return Array.from(sortedPlaces(new Float64Array(items.map(timeOf))), (place) => items[place] as T);
}
