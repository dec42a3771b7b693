/**
 * Finds the records in a segment of a write-ahead log. Each begins with a 64-bit length in little-endian order, whose top byte tells the
 * padding; a length of 0 means that nothing was written there yet. Pure.
 */

export interface WalRecord {
  /** The position of its length. */
  readonly at: number;
  /** The position of its last byte. */
  readonly last: number;
  /** The position after its padding. */
  readonly end: number;
}

export const sectorBytes = 512;
export const lengthBytes = 8;
/** etcd takes no longer records. */
const recordBytesMax = 10 * 1024 * 1024;

/** Returns the record whose length is `head`, or null if there is none. */
export function recordAt(head: Buffer, at: number): WalRecord | null {
  const word = head.readBigUInt64LE(0);
  const size = Number(word & 0x00ff_ffff_ffff_ffffn);
  const top = Number(word >> 56n);
  const padding = top >= 0x80 ? top & 0x07 : 0;
  return size === 0 || size > recordBytesMax
    ? null
    : { at, last: at + lengthBytes + size - 1, end: at + lengthBytes + size + padding };
}

/** Shorter records than this may have no data, which the checksum is about. */
const dataRecordBytesMin = 24;

/**
 * Whether etcd takes a change of the last byte for damage, and refuses to start. A record that covers several sectors may look as if it had
 * only been written in part. etcd then cuts off the log there.
 */
export function isProtected({ at, end }: WalRecord): boolean {
  return end - at >= dataRecordBytesMin && Math.floor(at / sectorBytes) === Math.floor((end - 1) / sectorBytes);
}

/** The size of the record that a power failure interrupts. It covers some whole sectors. */
const tornBytes = 4 * sectorBytes;
/** The header of such a record: an entry (type 2) with some checksum, and the length of its data as a varint of two bytes. */
const tornHeader = [0x08, 0x02, 0x10, 0xff, 0xff, 0xff, 0xff, 0x0f, 0x1a];
const tornDataBytes = tornBytes - tornHeader.length - 2;

/**
 * Returns what a record leaves at this position if only its first sector reaches the disk. The rest, up to its full length, is as empty as
 * before.
 */
export function tornRecord(at: number): Buffer {
  const record = Buffer.alloc(lengthBytes + tornBytes, 0x01);
  record.writeBigUInt64LE(BigInt(tornBytes));
  record.set([...tornHeader, (tornDataBytes & 0x7f) | 0x80, tornDataBytes >> 7], lengthBytes);
  return record.fill(0, sectorBytes - (at % sectorBytes));
}
