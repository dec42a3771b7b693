/** The ranges of keys that etcd's requests name. */
import { bytesOfText } from '../../base/text/byte-text.ts';

/** The first key that there can be. As the end of a range, it means that there is none. */
export const zeroByte = Buffer.of(0);

/** Returns the end of the range of all keys that begin with `prefix`. */
export function prefixEnd(prefix: Uint8Array): Buffer {
  const last = prefix.findLastIndex((byte) => byte < 0xff);
  if (last < 0) return zeroByte;
  const end = Buffer.from(prefix.subarray(0, last + 1));
  end[last] = (end[last] ?? 0) + 1;
  return end;
}

export interface KeyRange {
  readonly key: Uint8Array;
  /** Empty means a single key. */
  readonly rangeEnd: Uint8Array;
}

/** Returns the keys that a command means: one, those up to `end`, those that begin with it (--prefix), or all from it on (--from-key). */
export function keyRange(key: string, end: string | undefined, isPrefix: boolean, isFromKey: boolean): KeyRange {
  const bytes = bytesOfText(key);
  if (isPrefix && key !== '') return { key: bytes, rangeEnd: prefixEnd(bytes) };
  if (isPrefix || isFromKey) return { key: key === '' ? zeroByte : bytes, rangeEnd: zeroByte };
  return { key: bytes, rangeEnd: bytesOfText(end ?? '') };
}
