/**
 * Finds the folders of the project that variables name, such as `UPLOAD_DIR=./uploads`. The rows of a copied database name the files in
 * them, so a test that deletes a row would otherwise delete a file whose row development keeps.
 */
import { existsSync, readdirSync, statSync } from 'node:fs';
import { basename, dirname, isAbsolute, join, relative, resolve } from 'node:path';
import { isWithin } from '../../../base/paths.ts';
import { tryOr } from '../../../base/try-or.ts';
import { resolveLinks } from '../../../faults/disk/folder.ts';
import { isInRepository, trackedFiles } from '../../../supervisor/watch/repository.ts';
import { isDatabase, isInCache } from './databases.ts';

/** Every test of a search makes its own copy. */
export const folderLimits = { bytes: 1e9, files: 20_000 };

const pathNoun = /(?:DIR|DIRECTORY|FOLDER|PATH|ROOT|LOCATION|DEST|DESTINATION|STORAGE|HOME)S?(?:_|$)/i;
const placeholder = /^(?:\.git\w*|\.keep|\.empty|\.placeholder|\.htaccess|readme(?:\.\w+)?)$/i;

/**
 * Returns the path that the whole value of a variable is, or null. A single word may just be spelled like a folder, as in `MAIL_MAILER=log`
 * or `MEDIA_URL=media/`, and a changed value would break the application. So it counts only if the name says so too, as in
 * `UPLOAD_DIR=uploads` or `UPLOADS=uploads`. Pure.
 */
export function pathOf(name: string, value: string, cwd: string): string | null {
  const isWord = /^[^./][^/]*\/?$/.test(value);
  const isPath = !isWord || pathNoun.test(name) || name.toLowerCase().endsWith(basename(value).toLowerCase());
  return value !== '' && isPath ? resolve(cwd, value) : null;
}

/** Returns the value that names `copy` instead. A relative path stays relative, because many programs join it to their folder. Pure. */
export function valueFor(copy: string, value: string, realCwd: string): string {
  return (isAbsolute(value) ? copy : relative(realCwd, copy)) + (value.endsWith('/') ? '/' : '');
}

/** Whether the path is a folder below `project` with the application's own data, and not with its code or a database. */
export function isDataFolder(path: string, project: string): boolean {
  const real = resolveLinks(path);
  const isInProject = isWithin(project, path) || isWithin(resolveLinks(project), real);
  if (!isInProject || isWithin(real, resolveLinks(project)) || !tryOr(() => statSync(real).isDirectory(), false))
    return false;
  const isEnvironment = ['pyvenv.cfg', 'conda-meta', '.git'].some((name) => existsSync(join(real, name)));
  if (isEnvironment || isDatabase(real) || isInCache(join(path, 'any'), project)) return false;
  // If git cannot be asked, a needless copy is the smaller harm.
  const tracked = isInRepository(real) ? (trackedFiles(dirname(real), basename(real)) ?? []) : [];
  return tracked.every((file) => placeholder.test(basename(file)));
}

/** Whether a folder is beyond `folderLimits`. It reads no further than that, and follows links, as a copy does. */
export function isTooLarge(folder: string, limits = folderLimits): boolean {
  const folders = new Set([folder]);
  let [bytes, files] = [0, 0];
  for (const one of folders)
    for (const name of tryOr(() => readdirSync(one), [])) {
      const stats = tryOr(() => statSync(join(one, name)), null);
      if (stats?.isDirectory()) folders.add(resolveLinks(join(one, name)));
      else bytes += stats?.size ?? 0;
      if (++files > limits.files || bytes > limits.bytes) return true;
    }
  return false;
}
