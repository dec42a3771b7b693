/**
 * Counts what a message has any number of: the elements of its lists, fields that it repeats, and unknown fields. Two megabytes can hold a
 * million of them, and decoding makes an object of each. Counting makes none, and stops at a limit.
 */

import { ProtoError, Reader, wireType } from './codec.ts';
import { nestingMax } from './decoder.ts';
import { nextTag, skipGroup, unexpectedField } from './go-rules.ts';
import type { AnyMessageCodec } from './table.ts';

/** Decoders refuse what is deeper. Each transaction is within an operation. */
const depthMax = 2 * nestingMax + 1;
/** The wire type with which a group begins. Only unknown fields can be groups. */
const groupStart = 3;

/** Returns whether a message has more than `max` elements. What is malformed ends the count, because it also ends the decoding. */
export function hasMoreElements(table: AnyMessageCodec, bytes: Uint8Array, max: number): boolean {
  try {
    return bytes.length > max && leftAfter(table, new Reader(bytes), max, 1) < 0;
  } catch (error) {
    if (error instanceof ProtoError) return false;
    throw error;
  }
}

/** Returns how many of the allowed elements are left after a message. Negative if there were too many. */
function leftAfter(table: AnyMessageCodec, reader: Reader, allowed: number, depth: number): number {
  if (depth > depthMax) throw new ProtoError(`proto: nested deeper than ${depthMax}`);
  let left = allowed;
  /** A bit for each row. The fields of a oneof replace each other, so they share the last one. */
  let seen = 0;
  while (left >= 0 && reader.more()) {
    const tag = nextTag(reader, table.name);
    const index = table.rows.findIndex((row) => row.field.number === Math.floor(tag / 8));
    const field = table.rows[index]?.field;
    const bit = 1 << (field?.oneof === undefined ? index : 30);
    if (field === undefined || field.cardinality === 'repeated' || (seen & bit) !== 0) left--;
    seen |= bit;
    const isDelimited = tag % 8 === wireType.bytes;
    if (isDelimited && field?.codec.message !== undefined)
      left = leftAfter(field.codec.message(), reader.message(), left, depth + 1);
    else if (isDelimited && field?.cardinality === 'packed') left -= reader.bytesView().length;
    else if (tag % 8 === groupStart) left -= skipGroup(reader, left + 1);
    else unexpectedField(reader, tag, table.name, noFields);
  }
  return left;
}

const noFields = {};
