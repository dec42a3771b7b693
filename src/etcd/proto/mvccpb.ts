/**
 * mvccpb (proto3, gogo): the value of a key at a revision, and the event that created it.
 *
 * The store keeps every KeyValue encoded, in exactly the bytes that etcd writes to its bucket `key`, because these bytes are hashed
 * (HashKV), stored, and copied into responses. So responses contain `EncodedKeyValue`s, and none of them is decoded. As usual in proto3,
 * zero scalars and empty bytes are omitted, and fields are written in the order of their numbers.
 */
import {
  Reader,
  sizeDelimited,
  sizeInt53,
  sizeVarint,
  sizeVarint64,
  Writer,
  wireType,
  wrongWireType,
} from './codec.ts';
import { bytes, enumOf, int53, int64, message, nested, optional, single } from './table.ts';

export interface KeyValue {
  readonly key: Uint8Array;
  readonly createRevision: number;
  readonly modRevision: number;
  /** The number of puts since the key was created. 0 in the event of a deletion. */
  readonly version: number;
  readonly value: Uint8Array;
  /** 0n means no lease. */
  readonly lease: bigint;
}

/** The bytes of one KeyValue message. They are never changed, and may be a view of a larger buffer. */
export type EncodedKeyValue = Uint8Array;

export const eventType = { put: 0, delete: 1 } as const;
export type EventType = (typeof eventType)[keyof typeof eventType];

/** A change of one key. The KeyValues stay encoded, because they are copied from the store to the response. */
export interface Event {
  readonly type: EventType;
  /** For a deletion only `key` and `mod_revision` are set. */
  readonly kv: EncodedKeyValue;
  /** What the key had before, if it existed and that is wanted. */
  readonly prevKv: EncodedKeyValue | null;
}

export const keyValue = message<KeyValue>('KeyValue', {
  key: single(1, 'key', bytes),
  createRevision: single(2, 'create_revision', int53),
  modRevision: single(3, 'mod_revision', int53),
  version: single(4, 'version', int53),
  value: single(5, 'value', bytes),
  lease: single(6, 'lease', int64),
});

export const event = message('Event', {
  /** One of `eventType`. */
  type: single(1, 'type', enumOf('PUT', 'DELETE')),
  /** For a deletion only `key` and `modRevision` are set. */
  kv: optional(2, 'kv', nested(keyValue)),
  prevKv: optional(3, 'prev_kv', nested(keyValue)),
});

const noBytes = new Uint8Array(0);

/** Returns the size of a KeyValue with these fields. They are separate parameters so that the store's hot path creates no object. */
export function sizeKeyValueFields(
  key: Uint8Array,
  createRevision: number,
  modRevision: number,
  version: number,
  value: Uint8Array,
  lease: bigint,
): number {
  let size = 0;
  if (key.length > 0) size += 1 + sizeDelimited(key.length);
  if (createRevision !== 0) size += 1 + sizeInt53(createRevision);
  if (modRevision !== 0) size += 1 + sizeInt53(modRevision);
  if (version !== 0) size += 1 + sizeInt53(version);
  if (value.length > 0) size += 1 + sizeDelimited(value.length);
  if (lease !== 0n) size += 1 + sizeVarint64(lease);
  return size;
}

/** Writes a KeyValue with these fields. It has the size that `sizeKeyValueFields` returns. */
export function writeKeyValueFields(
  writer: Writer,
  key: Uint8Array,
  createRevision: number,
  modRevision: number,
  version: number,
  value: Uint8Array,
  lease: bigint,
): void {
  if (key.length > 0) {
    writer.byte(0x0a);
    writer.delimited(key);
  }
  if (createRevision !== 0) {
    writer.byte(0x10);
    writer.int53(createRevision);
  }
  if (modRevision !== 0) {
    writer.byte(0x18);
    writer.int53(modRevision);
  }
  if (version !== 0) {
    writer.byte(0x20);
    writer.int53(version);
  }
  if (value.length > 0) {
    writer.byte(0x2a);
    writer.delimited(value);
  }
  if (lease !== 0n) {
    writer.byte(0x30);
    writer.varint64(lease);
  }
}

export function encodeKeyValue(kv: KeyValue): EncodedKeyValue {
  const { key, createRevision, modRevision, version, value, lease } = kv;
  const writer = Writer.sized(sizeKeyValueFields(key, createRevision, modRevision, version, value, lease));
  writeKeyValueFields(writer, key, createRevision, modRevision, version, value, lease);
  return writer.bytes;
}

/**
 * The parts of a stored KeyValue that a start and a sort need. The object is reused for each of them, so that neither objects nor views are created.
 */
export class KeyValueHead {
  /** The key is `bytes[keyStart, keyEnd)` of the input. */
  keyStart = 0;
  keyEnd = 0;
  createRevision = 0;
  modRevision = 0;
  version = 0;
  lease = 0n;

  /** Reads the message in `bytes[start, end)`. Throws ProtoError. */
  read(bytes: Uint8Array, start: number, end: number): void {
    this.keyStart = start;
    this.keyEnd = start;
    this.createRevision = 0;
    this.modRevision = 0;
    this.version = 0;
    this.lease = 0n;
    const reader = new Reader(bytes, start, end);
    while (reader.more()) {
      const tag = reader.tag();
      switch (tag >>> 3) {
        case 1:
          if ((tag & 7) !== wireType.bytes) wrongWireType(tag, 'Key');
          this.keyEnd = reader.length();
          this.keyStart = reader.pos;
          this.keyEnd += this.keyStart;
          reader.pos = this.keyEnd;
          break;
        case 2:
          if ((tag & 7) !== wireType.varint) wrongWireType(tag, 'CreateRevision');
          this.createRevision = reader.int53();
          break;
        case 3:
          if ((tag & 7) !== wireType.varint) wrongWireType(tag, 'ModRevision');
          this.modRevision = reader.int53();
          break;
        case 4:
          if ((tag & 7) !== wireType.varint) wrongWireType(tag, 'Version');
          this.version = reader.int53();
          break;
        case 6:
          if ((tag & 7) !== wireType.varint) wrongWireType(tag, 'Lease');
          this.lease = reader.int64();
          break;
        default:
          reader.skip(tag);
      }
    }
  }
}

/** Returns the key of an encoded KeyValue, as a view. Throws ProtoError. */
export function keyOf(bytes: EncodedKeyValue): Uint8Array {
  if (bytes.length > 1 && bytes[0] === 0x0a) {
    const length = bytes[1] as number;
    if (length < 0x80 && length + 2 <= bytes.length) return bytes.subarray(2, 2 + length);
  }
  return keyValue.decode(bytes).key;
}

/** Returns the same KeyValue without its value, for reads of keys only. */
export function withoutValue(bytes: EncodedKeyValue): EncodedKeyValue {
  const kv = keyValue.decode(bytes);
  return kv.value.length === 0 ? bytes : encodeKeyValue({ ...kv, value: noBytes });
}

export function withoutValueAndLease(bytes: EncodedKeyValue): EncodedKeyValue {
  return encodeKeyValue({ ...keyValue.decode(bytes), value: noBytes, lease: 0n });
}

/** Encodes the KeyValue of a deletion for watchers. The store's tombstone record contains only the key. */
export function encodeDeletedKeyValue(key: Uint8Array, modRevision: number): EncodedKeyValue {
  return encodeKeyValue({ key, createRevision: 0, modRevision, version: 0, value: noBytes, lease: 0n });
}

function sizeEvent(event: Event): number {
  let size = 0;
  if (event.type !== eventType.put) size += 1 + sizeVarint(event.type);
  size += 1 + sizeDelimited(event.kv.length);
  if (event.prevKv !== null) size += 1 + sizeDelimited(event.prevKv.length);
  return size;
}

/** Encodes an Event as an element of the field `events` of a WatchResponse, with its tag and length. */
export function encodeEventField(event: Event): Uint8Array {
  const { type, kv, prevKv } = event;
  const size = sizeEvent(event);
  const writer = Writer.sized(1 + sizeDelimited(size));
  writer.byte(0x5a);
  writer.varint(size);
  if (type !== eventType.put) {
    writer.byte(0x08);
    writer.varint(type);
  }
  writer.byte(0x12);
  writer.delimited(kv);
  if (prevKv !== null) {
    writer.byte(0x1a);
    writer.delimited(prevKv);
  }
  return writer.bytes;
}
