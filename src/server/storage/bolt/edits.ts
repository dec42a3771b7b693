/**
 * The changes of a write transaction to one bucket. They are collected in order and applied in one pass over the tree, which may have to
 * wait for pages.
 *
 * Hot path: there is one call per put. The member's puts come in ascending order, and then each costs a comparison and three pushes
 * (bench/bolt.ts).
 */
import { compareBytes } from './bytes.ts';
import { BoltUsageError } from './errors.ts';

export class Edits {
  keys: Uint8Array[] = [];
  /** Null deletes the key. */
  values: (Uint8Array | null)[] = [];
  /** `bucketFlag` if the item is a bucket, else 0. */
  flags: number[] = [];
  #sorted = true;

  get count(): number {
    return this.keys.length;
  }

  add(key: Uint8Array, value: Uint8Array | null, flag: number): void {
    const last = this.keys.length - 1;
    const before = last < 0 ? undefined : this.keys[last];
    if (before !== undefined && this.#sorted) {
      const order = compareBytes(before, key);
      if (order === 0 && this.flags[last] === flag) {
        this.values[last] = value;
        return;
      }
      this.#sorted = order < 0;
    }
    this.keys.push(key);
    this.values.push(value);
    this.flags.push(flag);
  }

  /**
   * Sorts the edits by key. Of several edits of a key, only the last one is kept. Throws if a key is used both as a bucket and as a value.
   */
  sort(): void {
    if (this.#sorted) return;
    const { keys, values, flags } = this;
    const edits = keys.map((key, at) => ({ key, value: values[at] ?? null, flag: flags[at] ?? 0, at }));
    edits.sort((a, b) => compareBytes(a.key, b.key) || a.at - b.at);
    this.#clear();
    for (const { key, value, flag } of edits) {
      this.add(key, value, flag);
      if (!this.#sorted) throw new BoltUsageError(mistaken(key));
    }
  }

  /** Returns the index in [from, to] of the first edit whose key is not before `key`. The edits must be sorted. */
  lowerBound(key: Uint8Array, from: number, to: number): number {
    let low = from;
    let high = to;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (compareBytes(this.keys[middle] ?? noBytes, key) < 0) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  #clear(): void {
    this.keys = [];
    this.values = [];
    this.flags = [];
    this.#sorted = true;
  }
}

const noBytes = new Uint8Array(0);

/** Returns the error text for a key that is used both as a value and as a bucket. */
export function mistaken(key: Uint8Array): string {
  return `key ${Buffer.from(key).toString('hex')} is both a value and a bucket`;
}
