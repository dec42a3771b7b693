/** Decides where the supervisors of this user listen: in one private folder, at one socket for each Procfile or generated cluster. */

import { createHash } from 'node:crypto';
import { lstatSync, readdirSync, realpathSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { err, ok, type Result } from '../../base/result.ts';
import { messageOf } from '../../base/thrown.ts';
import { makeFolder } from '../make-folder.ts';

/** What a supervisor runs. Supervisors with the same source have the same socket. */
export type Source =
  | { readonly type: 'procfile'; readonly file: string }
  | { readonly type: 'cluster'; readonly stateDir: string }
  /** goreman's `-p`, a number that tells supervisors apart. */
  | { readonly type: 'number'; readonly number: number };

/** Leaves room for the name of a socket. Its whole path can have 107 bytes on Linux and 103 on macOS. */
const folderBytesMax = 80;

/** Returns the folder, and creates it if it is missing. No other user may look into it. The error says what is wrong with it. */
export function controlFolder(): Result<string, string> {
  const runtime = process.env['XDG_RUNTIME_DIR'];
  const user = process.getuid?.() ?? 0;
  const shared = tmpdir().length <= folderBytesMax - 20 ? tmpdir() : '/tmp';
  const folder =
    runtime !== undefined && runtime !== '' && runtime.length <= folderBytesMax - 20
      ? join(runtime, 'clusterctl')
      : join(shared, `clusterctl-${user}`);
  try {
    makeFolder(folder, 0o700);
    const stat = lstatSync(folder);
    const isPrivate = stat.isDirectory() && stat.uid === user && (stat.mode & 0o077) === 0;
    return isPrivate
      ? ok(folder)
      : err(`${folder} is not a private folder of this user: name one with XDG_RUNTIME_DIR`);
  } catch (error) {
    return err(messageOf(error));
  }
}

/** Returns the path of a source's socket in the folder. */
export function socketPath(folder: string, source: Source): string {
  return join(folder, `${createHash('sha256').update(keyOf(source)).digest('hex').slice(0, 16)}.sock`);
}

/** Returns all sockets in the folder, whether their supervisors are alive or not. */
export function socketsIn(folder: string): string[] {
  return readdirSync(folder)
    .filter((name) => name.endsWith('.sock'))
    .map((name) => join(folder, name));
}

/** Describes a source: by its path, or by its number. */
export function sourceText(source: Source): string {
  switch (source.type) {
    case 'procfile':
      return realPath(source.file);
    case 'cluster':
      return realPath(source.stateDir);
    case 'number':
      return `-p ${source.number}`;
  }
}

function keyOf(source: Source): string {
  return `${source.type}:${sourceText(source)}`;
}

function realPath(path: string): string {
  try {
    return realpathSync(path);
  } catch {
    return resolve(path);
  }
}
