/**
 * The keys that a user may read, or those that he may write: ranges that neither overlap nor touch, in ascending order. Ranges that several
 * roles grant count together, so a request may span them (etcd server/auth/range_perm_cache.go).
 *
 * Hot path while authentication is on: a check is a binary search and allocates nothing.
 */
import { compareKeys, isOpenEnd } from '../mvcc/key-range.ts';

/** The keys from `begin` up to but not including `end`. Null means that there is no end. */
interface KeyRange {
  readonly begin: Uint8Array;
  readonly end: Uint8Array | null;
}

/** A range as the API writes it: an empty end means one key, and one zero byte means no end. */
export interface ApiRange {
  readonly key: Uint8Array;
  readonly rangeEnd: Uint8Array;
}

const firstKey = new Uint8Array(0);

export class KeyRanges {
  readonly #ranges: readonly KeyRange[];

  constructor(ranges: readonly ApiRange[]) {
    this.#ranges = merge(ranges.filter(isSomething).map(toKeyRange));
  }

  /**
   * Returns whether all keys of a range are in these ranges. A range whose end is not after its key contains nothing. etcd then asks for
   * the key, and so does this.
   */
  cover(key: Uint8Array, rangeEnd: Uint8Array): boolean {
    const range = this.#rangeOf(key);
    if (range === null) return false;
    if (range.end === null || rangeEnd.length === 0) return true;
    return !isOpenEnd(rangeEnd) && compareKeys(rangeEnd, range.end) <= 0;
  }

  /**
   * Returns whether all keys of a set are in these ranges. `next` returns the first key of the set that is not before the given one, or
   * null. It is called once for each range at most, however many keys there are.
   */
  coverAll(next: (from: Uint8Array) => Uint8Array | null): boolean {
    for (let key = next(firstKey); key !== null;) {
      const range = this.#rangeOf(key);
      if (range === null) return false;
      key = range.end === null ? null : next(range.end);
    }
    return true;
  }

  /** Returns the range with this key, or null. */
  #rangeOf(key: Uint8Array): KeyRange | null {
    let low = 0;
    let high = this.#ranges.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (compareKeys((this.#ranges[middle] as KeyRange).begin, key) <= 0) low = middle + 1;
      else high = middle;
    }
    const range = this.#ranges[low - 1];
    return range !== undefined && (range.end === null || compareKeys(key, range.end) < 0) ? range : null;
  }
}

/** Returns false for ranges without keys. Versions of etcd before 3.5 let roles have them. */
function isSomething({ key, rangeEnd }: ApiRange): boolean {
  return key.length > 0 && (rangeEnd.length === 0 || isOpenEnd(rangeEnd) || compareKeys(key, rangeEnd) < 0);
}

function toKeyRange({ key, rangeEnd }: ApiRange): KeyRange {
  if (isOpenEnd(rangeEnd)) return { begin: key, end: null };
  // The next key after this one has one more zero byte.
  return { begin: key, end: rangeEnd.length === 0 ? Buffer.concat([key, Buffer.of(0)]) : rangeEnd };
}

function merge(ranges: readonly KeyRange[]): readonly KeyRange[] {
  const merged: KeyRange[] = [];
  for (const range of ranges.toSorted((a, b) => compareKeys(a.begin, b.begin))) {
    const last = merged.at(-1);
    if (last === undefined || (last.end !== null && compareKeys(last.end, range.begin) < 0)) merged.push(range);
    else if (last.end !== null && (range.end === null || compareKeys(last.end, range.end) < 0))
      merged[merged.length - 1] = { begin: last.begin, end: range.end };
  }
  return merged;
}
