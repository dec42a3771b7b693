/**
 * Checks whether a table of page checksums belongs to this very file. The newest meta page is not enough to tell. Another program may have
 * created the file anew, by a restore or a defragmentation, or it may be another member's. With as many transactions and pages, the meta
 * pages are then the same, while other pages differ. Damage never affects that many.
 */
import { crc32 } from 'node:zlib';
import type { DiskFile } from '../../../base/ports.ts';
import { decodeBucketValue } from './bucket-value.ts';
import type { Meta } from './meta.ts';
import { firstDataPage, parsePage } from './page.ts';
import { type PageSums, sumOf } from './page-sums.ts';

/**
 * How many pages from the root down are checked, and how many children of each: for the file itself, and for one that only looks like it.
 */
const ownSample = { pages: 24, children: 8 };
const foreignSample = { pages: 256, children: 64 };
/** How many different pages are checked bit by bit, which takes some 25 ms each. */
const closeLooksMax = 2;

interface Different {
  readonly bytes: Buffer;
  readonly expected: number;
}

/**
 * Returns whether the checksums describe the file. `isSameFile` says that it is the file for which the table was started, and not one that
 * was copied there or created anew. Then pages that differ are damaged, unless at least half of the checked pages differ, as if other
 * content had been written over them, and no flipped bit explains it. If it is not the same file, no page may differ: a file that was
 * created anew one entry later may differ in a single bit, in the index of its last entry.
 */
export async function describes(sums: PageSums, file: DiskFile, meta: Meta, isSameFile: boolean): Promise<boolean> {
  let known = 0;
  const different: Different[] = [];
  const sample = isSameFile ? ownSample : foreignSample;
  const queue = [meta.root];
  for (let next = 0; next < Math.min(queue.length, sample.pages); next++) {
    const page = queue[next] ?? meta.root;
    const bytes = Buffer.alloc(meta.pageSize);
    await file.read(bytes, page * meta.pageSize);
    const expected = sums.get(page);
    if (expected !== 0) known++;
    if (expected !== 0 && sumOf(bytes) !== expected) different.push({ bytes, expected });
    for (const child of childrenOf(bytes, page, meta.highWater, sample.children))
      if (!queue.includes(child)) queue.push(child);
  }
  if (different.length === 0 || !isSameFile) return different.length === 0;
  return different.length * 2 < known || different.slice(0, closeLooksMax).some(hasFlippedBit);
}

/** Returns some of the pages to which a page refers. Returns none if the page is not sound, or continues after these bytes. */
function childrenOf(bytes: Buffer, page: number, highWater: number, childrenMax: number): number[] {
  const parsed = parsePage(bytes, page, highWater);
  if (!parsed.ok) return [];
  const { value: items } = parsed;
  const children: number[] = [];
  const step = items.isLeaf ? 1 : Math.max(1, Math.floor(items.count / childrenMax));
  for (let i = 0; i < items.count; i += step) {
    if (!items.isLeaf) children.push(items.childPage(i));
    else if (items.isBucket(i)) {
      const bucket = decodeBucketValue(items.value(i), highWater);
      if (bucket.ok && typeof bucket.value.root === 'number') children.push(bucket.value.root);
    }
  }
  return children.filter((child) => child >= firstDataPage && child < highWater);
}

function hasFlippedBit({ bytes, expected }: Different): boolean {
  for (const [at, byte] of bytes.entries()) {
    for (let bit = 0; bit < 8; bit++) {
      bytes[at] = byte ^ (1 << bit);
      if (crc32(bytes) === expected) return true;
    }
    bytes[at] = byte;
  }
  return false;
}
