/** Gives each start of a program a file for its assertions, because some SDKs empty the file that they open, and follows these files. */
import { closeSync, openSync, readSync, statSync } from 'node:fs';
import { resolve } from 'node:path';
import type { EnvironmentVariables } from '../../base/environment-variables.ts';
import { parseObject } from '../../base/json-check.ts';
import { messageOf } from '../../base/thrown.ts';
import { LineSplitter } from '../../supervisor/output/line-splitter.ts';
import { clockMs } from '../recording/recorder.ts';
import { AssertionTally } from './assertion-tally.ts';

/** The lines carry no time, so this is how exactly the moment of a failure is known. */
const pollMs = 100;
const chunkBytes = 64 * 1024;

interface Followed {
  readonly program: string;
  readonly path: string;
  readonly lines: LineSplitter;
  readBytes: number;
}

export class AssertionFiles {
  readonly tally = new AssertionTally();
  readonly #folder: string;
  readonly #onBroken: () => void;
  readonly #files = new Map<string, Followed>();
  readonly #starts = new Map<string, number>();
  readonly #timer = setInterval(() => this.read(), pollMs).unref();

  constructor(folder: string, onBroken: () => void) {
    this.#onBroken = onBroken;
    this.#folder = folder;
  }

  /** Returns the variable for a program that starts now. Its last start under the same `key` is over. Only an SDK creates the file. */
  open(program: string, key = program): EnvironmentVariables {
    this.finish(key);
    const start = (this.#starts.get(program) ?? 0) + 1;
    this.#starts.set(program, start);
    const path = resolve(this.#folder, `${encodeURIComponent(program)}.assertions-${start}.jsonl`);
    this.#files.set(key, { program, path, lines: new LineSplitter(), readBytes: 0 });
    return { ANTITHESIS_SDK_LOCAL_OUTPUT: path };
  }

  /** Brings the tally up to date. */
  read(): void {
    for (const file of this.#files.values()) this.#read(file);
  }

  /** Reads the file of a program that has ended for the last time. */
  finish(key: string): void {
    const file = this.#files.get(key);
    if (file === undefined) return;
    this.#files.delete(key);
    this.#read(file);
    const rest = file.lines.end();
    // A kill may have cut the last line short.
    if (rest !== null && parseObject(rest.toString()) !== null) this.#add(file, rest);
  }

  close(): void {
    clearInterval(this.#timer);
    for (const key of this.#files.keys()) this.finish(key);
  }

  #read(file: Followed): void {
    try {
      const size = statSync(file.path, { throwIfNoEntry: false })?.size ?? 0;
      // A child of the program has emptied the file.
      if (size < file.readBytes) file.readBytes = 0;
      if (size > file.readBytes) this.#readUpTo(size, file);
    } catch (error) {
      this.tally.doubt(`the assertions of ${file.program} cannot be read: ${messageOf(error)}`);
    }
  }

  #readUpTo(size: number, file: Followed): void {
    const chunk = Buffer.alloc(chunkBytes);
    const descriptor = openSync(file.path, 'r');
    try {
      while (file.readBytes < size) {
        const length = readSync(descriptor, chunk, 0, chunkBytes, file.readBytes);
        if (length === 0) return;
        file.readBytes += length;
        const block = file.lines.push(chunk.subarray(0, length));
        if (block !== null) this.#add(file, block);
      }
    } finally {
      closeSync(descriptor);
    }
  }

  #add({ program }: Followed, block: Buffer): void {
    for (const line of block.toString().split('\n')) if (line.trim() !== '') this.tally.add(program, line, clockMs());
    if (this.tally.culprits.length > 0) this.#onBroken();
  }
}
