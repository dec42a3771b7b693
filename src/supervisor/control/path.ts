/** Decides where the supervisors of this user listen: in one private folder, at one socket for each Procfile or generated cluster. */

import { createHash } from 'node:crypto';
import { accessSync, constants, lstatSync, realpathSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, dirname, join, resolve } from 'node:path';
import { err, ok, type Result } from '../../base/result.ts';
import { messageOf } from '../../base/thrown.ts';
import { tryOr } from '../../base/try-or.ts';
import { addFolder, listedFolders } from '../folder-list.ts';
import { makeFolder } from '../make-folder.ts';
import { namesIn } from '../small-files.ts';

/** What a supervisor runs. Supervisors with the same source have the same socket. */
export type Source =
  | { readonly type: 'procfile'; readonly file: string }
  | { readonly type: 'cluster'; readonly stateDir: string }
  /** goreman's `-p`, a number that tells supervisors apart. */
  | { readonly type: 'number'; readonly number: number };

/** Leaves room for the name of a socket. The socket's whole path can have 107 bytes on Linux and 103 on macOS. */
const folderBytesMax = 80;

/** Returns the folder, and creates it if it is missing. No other user may look into the folder. The error says what is wrong with the folder. */
export function controlFolder(): Result<string, string> {
  const shared = tmpdir().length <= folderBytesMax - 20 ? tmpdir() : '/tmp';
  return runtimeFolder() ?? makePrivateFolder(join(shared, `clusterctl-${process.getuid?.() ?? 0}`));
}

/** Returns null if XDG_RUNTIME_DIR is unset or unusable. Some CI runners, WSL and `su` name a missing or foreign folder. */
function runtimeFolder(): Result<string, string> | null {
  const runtime = process.env['XDG_RUNTIME_DIR'] ?? '';
  if (runtime === '' || runtime.length > folderBytesMax - 20) return null;
  const folder = makePrivateFolder(join(runtime, 'clusterctl'));
  return folder.ok ? folder : null;
}

/** Creates the folder if it is missing. Fails if another user may look into the folder. */
export function makePrivateFolder(folder: string): Result<string, string> {
  try {
    makeFolder(folder, 0o700);
    if (isPrivate(folder)) accessSync(folder, constants.W_OK);
    return isPrivate(folder)
      ? ok(folder)
      : err(`${folder} is not a private folder of this user: name one with XDG_RUNTIME_DIR`);
  } catch (error) {
    return err(`${messageOf(error)}: set XDG_RUNTIME_DIR or TMPDIR to a writable folder`);
  }
}

/**
 * Returns the folders in which a command looks for a run, the command's own folder first. MCP clients and cron pass on neither XDG_RUNTIME_DIR nor TMPDIR, so
 * a command without XDG_RUNTIME_DIR also looks in the folders that runs have published.
 */
export function searchedFolders(): string[] {
  const own = controlFolder();
  const list = publishedList();
  const others = list === null || runtimeFolder() !== null ? [] : listedFolders(list, isPrivate);
  return [...new Set([...(own.ok ? [own.value] : []), ...others])];
}

/** Lets commands that know only HOME find this folder, and forgets the folders that are gone. */
export function publishControlFolder(folder: string): void {
  const list = publishedList();
  if (list !== null && !listedFolders(list, isPrivate).includes(folder)) addFolder(list, folder);
}

/** The list is not below XDG_STATE_HOME, because its readers lack that variable too. */
function publishedList(): string | null {
  const home = process.env['HOME'] ?? '';
  return home === '' ? null : join(home, '.local/state/clusterctl/sockets');
}

function isPrivate(folder: string): boolean {
  try {
    const stat = lstatSync(folder);
    return stat.isDirectory() && stat.uid === (process.getuid?.() ?? 0) && (stat.mode & 0o077) === 0;
  } catch {
    return false;
  }
}

/** Returns the path of a source's socket in the folder. */
export function socketPath(folder: string, source: Source): string {
  return join(folder, `${createHash('sha256').update(keyOf(source)).digest('hex').slice(0, 16)}.sock`);
}

/** Returns the files in the folder that have this extension, whether their supervisors are alive or not. */
export function filesIn(folder: string, extension: string): string[] {
  return namesIn(folder)
    .filter((name) => name.endsWith(extension))
    .map((name) => join(folder, name));
}

/** Describes a source: by its path, or by its number. */
export function sourceText(source: Source): string {
  switch (source.type) {
    case 'procfile':
      return procfileIdentity(source.file);
    case 'cluster':
      return realPath(source.stateDir);
    case 'number':
      return `-p ${source.number}`;
  }
}

/**
 * Returns the path that identifies a Procfile for its socket, logs, ports and data. Checkouts may link to one shared
 * file, so only a link within the folder is followed:
 *
 *   one/Procfile → Procfile.dev         is one/Procfile.dev
 *   one/Procfile → ../shared/Procfile   is one/Procfile
 */
export function procfileIdentity(file: string): string {
  const path = resolve(file);
  const [folder, target] = [realPath(dirname(path)), realPath(path)];
  return dirname(target) === folder ? target : join(folder, basename(path));
}

/** Returns the source with the links in its path resolved, so that the source's key stays the same if a link is deleted. */
export function resolvedSource(source: Source): Source {
  return withPath(source, () => sourceText(source));
}

/** Returns the source with another path. A number has no path. */
export function withPath(source: Source, map: (path: string) => string): Source {
  if (source.type === 'procfile') return { ...source, file: map(source.file) };
  return source.type === 'cluster' ? { ...source, stateDir: map(source.stateDir) } : source;
}

/** Returns the source for which releases up to 0.10.0 took a Procfile that links into another folder. Null for any other source. */
export function formerSource(source: Source): Source | null {
  if (source.type !== 'procfile') return null;
  const file = realPath(source.file);
  return file === procfileIdentity(source.file) ? null : { type: 'procfile', file };
}

function keyOf(source: Source): string {
  return `${source.type}:${sourceText(source)}`;
}

/** Returns the absolute path without links, in the case in which the path was typed. The path need not exist. */
export function realPath(path: string): string {
  const absolute = resolve(path);
  const parent = dirname(absolute);
  return (
    tryOr(() => realpathSync(absolute), null) ??
    (parent === absolute ? parent : join(realPath(parent), basename(absolute)))
  );
}
