/** Makes the archive of a data folder, from which any number of private servers start. */
import { randomUUID } from 'node:crypto';
import { closeSync, createWriteStream, fstatSync, openSync, unlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Writable } from 'node:stream';
import { finished as flushed } from 'node:stream/promises';
import { err, ok, type Result } from '../../../base/result.ts';
import { humanBytes } from '../../../base/text/human-bytes.ts';
import { plainText } from '../../../base/text/plain-text.ts';
import { messageOf } from '../../../base/thrown.ts';
import { finished, type Place } from './place.ts';
import { type ServerTemplate, spawnInFolder } from './server-process.ts';

export interface SizedDatabase {
  readonly name: string;
  readonly bytes: number;
}

/** Each stack of a search has a copy on disk. */
export const copiedBytesMax = 512 * 1024 * 1024;
const progressIntervalMs = 3_000;

export function sizeOf(databases: readonly SizedDatabase[]): number {
  return databases.reduce((sum, { bytes }) => sum + bytes, 0);
}

/** Returns why these databases are too large beside the bytes that have been copied, or null. Pure. */
export function sizeRefusal(databases: readonly SizedDatabase[], copiedBytes: number): string | null {
  if (sizeOf(databases) + copiedBytes <= copiedBytesMax) return null;
  const sizes = databases.map(({ name, bytes }) => `${plainText(name)} (${humanBytes(bytes)})`).join(', ');
  return `more than 512 MiB would be copied, with ${sizes}: let tests use a smaller database`;
}

/** Returns the reason with its remedy if the error is that of a full disk, and otherwise null. Pure. */
export function fullDisk(error: string): string | null {
  return /no space left|quota exceeded/i.test(error)
    ? `the disk is full (${error}): free some space, or set TMPDIR`
    : null;
}

/** Calls `onProgress` every few seconds until `work` has settled. */
export async function withProgress<T>(
  sentBytes: () => number,
  bytesOnDisk: number,
  onProgress: (text: string) => void,
  work: () => Promise<T>,
): Promise<T> {
  const timer = setInterval(
    () => onProgress(`${humanBytes(sentBytes())} of SQL so far, for ${humanBytes(bytesOnDisk)} on disk`),
    progressIntervalMs,
  );
  return work().finally(() => clearInterval(timer));
}

/** Returns the descriptor of a new file without a name, which nothing can leave behind. The caller closes it. */
export function openUnnamedFile(): number {
  const path = join(tmpdir(), `clusterctl-dump-${randomUUID()}`);
  const descriptor = openSync(path, 'wx+', 0o600);
  unlinkSync(path);
  return descriptor;
}

/**
 * Runs a script that prints the archive, with the SQL that `send` writes. `problemOf` turns the script's error into a reason with its remedy.
 * The descriptor in the result belongs to the caller.
 */
export async function archiveOf(
  place: Place,
  script: string,
  problemOf: (error: string) => string,
  send: (sink: Writable) => Promise<Result<void, string>>,
): Promise<Result<ServerTemplate['input'], string>> {
  const descriptor = openUnnamedFile();
  const archive = createWriteStream('', { fd: descriptor, autoClose: false });
  const [loader] = spawnInFolder(place, script, null);
  const written = flushed(archive).then(
    () => null,
    (error: unknown) => {
      loader.stdout.destroy();
      return `cannot write its copy to ${tmpdir()} (${messageOf(error)}): free some space, or set TMPDIR`;
    },
  );
  const loaded = finished(loader, archive);
  const sent = await send(loader.stdin).finally(() => loader.stdin.end());
  const load = await loaded;
  archive.end();
  const problem = (await written) ?? (load.ok ? (sent.ok ? null : sent.error) : problemOf(load.error));
  if (problem === null) return ok({ descriptor, bytes: fstatSync(descriptor).size });
  closeSync(descriptor);
  return err(problem);
}
