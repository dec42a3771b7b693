/**
 * A run of consecutive entries. It grows at the end and shrinks at both ends, each in time proportional to the change.
 *
 * Hot path: every entry passes through two of these. Entries are kept in chunks, so that a log of millions is never copied or moved.
 * Callers get a fresh array of the same Entry objects, which later changes here cannot affect. Assertion texts are built only on failure:
 * building one takes ten times as long as the rest.
 */
import { invariant } from '../../../base/assert.ts';
import type { Entry } from '../../../etcd/proto/raftpb.ts';
import { sizeEntry } from '../../../etcd/proto/raftpb-entry.ts';

const chunkBits = 10;
const chunkSize = 1 << chunkBits;
const offsetMask = chunkSize - 1;

/** Fills the slots of dropped entries, so that their data can be garbage-collected before the whole chunk is. */
const dropped: Entry = { type: 0, term: 0, index: 0, data: null };

/** Covers the indexes [start, end). The next entry goes to `end`. */
export class EntryList {
  #chunks: Entry[][] = [];
  /** The index of the first slot of the first chunk; at most `start`. */
  #base: number;
  /** Only the list itself changes these two. They are no getters, because a put reads them 200 times. */
  start: number;
  end: number;

  constructor(start: number) {
    this.#base = start;
    this.start = start;
    this.end = start;
  }

  get length(): number {
    return this.end - this.start;
  }

  /** Returns the entry at `index`, which must be in [start, end). */
  at(index: number): Entry {
    if (index < this.start || index >= this.end) invariant(false, `index ${index} is in [${this.start}, ${this.end})`);
    const position = index - this.#base;
    return (this.#chunks[position >>> chunkBits] as Entry[])[position & offsetMask] as Entry; // within [first, next)
  }

  /** Adds `entries[from]` and all that follow. The first of them must be at `end`, and their indexes must be consecutive. */
  append(entries: readonly Entry[], from = 0): void {
    for (let i = from; i < entries.length; i++) {
      const entry = entries[i] as Entry; // i < length
      if (entry.index !== this.end) invariant(false, `entry ${entry.index} follows the last entry, ${this.end - 1}`);
      const offset = (this.end - this.#base) & offsetMask;
      if (offset === 0) this.#chunks.push([entry]);
      else (this.#chunks[this.#chunks.length - 1] as Entry[])[offset] = entry; // the last chunk has room
      this.end++;
    }
  }

  /** Drops everything. The next entry goes to `start`. */
  reset(start: number): void {
    this.#chunks = [];
    this.#base = start;
    this.start = start;
    this.end = start;
  }

  /** Drops the entries from `index` on. `index` must be in [start, end]. */
  truncateFrom(index: number): void {
    if (index < this.start || index > this.end) invariant(false, `index ${index} is in [${this.start}, ${this.end}]`);
    if (index === this.start) {
      this.reset(index);
      return;
    }
    const kept = index - this.#base;
    const chunkCount = Math.ceil(kept / chunkSize);
    this.#chunks.length = chunkCount;
    const last = this.#chunks[chunkCount - 1] as Entry[]; // kept > 0
    last.length = kept - (chunkCount - 1) * chunkSize;
    this.end = index;
  }

  /** Drops the entries below `index`. `index` must be in [start, end]. */
  dropBelow(index: number): void {
    if (index < this.start || index > this.end) invariant(false, `index ${index} is in [${this.start}, ${this.end}]`);
    if (index === this.end) {
      this.reset(index);
      return;
    }
    const wholeChunks = (index - this.#base) >>> chunkBits;
    if (wholeChunks > 0) {
      this.#chunks.splice(0, wholeChunks);
      this.#base += wholeChunks * chunkSize;
    }
    const head = this.#chunks[0] as Entry[]; // index < next
    head.fill(dropped, Math.max(this.start - this.#base, 0), index - this.#base);
    this.start = index;
  }

  /** Returns the entries in [from, to), which must lie in [start, end). */
  slice(from: number, to: number): Entry[] {
    if (from < this.start || from > to || to > this.end)
      invariant(false, `[${from}, ${to}) is in [${this.start}, ${this.end})`);
    const entries: Entry[] = [];
    let position = from - this.#base;
    const stop = to - this.#base;
    while (position < stop) {
      const chunk = this.#chunks[position >>> chunkBits] as Entry[]; // position < stop
      const offset = position & offsetMask;
      const count = Math.min(chunkSize - offset, stop - position);
      if (count === stop - position && entries.length === 0) return chunk.slice(offset, offset + count);
      for (let i = offset; i < offset + count; i++) entries.push(chunk[i] as Entry); // within the chunk
      position += count;
    }
    return entries;
  }

  /** Returns the longest prefix of [from, to) whose encoded size is at most `bytesMax`, but at least one entry if there is any. */
  sliceLimited(from: number, to: number, bytesMax: number): Entry[] {
    return this.slice(from, bytesMax === Number.POSITIVE_INFINITY ? to : this.#limit(from, to, bytesMax));
  }

  #limit(from: number, to: number, bytesMax: number): number {
    let size = 0;
    for (let index = from; index < to; index++) {
      size += sizeEntry(this.at(index));
      if (size > bytesMax && index > from) return index;
    }
    return to;
  }
}

/** Returns the encoded size of entries in bytes, as Raft's limits count it. */
export function entriesSize(entries: readonly Entry[]): number {
  let size = 0;
  for (const entry of entries) size += sizeEntry(entry);
  return size;
}

/** Returns the size of the entries' data in bytes. An empty entry counts as 0. */
export function payloadSize(entries: readonly Entry[]): number {
  let size = 0;
  for (const entry of entries) if (entry.data !== null) size += entry.data.length;
  return size;
}
