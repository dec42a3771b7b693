/** Finds out where a data folder really is, and who else writes to it. */
import { realpathSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { isWithin } from '../../base/paths.ts';
import { numbersIn, readProc, writableFilesOf } from '../../base/system/proc.ts';
import { tryOr } from '../../base/try-or.ts';
import type { DataFolder } from '../../supervisor/participant.ts';

export interface UntracedWriter {
  readonly pid: number;
  readonly program: string;
  readonly file: string;
}

/** Both paths are absolute, and need not exist yet. */
export function locateDataFolder(path: string, stateDir: string): DataFolder {
  const realPath = resolveLinks(path);
  return { path, realPath, isInStateDir: isWithin(resolveLinks(stateDir), realPath) };
}

/** Returns an absolute path without links. The path need not exist. */
export function resolveLinks(path: string): string {
  return tryOr(() => realpathSync.native(path), null) ?? join(resolveLinks(dirname(path)), basename(path));
}

/** Returns a process that has a file in the folder open for writing, although this tracer does not see its syncs. */
export function findUntracedWriter(realFolder: string, tracerPid: number | undefined): UntracedWriter | null {
  for (const pid of numbersIn('')) {
    const [, program, tracer] = /^Name:\t(.*?)\n.*\nTracerPid:\t(\d+)/s.exec(readProc(`${pid}/status`) ?? '') ?? [];
    if (program === undefined || Number(tracer) === tracerPid || pid === process.pid) continue;
    const file = writableFilesOf(pid).find((path) => isWithin(realFolder, path));
    if (file !== undefined) return { pid, program, file };
  }
  return null;
}
