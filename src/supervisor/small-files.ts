/** Small files that other processes may remove at any moment. A missing file reads as empty, and removing it is not an error. */
import { unlinkSync } from 'node:fs';
import { readBytes } from '../base/files/text-file.ts';

/** Returns the text of the file, or an empty string if it is missing or cannot be read. */
export function readIfThere(file: string): string {
  try {
    return readBytes(file).toString();
  } catch {
    return '';
  }
}

export function removeIfThere(file: string): void {
  try {
    unlinkSync(file);
  } catch {
    // Another process has removed it first.
  }
}
