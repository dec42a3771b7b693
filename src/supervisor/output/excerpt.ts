/** Keeps a bounded excerpt of the output of a process, to quote when the process fails. */
import { lastLines } from './last-lines.ts';

const linesMax = 10;
const bytesMax = 16 * 1024;

/** The first line and the last lines. Programs that reject a flag often print the error first, and then their usage. */
export class OutputExcerpt {
  #firstLine: string | null = null;
  #tail: Buffer = Buffer.alloc(0);
  #isTruncated = false;

  /** `block` consists of whole lines, and is not retained. */
  add(block: Buffer): void {
    this.#firstLine ??= block.toString('utf8', 0, Math.min(block.indexOf('\n'), bytesMax));
    const recent = Buffer.concat([this.#tail, block]).subarray(-bytesMax);
    this.#tail = lastLines(recent, linesMax);
    this.#isTruncated ||= this.#tail.length < recent.length;
  }

  get text(): string {
    return `${this.#isTruncated ? `${this.#firstLine}\n…\n` : ''}${this.#tail}`.trimEnd();
  }
}
