/** Reads files line by line, so that their size does not matter. */
import { closeSync, openSync, readSync } from 'node:fs';
import { textOfBytes } from '../byte-text.ts';

const chunkBytes = 64 * 1024;
const lineFeed = 0x0a;

/**
 * Passes on each line without its line feed, until `take` returns false. `file` is a path, or 0 for standard input. Throws the error of the
 * system, or one that says that a line is longer than `lineBytesMax`.
 */
export function readLines(file: string | 0, lineBytesMax: number, take: (line: string) => boolean): void {
  const descriptor = file === 0 ? 0 : openSync(file, 'r');
  try {
    let rest = Buffer.alloc(0);
    for (;;) {
      const chunk = Buffer.allocUnsafe(chunkBytes);
      const read = readSync(descriptor, chunk);
      const bytes = Buffer.concat([rest, chunk.subarray(0, read)]);
      const end = read === 0 ? bytes.length : bytes.lastIndexOf(lineFeed) + 1;
      if (bytes.length - end > lineBytesMax) throw new Error(`has a line of more than ${lineBytesMax} bytes`);
      const lines = end === 0 ? [] : textOfBytes(bytes.subarray(0, end)).replace(/\n$/, '').split('\n');
      if (!lines.every((line) => take(line)) || read === 0) return;
      rest = bytes.subarray(end);
    }
  } finally {
    if (descriptor !== 0) closeSync(descriptor);
  }
}
