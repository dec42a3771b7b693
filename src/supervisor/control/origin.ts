/**
 * Remembers from which folder a run was started, in a note beside its socket, so that commands there find it whatever it runs. The note
 * outlives the run, as its log history does.
 */
import { writeFileSync } from 'node:fs';
import { parseObject } from '../../base/json-check.ts';
import { readIfThere } from '../small-files.ts';
import { filesIn, publishControlFolder, type Source, searchedFolders, socketPath } from './path.ts';

/** A run that was started from a folder. It may have ended, and its source may be run by another process since. */
export interface Origin {
  readonly source: Source;
  readonly pid: number;
  readonly folders: readonly string[];
}

/** Describes the test that a program runs in. */
export const testFlagsVariable = 'CLUSTERCTL_RUN_FLAGS';

const extension = '.from';

/** Notes that this process runs the source, and was started from these folders. Throws the error of the system. */
export function noteOrigin(controlFolder: string, source: Source, folders: readonly string[]): void {
  const note = {
    ...source,
    pid: process.pid,
    folders,
    stateHome: process.env['XDG_STATE_HOME'],
    test: process.env[testFlagsVariable],
  };
  writeFileSync(noteFile(controlFolder, source), JSON.stringify(note), { mode: 0o600 });
  publishControlFolder(controlFolder);
}

/** Returns the last run of each source. */
export function readOrigins(): Origin[] {
  const notes = searchedFolders().flatMap((folder) => filesIn(folder, extension));
  return notes.flatMap((note): Origin[] => {
    const { type, file, stateDir, number, pid, folders } = parseObject(readIfThere(note)) ?? {};
    if (!Array.isArray(folders) || typeof pid !== 'number') return [];
    const run = { pid, folders: folders.filter((one) => typeof one === 'string') };
    if (type === 'procfile' && typeof file === 'string') return [{ source: { type, file }, ...run }];
    if (type === 'cluster' && typeof stateDir === 'string') return [{ source: { type, stateDir }, ...run }];
    return type === 'number' && typeof number === 'number' ? [{ source: { type, number }, ...run }] : [];
  });
}

/** Returns the XDG_STATE_HOME of the source's last run, if it had one. Its log history is there. */
export function stateHomeOf(source: Source): string | undefined {
  return notedText(source, 'stateHome');
}

/** Returns the description of the test whose script has started the source's last run, if one has. */
export function testOf(source: Source): string | undefined {
  return notedText(source, 'test');
}

function notedText(source: Source, field: string): string | undefined {
  return searchedFolders()
    .map((folder) => parseObject(readIfThere(noteFile(folder, source)))?.[field])
    .find((value) => typeof value === 'string');
}

function noteFile(controlFolder: string, source: Source): string {
  return socketPath(controlFolder, source).replace(/\.sock$/, extension);
}
