/**
 * The meta pages, 0 and 1, which say where the newest tree of buckets begins. A commit writes the one that the last commit did not write,
 * so that the other stays valid until the write has succeeded.
 */
import { readU16, readU32, readU64, writeU16, writeU32, writeU64 } from './bytes.ts';
import { pageFlags, pageHeaderBytes } from './page.ts';

export interface Meta {
  /** The size of every page in the file, in bytes. */
  readonly pageSize: number;
  /** The root page of the tree whose leaves contain the top-level buckets. */
  readonly root: number;
  readonly rootSequence: bigint;
  /** The page of the stored list of free pages, or null if there is none. */
  readonly freelist: number | null;
  /** All pages in use are below this one. */
  readonly highWater: number;
  /** The number of the commit. */
  readonly txid: number;
}

const magic = 0xed0cdaed;
const version = 2;
const noFreelist = 0xffffffffffffffffn;
/** The offset of the checksum in the meta. It covers all bytes before it. */
const checkedBytes = 56;
const two32 = 2 ** 32;
/** The number of bytes of a meta page that are used. */
export const metaPageBytes = pageHeaderBytes + checkedBytes + 8;

/** Returns a whole meta page, to be written as page txid % 2. */
export function encodeMetaPage(meta: Meta, page: number = meta.txid % 2): Buffer {
  return writeMeta(Buffer.alloc(meta.pageSize), meta, page);
}

/** Writes a meta page into zeroed bytes, of which there are at least `metaPageBytes`, and returns them. */
function writeMeta(bytes: Buffer, meta: Meta, page: number): Buffer {
  writeU64(bytes, 0, page);
  writeU16(bytes, 8, pageFlags.meta);
  const body = bytes.subarray(pageHeaderBytes);
  writeU32(body, 0, magic);
  writeU32(body, 4, version);
  writeU32(body, 8, meta.pageSize);
  writeU64(body, 16, meta.root);
  body.writeBigUInt64LE(meta.rootSequence, 24);
  body.writeBigUInt64LE(meta.freelist === null ? noFreelist : BigInt(meta.freelist), 32);
  writeU64(body, 40, meta.highWater);
  writeU64(body, 48, meta.txid);
  body.writeBigUInt64LE(fnv64a(body.subarray(0, checkedBytes)), checkedBytes);
  return bytes;
}

/** Returns the checksum of the meta page. No other meta has the same. */
export function checksumOfMeta(meta: Meta): bigint {
  return writeMeta(Buffer.allocUnsafe(metaPageBytes).fill(0), meta, 0).readBigUInt64LE(pageHeaderBytes + checkedBytes);
}

/** Returns the format version in a meta page if it is not the one that is supported here, else null. */
export function foreignVersion(bytes: Buffer): number | null {
  const body = bytes.subarray(pageHeaderBytes);
  if (bytes.length < metaPageBytes || readU32(body, 0) !== magic) return null;
  const found = readU32(body, 4);
  // If the checksum is wrong, the page is damaged and its version means nothing.
  const isSound = body.readBigUInt64LE(checkedBytes) === fnv64a(body.subarray(0, checkedBytes));
  return isSound && found !== version ? found : null;
}

/** Returns the meta in the first `metaPageBytes` of a page, or null if that is not a sound meta page. */
export function decodeMetaPage(bytes: Buffer): Meta | null {
  if (bytes.length < metaPageBytes || (readU16(bytes, 8) & pageFlags.meta) === 0) return null;
  const body = bytes.subarray(pageHeaderBytes);
  if (readU32(body, 0) !== magic || readU32(body, 4) !== version) return null;
  if (body.readBigUInt64LE(checkedBytes) !== fnv64a(body.subarray(0, checkedBytes))) return null;
  const freelist = body.readBigUInt64LE(32);
  return {
    pageSize: readU32(body, 8),
    root: readU64(body, 16),
    rootSequence: body.readBigUInt64LE(24),
    freelist: freelist === noFreelist ? null : readU64(body, 32),
    highWater: readU64(body, 40),
    txid: readU64(body, 48),
  };
}

/**
 * Computes the 64-bit Fowler-Noll-Vo hash, variant 1a, in two halves. With bigints it would take longer than the rest of a small commit.
 */
function fnv64a(bytes: Uint8Array): bigint {
  let high = 0xcbf29ce4;
  let low = 0x84222325;
  for (const byte of bytes) {
    low = (low ^ byte) >>> 0;
    // The prime is 2^40 + 0x1b3.
    const product = low * 0x1b3;
    high = (Math.imul(high, 0x1b3) + (low << 8) + Math.floor(product / two32)) >>> 0;
    low = product >>> 0;
  }
  return (BigInt(high) << 32n) | BigInt(low);
}
