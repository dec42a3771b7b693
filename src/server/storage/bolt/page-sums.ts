/**
 * A checksum for every page of a database file, because bbolt's format has none. Pages that were written here have the checksum of what was
 * written, all others that of what was first read. Threads that read the same file share the checksums.
 *
 * Hot path: for each page that is read from disk, the checksum is computed and compared once (bench/bolt.ts, bench/backend.ts).
 */
import { crc32 } from '../../../base/crc32.ts';

/** A page whose checksum is not the expected one. */
export interface SumMismatch {
  readonly page: number;
  readonly expected: number;
  readonly found: number;
}

/** The number of pages per segment, which is 128 MiB of the file. Segments never move, so other threads need only be told of new ones. */
const segmentPages = 32 * 1024;
const bytesPerSum = 4;
/** The value for an unknown checksum. A page whose checksum would be this value gets `insteadOfUnknown`. */
const unknown = 0;
const insteadOfUnknown = 0xffffffff;

export function sumOf(page: Uint8Array): number {
  const sum = crc32(page);
  return sum === unknown ? insteadOfUnknown : sum;
}

export class PageSums {
  readonly #buffers: SharedArrayBuffer[];
  readonly #segments: Uint32Array[];

  /** `buffers` are those of another thread for the same file. */
  constructor(buffers: readonly SharedArrayBuffer[] = []) {
    this.#buffers = [...buffers];
    this.#segments = buffers.map((buffer) => new Uint32Array(buffer));
  }

  /** Returns the buffers from segment `from` on, with which another thread shares the checksums. */
  buffersFrom(from: number): readonly SharedArrayBuffer[] {
    return this.#buffers.slice(from);
  }

  get bufferCount(): number {
    return this.#buffers.length;
  }

  /** Adds segments that another thread has created. */
  adopt(buffers: readonly SharedArrayBuffer[]): void {
    for (const buffer of buffers) this.#add(buffer);
  }

  /** Makes room for the checksums of all pages below `pages`. */
  reserve(pages: number): void {
    while (this.#segments.length * segmentPages < pages) {
      this.#add(new SharedArrayBuffer(segmentPages * bytesPerSum));
    }
  }

  /** Returns the checksum of a page, or 0 if it is unknown. */
  get(page: number): number {
    return this.#segments[Math.floor(page / segmentPages)]?.[page % segmentPages] ?? unknown;
  }

  set(page: number, sum: number): void {
    const segment = this.#segments[Math.floor(page / segmentPages)];
    if (segment !== undefined) segment[page % segmentPages] = sum;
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
    const segment = this.#segments[Math.floor(page / segmentPages)];
    if (segment === undefined) return null;
    const found = sumOf(bytes);
    const index = page % segmentPages;
    // Two threads may read a page for the first time at once. Both must accept the same checksum.
    const expected = segment[index] || Atomics.compareExchange(segment, index, unknown, found);
    return expected === found || expected === unknown ? null : { page, expected, found };
  }

  #add(buffer: SharedArrayBuffer): void {
    this.#buffers.push(buffer);
    this.#segments.push(new Uint32Array(buffer));
  }
}
