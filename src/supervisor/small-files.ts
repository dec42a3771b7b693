/** Small files that other processes may remove at any moment. A missing file reads as empty, and removing it is not an error. */
import { readdirSync, unlinkSync, writeFileSync } from 'node:fs';
import { readBytes } from '../base/files/text-file.ts';
import { errnoCode } from '../base/go/errno.ts';
import { tryOr } from '../base/try-or.ts';

/** Returns the text of the file, or an empty string if it is missing or cannot be read. */
export function readIfThere(file: string): string {
  return tryOr(() => readBytes(file).toString(), '');
}

export function removeIfThere(file: string): void {
  try {
    unlinkSync(file);
  } catch {
    // Another process has removed it first.
  }
}

/** Returns the names in a folder, or none if it cannot be read. */
export function namesIn(folder: string): string[] {
  return tryOr(() => readdirSync(folder), []);
}

/** Returns false if the file exists, and leaves it as it is. Throws on any other failure. */
export function createIfMissing(file: string, text: string, mode = 0o666): boolean {
  try {
    writeFileSync(file, text, { flag: 'wx', mode });
    return true;
  } catch (error) {
    if (errnoCode(error) === 'EEXIST') return false;
    throw error;
  }
}
