/** Reads the output of programs as lines for people. */
import { closeSync, fstatSync, openSync, readSync } from 'node:fs';
import { stripVTControlCharacters } from 'node:util';

/** No more than this is read of the end of a log, however large it is. */
const tailBytesMax = 256 * 1024;
/** Longer lines are cut. */
const lineLengthMax = 1_000;

/** Returns the last `count` lines of a file, of those after the byte `from`. */
export function lastLinesOf(path: string, count: number, from = 0): readonly string[] {
  const file = openSync(path, 'r');
  try {
    const { size } = fstatSync(file);
    const bytes = Buffer.alloc(Math.max(0, Math.min(tailBytesMax, size - from)));
    const length = readSync(file, bytes, 0, bytes.length, size - bytes.length);
    return textLines(bytes.toString('utf8', 0, length))
      .slice(-count)
      .map(shortLine);
  } finally {
    closeSync(file);
  }
}

/** Splits output into lines, without their ends and colours. */
export function textLines(text: string): readonly string[] {
  const lines = stripVTControlCharacters(text).split(/\r?\n/);
  return lines.at(-1) === '' ? lines.slice(0, -1) : lines;
}

export function shortLine(line: string): string {
  return line.length > lineLengthMax ? `${line.slice(0, lineLengthMax)}…` : line;
}
