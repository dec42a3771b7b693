/**
 * The member's applied state on disk: etcd's `db` file. It is written in batches in the background, and read synchronously.
 *
 * Writes are handed over in the order of the calls, and become durable as a prefix of that order that always ends at a `mark`. So the file
 * holds the state after some applied index, together with that index. Reads see what is committed. Later writes are in the memory of the
 * writer (the index and record log of mvcc, membership, lessor, alarms), which is authoritative while the member runs.
 */
import type { Writer } from '../../../etcd/proto/codec.ts';
import type { PageWindow } from '../bolt/page-window.ts';

/** etcd's buckets (server/storage/schema/bucket.go). */
export const bucketNames = [
  'key',
  'meta',
  'lease',
  'alarm',
  'cluster',
  'members',
  'members_removed',
  'auth',
  'authUsers',
  'authRoles',
] as const;
export type BucketName = (typeof bucketNames)[number];

/** Actions that take long enough to be measured. A snapshot ends when it is released. */
export type TimedAction = 'commit' | 'snapshot' | 'hash' | 'defragment';

/** Iterates over a bucket in ascending order of its keys. Valid until the end of the event loop's turn. */
export interface BackendCursor {
  /** Moves to the next pair, and returns false after the last. Before the first call it stands before the first pair. */
  next(): boolean;
  /** Views of pages. Copy what must be kept. */
  readonly key: Uint8Array;
  readonly value: Uint8Array;
  /**
   * The same pair, for scans of millions of pairs, where creating views takes the most time. Key and value lie here, one after the other.
   */
  readonly bytes: Uint8Array;
  readonly keyStart: number;
  readonly valueStart: number;
  readonly valueEnd: number;
}

/**
 * Reads a database synchronously. Throws if a page cannot be read or is damaged. A long read passes its own window, and must then be done
 * with each value before it gets the next one.
 */
export interface BackendReader {
  get(bucket: BucketName, key: Uint8Array, window?: PageWindow): Uint8Array | null;
  /** Returns a cursor that starts at the first key that is not below `from`. */
  seek(bucket: BucketName, from: Uint8Array, window?: PageWindow): BackendCursor;
}

export interface BackendSnapshot {
  readonly bytes: number;
  /**
   * Returns the file as of the snapshot, in order. Each chunk has at most a few hundred KiB, and little is read ahead of the consumer. A
   * chunk belongs to the consumer: its memory is not used again.
   */
  chunks(): AsyncIterable<Uint8Array>;
  /** Releases the snapshot's pages. Must be called once, whether or not the chunks were read. */
  release(): void;
}

/** A snapshot whose content can be read until it is released, whatever is committed meanwhile. */
export interface OpenSnapshot extends BackendSnapshot {
  readonly content: BackendReader;
}

export interface BackendFailure {
  readonly message: string;
  readonly cause: Error;
}

export interface Backend extends BackendReader {
  /**
   * Reserves space for one put. Before anything else happens, the caller must write the key and then the value at the writer's position,
   * with exactly the given number of bytes. The bytes never change afterwards, so the caller may keep views of the writer's buffer and read
   * its own writes there for as long as it likes.
   */
  put(bucket: BucketName, keyBytes: number, valueBytes: number): Writer;
  delete(bucket: BucketName, key: Uint8Array): void;
  /**
   * Records that the state after the entry with this index and term is complete. consistent_index and term are committed together with
   * everything written before. A mark may be repeated with the same index, for writes that no entry asked for (a compaction's deletes).
   * What follows the last mark is never committed. Index 0 marks what is written before the first entry; as in etcd, it leaves both keys
   * out.
   */
  mark(index: number, term: number): void;
  /**
   * Whether so much is not committed yet that the member has to wait for the disk. The backend accepts any number of bytes, but the code that
   * applies entries must stop, and continue at `onCommitted`.
   */
  readonly isFull: boolean;
  /** The commits that are in progress or queued, or null if there is none. It is null when the last one calls `onCommitted`. */
  readonly pendingCommit: Promise<void> | null;

  /** The number of the batch that is being filled. Each put belongs to the batch with this number. */
  readonly batch: number;
  /** All batches up to this one are in the file and synced, and reads see them. */
  readonly committedBatch: number;
  /** The index of the last mark that is in the file and synced. */
  readonly committedIndex: number;
  /** Called when `committedBatch` has increased, before any reads in that turn. */
  onCommitted: () => void;
  /** Called when the disk failed. Nothing will be committed any more. */
  onFailed: (failure: BackendFailure) => void;
  /** Commits what is marked now, without waiting for the interval. Resolves when it is in the file. */
  commit(): Promise<void>;

  /** Returns the size of the file in bytes, including free pages. */
  size(): number;
  /** Returns the size of the pages in use, in bytes. */
  inUse(): number;
  /** Commits, then takes a snapshot of the file as of that commit. */
  snapshot(): Promise<OpenSnapshot>;
  /**
   * Commits, then computes etcd's Maintenance.Hash: the CRC-32C over all buckets, keys and values except consistent_index, term and
   * storageVersion.
   */
  hash(): Promise<number>;
  /** Rewrites the file without its free pages. Writes are still accepted, and are committed afterwards. */
  defragment(): Promise<void>;
  /** Durably removes the files beside this one. Must be called before another file takes this one's name; this one is closed later. */
  leaveFile(): Promise<void>;
  /** Commits a last time, closes everything and releases the lock. */
  close(): Promise<void>;
}
