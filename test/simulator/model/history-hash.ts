/** HashKV as etcd defines it: the CRC-32C of the records that its database has of the changes. */
import { crc32cByTable } from '../../../src/base/algorithms/crc32c.ts';
import { encodeKeyValue } from '../../../src/etcd/proto/mvccpb.ts';
import type { KeyChange, KeyHistory } from './key-history.ts';

/** The table alone, so that a mistake in folding shows. */
const crc32c = (previous: number, bytes: Uint8Array) => crc32cByTable(previous, bytes, 0, bytes.length);
const deleted = { value: '', createRevision: 0, modRevision: 0, version: 0, lease: 0n };
/** Each record is hashed again and again. */
const records = new WeakMap<KeyChange, Uint8Array>();

/** Of the changes up to the compact revision, only those count that a read at `revision` sees. */
export function historyHash(history: KeyHistory, compactRevision: number, revision: number): number {
  let hash = crc32c(0, Buffer.from('key'));
  let sub = 0;
  for (const [at, change] of history.changes.entries()) {
    if (change.revision > revision) break;
    sub = history.changes[at - 1]?.revision === change.revision ? sub + 1 : 0;
    const isSeen = change.version !== null && history.at(change.key, revision) === change.version;
    if (change.revision > compactRevision || isSeen) hash = crc32c(hash, records.get(change) ?? recordOf(change, sub));
  }
  return hash;
}

/** `sub` counts the changes of one revision. */
function recordOf(change: KeyChange, sub: number): Uint8Array {
  const { key, revision, version } = change;
  const place = Buffer.from(`00000000_00000000${version === null ? 't' : ''}`);
  place.writeBigUInt64BE(BigInt(revision), 0);
  place.writeBigUInt64BE(BigInt(sub), 9);
  const { value, ...numbers } = version ?? deleted;
  const kv = encodeKeyValue({ ...numbers, key: Buffer.from(key, 'latin1'), value: Buffer.from(value, 'latin1') });
  const record = Buffer.concat([place, kv]);
  records.set(change, record);
  return record;
}
