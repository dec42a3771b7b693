/**
 * Counts how many ranges cover each of a set of keys. Adding a range, removing it and asking for a key each take logarithmic time (a Fenwick
 * tree of the differences between neighbours). Keys are strings with one character per byte.
 */
import { bisect } from '../../base/algorithms/bisect.ts';
export class KeyCover {
  readonly #keys: readonly string[];
  readonly #tree: Int32Array;

  constructor(keys: readonly string[]) {
    this.#keys = keys.toSorted();
    this.#tree = new Int32Array(keys.length + 1);
  }

  /** Adds the keys from `begin` up to but not including `end`, or all from `begin` on if that is null. `times` is -1 to take them back. */
  add(begin: string, end: string | null, times = 1): void {
    if (end !== null && end <= begin) return;
    this.#addFrom(begin, times);
    if (end !== null) this.#addFrom(end, -times);
  }

  /** The key must be one of the set. */
  covers(key: string): boolean {
    let count = 0;
    for (let at = this.#countBefore(key) + 1; at > 0; at -= at & -at) count += this.#tree[at] as number;
    return count > 0;
  }

  #addFrom(key: string, times: number): void {
    const tree = this.#tree;
    for (let at = this.#countBefore(key) + 1; at < tree.length; at += at & -at) tree[at] = (tree[at] as number) + times;
  }

  #countBefore(key: string): number {
    return bisect(0, this.#keys.length, (at) => (this.#keys[at] as string) < key);
  }
}
