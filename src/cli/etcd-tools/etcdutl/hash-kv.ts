/** `etcdutl hashkv`: the hash of the history in a database file, which is the same on every member. */

import { KvStore } from '../../../server/mvcc/store.ts';
import type { KvHash } from '../../../server/mvcc/store-types.ts';
import type { BackendReader } from '../../../server/storage/backend/backend.ts';
import { readDatabaseFile } from '../../../server/storage/backend/read-file.ts';
import { ReadOnlyBackend } from '../../../server/storage/backend/read-only.ts';
import { nodeDisk } from '../../../server/storage/node-disk.ts';
import { exitCode, Failure } from '../cobra/failure.ts';
import type { Call } from '../cobra/program.ts';
import { fileFailure, lockLimitMs, whileUnchanged } from './files.ts';
import { checkFormat, hashText } from './output.ts';

/** The texts of etcd for revisions that cannot be hashed. */
const reasons = {
  compacted: 'mvcc: required revision has been compacted',
  future: 'mvcc: required revision is a future revision',
};

export async function hashKv({ parsed, host, release }: Call): Promise<void> {
  const format = String(parsed.values['write-out']);
  checkFormat(format);
  const path = parsed.args[0] ?? '';
  const revision = Number(parsed.values['rev']);
  const read = () => readDatabaseFile(nodeDisk, path, (database) => hashOf(database, revision));
  const hash = await whileUnchanged(path, { host, limitMs: lockLimitMs(parsed) }, read).catch((error: unknown) => {
    throw fileFailure('open', path, error);
  });
  host.print(hashText(format, hash, release));
}

function hashOf(database: BackendReader, revision: number): KvHash {
  const backend = new ReadOnlyBackend(database);
  const store = new KvStore(backend);
  const restore = store.beginRestore(backend);
  while (!restore());
  const hash = store.hashKv(revision);
  if (!hash.ok) throw new Failure(exitCode.failed, reasons[hash.error]);
  return hash.value;
}
