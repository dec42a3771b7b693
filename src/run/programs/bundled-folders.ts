/** Finds the folders that have clusterctl, the bundled etcd and its tools under their usual names, for a PATH. */
import { createHash } from 'node:crypto';
import { mkdirSync, realpathSync, symlinkSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { errnoCode } from '../../base/go/errno.ts';
import { isPacked } from '../../base/own-files.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { messageOf } from '../../base/thrown.ts';
import { tryOr } from '../../base/try-or.ts';
import { controlFolder } from '../../supervisor/control/path.ts';
import type { BundledFolders } from '../../supervisor/etcd/binary.ts';
import { programsFolder } from './programs.ts';

/** The links that every download has beside the single executable. */
const links = ['etcd', 'etcdctl', 'etcdutl', 'path-first/etcd'];

/** Returns the folders for a run. An executable that was copied without its links makes new ones, in the user's private folder. */
export function bundledFolders(): Result<BundledFolders, string> {
  const installed = installedFolders();
  if (installed.ok) return installed;
  const parent = controlFolder();
  if (!parent.ok) return parent;
  // All runs of this executable share the links, so none removes them.
  const folder = join(parent.value, `${createHash('sha256').update(process.execPath).digest('hex').slice(0, 16)}.bin`);
  for (const link of ['clusterctl', ...links].map((name) => join(folder, name))) {
    try {
      mkdirSync(dirname(link), { recursive: true });
      symlinkSync(process.execPath, link);
    } catch (error) {
      if (errnoCode(error) !== 'EEXIST') return err(`cannot make a link to the bundled etcd: ${messageOf(error)}`);
    }
  }
  return ok(foldersOfLinks(folder));
}

/** Returns the folders of the installation, which outlast a restart of the machine and serve other users too. */
export function installedFolders(): Result<BundledFolders, string> {
  if (!isPacked()) return ok({ first: join(programsFolder, 'path-first'), last: join(programsFolder, 'shims') });
  const folder = dirname(process.execPath);
  if (links.every((name) => leadsHere(join(folder, name)))) return ok(foldersOfLinks(folder));
  return err(
    `the bundled etcd has no permanent path, because ${process.execPath} was copied without its links: ` +
      'keep the folder of the archive together, and link to the clusterctl in it',
  );
}

function foldersOfLinks(folder: string): BundledFolders {
  return { first: join(folder, 'path-first'), last: folder };
}

function leadsHere(link: string): boolean {
  return tryOr(() => realpathSync(link) === process.execPath, false);
}
