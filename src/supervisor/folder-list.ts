/**
 * A list of folders that all supervisors of a user share. The list is a folder itself. It has a small file for each entry, which holds the
 * path and is named after a hash of it, so writers need no lock.
 */
import { createHash } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { makeFolder } from './make-folder.ts';
import { namesIn, readIfThere, removeIfThere } from './small-files.ts';

/** Returns the folders in the list for which `isThere` holds, and removes the others from it. */
export function listedFolders(list: string, isThere: (folder: string) => boolean): string[] {
  return namesIn(list).flatMap((name) => {
    const folder = readIfThere(join(list, name)).trimEnd();
    if (folder === '') return []; // another supervisor is writing it
    if (isThere(folder)) return [folder];
    removeIfThere(join(list, name));
    return [];
  });
}

/** Adds a folder to the list, if the list can be written. */
export function addFolder(list: string, folder: string): void {
  const path = resolve(folder);
  const file = join(list, createHash('sha256').update(path).digest('hex').slice(0, 16));
  if (readIfThere(file) !== '') return;
  try {
    makeFolder(list, 0o700);
    writeFileSync(file, `${path}\n`, { mode: 0o600 });
  } catch {
    // A home that is full or read-only must not keep a run from starting.
  }
}
