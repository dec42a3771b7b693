/** Reads standard input by lines, for programs that ask one question after the other. */
import { read } from 'node:fs';
import type { Readable } from 'node:stream';
import { setTimeout } from 'node:timers/promises';
import { promisify } from 'node:util';
import { errnoCode } from '../../../base/go/errno.ts';
import { bytesOfText, textOfBytes } from '../../../base/text/byte-text.ts';

const lineFeed = 0x0a;
/** How long to wait for a descriptor that another program has made non-blocking. */
const retryMs = 5;

/** Resolves to the next line as `InputLines.line` does, but takes no byte after it from the descriptor. */
export async function lineByBytes(descriptor: number): Promise<string> {
  const bytes: number[] = [];
  const byte = Buffer.alloc(1);
  while (bytes.at(-1) !== lineFeed) {
    try {
      if ((await promisify(read)(descriptor, byte, 0, 1, null)).bytesRead === 0) break;
      bytes.push(byte.readUInt8());
    } catch (error) {
      // As for a stream, a closed or unreadable input has ended.
      if (errnoCode(error) !== 'EAGAIN') break;
      await setTimeout(retryMs);
    }
  }
  return textOfBytes(Buffer.from(bytes));
}

export class InputLines {
  readonly #open: () => Readable;
  #input: Readable | null = null;
  /** What was read but not returned yet. */
  #rest: Buffer[] = [];

  /** `open` is called when the input is needed, and after each `release`. */
  constructor(open: () => Readable) {
    this.#open = open;
  }

  /** Whether more may have been taken from the input than has been returned. */
  get hasReadAhead(): boolean {
    return this.#input !== null || this.#rest.length > 0;
  }

  /** Resolves to the next line with its line feed. The last one may have none, and after it comes ''. */
  async line(): Promise<string> {
    const line: Buffer[] = [];
    for (let chunk = await this.#next(); chunk !== null; chunk = await this.#next()) {
      const end = chunk.indexOf(lineFeed) + 1;
      if (end === 0) {
        line.push(chunk);
        continue;
      }
      line.push(chunk.subarray(0, end));
      if (end < chunk.length) this.#rest.unshift(chunk.subarray(end));
      break;
    }
    return textOfBytes(Buffer.concat(line));
  }

  /** Resolves to everything that is left. */
  async all(): Promise<string> {
    const chunks: Buffer[] = [];
    for (let chunk = await this.#next(); chunk !== null; chunk = await this.#next()) chunks.push(chunk);
    return textOfBytes(Buffer.concat(chunks));
  }

  /** Leaves the input to somebody else for a while. Returns what was read but not returned yet, and forgets it. */
  release(): string {
    const early: Buffer | null = this.#input?.read() ?? null;
    this.#input?.destroy();
    this.#input = null;
    return textOfBytes(Buffer.concat([...this.#rest.splice(0), ...(early === null ? [] : [early])]));
  }

  /** Puts back what somebody else has read from the input and not used. It comes next. */
  putBack(text: string): void {
    if (text !== '') this.#rest.unshift(Buffer.from(bytesOfText(text)));
  }

  async #next(): Promise<Buffer | null> {
    const kept = this.#rest.shift();
    if (kept !== undefined) return kept;
    this.#input ??= this.#open();
    for await (const chunk of this.#input.iterator({ destroyOnReturn: false })) return chunk;
    return null;
  }
}
