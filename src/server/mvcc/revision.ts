/** The encoding of revisions as keys of the bucket `key`. They sort by their bytes. */

/**
 * The highest revision with which a restored cluster may begin. Revisions are numbers, and beyond 2^53 these are not exact: a change would
 * get the revision of the one before, and replace it in the database. The 2^52 revisions in between last for ever.
 */
export const restoredRevisionMax = 2 ** 52;

/** A member starts up to this revision. The rest lasts for months of writes. */
export const startRevisionMax = 2 ** 53 - 2 ** 40;

/** The size of a put's bucket key: main, '_', sub. Both numbers are 64-bit big-endian. */
export const bucketKeyBytes = 17;
/** The size of a tombstone's bucket key, which has a 't' at the end. */
export const tombstoneKeyBytes = 18;

const separator = 0x5f;
const tombstoneMark = 0x74;
const two32 = 2 ** 32;

/** Writes a bucket key into `target`. Returns its length. */
export function writeBucketKey(target: Uint8Array, main: number, sub: number, tombstone: boolean, at = 0): number {
  writeUint64(target, at, main);
  target[at + 8] = separator;
  writeUint64(target, at + 9, sub);
  if (!tombstone) return bucketKeyBytes;
  target[at + 17] = tombstoneMark;
  return tombstoneKeyBytes;
}

/** Returns the main revision in a bucket key. */
export function mainOf(key: Uint8Array, start = 0): number {
  return readUint64(key, start);
}

export function subOf(key: Uint8Array, start = 0): number {
  return readUint64(key, start + 9);
}

export function isTombstoneKey(key: Uint8Array, start = 0, end = key.length): boolean {
  return end - start === tombstoneKeyBytes && key[start + bucketKeyBytes] === tombstoneMark;
}

/** Returns whether the bytes have the form of a bucket key. */
export function isBucketKey(bytes: Uint8Array): boolean {
  return bytes[8] === separator && (bytes.length === bucketKeyBytes || isTombstoneKey(bytes));
}

/** Returns a negative number if `a` comes first, 0 if both are the same, else a positive one. */
export function compareRevisions(aMain: number, aSub: number, bMain: number, bSub: number): number {
  return aMain === bMain ? aSub - bSub : aMain - bMain;
}

function writeUint64(target: Uint8Array, at: number, value: number): void {
  const high = Math.floor(value / two32);
  const low = value >>> 0;
  target[at] = high >>> 24;
  target[at + 1] = high >>> 16;
  target[at + 2] = high >>> 8;
  target[at + 3] = high;
  target[at + 4] = low >>> 24;
  target[at + 5] = low >>> 16;
  target[at + 6] = low >>> 8;
  target[at + 7] = low;
}

function readUint64(source: Uint8Array, at: number): number {
  const high = readUint32(source, at);
  const low = readUint32(source, at + 4);
  // A product with 2^32 is a boxed float even if it is 0, and V8 would box every revision that is derived from it.
  return high === 0 ? low : high * two32 + low;
}

function readUint32(source: Uint8Array, at: number): number {
  const high = ((source[at] as number) << 8) | (source[at + 1] as number);
  const low = ((source[at + 2] as number) << 8) | (source[at + 3] as number);
  return high * 0x10000 + low;
}
