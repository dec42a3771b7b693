/** Finds the level that a line states by itself: in JSON, in logfmt, or after the time that begins a line of text. Pure but for Buffer. */
import { jsonLevel } from './json-record.ts';
import { type Level, levelNamed, levelsByWord } from './level.ts';

const openingBrace = 0x7b;
const quote = 0x22;
const levelFirst = Buffer.from('{"level":');
/** A level or the start of a stack trace is looked for in this much of a line of text. */
const headBytesMax = 400;
/** The level is among this many words of a line. */
const headerWordsMax = 9;

/** zap's usual levels, as `initials` returns them. */
const levelsByInitials: ReadonlyMap<number, Level> = new Map(
  (['debug', 'info', 'warn', 'error'] as const).map((level) => [initials(Buffer.from(level), 0), level]),
);

/**
 * Returns the level of the JSON record between `from` and `to`, or `none` if the line is something else. Hot path: the
 * records of zap and pino begin with their level, and never become strings.
 */
export function recordLevel(bytes: Buffer, from: number, to: number): Level {
  if (bytes[from] !== openingBrace || to - from <= levelFirst.length) return 'none';
  let at = 1;
  while (at < levelFirst.length && bytes[from + at] === levelFirst[at]) at++;
  const level = at === levelFirst.length ? leadingLevel(bytes, from + at, to) : undefined;
  return level ?? jsonLevel(bytes.toString('latin1', from, to));
}

function leadingLevel(bytes: Buffer, from: number, to: number): Level | undefined {
  if (to - from < 8) return undefined;
  const first = bytes[from] ?? 0;
  if (first === quote) {
    const level = levelsByInitials.get(initials(bytes, from + 1));
    return level !== undefined && bytes[from + 1 + level.length] === quote ? level : undefined;
  }
  const isTens = first >= 0x31 && first <= 0x36 && bytes[from + 1] === 0x30 && bytes[from + 2] === 0x2c;
  return isTens ? levelNamed(10 * (first - 0x30)) : undefined;
}

/** Returns the first four bytes as a number. */
function initials(bytes: Buffer, from: number): number {
  return bytes.readInt32BE(from);
}

/** Whether the line begins like a record in one of etcd's log formats. A panic or a usage message does not. */
export function isRecord(bytes: Buffer, from: number): boolean {
  const first = bytes[from];
  return first === 0x7b || (first === 0x32 && bytes[from + 4] === 0x2d) || (first === 0x72 && bytes[from + 4] === 0x32);
}

// biome-ignore lint/suspicious/noControlCharactersInRegex: finding them is the point.
const colours = /\x1b\[[\d;:]*m/g;

/** Returns the beginning of a line without its colours, with one character for each byte. */
export function headOf(bytes: Buffer, from: number, to: number): string {
  const end = to > from && bytes[to - 1] === 0x0d ? to - 1 : to;
  const head = bytes.toString('latin1', from, Math.min(end, from + headBytesMax));
  return head.includes('\x1b') ? head.replace(colours, '') : head;
}

const logfmt = /^(?:[\w.@-]+=(?:"(?:[^"\\]|\\.)*"|'[^'\s]*\s[^']*'|[^\s"]*) +)*?(?:level|lvl|severity)=["']?(\w+)/;
/** `E1231 12:27:49` of klog, `E, [` of Ruby, and `12:27:49.785745 E | ` of etcd 3.4. */
const lettered = /^(?:([IWEF])\d{4} \d\d:|([DIWEF]), \[|\S+ [\d:.]{15} ([DINWEC]) \| )/;
const letterLevels: Readonly<Record<string, Level>> = { D: 'debug', I: 'info', N: 'info', W: 'warn' };
/** What a level may follow: a number such as a time, or a thread in brackets. */
const headerStart = /^\s*(?:[\d[(<]|raft2)/;
const words = /\[([^\]]*)\]|[^\s[|:/]+/g;

/** Returns the level that the head of a line of text states, or `none`. */
export function textLevel(head: string): Level {
  const [, klog, ruby, capnslog] = lettered.exec(head) ?? [];
  const letter = klog ?? ruby ?? capnslog;
  if (letter !== undefined) return letterLevels[letter] ?? 'error';
  const [, named] = head.includes('=') ? (logfmt.exec(head) ?? []) : [];
  if (named !== undefined) return levelNamed(named);
  return headerLevel(head, headerStart.test(head) ? headerWordsMax : 1);
}

/** The header of a line has numbers and bracketed parts, and at most one name. A second name begins the message. */
function headerLevel(head: string, wordsMax: number): Level {
  let names = 0;
  let count = 0;
  words.lastIndex = 0;
  for (let match = words.exec(head); match !== null && count < wordsMax && names < 2; match = words.exec(head)) {
    const [word, bracketed] = match;
    // A quotation, such as the request of an access log, is part of the message.
    if (word.startsWith('"')) break;
    if (word.charCodeAt(0) <= 0x39 && bracketed === undefined) {
      // A digit or punctuation, as in a time.
      if (wordsMax === 1) break;
      continue;
    }
    count++;
    const level = bracketed === undefined ? wordLevel(word, head[words.lastIndex]) : bracketedLevel(bracketed);
    if (level !== undefined) return level;
    if (bracketed === undefined && !/\d|^[A-Z]{2,4}$/.test(word)) names++;
  }
  return 'none';
}

/** `ERROR` is a level anywhere in a header, and `error` or `Error` only before a colon or a tab. */
function wordLevel(word: string, next: string | undefined): Level | undefined {
  const lowerCase = word.toLowerCase();
  // URLs and status lines have this word.
  const level = lowerCase === 'http' ? undefined : levelsByWord.get(lowerCase);
  return level !== undefined && (next === ':' || next === '\t' || word === word.toUpperCase()) ? level : undefined;
}

/** Reads `[error   ]`, and Celery's `[TIME: ERROR/MainProcess]`. */
function bracketedLevel(text: string): Level | undefined {
  return levelsByWord.get((/: ([A-Z]+)\//.exec(text)?.[1] ?? text).trim().toLowerCase());
}
