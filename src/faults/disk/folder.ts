/** Finds out where a data folder really is, and who else writes to it. */
import { lstatSync, realpathSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { isWithin } from '../../base/paths.ts';
import { numbersIn, openFile, readProc } from '../../base/system/proc.ts';
import { tryOr } from '../../base/try-or.ts';
import type { DataFolder } from '../../supervisor/process/spec.ts';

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

function resolveLinks(path: string): string {
  return tryOr(() => realpathSync.native(path), null) ?? join(resolveLinks(dirname(path)), basename(path));
}

/** Returns a process that has a file in the folder open for writing, although this tracer does not see its syncs. */
export function findUntracedWriter(realFolder: string, tracerPid: number | undefined): UntracedWriter | null {
  // The permissions of a link in /proc/PID/fd show how the file was opened.
  const isWritable = (pid: number, descriptor: number) =>
    tryOr(() => (lstatSync(`/proc/${pid}/fd/${descriptor}`).mode & 0o200) !== 0, false);
  for (const pid of numbersIn('')) {
    const [, program, tracer] = /^Name:\t(.*?)\n.*\nTracerPid:\t(\d+)/s.exec(readProc(`${pid}/status`) ?? '') ?? [];
    if (program === undefined || Number(tracer) === tracerPid || pid === process.pid) continue;
    for (const descriptor of numbersIn(`${pid}/fd`)) {
      const file = openFile(pid, descriptor);
      if (isWithin(realFolder, file) && isWritable(pid, descriptor)) return { pid, program, file };
    }
  }
  return null;
}
