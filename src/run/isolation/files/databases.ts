/** Recognizes the files and folders of databases, and finds the paths that a variable may name. */

import { closeSync, lstatSync, openSync, readdirSync, readSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, dirname, join, relative, resolve, sep } from 'node:path';
import { isWithin } from '../../../base/paths.ts';
import type { EnvironmentVariables } from '../../../base/shell/environment-variables.ts';
import { assignmentsIn } from '../../../base/text/shown-url.ts';
import { tryOr } from '../../../base/try-or.ts';
import { resolveLinks } from '../../../faults/disk/folder.ts';
import type { ProcessSpec } from '../../../supervisor/process/spec.ts';
import { namesIn } from '../../../supervisor/small-files.ts';

/** Tools keep databases in these folders too, but can build them again. */
export const cacheFolder =
  /^(?:node_modules|__pycache__|site-packages|\.?venv|hsperfdata_.*|go-build\d*|telemetry|\.(?:git|hg|jj|idea|vscode|next|nuxt|svelte-kit|angular|astro|turbo|vite|gradle|m2|npm|tox|[\w-]*cache))$/;
export const databaseName = /\.(?:db|sqlite3?|duckdb|[mr]db|aof)$/;
/** The file by which PostgreSQL, MySQL, MongoDB, and LevelDB and its successors know their folder. */
const folderMark = /^(?:PG_VERSION|ibdata1|WiredTiger|MANIFEST-\d{6,})$/;
const sqliteHeader = 'SQLite format 3\0';
const sqliteCompanion = /-(?:wal|shm|journal)$/;
/** PostgreSQL's `base/5/1259` is the deepest usual file. */
const levelsMax = 3;
/** A scan is breadth-first, and ends after this many entries. */
const entriesMax = 200_000;

export function isDatabase(path: string): boolean {
  const stats = tryOr(() => statSync(path), null);
  if (stats?.isDirectory()) return namesIn(path).some((name) => folderMark.test(name));
  return stats?.isFile() === true && (databaseName.test(path) || hasSqliteHeader(path));
}

/** Returns the database to which a written file belongs, or null. Example: `pgdata` for `pgdata/base/5/1259`. */
export function databaseOf(file: string): string | null {
  const folders: string[] = [];
  for (let folder = dirname(file); folders.length < levelsMax; folder = dirname(folder)) folders.unshift(folder);
  return [...folders, file.replace(sqliteCompanion, '')].find(isDatabase) ?? null;
}

export function isSqlite(path: string): boolean {
  return tryOr(() => statSync(path).isFile(), false) && hasSqliteHeader(path);
}

function hasSqliteHeader(file: string): boolean {
  const header = Buffer.alloc(sqliteHeader.length);
  const descriptor = tryOr(() => openSync(file, 'r'), null);
  if (descriptor === null) return false;
  tryOr(() => readSync(descriptor, header), 0);
  closeSync(descriptor);
  return header.toString('latin1') === sqliteHeader;
}

/**
 * Returns the paths that a value may mean, such as `dev.db`, `file:dev.db?cache=shared` or `Data Source=dev.db;Mode=ReadWrite`.
 * Drivers disagree on whether `sqlite:///dev.db` is absolute, so the result has both readings. Pure.
 */
export function pathsIn(value: string, cwd: string): readonly string[] {
  const paths = partsOf(value).flatMap(({ readings }) => readings.map(({ path }) => resolve(cwd, path)));
  return [...new Set(paths)];
}

/** Returns the value with each path for which `moved` returns an absolute path replaced by that. Pure. */
export function withMovedPaths(value: string, cwd: string, moved: (path: string) => string | undefined): string {
  const parts = partsOf(value).map(({ text, readings }) => {
    for (const { before, path, after } of readings) {
      const to = moved(resolve(cwd, path));
      // The slashes of `sqlite:////srv/dev.db` stay as they are.
      if (to !== undefined) return before + (/^\/*(?=\/)/.exec(path)?.[0] ?? '') + to + after;
    }
    return text;
  });
  return parts.join(';');
}

interface ValuePart {
  readonly text: string;
  readonly readings: readonly Readonly<Record<'before' | 'path' | 'after', string>>[];
}

function partsOf(value: string): readonly ValuePart[] {
  if (/[?&]mode=(?:ro|memory)(?:&|$)/.test(value)) return [{ text: value, readings: [] }];
  return value.split(';').map((text) => {
    const [, prefix = '', rest = '', after = ''] = /^((?:[\w+.-]+:)+|[\w ]+=)?([^?]*)(.*)/s.exec(text) ?? [];
    const slashes = prefix.endsWith(':') ? (/^\/\/\/?/.exec(rest) ?? []) : [];
    const readings = ['', ...slashes].map((own) => ({ before: prefix + own, path: rest.slice(own.length), after }));
    return { text, readings: readings.filter(({ path }) => path !== '') };
  });
}

/**
 * Yields the files below the roots whose names are wanted, and that have changed since this Unix time. The roots have no
 * links. Leaves out caches, evidence, the state folder of `start`, and the temporary folders of this and other tests,
 * which are in the project if TMPDIR is.
 */
export function* changedFiles(
  roots: readonly string[],
  sinceMs: number,
  isWanted: (name: string) => boolean = () => true,
): Generator<string> {
  const folders = new Set(roots);
  const temporary = resolveLinks(tmpdir());
  let count = 0;
  for (const folder of folders) {
    const entries = tryOr(() => readdirSync(folder, { withFileTypes: true }), []);
    const isForeign = entries.some(({ name }) => name === 'CACHEDIR.TAG' || name === '.clusterctl-evidence');
    for (const entry of isForeign && !roots.includes(folder) ? [] : entries) {
      if (++count > entriesMax) return;
      const path = join(folder, entry.name);
      const isOurs = entry.name === '.clusterctl' || (folder === temporary && entry.name.startsWith('clusterctl-'));
      if (entry.isDirectory() && !cacheFolder.test(entry.name) && !isOurs) folders.add(path);
      if (entry.isFile() && isWanted(entry.name) && tryOr(() => lstatSync(path).ctimeMs >= sinceMs, false)) yield path;
    }
  }
}

/** Whether a change of a file with this name shows that a database is in use. PostgreSQL writes `postmaster.opts` at its start. */
export function showsUse(name: string): boolean {
  return databaseName.test(name.replace(/-wal$/, '')) || folderMark.test(name) || name === 'postmaster.opts';
}

/** Whether this user may not list a folder. A server in a container often closes its folder to all other users. */
export function isClosedFolder(path: string): boolean {
  return tryOr(() => statSync(path).isDirectory(), false) && tryOr(() => readdirSync(path), null) === null;
}

/** Whether a file has bytes, or a folder has entries other than placeholders such as `.gitkeep`. An unreadable folder counts. */
export function hasContent(path: string): boolean {
  const stats = tryOr(() => statSync(path), null);
  if (stats?.isDirectory()) return tryOr(() => contentOf(path).length > 0, true);
  return stats !== null && stats.size > 0;
}

/**
 * Whether a file, or all content of a folder, was created after this Unix time. On a file system without birth times,
 * everything counts as old.
 */
export function isCreatedSince(path: string, timeMs: number): boolean {
  const isNew = (one: string): boolean => tryOr(() => statSync(one).birthtimeMs, 0) > timeMs;
  const content = tryOr(() => contentOf(path), []);
  return content.length === 0 ? isNew(path) : content.every((name) => isNew(join(path, name)));
}

function contentOf(folder: string): readonly string[] {
  return readdirSync(folder).filter((name) => !name.startsWith('.git'));
}

/** Returns the Unix time of the last write to a file with its SQLite log, or to anything in a folder. 0 if the path is missing. */
export function lastWriteMs(path: string): number {
  const inside = tryOr(() => readdirSync(path, { recursive: true, encoding: 'utf8' }), []);
  const log = join(dirname(path), `${basename(path)}-wal`);
  return [path, ...(hasContent(log) ? [log] : []), ...inside.map((name) => join(path, name))].reduce(
    (latest, one) =>
      Math.max(
        latest,
        tryOr(() => lstatSync(one).mtimeMs, 0),
      ),
    0,
  );
}

/** A variable of the shell counts only for a path in the project: the shell also names the databases of its own tools. */
export function namedPaths({
  env,
  cwd,
  command,
}: Pick<ProcessSpec, 'env' | 'cwd' | 'command'>): readonly (readonly [variable: string, path: string])[] {
  return Object.entries({ ...env, ...pathAssignmentsIn(command) }).flatMap(([variable, value = '']) =>
    pathsIn(value, cwd)
      .filter((path) => (value !== process.env[variable] || isWithin(cwd, path)) && !isInCache(path, cwd))
      .map((path) => [variable, path] as const),
  );
}

/** Returns none after a `cd`, which changes the meaning of a relative path. Pure. */
export function pathAssignmentsIn(command: string): EnvironmentVariables {
  return /\bcd\s/.test(command) ? {} : assignmentsIn(command);
}

/** The folders above a project say nothing about its files. */
export function isInCache(path: string, cwd: string): boolean {
  const root = [cwd, resolveLinks(cwd)].find((folder) => isWithin(folder, path)) ?? sep;
  return dirname(relative(root, path))
    .split(sep)
    .some((name) => cacheFolder.test(name));
}

export function isWritable(path: string): boolean {
  return (tryOr(() => statSync(path).mode, 0) & 0o222) !== 0;
}
