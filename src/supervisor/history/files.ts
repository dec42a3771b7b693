/**
 * Names the files of the log history. Each source has a folder. In it, each process has its current file and older ones, of which `.1` is
 * the youngest.
 */

import { createHash } from 'node:crypto';
import { statSync } from 'node:fs';
import { join } from 'node:path';
import { ok, type Result } from '../../base/result.ts';
import type { EnvironmentVariables } from '../../base/shell/environment-variables.ts';
import { type Source, sourceText } from '../control/path.ts';
import { namesIn } from '../small-files.ts';

/** How much history is kept of each process. */
export interface HistoryLimits {
  /** When a file has grown beyond this size, a new one is begun. */
  readonly fileBytes: number;
  /** The oldest file is deleted when there would be more than this. At least 1. */
  readonly files: number;
}

export const defaultHistoryLimits: HistoryLimits = { fileBytes: 16 * 1024 * 1024, files: 2 };

/** The name of the history that has the warnings and hints of the run itself. */
export const ownLogName = 'clusterctl';

const suffix = '.log';

/**
 * Returns the folder for the history of a source, by the XDG convention. If there is no home it is in `fallback`, which nobody else may be
 * able to prepare. `environment` is the supervisor's.
 */
export function historyFolder(
  source: Source,
  environment: EnvironmentVariables,
  fallback: () => Result<string, string>,
): Result<string, string> {
  const home = environment['HOME'] ?? '';
  const state = environment['XDG_STATE_HOME'] ?? (home === '' ? '' : join(home, '.local/state'));
  const key = createHash('sha256')
    .update(`${source.type}:${sourceText(source)}`)
    .digest('hex')
    .slice(0, 16);
  const parent = state === '' ? fallback() : ok(join(state, 'clusterctl'));
  return parent.ok ? ok(join(parent.value, `${key}-logs`)) : parent;
}

/** Returns the path of the current file of a process. */
export function historyFile(folder: string, name: string): string {
  return join(folder, `${encodeURIComponent(name)}${suffix}`);
}

/** Returns the names of the processes that have a history in the folder, sorted. Empty if there is no folder. */
export function historyNames(folder: string): string[] {
  return namesIn(folder)
    .filter((file) => file.endsWith(suffix))
    .map((file) => decodeURIComponent(file.slice(0, -suffix.length)))
    .sort();
}

/** Returns when a history in the folder was last written, in milliseconds since the Unix epoch. 0 if there is none. */
export function lastWriteMs(folder: string): number {
  const times = historyNames(folder).map(
    (name) => statSync(historyFile(folder, name), { throwIfNoEntry: false })?.mtimeMs ?? 0,
  );
  return Math.max(0, ...times);
}

/** Returns the path of an older file of a process. Age 1 is the one before the current file. */
export function olderFile(file: string, age: number): string {
  return `${file}.${age}`;
}

/** Returns the ages of the older files that exist, oldest first. */
export function agesOf(folder: string, name: string): number[] {
  const start = `${encodeURIComponent(name)}${suffix}.`;
  return namesIn(folder)
    .filter((file) => file.startsWith(start) && /^\d{1,3}$/.test(file.slice(start.length)))
    .map((file) => Number(file.slice(start.length)))
    .sort((a, b) => b - a);
}
