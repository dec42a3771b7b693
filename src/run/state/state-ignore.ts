/** Hides the default state folder from git with a `.gitignore` inside. The folder has private keys, and 64 MB for each member. */
import { existsSync, lstatSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { createIfMissing, namesIn, readIfThere, removeIfThere } from '../../supervisor/small-files.ts';
import { isInRepository, trackedFiles } from '../../supervisor/watch/repository.ts';

const rules = '# Created by clusterctl. This folder has data and private keys.\n*\n';

/**
 * Writes the file into an existing folder, unless the folder has such a file. A folder is left alone if it is a link, or
 * if git tracks files in the folder or cannot tell; the result then has the tracked files, or null. Throws if writing fails.
 */
export function ignoreItself(stateDir: string): {
  readonly isLeftAlone: boolean;
  readonly tracked: readonly string[] | null;
} {
  const file = ignoreFileOf(stateDir);
  if (existsSync(file)) return { isLeftAlone: false, tracked: [] };
  if (lstatSync(stateDir).isSymbolicLink()) return { isLeftAlone: true, tracked: [] };
  const tracked = isInRepository(dirname(stateDir)) ? trackedFiles(dirname(stateDir), basename(stateDir)) : [];
  if ((tracked ?? namesIn(stateDir)).length > 0) return { isLeftAlone: true, tracked };
  try {
    createIfMissing(file, rules);
  } catch (error) {
    // A full disk leaves an empty file, which the next start would take for the user's.
    removeIfThere(file);
    throw error;
  }
  return { isLeftAlone: false, tracked: [] };
}

/** Whether a release after 0.10.0 has written its file into the folder. */
export function isIgnoringItself(stateDir: string): boolean {
  return readIfThere(ignoreFileOf(stateDir)) === rules;
}

export function ignoreFileOf(stateDir: string): string {
  return join(stateDir, '.gitignore');
}
