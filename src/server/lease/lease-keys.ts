/**
 * Records which keys are attached to which leases, in memory that the garbage collector does not scan. As strings, a million keys would
 * repeatedly delay other requests by 100 ms and more.
 */

import type { Work } from '../../base/async/work.ts';
import { latin1Of } from '../../base/text/byte-text.ts';
import { PageTree } from '../mvcc/page-tree.ts';

const numberBytes = 4;
const noKey = new Uint8Array(0);

export class LeaseKeys {
  /** The number of the lease to which a key is attached. */
  readonly #numberOf = new PageTree();
  /** The keys of each lease, next to each other: the lease's number, then the key. The values are unused. */
  readonly #sides = new PageTree();
  readonly #freeNumbers: number[] = [];
  #numbersUsed = 0;
  readonly #readings = new Set<Reading>();
  #scratch = new Uint8Array(256);

  /** The number of keys that have a lease. */
  get size(): number {
    return this.#numberOf.size;
  }

  /** Returns a number for a new lease, below 2^32. */
  open(): number {
    return this.#freeNumbers.pop() ?? this.#numbersUsed++;
  }

  /** Ends a lease. Its number becomes free, and its keys have no lease any more. */
  close(lease: number): void {
    for (let some = this.#some(lease, noKey); some.length > 0; some = this.#some(lease, noKey)) {
      for (const key of some) this.set(key, null);
    }
    this.#freeNumbers.push(lease);
  }

  /** Attaches a key to a lease, or to none. It is then detached from any other one. The bytes are copied. */
  set(key: Uint8Array, lease: number | null): void {
    const numbers = this.#numberOf;
    if (numbers.locate(key)) {
      const previous = numbers.valueAt(numbers.leaf, numbers.slot);
      if (previous === lease) return;
      numbers.removeLocated();
      if (this.#sides.locate(this.#side(previous, key))) this.#sides.removeLocated();
      for (const reading of this.#readings) if (reading.lease === previous) reading.left(key);
      if (lease !== null) numbers.locate(key);
    }
    if (lease === null) return;
    numbers.insertLocated(key, lease);
    const side = this.#side(lease, key);
    this.#sides.locate(side);
    this.#sides.insertLocated(side, 0);
    for (const reading of this.#readings) if (reading.lease === lease) reading.joined(key);
  }

  /** Passes on all keys that a lease has at the start, in no order, even if they change while this pauses. */
  *read(lease: number, take: (key: Uint8Array) => void): Work<void> {
    const reading = new Reading(lease);
    this.#readings.add(reading);
    try {
      for (;;) {
        const some = this.#some(lease, reading.end);
        const last = some.at(-1);
        if (last === undefined) break;
        for (const key of some) if (!reading.isNew(key)) take(key);
        reading.end = last;
        yield;
      }
    } finally {
      this.#readings.delete(reading);
    }
    for (const key of reading.gone) take(key);
  }

  /** Visits the keys of a lease in ascending order of their bytes, and pauses after each. They may leave the lease meanwhile. */
  *visit(lease: number, visit: (key: Uint8Array) => void): Work<void> {
    for (let some = this.#some(lease, noKey); some.length > 0; some = this.#some(lease, some.at(-1) ?? noKey)) {
      for (const key of some) {
        visit(key);
        yield;
      }
    }
  }

  /** Returns the first key of a lease that is not before `from`, or null. Valid until the next change. */
  next(lease: number, from: Uint8Array): Uint8Array | null {
    const side = firstNotBefore(this.#sides, this.#side(lease, from));
    return side === null || numberIn(side) !== lease ? null : side.subarray(numberBytes);
  }

  /** Does the same for the keys of all leases together. */
  nextOfAny(from: Uint8Array): Uint8Array | null {
    return firstNotBefore(this.#numberOf, from);
  }

  /** Returns copies of the next keys of a lease, at most those of one page. An empty list means that there are no more. */
  #some(lease: number, after: Uint8Array): Uint8Array[] {
    const sides = this.#sides;
    const isFound = sides.locate(this.#side(lease, after));
    let { leaf, slot } = sides;
    if (isFound) slot++;
    if (slot === sides.count(leaf)) {
      leaf = sides.next(leaf);
      slot = 0;
    }
    const keys: Uint8Array[] = [];
    if (leaf < 0) return keys;
    for (const end = sides.count(leaf); slot < end; slot++) {
      const side = sides.keyAt(leaf, slot);
      if (numberIn(side) !== lease) break;
      keys.push(side.slice(numberBytes));
    }
    return keys;
  }

  /** Returns the lease's number followed by the key. Valid until the next call. */
  #side(lease: number, key: Uint8Array): Uint8Array {
    const length = numberBytes + key.length;
    if (length > this.#scratch.length) this.#scratch = new Uint8Array(2 * length);
    const side = this.#scratch.subarray(0, length);
    for (let i = 0; i < numberBytes; i++) side[i] = lease >>> (8 * (numberBytes - 1 - i));
    side.set(key, numberBytes);
    return side;
  }
}

function firstNotBefore(tree: PageTree, key: Uint8Array): Uint8Array | null {
  tree.locate(key);
  let { leaf, slot } = tree;
  if (slot === tree.count(leaf)) {
    leaf = tree.next(leaf);
    slot = 0;
  }
  return leaf < 0 ? null : tree.keyAt(leaf, slot);
}

/** How much of a lease has been read, and what has changed in the rest since the start. */
class Reading {
  readonly lease: number;
  /** Keys up to this one have been read. */
  end: Uint8Array = noKey;
  /** Keys that were attached when the reading began, and have left since. */
  readonly gone: Uint8Array[] = [];
  readonly #new = new Set<string>();

  constructor(lease: number) {
    this.lease = lease;
  }

  isNew(key: Uint8Array): boolean {
    return this.#new.size > 0 && this.#new.has(latin1Of(key));
  }

  left(key: Uint8Array): void {
    if (Buffer.compare(key, this.end) > 0 && !this.#new.delete(latin1Of(key))) this.gone.push(new Uint8Array(key));
  }

  joined(key: Uint8Array): void {
    if (Buffer.compare(key, this.end) > 0) this.#new.add(latin1Of(key));
  }
}

function numberIn(side: Uint8Array): number {
  return (
    (((side[0] as number) << 24) | ((side[1] as number) << 16) | ((side[2] as number) << 8) | (side[3] as number)) >>> 0
  );
}
