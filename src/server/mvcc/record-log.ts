/**
 * The records of the store in the order of their revisions: etcd's bucket `key`. A record is the encoded KeyValue of a put, or of a
 * tombstone (key only).
 *
 * Records are written to the backend, which commits them later. Uncommitted records are in memory, and so are as many of the newest ones as
 * fit a limit. Older ones are read from the backend, and some of what was read is cached. So the memory is limited, and a key that is read
 * often needs no look-up in the file. Hot path, benchmark: bench/mvcc.ts.
 */
import { invariant } from '../../base/assert.ts';
import type { Writer } from '../../etcd/proto/codec.ts';
import type { Backend, BackendCursor } from '../storage/backend/backend.ts';
import { PageWindow } from '../storage/bolt/page-window.ts';
import { RecentRecords, type RecordCursor } from './recent-records.ts';
import { RecordCache } from './record-cache.ts';
import {
  bucketKeyBytes,
  compareRevisions,
  isTombstoneKey,
  mainOf,
  subOf,
  tombstoneKeyBytes,
  writeBucketKey,
} from './revision.ts';
import { RevisionSet } from './revision-set.ts';

/** Deletions that the backend has not committed. Their records are still in the file, and cursors must not see them. */
interface PendingDrops {
  readonly batch: number;
  readonly revisions: RevisionSet;
}

/**
 * The most that one scan adds to the cache, in bytes. So a range that is read once evicts little, and one that is read often is soon cached
 * whole.
 */
const scanCacheBytesMax = 2 * 1024 * 1024;

/** What one scan needs to read its records. It must not be shared. */
export class ScanMemory {
  readonly window = new PageWindow();
  /** The size of the records that it has read from the backend. */
  readBytes = 0;
}

export class RecordLog {
  readonly #backend: Backend;
  readonly #recent: RecentRecords;
  readonly #cache = new RecordCache();
  readonly #pendingDrops: PendingDrops[] = [];
  readonly #key = new Uint8Array(tombstoneKeyBytes);
  readonly #putKey = this.#key.subarray(0, bucketKeyBytes);

  /** `recentBytesMax` limits the memory for the newest committed records. */
  constructor(backend: Backend, recentBytesMax: number) {
    this.#backend = backend;
    this.#recent = new RecentRecords(recentBytesMax);
  }

  /** Adds a record after all others. The caller must immediately write exactly `size` bytes at the writer's position. */
  append(main: number, sub: number, tombstone: boolean, size: number): Writer {
    const writer = this.#backend.put('key', tombstone ? tombstoneKeyBytes : bucketKeyBytes, size);
    writer.pos += writeBucketKey(writer.bytes, main, sub, tombstone, writer.pos);
    this.#recent.add(main, sub, tombstone, writer.bytes, writer.pos, size, this.#backend.batch);
    return writer;
  }

  /** Returns the record of a put, which must exist. Valid until the end of the event loop's turn, or the next read of `scan`. */
  read(main: number, sub: number, scan?: ScanMemory): Uint8Array {
    if (this.#recent.covers(main, sub)) {
      const record = this.#recent.read(main, sub);
      if (record === null) invariant(false, `revision ${main}.${sub} of the index has a record`);
      return record;
    }
    const cached = this.#cache.get(main, sub);
    if (cached !== null) return cached;
    writeBucketKey(this.#key, main, sub, false);
    const record = this.#backend.get('key', this.#putKey, scan?.window);
    if (record === null) invariant(false, `revision ${main}.${sub} of the index is in the database`);
    if (scan !== undefined) scan.readBytes += record.length;
    if (scan === undefined || scan.readBytes <= scanCacheBytesMax) this.#cache.add(main, sub, record);
    return record;
  }

  /**
   * Returns a cursor over the records from a revision on. It is valid until the turn ends, or records are dropped or appended. With a
   * window, each record is valid only until the next one.
   */
  cursor(main: number, sub: number, window?: PageWindow): RecordCursor {
    const recent = this.#recent.cursor(main, sub);
    if (this.#recent.covers(main, sub)) return recent;
    writeBucketKey(this.#key, main, sub, false);
    const stored = this.#backend.seek('key', this.#putKey, window);
    return new StoredCursor(stored, recent, this.#recent.firstMain, this.#recent.firstSub, (m, s) =>
      this.#isDropped(m, s),
    );
  }

  /** Deletes a record. Cursors no longer see it, and the next commit removes it from the file. */
  drop(main: number, sub: number, tombstone: boolean): void {
    const length = writeBucketKey(this.#key, main, sub, tombstone);
    this.#backend.delete('key', this.#key.slice(0, length));
    this.#recent.drop(main, sub);
    const { batch } = this.#backend;
    let pending = this.#pendingDrops.at(-1);
    if (pending?.batch !== batch) {
      pending = { batch, revisions: new RevisionSet(0) };
      this.#pendingDrops.push(pending);
    }
    pending.revisions.add(main, sub);
  }

  /** Releases records that the backend has committed. Must be called after each commit. */
  committed(): void {
    const { committedBatch } = this.#backend;
    while (this.#pendingDrops[0] !== undefined && this.#pendingDrops[0].batch <= committedBatch) {
      this.#pendingDrops.shift();
    }
    this.#recent.release(committedBatch);
  }

  /** The number of deleted records that are still in the file. */
  get uncommittedDrops(): number {
    let count = 0;
    for (const { revisions } of this.#pendingDrops) count += revisions.size;
    return count;
  }

  /** The memory in use, in bytes. */
  get memoryBytes(): number {
    return this.#recent.memoryBytes + this.#cache.bytes;
  }

  #isDropped(main: number, sub: number): boolean {
    for (const { revisions } of this.#pendingDrops) if (revisions.has(main, sub)) return true;
    return false;
  }
}

/** First iterates over the records in the file that are older than all recent ones, then over the recent ones. */
class StoredCursor implements RecordCursor {
  main = 0;
  sub = 0;
  tombstone = false;
  bytes: Uint8Array = new Uint8Array(0);
  start = 0;
  end = 0;
  #stored: BackendCursor | null;
  readonly #recent: RecordCursor;
  readonly #untilMain: number;
  readonly #untilSub: number;
  readonly #isDropped: (main: number, sub: number) => boolean;

  constructor(
    stored: BackendCursor,
    recent: RecordCursor,
    untilMain: number,
    untilSub: number,
    isDropped: (main: number, sub: number) => boolean,
  ) {
    this.#stored = stored;
    this.#recent = recent;
    this.#untilMain = untilMain;
    this.#untilSub = untilSub;
    this.#isDropped = isDropped;
  }

  next(): boolean {
    return this.#nextStored() || this.#nextRecent();
  }

  #nextStored(): boolean {
    const stored = this.#stored;
    while (stored?.next() === true) {
      const { bytes, keyStart, valueStart } = stored;
      const main = mainOf(bytes, keyStart);
      const sub = subOf(bytes, keyStart);
      if (compareRevisions(main, sub, this.#untilMain, this.#untilSub) >= 0) break;
      if (this.#isDropped(main, sub)) continue;
      this.main = main;
      this.sub = sub;
      this.tombstone = isTombstoneKey(bytes, keyStart, valueStart);
      this.bytes = bytes;
      this.start = valueStart;
      this.end = stored.valueEnd;
      return true;
    }
    this.#stored = null;
    return false;
  }

  #nextRecent(): boolean {
    const recent = this.#recent;
    if (!recent.next()) return false;
    this.main = recent.main;
    this.sub = recent.sub;
    this.tombstone = recent.tombstone;
    this.bytes = recent.bytes;
    this.start = recent.start;
    this.end = recent.end;
    return true;
  }
}
