/** Copies SQLite databases and folders of uploads for a test, while development may be writing to them. */
import { createHash } from 'node:crypto';
import { constants, existsSync, statSync } from 'node:fs';
import { copyFile, mkdir, readdir, realpath, rename, rm, stat } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import type { EnvironmentVariables } from '../../../base/environment-variables.ts';
import { isWithin } from '../../../base/paths.ts';
import { err, ok, type Result } from '../../../base/result.ts';
import { messageOf } from '../../../base/thrown.ts';
import { resolveLinks } from '../../../faults/disk/folder.ts';
import { isSqlite, withMovedPaths } from './databases.ts';

export type DataKind = 'database' | 'folder';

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
  const copyOf = (path: string): string | undefined =>
    isSqlite(path) ? [copyPathOf(resolveLinks(path), copiesFolder(stateDir))].find(existsSync) : undefined;
  return Object.fromEntries(
    Object.entries(env).map(([name, value]) => [name, value && withMovedPaths(value, cwd, copyOf)]),
  );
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
    else if (!(await copySqlite(from, draft))) return err(`it was written without a pause for ${busyMaxMs / 1000} s`);
    for (const part of kind === 'folder' ? [''] : sqliteParts) await unlessGone(rename(draft + part, to + part));
    return ok(undefined);
  } catch (error) {
    return err(messageOf(error));
  }
}

/** Repeats until no part has changed meanwhile, so that the copy is what a crash would have left. Takes no lock. */
async function copySqlite(from: string, to: string): Promise<boolean> {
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
    if (stamp() === before) return true;
  } while (performance.now() < endMs);
  return false;
}

/** Follows links, through which the test would reach the originals. `skipped` are real paths that would make the copy endless. */
async function copyFolder(from: string, to: string, skipped: readonly string[]): Promise<void> {
  await mkdir(to, { recursive: true });
  const real = await unlessGone(realpath(from));
  if (real === null || skipped.includes(real) || isWithin(skipped[0] ?? real, real)) return;
  for (const name of (await unlessGone(readdir(real))) ?? []) {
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
