/**
 * Encodes puts and deletes until they are committed: u8 bucket (its position in `bucketNames`, with a flag for a delete), u16
 * length of the key, u32 length of the value, both little-endian, then the key and the value.
 *
 * Hot path: every put is encoded and visited once (bench/backend.ts).
 */
import { invariant } from '../../../base/assert.ts';
import { readU16, readU32, writeU16, writeU32 } from '../bolt/bytes.ts';

export const opHeaderBytes = 7;
const deleteFlag = 0x80;
/** The longest key that bbolt accepts. It fits the field. */
const keyBytesMax = 32_768;

/** Writes the header of a put at `at`. The key and the value must follow it. */
export function writePutHeader(
  into: Uint8Array,
  at: number,
  bucket: number,
  keyBytes: number,
  valueBytes: number,
): void {
  if (keyBytes < 1 || keyBytes > keyBytesMax) invariant(false, `a key of ${keyBytes} bytes is no key`);
  into[at] = bucket;
  writeU16(into, at + 1, keyBytes);
  writeU32(into, at + 3, valueBytes);
}

/** Writes the header of a delete at `at`. The key must follow it. */
export function writeDeleteHeader(into: Uint8Array, at: number, bucket: number, keyBytes: number): void {
  writePutHeader(into, at, bucket | deleteFlag, keyBytes, 0);
}

/** Receives the operations of a batch in order. A null value means a delete. Key and value are views. */
export type OpVisitor = (bucket: number, key: Uint8Array, value: Uint8Array | null) => void;

/** Returns `known`, a set of bits, with the buckets that a batch changes added. */
export function bucketsOf(bytes: Uint8Array, known: number): number {
  let found = known;
  for (let at = 0; at < bytes.length; at += opBytes(bytes, at)) found |= 1 << ((bytes[at] ?? 0) & ~deleteFlag);
  return found;
}

/** Divides operations into views of at most `opsMax` each. */
export function splitOps(bytes: Uint8Array, opsMax: number): Uint8Array[] {
  const parts: Uint8Array[] = [];
  for (let at = 0; at < bytes.length;) {
    const start = at;
    for (let ops = 0; ops < opsMax && at < bytes.length; ops++) at += opBytes(bytes, at);
    parts.push(bytes.subarray(start, at));
  }
  return parts;
}

function opBytes(bytes: Uint8Array, at: number): number {
  return opHeaderBytes + readU16(bytes, at + 1) + readU32(bytes, at + 3);
}

export function visitOps(bytes: Uint8Array, visit: OpVisitor): void {
  for (let at = 0; at < bytes.length;) {
    const kind = bytes[at] ?? 0;
    const keyAt = at + opHeaderBytes;
    const valueAt = keyAt + readU16(bytes, at + 1);
    const end = valueAt + readU32(bytes, at + 3);
    const key = bytes.subarray(keyAt, valueAt);
    if ((kind & deleteFlag) === 0) visit(kind, key, bytes.subarray(valueAt, end));
    else visit(kind & ~deleteFlag, key, null);
    at = end;
  }
}
