/**
 * Computes etcd's Maintenance.Hash: the CRC-32C over the name, keys and values of every bucket, in order. It leaves out the keys of `meta`
 * that may differ between members with equal content (etcd server/storage/schema/bucket.go, DefaultIgnores).
 */

import { crc32c } from '../../../base/algorithms/crc32c.ts';
import { latin1Of } from '../../../base/text/byte-text.ts';
import type { ReadTx } from '../bolt/read-tx.ts';

const ignoredInMeta = new Set(['consistent_index', 'term', 'storageVersion']);
const all = { from: null, to: null };

/** Returns the hash as an unsigned 32-bit number. Rejects if a page cannot be read or is damaged. */
export async function hashDatabase(tx: ReadTx): Promise<number> {
  let crc = 0;
  for (const name of await namesOf(tx)) {
    const bucket = await tx.bucket(name);
    const isMeta = latin1Of(name) === 'meta';
    crc = crc32c(crc, name);
    await bucket?.scan(all, (key, value) => {
      if (!isMeta || !ignoredInMeta.has(latin1Of(key))) crc = crc32c(crc32c(crc, key), value);
      return true;
    });
  }
  return crc;
}

/** Returns the names of all buckets, in order. */
export async function namesOf(tx: ReadTx): Promise<Uint8Array[]> {
  const names: Uint8Array[] = [];
  await tx.root.scan(all, (name, _value, isBucket) => {
    if (isBucket) names.push(name);
    return true;
  });
  return names;
}
