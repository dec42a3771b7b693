/**
 * Events in the form in which they are sent: the field `events` of a WatchResponse. They are encoded once for all watchers that get the same.
 *
 * Hot path, benchmark: bench/watch.ts.
 */
import {
  type Event,
  encodeDeletedKeyValue,
  encodeEventField,
  eventType,
  KeyValueHead,
} from '../../etcd/proto/mvccpb.ts';
import type { RecordCursor } from '../mvcc/recent-records.ts';
import type { KvStore } from '../mvcc/store.ts';
import type { ReadMoment } from '../mvcc/store-types.ts';

/** Some events, in order. */
export class EncodedEvents {
  readonly bytes: Uint8Array;
  /** Where each event ends. This counts from the beginning of the first one that was joined, which may be skipped. */
  readonly ends: readonly number[];
  /** The number of events that are in `ends`, but not in `bytes`. */
  readonly skipped: number;

  constructor(bytes: Uint8Array, ends: readonly number[], skipped = 0) {
    this.bytes = bytes;
    this.ends = ends;
    this.skipped = skipped;
  }

  get count(): number {
    return this.ends.length - this.skipped;
  }

  static join(parts: readonly Uint8Array[]): EncodedEvents {
    const ends: number[] = [];
    let length = 0;
    for (const part of parts) {
      length += part.length;
      ends.push(length);
    }
    return new EncodedEvents(Buffer.concat(parts, length), ends);
  }

  /** Returns what follows some of all joined events. They share their bytes. */
  after(skipped: number): EncodedEvents {
    return new EncodedEvents(this.bytes.subarray(this.ends[skipped - 1]), this.ends, skipped);
  }
}

/** A change of a key as its watchers see it. */
export interface StoredEvent {
  readonly revision: number;
  readonly isDeletion: boolean;
  readonly encoded: EncodedEvents;
  /** The same with the key-value before the change. The creation of a key has none, even if its transaction deleted the key first. */
  readonly encodedWithPrevKv: EncodedEvents;
}

const head = new KeyValueHead();

/** Encodes the change at the cursor. Without `wantsPrevKv`, nobody needs the key-value before it, which is read as of `moment`. */
export function storedEvent(
  store: KvStore,
  moment: ReadMoment,
  cursor: RecordCursor,
  record: Uint8Array,
  key: Uint8Array,
  wantsPrevKv: boolean,
): StoredEvent {
  const { main: revision, tombstone: isDeletion } = cursor;
  const type = isDeletion ? eventType.delete : eventType.put;
  const kv = isDeletion ? encodeDeletedKeyValue(key, revision) : record;
  const encoded = encodeOne({ type, kv, prevKv: null });
  const prevKv = wantsPrevKv && !isCreation(record, revision) ? store.previous(key, revision, moment) : null;
  const encodedWithPrevKv = prevKv === null ? encoded : encodeOne({ type, kv, prevKv });
  return { revision, isDeletion, encoded, encodedWithPrevKv };
}

function isCreation(record: Uint8Array, revision: number): boolean {
  head.read(record, 0, record.length);
  return head.createRevision === revision;
}

function encodeOne(event: Event): EncodedEvents {
  const bytes = encodeEventField(event);
  return new EncodedEvents(bytes, [bytes.length]);
}
