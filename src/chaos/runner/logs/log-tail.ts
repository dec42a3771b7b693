/** Reads the output of programs as lines for people. */

import { closeSync, fstatSync, openSync, readSync } from 'node:fs';
import { stripVTControlCharacters } from 'node:util';
import { abridged } from '../../../base/text/shortened.ts';
import { crashErrorOf, crashFramesOf, errorWord } from './crash-error.ts';
import { shapeOf } from './line-shape.ts';

/** The most that is read from the end of a log, regardless of its size. */
const tailBytesMax = 256 * 1024;
/** Longer lines are cut. */
const lineLengthMax = 1_000;
/** How many trailing lines `gistOf` scans for the start of a stack trace, and how many it quotes otherwise. */
export const gistSourceLines = 5_000;
const gistLines = 3;

/** Returns the last `count` lines of the part of a file between the byte offsets `from` and `to`. */
export function lastLinesOf(path: string, count: number, from = 0, to = Number.POSITIVE_INFINITY): readonly string[] {
  const file = openSync(path, 'r');
  try {
    const size = Math.min(to, fstatSync(file).size);
    const bytes = Buffer.alloc(Math.max(0, Math.min(tailBytesMax, size - from)));
    const length = readSync(file, bytes, 0, bytes.length, size - bytes.length);
    const lines = textLines(bytes.toString('utf8', 0, length));
    const startsMidLine = size - bytes.length > from && lines.length > 1;
    return (startsMidLine ? lines.slice(1) : lines).slice(-count).map(shortLine);
  } finally {
    closeSync(file);
  }
}

/** Returns the error of a crash, or else the beginning of its trace, or else the last lines, as one line. */
export function gistOf(lines: readonly string[]): string {
  const error = crashErrorOf(lines);
  if (error !== undefined) return error;

  // The line before a native trace may be a failed assertion, and the last line names the signal.
  const [first] = crashFramesOf(lines);
  const chosen =
    first === undefined
      ? withoutMeter(lines.slice(-gistLines))
      : lines.filter((_, at) => (at >= first - 1 && at < first + gistLines) || at === lines.length - 1);
  return chosen.join('\n').trim().replaceAll('\n', ' / ');
}

/**
 * A line that carriage returns redraw is a progress meter, as of `curl` without `-s`. Of the lines before it, only errors
 * stay. Its last state stays only if no line follows.
 */
function withoutMeter(lines: readonly string[]): readonly string[] {
  const at = lines.findLastIndex((line) => line.trimEnd().includes('\r'));
  if (at < 0) return lines;
  const shown = lines.map((line) => line.slice(line.trimEnd().lastIndexOf('\r') + 1));
  const errors = shown.slice(0, at).filter((line) => errorWord.test(line));
  return [...errors, ...shown.slice(Math.min(at + 1, lines.length - 1))];
}

/**
 * Returns the part of the gist that says why a process has exited: the error of its trace, or else the lines that name
 * an error, or else the last line. Undefined if the process has printed nothing, or if a signal has left the process no
 * time to print.
 *
 * All errors count, because different crashes may end with the same line, such as "Error: server stopped". An error that
 * the process has printed before, such as "failed to heartbeat", is left out if there is a new error.
 */
export function exitErrorOf(lines: readonly string[], signal: string | null): string | undefined {
  if (crashErrorOf(lines) !== undefined || crashFramesOf(lines).length > 0) return gistOf(lines);
  if (signal !== null && signal !== 'SIGABRT') return undefined;
  const last = lines.slice(-gistLines).filter((line) => line.trim() !== '');
  const errors = last.filter((line) => errorWord.test(line));
  if (errors.length === 0) return last.at(-1);

  const earlierShapes = new Set(lines.slice(0, -gistLines).map(shapeOf));
  const newErrors = errors.filter((line) => !earlierShapes.has(shapeOf(line)));
  return (newErrors.length > 0 ? newErrors : errors).join(' / ');
}

/** Splits output into lines, without newlines and colours. */
export function textLines(text: string): readonly string[] {
  const lines = stripVTControlCharacters(text).split(/\r?\n/);
  return lines.at(-1) === '' ? lines.slice(0, -1) : lines;
}

export function shortLine(line: string): string {
  return abridged(line, lineLengthMax);
}
