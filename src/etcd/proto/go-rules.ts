/**
 * Handles unexpected input like Go's generated decoders. Clients see the error texts. etcd distinguishes a v3 entry of the log from a v2
 * one by whether decoding fails, so unknown fields, groups and wrong wire types must be handled in exactly the same way.
 */
import { ProtoError, type Reader, wireType } from './codec.ts';

/** Reads the next tag of message `message`. Field numbers are positive 29-bit integers. */
export function nextTag(reader: Reader, message: string): number {
  const first = reader.bytes[reader.pos] as number;
  if (first < 0x80 && first > 7) {
    reader.pos++;
    return first;
  }
  const second = reader.pos + 1 < reader.end ? (reader.bytes[reader.pos + 1] as number) : 0x80;
  if (first >= 0x80 && second < 0x80 && second > 0) {
    // This case covers fields 16 to 2047, such as those of the log's header and of the later services.
    const tag = (first & 0x7f) | (second << 7);
    if ((tag & 7) !== 4) {
      reader.pos += 2;
      return tag;
    }
  }
  return longTag(reader, message);
}

function longTag(reader: Reader, message: string): number {
  const tag = Number(BigInt.asUintN(35, reader.uint64()));
  const wire = tag % 8;
  const field = Math.floor(tag / 8) | 0;
  if (wire === 4) throw new ProtoError(`proto: ${message}: wiretype end group for non-group`);
  if (field <= 0) throw new ProtoError(`proto: ${message}: illegal tag ${field} (wire type ${wire})`);
  return field * 8 + wire;
}

/**
 * Handles a tag for which a decoder has no case. A known field (in `fields` by number) with another wire type is an error. An unknown field
 * is skipped.
 */
export function unexpectedField(
  reader: Reader,
  tag: number,
  message: string,
  fields: { readonly [number: number]: string },
): void {
  const wire = tag % 8;
  if (wire === 4) throw new ProtoError(`proto: ${message}: wiretype end group for non-group`);
  const known = fields[Math.floor(tag / 8)];
  if (known !== undefined) throw new ProtoError(`proto: wrong wireType = ${wire} for field ${known}`);
  if (wire === 3) skipGroup(reader);
  else reader.skip(wire);
}

/** Skips what follows the start of a group. Returns how many tags that were, and gives up after `tagsMax` of them. */
export function skipGroup(reader: Reader, tagsMax = Number.POSITIVE_INFINITY): number {
  let tags = 0;
  for (let depth = 1; depth > 0 && tags < tagsMax; tags++) {
    const wire = (reader.bytes[reader.pos] as number) & 7;
    reader.skip(wireType.varint);
    if (wire === 3) depth++;
    else if (wire === 4) depth--;
    else if (wire > wireType.fixed32) throw new ProtoError(`proto: illegal wireType ${wire}`);
    else reader.skip(wire);
  }
  return tags;
}

const safeMax = BigInt(Number.MAX_SAFE_INTEGER);

/**
 * Reads an int64 as a number, clamped to ±(2^53 - 1). This is for values that are only compared with revisions or used as limits. Real
 * revisions are far below that, so a clamped value compares like the original.
 */
export function clampedInt64(reader: Reader): number {
  const short = reader.shortVarint();
  return short >= 0 ? short : clamp(reader.int64());
}

/** Returns the number nearest to a 64-bit value within ±(2^53 - 1). */
export function clamp(value: bigint): number {
  if (value > safeMax) return Number.MAX_SAFE_INTEGER;
  if (value < -safeMax) return -Number.MAX_SAFE_INTEGER;
  return Number(value);
}
