/** Finds the data and WAL folders of an etcd: from its settings before it starts, or from its open files. */
import { dirname, join, resolve } from 'node:path';
import { system } from '../../../../base/system/system.ts';
import { resolveLinks } from '../../../../faults/disk/folder.ts';
import { runsEtcdMember } from '../../../../supervisor/etcd/endpoint.ts';
import { sharedTable } from '../../../../supervisor/process/parts.ts';
import type { SupervisedProcess } from '../../../../supervisor/process/process.ts';
import { namesIn } from '../../../../supervisor/small-files.ts';
import { type EtcdCall, etcdOptionOf } from '../../../etcd/process-endpoint.ts';
import type { EtcdFolder } from '../rules.ts';

const walSegment = /(?:^|\/)[0-9a-f]{16}-[0-9a-f]{16}\.wal$/;
const databasePath = '/member/snap/db';

/** Whether the command runs etcd with words that the shell takes literally, so that `configuredFolders` is exact. */
export function isLiteralEtcd(command: string): boolean {
  return runsEtcdMember(command) && !/[$`~*?;&{]/.test(command);
}

/**
 * Whether a command such as `mkdir -p data && nice bin/etcd --data-dir data` shows etcd's folder, although etcd is not
 * its first word. After a `cd`, a relative path means another folder, so such a command does not count.
 */
export function showsEtcdFolder(command: string): boolean {
  return /[\s/]etcd\s/.test(command) && /\s--?data-dir[=\s]/.test(command) && !/\b(?:cd|pushd)\s/.test(command);
}

/** Resolves to the folders that etcd takes from its flags, variables or config file, or uses by default. */
export async function configuredFolders(call: EtcdCall): Promise<readonly EtcdFolder[]> {
  const option = await etcdOptionOf(call);
  const located = (path: string): string => resolveLinks(resolve(call.cwd, path));
  // etcd takes an empty path for a missing one.
  const dataDir = option('data-dir') || `${option('name') ?? 'default'}.etcd`;
  const walDir = option('wal-dir') || null;

  const data: EtcdFolder = { flag: 'data-dir', path: located(dataDir) };
  return walDir === null ? [data] : [data, { flag: 'wal-dir', path: located(walDir) }];
}

/** Returns the folders in which a process or its descendants write etcd's files. On macOS this blocks while `lsof` runs. */
export function openFolders({ group }: SupervisedProcess): readonly EtcdFolder[] {
  const files = system.writableFiles(group?.findParts(sharedTable()) ?? []);
  const dataDirs = files
    .filter((file) => file.endsWith(databasePath))
    .map((file) => file.slice(0, -databasePath.length));
  const walDirs = files
    .filter((file) => walSegment.test(file))
    .map((file) => dirname(file))
    .filter((walDir) => !dataDirs.some((dataDir) => walDir === join(dataDir, 'member/wal')));

  return [
    ...dataDirs.map((path): EtcdFolder => ({ flag: 'data-dir', path })),
    ...walDirs.map((path): EtcdFolder => ({ flag: 'wal-dir', path })),
  ];
}

/** Returns the paths of what etcd has written directly into the folder. Empty if etcd would start without data. */
export function dataIn({ flag, path }: EtcdFolder): readonly string[] {
  return namesIn(path)
    .filter((name) => (flag === 'data-dir' ? name === 'member' : walSegment.test(name)))
    .map((name) => join(path, name));
}
