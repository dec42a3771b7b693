/**
 * Remembers from which folder a run was started, in a note beside its socket, so that commands there find it whatever it runs. The note
 * outlives the run, as its log history does.
 */
import { readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseObject } from '../../base/json-check.ts';
import { readIfThere } from '../small-files.ts';
import { type Source, socketPath } from './path.ts';

/** A run that was started from a folder. It may have ended, and its source may be run by another process since. */
export interface Origin {
  readonly source: Source;
  readonly pid: number;
}

const extension = '.from';

/** Notes that this process runs the source, and was started from these folders. Throws the error of the system. */
export function noteOrigin(controlFolder: string, source: Source, folders: readonly string[]): void {
  const file = socketPath(controlFolder, source).replace(/\.sock$/, extension);
  writeFileSync(file, JSON.stringify({ ...source, pid: process.pid, folders }), { mode: 0o600 });
}

/** Returns the runs that were last started from a folder. */
export function startedFrom(controlFolder: string, folder: string): Origin[] {
  const notes = readdirSync(controlFolder).filter((name) => name.endsWith(extension));
  return notes.flatMap((name): Origin[] => {
    const { type, file, stateDir, number, pid, folders } = parseObject(readIfThere(join(controlFolder, name))) ?? {};
    if (!Array.isArray(folders) || !folders.includes(folder) || typeof pid !== 'number') return [];
    if (type === 'procfile' && typeof file === 'string') return [{ source: { type, file }, pid }];
    if (type === 'cluster' && typeof stateDir === 'string') return [{ source: { type, stateDir }, pid }];
    return type === 'number' && typeof number === 'number' ? [{ source: { type, number }, pid }] : [];
  });
}
