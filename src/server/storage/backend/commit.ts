/** Commits one or more batches in one transaction, with consistent_index and term of the last mark. */
import { invariant } from '../../../base/assert.ts';
import type { BoltDb } from '../bolt/db.ts';
import type { Span } from '../bolt/node.ts';
import type { WriteBucket } from '../bolt/write-bucket.ts';
import type { WriteTx } from '../bolt/write-tx.ts';
import { type BucketName, bucketNames } from './backend.ts';
import { bucketsOf, splitOps, visitOps } from './ops.ts';

/** Puts and deletes up to a mark. */
export interface Batch {
  /** The encoded operations; see ops.ts. */
  readonly parts: readonly Uint8Array[];
  /** The index and term of the mark. Index 0 leaves consistent_index and term unchanged. */
  readonly index: number;
  readonly term: number;
}

/** After this many bytes of operations, a commit lets the member do other work. They take a few milliseconds. */
const stepBytes = 512 * 1024;
/** The same in operations, because small ones such as tombstones cost more for each byte. */
const stepOps = 4_096;

const consistentIndexKey = Buffer.from('consistent_index');
const termKey = Buffer.from('term');
const metaBucket = bucketNames.indexOf('meta');
/** How full the pages of the bucket `key` get, as in etcd. Its keys only ascend, so nothing is inserted later. */
const keyFillPercent = 0.9;

/**
 * Commits batches. Resolves to the pages that were written. Rejects if the disk failed, after which the database accepts no more
 * transactions.
 */
export async function commitBatches(
  db: BoltDb,
  batches: readonly Batch[],
  turn: () => Promise<void>,
): Promise<readonly Span[]> {
  const tx = db.beginWrite();
  try {
    const buckets = await openBuckets(tx, batches);
    let bytes = 0;
    let ops = 0;
    for (const { parts } of batches) {
      for (const part of parts.flatMap((whole) => splitOps(whole, stepOps))) {
        visitOps(part, (number, key, value) => {
          const bucket = buckets[number];
          if (bucket === undefined) invariant(false, `${number} is a bucket`);
          if (value === null) bucket.delete(key);
          else bucket.put(key, value);
          ops++;
        });
        bytes += part.length;
        if (bytes < stepBytes && ops < stepOps) continue;
        bytes = 0;
        ops = 0;
        for (const bucket of buckets) await bucket?.settle();
        await turn();
      }
    }
    const last = batches.at(-1);
    if (last !== undefined) putIndex(buckets[metaBucket], last);
  } catch (error) {
    tx.rollback();
    throw error;
  }
  return tx.commit();
}

/** Creates the missing buckets, in a new file or in one that an old etcd wrote. Resolves to the pages that were written. */
export async function createBuckets(db: BoltDb): Promise<readonly Span[]> {
  const tx = db.beginWrite();
  try {
    for (const name of bucketNames) await tx.createBucketIfMissing(Buffer.from(name));
  } catch (error) {
    tx.rollback();
    throw error;
  }
  return tx.commit();
}

/** Opens the buckets that the batches change, each at its position in `bucketNames`. Most commits are small, and need two. */
async function openBuckets(tx: WriteTx, batches: readonly Batch[]): Promise<(WriteBucket | undefined)[]> {
  let needed = 1 << metaBucket;
  for (const { parts } of batches) for (const part of parts) needed = bucketsOf(part, needed);
  const buckets: WriteBucket[] = [];
  for (const [number, name] of bucketNames.entries()) {
    if ((needed & (1 << number)) === 0) continue;
    const bucket = await tx.bucket(Buffer.from(name));
    if (bucket === null) invariant(false, `the bucket ${name} was created`);
    if (name === ('key' satisfies BucketName)) bucket.fillPercent = keyFillPercent;
    buckets[number] = bucket;
  }
  return buckets;
}

/** Writes consistent_index and term. Like etcd, this never writes a zero. */
function putIndex(meta: WriteBucket | undefined, { index, term }: Batch): void {
  if (index === 0) return;
  meta?.put(consistentIndexKey, u64(index));
  if (term > 0) meta?.put(termKey, u64(term));
}

function u64(value: number): Buffer {
  const bytes = Buffer.alloc(8);
  bytes.writeBigUInt64BE(BigInt(value));
  return bytes;
}
