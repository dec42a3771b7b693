/**
 * Remembers from which folder a run was started, in a note beside its socket, so that commands there find the run whatever its source is. The note
 * outlives the run, as the run's log history does.
 */
import { dirname } from 'node:path';
import { type JsonObject, parseObject } from '../../base/json/json-check.ts';
import { keepFile, readIfThere, removeIfThere } from '../small-files.ts';
import { filesIn, publishControlFolder, type Source, searchedFolders, socketPath } from './path.ts';

/** A run that was started from a folder. The run may have ended, and another process may run the same source since. */
export interface Origin {
  readonly source: Source;
  readonly pid: number;
  readonly folders: readonly string[];
  readonly socket: string;
}

/** Describes the test that a program runs in. */
export const testFlagsVariable = 'CLUSTERCTL_RUN_FLAGS';

const extension = '.from';

/** Notes that this process runs the source, and was started from these folders. Call this regularly. Throws the error of the system. */
export function noteOrigin({ source, folders, socket }: Omit<Origin, 'pid'>): void {
  const note = {
    ...source,
    pid: process.pid,
    folders,
    stateHome: process.env['XDG_STATE_HOME'],
    test: process.env[testFlagsVariable],
  };
  if (keepFile(noteBeside(socket), JSON.stringify(note), 0o600)) publishControlFolder(dirname(socket));
}

export function removeOrigin(socket: string): void {
  removeIfThere(noteBeside(socket));
}

/** Returns the last run of each source. */
export function readOrigins(): Origin[] {
  const notes = searchedFolders().flatMap((folder) => filesIn(folder, extension));
  return notes.flatMap((note) => originAt(`${note.slice(0, -extension.length)}.sock`) ?? []);
}

/** Returns the last run that `start` has begun at this socket, or null. */
export function originAt(socket: string): Origin | null {
  return parseOrigin({ ...parseObject(readIfThere(noteBeside(socket))), socket });
}

export function parseOrigin(note: JsonObject): Origin | null {
  const { type, link, file, stateDir, number, pid, folders, socket } = note;
  if (!Array.isArray(folders) || typeof pid !== 'number' || typeof socket !== 'string') return null;
  const run = { pid, socket, folders: folders.filter((folder) => typeof folder === 'string') };
  // In the notes of 0.11.0, `link` has the path of a linked Procfile.
  const procfile = link ?? file;
  if (type === 'procfile' && typeof procfile === 'string') return { source: { type, file: procfile }, ...run };
  if (type === 'cluster' && typeof stateDir === 'string') return { source: { type, stateDir }, ...run };
  return type === 'number' && typeof number === 'number' ? { source: { type, number }, ...run } : null;
}

/** Returns the paths at which the supervisor of a source may listen. */
export function socketsOf(source: Source): string[] {
  return searchedFolders().map((folder) => socketPath(folder, source));
}

/** Returns the XDG_STATE_HOME of the source's last run, if that run had the variable. The run's log history is there. */
export function stateHomeOf(source: Source): string | undefined {
  return notedText(source, 'stateHome');
}

/** Returns the description of the test whose script has started the source's last run, if a test has. */
export function testOf(source: Source): string | undefined {
  return notedText(source, 'test');
}

function notedText(source: Source, field: string): string | undefined {
  return socketsOf(source)
    .map((socket) => parseObject(readIfThere(noteBeside(socket)))?.[field])
    .find((value) => typeof value === 'string');
}

export function noteBeside(socket: string): string {
  return socket.replace(/\.sock$/, extension);
}
