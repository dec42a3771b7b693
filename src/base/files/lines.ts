/** Reads files line by line, so that their size does not matter. */
import { closeSync, openSync, readSync } from 'node:fs';
import { textOfBytes } from '../text/byte-text.ts';

const chunkBytes = 64 * 1024;
const lineFeed = 0x0a;

/**
 * Passes on each line without its line feed, until `take` returns false. `file` is a path, or 0 for standard input. Throws the error of the
 * system, or one that says that a line is longer than `lineBytesMax`.
 */
export function readLines(file: string | 0, lineBytesMax: number, take: (line: string) => boolean): void {
  const descriptor = file === 0 ? 0 : openSync(file, 'r');
  try {
    /** The start of a line that has no end yet. It is joined only once, however long it gets. */
    let rest: Buffer[] = [];
    let restBytes = 0;
    const buffer = Buffer.allocUnsafe(chunkBytes);
    for (;;) {
      const chunk = buffer.subarray(0, readSync(descriptor, buffer));
      const end = chunk.lastIndexOf(lineFeed) + 1;
      if (end > 0 || chunk.length === 0) {
        const bytes = Buffer.concat([...rest, chunk.subarray(0, end)]);
        const lines = bytes.length === 0 ? [] : textOfBytes(bytes).replace(/\n$/, '').split('\n');
        if (!lines.every((line) => take(line)) || chunk.length === 0) return;
        [rest, restBytes] = [[], 0];
      }
      rest.push(Buffer.from(chunk.subarray(end)));
      restBytes += chunk.length - end;
      if (restBytes > lineBytesMax) throw new Error(`has a line of more than ${lineBytesMax} bytes`);
    }
  } finally {
    if (descriptor !== 0) closeSync(descriptor);
  }
}
