/** Copies SQLite databases and folders of uploads for a test, while development may be writing to them. */
import { createHash } from 'node:crypto';
import { constants, existsSync, statSync } from 'node:fs';
import { copyFile, mkdir, readdir, realpath, rename, rm, stat } from 'node:fs/promises';
import { basename, dirname, join, relative } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { isWithin } from '../../../base/paths.ts';
import { err, ok, type Result } from '../../../base/result.ts';
import type { EnvironmentVariables } from '../../../base/shell/environment-variables.ts';
import { messageOf } from '../../../base/thrown.ts';
import { resolveLinks } from '../../../faults/disk/folder.ts';
import { databaseName, isSqlite, withMovedPaths } from './databases.ts';
import { pathOf, valueFor } from './named-folders.ts';

export type DataKind = 'database' | 'folder';
/** Returns the copy of exactly this real path, if it has one. */
type CopyOf = (real: string) => string | undefined;

/** The database comes last, because its presence says that the copy is complete. SQLite rebuilds `-shm`. */
const sqliteParts = ['-wal', '-journal', ''];
const busyMaxMs = 3_000;
/** File times advance in ticks of up to this length, so a second write within a tick would not show. */
const tickMs = 12;

/** Returns the folder for the copies of a test. */
export function copiesFolder(stateDir: string): string {
  return join(resolveLinks(stateDir), 'copies');
}

/** Returns `env` with the paths of the copies that the test with this state folder has. */
export function withCopies(env: EnvironmentVariables, cwd: string, stateDir: string): EnvironmentVariables {
  const folder = copiesFolder(stateDir);
  return { ...env, ...copyVariables(env, cwd, (real) => [copyPathOf(real, folder)].find(existsSync)) };
}

/** Returns the variables of `env` that name a copied SQLite file, or a path in a copied folder, with the paths of the copies. */
export function copyVariables(
  env: EnvironmentVariables,
  cwd: string,
  copyOf: CopyOf,
): Readonly<Record<string, string>> {
  const ofSqlite = (path: string): string | undefined => (isSqlite(path) ? copyWithin(path, copyOf) : undefined);
  const moved = Object.entries(env).flatMap(([name, value = '']) => {
    const path = pathOf(name, value, cwd);
    // PWD and the like are the shell's.
    const copy = path === null || isSqlite(path) || /^(?:OLD)?PWD$/.test(name) ? undefined : copyWithin(path, copyOf);
    const changed =
      copy === undefined ? withMovedPaths(value, cwd, ofSqlite) : valueFor(copy, value, resolveLinks(cwd));
    return changed === value ? [] : [[name, changed] as const];
  });
  return Object.fromEntries(moved);
}

/** Returns the path in the copy of this file or folder, or of a folder above it. */
export function copyWithin(path: string, copyOf: CopyOf): string | undefined {
  const real = resolveLinks(path);
  for (let original = real; original !== dirname(original); original = dirname(original)) {
    const copy = copyOf(original);
    if (copy !== undefined) return join(copy, relative(original, real));
  }
  return undefined;
}

/** Returns where the copy of `original` is below `folder`. It keeps its name, and the files of one folder stay together. */
export function copyPathOf(original: string, folder: string): string {
  return join(folder, createHash('sha256').update(dirname(original)).digest('hex').slice(0, 8), basename(original));
}

/** Does nothing if the copy exists. A missing database stays missing. The error says why there is no copy. */
export async function copyData(kind: DataKind, from: string, to: string): Promise<Result<void, string>> {
  if (existsSync(to)) return ok(undefined);
  const draft = `${to}.incomplete`;
  try {
    await mkdir(dirname(to), { recursive: true, mode: 0o700 });
    if (kind === 'folder') await copyFolder(from, draft, [dirname(dirname(to))]);
    else await copySqlite(from, draft, 'it');
    for (const part of kind === 'folder' ? [''] : sqliteParts) await unlessGone(rename(draft + part, to + part));
    return ok(undefined);
  } catch (error) {
    return err(messageOf(error));
  }
}

/** Repeats until no part has changed meanwhile, so that the copy is what a crash would have left. Takes no lock. `subject` names it in the error. */
async function copySqlite(from: string, to: string, subject: string): Promise<void> {
  const stamp = (): string =>
    sqliteParts
      .map((part) => statSync(from + part, { bigint: true, throwIfNoEntry: false }))
      .map((stats) => `${stats?.size} ${stats?.ctimeNs}`)
      .join();
  const endMs = performance.now() + busyMaxMs;
  do {
    const before = stamp();
    await delay(tickMs);
    if (stamp() !== before) continue;
    for (const part of sqliteParts) {
      await rm(to + part, { force: true });
      await unlessGone(copyFile(from + part, to + part, constants.COPYFILE_FICLONE));
    }
    if (stamp() === before) return;
  } while (performance.now() < endMs);
  throw new Error(`${subject} was written without a pause for ${busyMaxMs / 1000} s`);
}

/** Follows links, through which the test would reach the originals. `skipped` are real paths that would make the copy endless. */
async function copyFolder(from: string, to: string, skipped: readonly string[]): Promise<void> {
  await mkdir(to, { recursive: true });
  const real = await unlessGone(realpath(from));
  if (real === null || skipped.includes(real) || isWithin(skipped[0] ?? real, real)) return;
  const names = (await unlessGone(readdir(real))) ?? [];
  const databases = names.filter((name) => databaseName.test(name) && isSqlite(join(real, name)));
  for (const name of databases) await copySqlite(join(real, name), join(to, name), name);
  const copied = new Set(databases.flatMap((name) => [...sqliteParts, '-shm'].map((part) => name + part)));
  for (const name of names.filter((one) => !copied.has(one))) {
    const source = join(real, name);
    const stats = await unlessGone(stat(source));
    if (stats?.isDirectory()) await copyFolder(source, join(to, name), [...skipped, real]);
    else if (stats?.isFile()) await unlessGone(copyFile(source, join(to, name), constants.COPYFILE_FICLONE));
  }
}

/** Development may remove a file at any time. */
async function unlessGone<T>(work: Promise<T>): Promise<T | null> {
  try {
    return await work;
  } catch (error) {
    if (error instanceof Error && 'code' in error && error.code === 'ENOENT') return null;
    throw error;
  }
}
