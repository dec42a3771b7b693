/** Small files that other processes may remove at any moment. A missing file reads as empty, and removing a missing file is not an error. */
import { readdirSync, statSync, unlinkSync, writeFileSync } from 'node:fs';
import { replaceFile } from '../base/files/replace-file.ts';
import { readBytes } from '../base/files/text-file.ts';
import { errnoCode } from '../base/go/errno.ts';
import { tryOr } from '../base/try-or.ts';

/** Cleaners of temporary folders delete files by their age; the cleaner of macOS after three days. */
const renewalMs = 24 * 60 * 60_000;

/** Returns the text of the file, or an empty string if the file is missing or cannot be read. */
export function readIfThere(file: string): string {
  return tryOr(() => readBytes(file).toString(), '');
}

export function removeIfThere(file: string): void {
  try {
    unlinkSync(file);
  } catch {
    // Another process has removed the file first.
  }
}

/** Returns the names in a folder, or none if the folder cannot be read. */
export function namesIn(folder: string): string[] {
  return tryOr(() => readdirSync(folder), []);
}

/** Returns false if the file exists, and leaves the file unchanged. Throws on any other failure. */
export function createIfMissing(file: string, text: string, mode = 0o666): boolean {
  try {
    writeFileSync(file, text, { flag: 'wx', mode });
    return true;
  } catch (error) {
    if (errnoCode(error) === 'EEXIST') return false;
    throw error;
  }
}

/**
 * Makes the file have this text and mode, whatever the umask, and keeps the file too young for a cleaner. Readers never
 * see a part of the text. Returns whether the call has written the file. Throws the error of the system.
 */
export function keepFile(file: string, text: string, mode: number): boolean {
  const writtenMs = statSync(file, { throwIfNoEntry: false })?.mtimeMs ?? 0;
  if (Date.now() - writtenMs < renewalMs && readIfThere(file) === text) return false;
  replaceFile(file, text, mode);
  return true;
}
