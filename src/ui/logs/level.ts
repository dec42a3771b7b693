/**
 * Finds the level of a log line in its first bytes, without parsing it. This is done for every line, while only those on the screen are
 * parsed. It knows zap's JSON and console formats, and those of etcd 3.4 (capnslog, and raft beneath it). Pure but for Buffer.
 */

/** `unknown` is a line that states a level which is none of these, and `note` is one of the supervisor. No filter hides either. */
export type Level = 'debug' | 'info' | 'warn' | 'error' | 'unknown' | 'note';

/** A filter shows this level and the more serious ones. */
export type LevelFilter = 'all' | 'info' | 'warn' | 'error';

export const levelFilters: readonly LevelFilter[] = ['all', 'info', 'warn', 'error'];

/** In rising order. A filter shows the lines whose grade is at least its own. */
const grades: Readonly<Record<Level, number>> = { debug: 0, info: 1, warn: 2, error: 3, unknown: 4, note: 4 };

/** Returns how serious a level is, as a number. */
export function gradeOf(level: Level): number {
  return grades[level];
}

const zapStart = Buffer.from('{"level":"');
const zapKey = '"level":"';
/** How far into a JSON line to look for its level, if that is not the first key. */
const keySearchBytes = 256;

/** Returns the level of the line between `from` and `to`, without its newline. A line that states none is `info`. */
export function levelOf(bytes: Buffer, from: number, to: number): Level {
  const first = bytes[from] ?? 0;
  if (first === 0x7b) return jsonLevel(bytes, from, to);
  if (first >= 0x30 && first <= 0x39) return datedLevel(bytes, from, to);
  if (first === 0x72) return raftLevel(bytes, from, to);
  return 'info';
}

/** Whether the line begins like a record in one of etcd's log formats. A panic or a usage message does not. */
export function isRecord(bytes: Buffer, from: number): boolean {
  const first = bytes[from];
  return first === 0x7b || (first === 0x32 && bytes[from + 4] === 0x2d) || (first === 0x72 && bytes[from + 4] === 0x32);
}

function jsonLevel(bytes: Buffer, from: number, to: number): Level {
  let at = 1;
  while (at < zapStart.length && bytes[from + at] === zapStart[at]) at++;
  if (at === zapStart.length) return wordLevel(bytes, from + at, to, 0x22);
  const head = bytes.toString('latin1', from, Math.min(to, from + keySearchBytes));
  const key = head.indexOf(zapKey);
  return key < 0 ? 'info' : wordLevel(bytes, from + key + zapKey.length, to, 0x22);
}

/** Reads `2026-11-22T06:47:53.756204Z⇥warn⇥…` (zap's console format) and `2026-11-22 06:48:44.307393 I | …` (capnslog). */
function datedLevel(bytes: Buffer, from: number, to: number): Level {
  if (bytes[from + 4] !== 0x2d) return 'info';
  if (bytes[from + 10] === 0x20) {
    const isCapnslog = bytes[from + 26] === 0x20 && bytes[from + 28] === 0x20 && bytes[from + 29] === 0x7c;
    return isCapnslog && from + 29 < to ? letterLevel(bytes[from + 27] ?? 0) : 'info';
  }
  const limit = Math.min(to, from + 40);
  for (let at = from + 11; at < limit; at++) if (bytes[at] === 0x09) return wordLevel(bytes, at + 1, to, 0x09);
  return 'info';
}

function letterLevel(letter: number): Level {
  if (letter === 0x44) return 'debug';
  if (letter === 0x49 || letter === 0x4e) return 'info';
  if (letter === 0x57) return 'warn';
  return letter === 0x45 || letter === 0x43 ? 'error' : 'unknown';
}

/** Reads `raft2026/11/22 06:48:46 INFO: …`. */
function raftLevel(bytes: Buffer, from: number, to: number): Level {
  if (bytes[from + 4] !== 0x32 || bytes[from + 8] !== 0x2f || bytes[from + 23] !== 0x20) return 'info';
  return wordLevel(bytes, from + 24, to, 0x3a);
}

/** Returns the level for the word at `from`, which must end with `closing`. Otherwise it is not a level. */
function wordLevel(bytes: Buffer, from: number, to: number, closing: number): Level {
  let end = from;
  while (end < to && end - from <= wordBytesMax && bytes[end] !== closing) end++;
  if (end >= to || end - from > wordBytesMax) return 'unknown';
  return levelWords[end - from]?.get(initials(bytes, from)) ?? 'unknown';
}

/** Returns the first four bytes, in lower case, as a number. */
function initials(bytes: Buffer, from: number): number {
  return (
    ((bytes[from] ?? 0) << 24) |
    ((bytes[from + 1] ?? 0) << 16) |
    ((bytes[from + 2] ?? 0) << 8) |
    (bytes[from + 3] ?? 0) |
    0x20202020
  );
}

const wordBytesMax = 7;

/** The words by their length, then by their initials. These two are enough to tell them apart. */
const levelWords: readonly ReadonlyMap<number, Level>[] = (() => {
  const words: Readonly<Record<string, Level>> = {
    debug: 'debug',
    info: 'info',
    warn: 'warn',
    warning: 'warn',
    error: 'error',
    dpanic: 'error',
    panic: 'error',
    fatal: 'error',
  };
  const byLength = Array.from({ length: wordBytesMax + 1 }, () => new Map<number, Level>());
  for (const [word, level] of Object.entries(words)) byLength[word.length]?.set(initials(Buffer.from(word), 0), level);
  return byLength;
})();
