/** The secret that the control over TCP asks for. Any user of this machine can reach a port, but only this one can read the file. */

import { createHash, randomBytes, timingSafeEqual } from 'node:crypto';
import { closeSync, fstatSync, openSync } from 'node:fs';
import { replaceFile } from '../../base/files/replace-file.ts';
import { readBytes } from '../../base/files/text-file.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { messageOf } from '../../base/thrown.ts';
import { distrustOf } from '../file-owner.ts';
import { createIfMissing } from '../small-files.ts';
import { controlFolder, type Source, socketPath } from './path.ts';

const tokenBytes = 32;

/** Writes a new token in place of the last run's, for this user alone. The error says what is wrong with the file. */
export function renewToken(file: string): Result<string, string> {
  try {
    replaceFile(file, newToken(), 0o600);
  } catch (error) {
    return err(`cannot write the token: ${messageOf(error)}`);
  }
  return readToken(file);
}

/** Returns the token in the file. If the file is missing, creates it for this user alone. The error says what is wrong with it. */
export function readOrMakeToken(file: string): Result<string, string> {
  try {
    createIfMissing(file, newToken(), 0o600);
  } catch (error) {
    return err(`cannot write the token: ${messageOf(error)}`);
  }
  return readToken(file);
}

/** Returns the token in the file. Refuses a file that others can read, or that belongs to somebody else: they know the token. */
export function readToken(file: string): Result<string, string> {
  const distrust = distrustOf(file);
  if (distrust !== null) return err(distrust);
  try {
    const descriptor = openSync(file, 'r');
    try {
      if ((fstatSync(descriptor).mode & 0o077) !== 0)
        return err(`${file} is readable by other users: run chmod 600 on it`);
      const token = readBytes(descriptor).toString().trim();
      return token === '' ? err(`${file} is empty: remove it, or write a token into it`) : ok(token);
    } finally {
      closeSync(descriptor);
    }
  } catch (error) {
    return err(`cannot read the token: ${messageOf(error)}`);
  }
}

function newToken(): string {
  return `${randomBytes(tokenBytes).toString('hex')}\n`;
}

/** Whether the two are equal. The time that this takes does not reveal how much of them is equal. */
export function isToken(given: string, token: string): boolean {
  const digest = (text: string) => createHash('sha256').update(text).digest();
  return timingSafeEqual(digest(given), digest(token));
}

/** Returns the file with the token for the control of a source over TCP, unless another one is named. It is beside the socket. */
export function tokenFileOf(source: Source): Result<string, string> {
  const folder = controlFolder();
  return folder.ok ? ok(tokenBeside(socketPath(folder.value, source))) : folder;
}

export function tokenBeside(socket: string): string {
  return socket.replace(/\.sock$/, '.token');
}
