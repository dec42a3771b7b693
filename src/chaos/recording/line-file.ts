/** Writes lines to a file while the program goes on with its work. */
import { type FileHandle, open } from 'node:fs/promises';

/** How long lines are gathered. A crash loses at most these, and what the disk has not taken yet. */
const gatherMs = 200;
/** The most characters that wait for the disk. Further lines are refused. */
const waitingMax = 1024 * 1024;

export class LineFile {
  readonly #file: FileHandle;
  #waiting: string[] = [];
  #length = 0;
  #timer: NodeJS.Timeout | null = null;
  #writing: Promise<void> = Promise.resolve();
  #error: Error | null = null;

  private constructor(file: FileHandle) {
    this.#file = file;
  }

  /** Creates the file, or empties it. Rejects with the error of the system. */
  static async open(path: string): Promise<LineFile> {
    return new LineFile(await open(path, 'w'));
  }

  /** Adds a line, which must not contain a line feed. Returns false if it was refused, because the disk does not keep up or has failed. */
  add(line: string): boolean {
    if (this.#error !== null || this.#length + line.length >= waitingMax) return false;
    this.#waiting.push(line, '\n');
    this.#length += line.length + 1;
    if (this.#timer === null) this.#schedule();
    return true;
  }

  /** Resolves when everything is written: to null, or to the first error. */
  async close(): Promise<Error | null> {
    clearTimeout(this.#timer ?? undefined);
    await this.#writing;
    await this.#write();
    clearTimeout(this.#timer ?? undefined);
    await this.#file.close().catch((error: Error) => {
      this.#error ??= error;
    });
    return this.#error;
  }

  async #write(): Promise<void> {
    const text = this.#waiting.join('');
    this.#waiting = [];
    try {
      await this.#file.appendFile(text);
    } catch (error) {
      this.#error ??= error instanceof Error ? error : new Error(String(error));
    }
    this.#length -= text.length;
    this.#timer = null;
    if (this.#waiting.length > 0 && this.#error === null) this.#schedule();
  }

  #schedule(): void {
    this.#timer = setTimeout(() => {
      this.#writing = this.#write();
    }, gatherMs).unref();
  }
}
