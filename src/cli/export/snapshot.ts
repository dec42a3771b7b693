/** Packs a snapshot, so that it fits into the files of an export. */
import { readFile, stat } from 'node:fs/promises';
import { promisify } from 'node:util';
import { gzip } from 'node:zlib';
import { err, ok, type Result } from '../../base/result.ts';

const mebibyte = 1024 * 1024;
const snapshotMebibytesMax = 256;
/** Kubernetes keeps it in about 125 Secrets, and so in its own etcd. */
const packedMebibytesMax = 16;

/** Resolves to the file, gzipped and in base64. The error says why it is not a snapshot, or too large. */
export async function packSnapshot(file: string): Promise<Result<string, string>> {
  const tooLarge = err(
    `too large: the limit is ${snapshotMebibytesMax} MiB, and ${packedMebibytesMax} MiB when gzipped: ` +
      'compact and defragment first, or copy the keys later with etcdctl make-mirror',
  );
  const found = await stat(file).catch(() => null); // the next step gives the reason
  if ((found?.size ?? 0) > snapshotMebibytesMax * mebibyte) return tooLarge;
  const { databaseBytes } = await import('../../server/restore/restore.ts');
  const checked = await databaseBytes(file, false);
  if (!checked.ok) return err(`${checked.error}: write one with clusterctl etcdctl snapshot save FILE`);
  const packed = await promisify(gzip)(await readFile(file));
  return packed.length > packedMebibytesMax * mebibyte ? tooLarge : ok(packed.toString('base64'));
}
