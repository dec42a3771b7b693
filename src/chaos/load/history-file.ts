/**
 * Writes a history line by line. Lines wait in memory until there are enough of them, and are then written at once before anything else
 * happens. So memory stays bounded, however slow the disk is.
 */
import { closeSync, openSync, writeSync } from 'node:fs';

const bufferCharactersMax = 64 * 1024;

export class HistoryFile {
  readonly #descriptor: number;
  #buffer = '';
  #isClosed = false;

  /** Replaces the file. This and all methods throw the error of the system. */
  constructor(path: string) {
    this.#descriptor = openSync(path, 'w');
  }

  write(line: object): void {
    this.#buffer += `${JSON.stringify(line)}\n`;
    if (this.#buffer.length > bufferCharactersMax) this.flush();
  }

  flush(): void {
    const bytes = Buffer.from(this.#buffer);
    this.#buffer = '';
    for (let written = 0; written < bytes.length;) written += writeSync(this.#descriptor, bytes, written);
  }

  /** Safe to repeat. */
  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.flush();
    closeSync(this.#descriptor);
  }
}
