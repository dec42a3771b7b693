/** `etcdutl snapshot status`: what a snapshot contains, and whether it is sound. */

import { crc32c } from '../../../base/algorithms/crc32c.ts';
import { errnoCode } from '../../../base/go/errno.ts';
import { goQuote } from '../../../base/go/quote.ts';
import { textOfBytes } from '../../../base/text/byte-text.ts';
import { ProtoError } from '../../../etcd/proto/codec.ts';
import { keyValue } from '../../../etcd/proto/mvccpb.ts';
import { isBucketKey, isTombstoneKey, mainOf } from '../../../server/mvcc/revision.ts';
import { namesOf } from '../../../server/storage/backend/hash.ts';
import { BoltDb } from '../../../server/storage/bolt/db.ts';
import type { ReadTx } from '../../../server/storage/bolt/read-tx.ts';
import { nodeDisk } from '../../../server/storage/node-disk.ts';
import { exitCode, Failure, onlyArgument } from '../cobra/failure.ts';
import type { Call } from '../cobra/program.ts';
import { fileFailure, whileUnchanged } from './files.ts';
import { checkFormat, type SnapshotStatus, statusText } from './output.ts';

export async function snapshotStatus({ parsed, host, release }: Call): Promise<void> {
  const path = onlyArgument(parsed.args, 'snapshot status requires exactly one argument');
  const format = String(parsed.values['write-out']);
  checkFormat(format);
  const status = await whileUnchanged(path, { host, call: 'stat' }, () => readStatus(path));
  host.print(statusText(format, status, release));
}

/** Reads the whole file, which also finds damage. Does not change it. */
async function readStatus(path: string): Promise<SnapshotStatus> {
  const db = await BoltDb.open(nodeDisk, path, { isReadOnly: true }).catch((error: unknown) => {
    if (errnoCode(error) !== null) throw fileFailure('stat', path, error);
    const found = error instanceof Error ? error.message : String(error);
    throw new Failure(exitCode.failed, `snapshot file integrity check failed. 1 errors found.\n${found}`);
  });
  try {
    return await db.read(async (tx) => ({ ...(await summary(tx)), bytes: db.size() }));
  } finally {
    await db.close();
  }
}

const everything = { from: null, to: null };

/** The hash covers every bucket, in order: its name, keys and values. */
async function summary(tx: ReadTx): Promise<Omit<SnapshotStatus, 'bytes'>> {
  const existing = new Set<string>();
  let [hash, revision, version] = [0, 0, ''];
  for (const name of await namesOf(tx)) {
    const bucket = await tx.bucket(name);
    const bucketName = Buffer.from(name).toString('latin1');
    hash = crc32c(hash, name);
    await bucket?.scan(everything, (key, value) => {
      hash = crc32c(crc32c(hash, key), value);
      if (bucketName === 'key') {
        const typed = Buffer.from(keyIn(key, value)).toString('latin1');
        revision = mainOf(key);
        if (isTombstoneKey(key)) existing.delete(typed);
        else existing.add(typed);
      } else if (bucketName === 'meta' && Buffer.from(key).toString('latin1') === 'storageVersion') {
        version = Buffer.from(value).toString();
      }
      return true;
    });
  }
  return { hash, revision, keys: existing.size, version };
}

/** Returns the key in a record of the history. Throws a Failure with the text of etcd if any part of the record is damaged. */
function keyIn(revision: Uint8Array, record: Uint8Array): Uint8Array {
  const damaged = (what: string) =>
    new Failure(exitCode.failed, `error during bucket key iteration, name: "key" err: cannot ${what}`);
  const name = () => goQuote(textOfBytes(revision));
  if (!isBucketKey(revision)) throw damaged(`parse revision key: ${name()}`);
  try {
    return keyValue.decode(record).key;
  } catch (error) {
    if (!(error instanceof ProtoError)) throw error;
    throw damaged(`unmarshal value, key: ${name()} value: ${goQuote(textOfBytes(record))} err: ${error.message}`);
  }
}
