/**
 * Rebuilds the log from the records of the WAL. It also finds errors that the checksum cannot, because that does not cover a record's type:
 * decreasing terms, gaps between entries, and records that do not match their type.
 */

import { ProtoError, Reader } from '../../../etcd/proto/codec.ts';
import { type Entry, emptyHardState, type HardState } from '../../../etcd/proto/raftpb.ts';
import { sizeHardState } from '../../../etcd/proto/raftpb-hard-state.ts';
import { raftEntry, raftHardState } from '../../../etcd/proto/raftpb-tables.ts';
import { recordType, type WalSnapshot, walSnapshot } from '../../../etcd/proto/walpb.ts';
import type { RecordView } from './frame.ts';

/** A position in the log: the entry at `index` was written in `term`. */
export interface LogPosition {
  readonly index: number;
  readonly term: number;
}

export class LogReader {
  metadata: Uint8Array | null = null;
  hardState: HardState = emptyHardState;
  /** The entries after the start, without those that a later leader replaced. */
  readonly entries: Entry[] = [];
  readonly snapshots: WalSnapshot[] = [];
  /** The index of the last written entry, or of a later snapshot. */
  lastIndex = 0;
  readonly #fromIndex: number;
  readonly #fromTerm: number;
  /** Whether the record of the snapshot at the start was found. */
  #sawRecord = false;
  /** The term of the entry at the start, as last written. Null if there is none, or if something before it was overwritten since. */
  #termAtStart: number | null = null;

  /**
   * Without a start, the reader keeps no entries. A position with a huge index would do the same, but V8 would then store the index of every
   * position in the process as a boxed float, and soon that of every Raft message.
   */
  constructor(from: LogPosition | null) {
    this.#fromIndex = from?.index ?? Number.MAX_SAFE_INTEGER;
    this.#fromTerm = from?.term ?? 0;
  }

  /**
   * Whether the log continues the snapshot at the start: it holds the record of that snapshot, or the entry with which it ends. The record can
   * lie before the segments that are read. Power failed after it was written, but before the log said that its index was committed. So it did
   * not count yet, and the leader then sent the entries up to that index.
   */
  get continuesStart(): boolean {
    return this.#sawRecord || this.#termAtStart === this.#fromTerm;
  }

  /** Processes one record. Returns what is wrong with it, or null. */
  readonly visit = (record: RecordView): string | null => {
    if (!record.hasData()) return 'a record without data';
    try {
      return this.#take(record, new Reader(record.bytes, record.dataStart, record.dataEnd));
    } catch (error) {
      if (error instanceof ProtoError) return `a record of type ${record.type} does not decode: ${error.message}`;
      throw error;
    }
  };

  #take(record: RecordView, reader: Reader): string | null {
    switch (record.type) {
      case recordType.entry:
        return this.#takeEntry(raftEntry.decodeFrom(reader));
      case recordType.state:
        return this.#takeState(raftHardState.decodeFrom(reader), record.dataEnd - record.dataStart);
      case recordType.metadata:
        return this.#takeMetadata(record.bytes.subarray(record.dataStart, record.dataEnd));
      case recordType.snapshot:
        return this.#takeSnapshot(walSnapshot.decodeFrom(reader));
      default:
        return `unknown record type ${record.type}`;
    }
  }

  #takeEntry(entry: Entry): string | null {
    const { entries } = this;
    if (entry.type > 2 || entry.term === 0 || entry.index === 0) return 'an entry record does not hold an entry';
    this.lastIndex = entry.index;
    const at = entry.index - this.#fromIndex - 1;
    if (at < 0) {
      // An entry replaces everything after it. This one lies at or before the start, so it replaces all entries after the start.
      entries.length = 0;
      this.#termAtStart = at === -1 ? entry.term : null;
      return null;
    }
    if (at > entries.length) {
      return `entry ${entry.index} follows ${this.#fromIndex + entries.length}: entries in between are missing`;
    }
    const before = entries[at - 1];
    if (before !== undefined && before.term > entry.term) {
      return `entry ${entry.index} has term ${entry.term}, the one before it ${before.term}`;
    }
    if (at < entries.length) entries.length = at;
    entries.push(entry);
    return null;
  }

  #takeState(state: HardState, bytes: number): string | null {
    if (sizeHardState(state) !== bytes) return 'a state record does not hold a hard state';
    if (state.term < this.hardState.term) return `the term goes back from ${this.hardState.term} to ${state.term}`;
    this.hardState = state;
    return null;
  }

  #takeMetadata(metadata: Uint8Array): string | null {
    if (this.metadata !== null && Buffer.compare(this.metadata, metadata) !== 0) {
      return 'metadata differs from that of the segment before: these are two logs';
    }
    // The metadata is copied, because a view would keep a whole chunk in memory.
    this.metadata ??= Uint8Array.from(metadata);
    return null;
  }

  #takeSnapshot(snapshot: WalSnapshot): string | null {
    this.snapshots.push(snapshot);
    if (snapshot.index > this.lastIndex) this.lastIndex = snapshot.index;
    if (snapshot.index !== this.#fromIndex) return null;
    if (snapshot.term !== this.#fromTerm) {
      return `the snapshot at index ${snapshot.index} has term ${snapshot.term}, expected ${this.#fromTerm}`;
    }
    this.#sawRecord = true;
    // The snapshot came from a leader and replaced a different log. None of the earlier entries count any more.
    if (this.#termAtStart !== snapshot.term) this.entries.length = 0;
    return null;
  }
}
