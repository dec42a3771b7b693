/** The start of a database file: creates new files, and finds the current meta page. */

import { dirname } from 'node:path';
import type { Disk, DiskFile } from '../../../base/ports.ts';
import { encodeInlineBucket } from './bucket-value.ts';
import { writeU16, writeU64 } from './bytes.ts';
import { CorruptDatabaseError } from './errors.ts';
import { decodeMetaPage, encodeMetaPage, foreignVersion, type Meta, metaPageBytes } from './meta.ts';
import { Node } from './node.ts';
import { firstDataPage, pageFlags } from './page.ts';

/**
 * Creates a database with these empty buckets, which must fit into one page. Without any, it is identical to bbolt's in every byte. It is
 * written beside `path` and then renamed, so that a partial file is never visible.
 */
export async function createDatabase(
  disk: Disk,
  path: string,
  pageSize: number,
  buckets: readonly string[] = [],
): Promise<void> {
  const temporary = `${path}.new`;
  if (await disk.exists(temporary)) await disk.remove(temporary);
  const file = await disk.open(temporary, 'create');
  try {
    await file.writev([emptyDatabase(pageSize, buckets)], 0);
    await file.datasync();
    await file.close();
  } catch (error) {
    await file.close().catch(() => undefined);
    throw error;
  }
  await disk.rename(temporary, path);
  await disk.syncDirectory(dirname(path));
}

/** Returns two metas, an empty list of free pages, and a leaf with the buckets as the root. */
function emptyDatabase(pageSize: number, buckets: readonly string[]): Buffer {
  const [freelist, root] = [2, 3];
  const pages = Buffer.alloc(2 * pageSize);
  writeU64(pages, 0, freelist);
  writeU16(pages, 8, pageFlags.freelist);
  const keys = buckets.map((name) => Buffer.from(name)).sort(Buffer.compare);
  const values = keys.map(() => encodeInlineBucket(Node.emptyLeaf(), 0n));
  const leaf = Node.leafOfBuckets(keys, values);
  leaf.encode(0, leaf.count, pages.subarray(pageSize), root, 1);
  const meta = (txid: number) => encodeMetaPage({ pageSize, root, rootSequence: 0n, freelist, highWater: 4, txid });
  return Buffer.concat([meta(0), meta(1), pages]);
}

const pageSizeMin = 1024;
const pageSizeMax = 16 * 1024 * 1024;

/** Returns the sound meta with the later transaction. Rejects if neither is sound, or if the file is shorter than the meta says. */
export async function readMeta(file: DiskFile, path: string): Promise<Meta> {
  const size = await file.size();
  const metas: Meta[] = [];
  const first = await readMetaAt(file, 0);
  if (first !== null) metas.push(first);
  // The second meta is at the start of the second page. The first meta says where that is. Without it, every page size is tried.
  const guesses = first === null ? powersOfTwo(pageSizeMin, Math.min(pageSizeMax, size)) : [first.pageSize];
  for (const pageSize of guesses) {
    const second = await readMetaAt(file, pageSize);
    if (second?.pageSize === pageSize) metas.push(second);
  }
  const [meta] = metas.sort((a, b) => b.txid - a.txid);
  if (meta === undefined) throw new CorruptDatabaseError(path, null, await whyNoMeta(file));
  if (!isPlausible(meta)) throw new CorruptDatabaseError(path, meta.txid % 2, 'invalid meta page');
  if (meta.highWater * meta.pageSize > size) {
    throw new CorruptDatabaseError(path, null, `it has ${size} bytes, but ${meta.highWater} pages of ${meta.pageSize}`);
  }
  return meta;
}

/** Returns both meta pages unchanged. */
export async function readMetaPages(file: DiskFile, { pageSize }: Meta): Promise<Uint8Array> {
  const pages = Buffer.alloc(firstDataPage * pageSize);
  await file.read(pages, 0);
  return pages;
}

/**
 * Makes the meta pages durable that were read. This must happen before the first commit, because that commit reuses pages of the older
 * state, which the disk would fall back to without the newest meta. The newest meta may never have reached the disk: the process was killed
 * before syncing it, or the sync failed. After a failed sync the kernel considers the page clean, and only writing it again helps.
 */
export async function settle(file: DiskFile, metaPages: Uint8Array): Promise<void> {
  await file.writev([metaPages], 0);
  await file.sync();
}

async function whyNoMeta(file: DiskFile): Promise<string> {
  const bytes = Buffer.alloc(metaPageBytes);
  await file.read(bytes, 0);
  const version = foreignVersion(bytes);
  return version === null
    ? 'both meta pages are invalid'
    : `it says that its format is version ${version}, but only version 2 is known`;
}

async function readMetaAt(file: DiskFile, position: number): Promise<Meta | null> {
  const bytes = Buffer.alloc(metaPageBytes);
  const read = await file.read(bytes, position);
  return read < bytes.length ? null : decodeMetaPage(bytes);
}

/** Returns whether a meta makes sense. The checksum guarantees this, unless a faulty program wrote the meta. */
function isPlausible({ pageSize, root, freelist, highWater, txid }: Meta): boolean {
  const isPage = (page: number) => page >= firstDataPage && page < highWater;
  const isSize = Number.isInteger(Math.log2(pageSize)) && pageSize >= pageSizeMin && pageSize <= pageSizeMax;
  return isSize && isPage(root) && (freelist === null || isPage(freelist)) && Number.isFinite(txid);
}

function powersOfTwo(from: number, to: number): number[] {
  const powers: number[] = [];
  for (let power = from; power <= to; power *= 2) powers.push(power);
  return powers;
}
