/**
 * A checksum for every page of a database file, because bbolt's format has none. Pages that were written here have the checksum of what was
 * written, all others that of what was first read.
 *
 * Hot path: for each page that is read from disk, the checksum is computed and compared once (bench/bolt.ts, bench/backend.ts).
 */
import { crc32 } from 'node:zlib';

/** A page whose checksum is not the expected one. */
export interface SumMismatch {
  readonly page: number;
  readonly expected: number;
  readonly found: number;
}

/** The value for an unknown checksum. A page whose checksum would be this value gets `insteadOfUnknown`. */
const unknown = 0;
const insteadOfUnknown = 0xffffffff;

export function sumOf(page: Uint8Array): number {
  const sum = crc32(page);
  return sum === unknown ? insteadOfUnknown : sum;
}

export class PageSums {
  #sums = new Uint32Array(0);

  /** Makes room for the checksums of all pages below `pages`. */
  reserve(pages: number): void {
    if (pages <= this.#sums.length) return;
    const grown = new Uint32Array(Math.max(pages, 2 * this.#sums.length));
    grown.set(this.#sums);
    this.#sums = grown;
  }

  /** Returns the checksum of a page, or 0 if it is unknown. */
  get(page: number): number {
    return this.#sums[page] ?? unknown;
  }

  /** Does nothing for a page that has no room. */
  set(page: number, sum: number): void {
    this.#sums[page] = sum;
  }

  /** Records one page, or several consecutive ones, that will now be written. They must not be read at the same time. */
  noteWritten(bytes: Uint8Array, page: number, pageSize: number): void {
    for (let at = 0, id = page; at < bytes.length; at += pageSize, id++) {
      this.set(id, sumOf(bytes.subarray(at, at + pageSize)));
    }
  }

  /**
   * Compares whole pages that were read with their known checksums. Returns null if they match. A page with an unknown checksum is
   * accepted, and its checksum is known from then on.
   */
  compare(bytes: Uint8Array, page: number, pageSize: number): SumMismatch | null {
    if (bytes.length === pageSize) return this.#compareOne(bytes, page);
    for (let at = 0, id = page; at < bytes.length; at += pageSize, id++) {
      const mismatch = this.#compareOne(bytes.subarray(at, at + pageSize), id);
      if (mismatch !== null) return mismatch;
    }
    return null;
  }

  #compareOne(bytes: Uint8Array, page: number): SumMismatch | null {
    const found = sumOf(bytes);
    const expected = this.get(page);
    if (expected === unknown) this.set(page, found);
    return expected === found || expected === unknown ? null : { page, expected, found };
  }
}
