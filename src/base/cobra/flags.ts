/**
 * The kinds of flags that etcdctl, etcdutl and etcd's proxies have: how their text is read, and how values are shown. All as in pflag, Go's package for
 * flags with two dashes. A member uses other rules (`base/go/flags.ts`).
 */

import { parseGoBool, parseGoInt, parseGoUint } from '../go/number.ts';
import { goQuote } from '../go/quote.ts';
import { err, ok, type Result } from '../result.ts';
import { Duration, parseDuration } from '../text/duration.ts';

export interface Flag<T> {
  /** pflag's name of the type, which help pages show. */
  readonly type: 'bool' | 'duration' | 'int' | 'int64' | 'string' | 'stringSlice' | 'uint' | 'uint64';
  readonly initial: T;
  /** What the help says about the flag. */
  readonly summary: string;
  /** The letter that stands for the flag after a single dash, or ''. */
  readonly letter: string;
  /** The values that completion offers. */
  readonly values: readonly string[] | 'folders' | null;
  readonly isRequired: boolean;
  /** Returns the value that `text` sets. `previous` is the one that an earlier use of the flag has set. The error has Go's text. */
  parse(text: string, previous: T | null): Result<T, string>;
  show(value: T): string;
}

export type FlagTable = Readonly<Record<string, Flag<unknown>>>;

/** The value of every flag of a table, keyed by name. */
export type FlagValues<T extends FlagTable> = { readonly [K in keyof T]: T[K] extends Flag<infer V> ? V : never };

/** What only some flags have. */
type Extras = Partial<Pick<Flag<unknown>, 'letter' | 'values' | 'isRequired'>>;
const noExtras = { letter: '', values: null, isRequired: false } as const;

export function stringFlag(initial: string, summary: string, extras: Extras = {}): Flag<string> {
  return { ...noExtras, type: 'string', initial, summary, parse: ok, show: (value) => value, ...extras };
}

export function boolFlag(initial: boolean, summary: string, extras: Extras = {}): Flag<boolean> {
  const parse = (text: string): Result<boolean, string> => {
    const parsed = parseGoBool(text);
    return parsed.ok ? parsed : err(`strconv.ParseBool: parsing ${goQuote(text)}: invalid syntax`);
  };
  return { ...noExtras, type: 'bool', initial, summary, parse, show: String, ...extras };
}

/** Accepts a signed 64-bit integer. Values beyond ±(2^53-1) become that limit. Only limits that mean "endless" are so large. */
export function intFlag(type: 'int' | 'int64', initial: number, summary: string): Flag<number> {
  const parse = (text: string): Result<number, string> => saturated('ParseInt', text, parseGoInt(text));
  return { ...noExtras, type, initial, summary, parse, show: String };
}

/** Accepts an unsigned 64-bit integer. Values beyond 2^53-1 become that limit. Only limits that mean "endless" are so large. */
export function uintFlag(type: 'uint' | 'uint64', initial: number, summary: string): Flag<number> {
  const parse = (text: string): Result<number, string> => saturated('ParseUint', text, parseGoUint(text, 64));
  return { ...noExtras, type, initial, summary, parse, show: String };
}

export function durationFlag(initialMs: number, summary: string): Flag<Duration> {
  const parse = (text: string): Result<Duration, string> => {
    const nanoseconds = parseDuration(text);
    return nanoseconds.ok ? ok(new Duration(nanoseconds.value)) : nanoseconds;
  };
  return { ...noExtras, type: 'duration', initial: Duration.fromMs(initialMs), summary, parse, show: String };
}

/** Accepts values with commas between them. A second use of the flag adds to the first. */
export function listFlag(initial: readonly string[], summary: string): Flag<readonly string[]> {
  const parse = (text: string, previous: readonly string[] | null): Result<readonly string[], string> => {
    const added = text === '' ? ok([]) : readCsvLine(text);
    return added.ok ? ok([...(previous ?? []), ...added.value]) : added;
  };
  const show = (values: readonly string[]): string => `[${writeCsvLine(values)}]`;
  return { ...noExtras, type: 'stringSlice', initial, summary, parse, show };
}

function saturated(parser: string, text: string, parsed: ReturnType<typeof parseGoInt>): Result<number, string> {
  if (!parsed.ok) {
    const reason = parsed.error === 'range' ? 'value out of range' : 'invalid syntax';
    return err(`strconv.${parser}: parsing ${goQuote(text)}: ${reason}`);
  }
  return ok(safeNumber(parsed.value));
}

/** Returns the integer as a number. Beyond ±(2^53-1), it becomes that limit. */
export function safeNumber(value: bigint): number {
  const limit = BigInt(Number.MAX_SAFE_INTEGER);
  if (value > limit) return Number.MAX_SAFE_INTEGER;
  return value < -limit ? Number.MIN_SAFE_INTEGER : Number(value);
}

/** Returns the fields of the first line of CSV. The error has Go's text, with the column in bytes. */
export function readCsvLine(text: string): Result<readonly string[], string> {
  const fields: string[] = [];
  let at = 0;
  while (true) {
    if (text[at] !== '"') {
      const field = /^[^,\r\n]*/.exec(text.slice(at))?.[0] ?? '';
      const quote = field.indexOf('"');
      if (quote >= 0) return csvFailure(text, at + quote, 'bare " in non-quoted-field');
      fields.push(field);
      at += field.length;
    } else {
      const inner = /^"((?:[^"]|"")*)"/.exec(text.slice(at));
      if (inner === null) return csvFailure(text, text.length, 'extraneous or missing " in quoted-field');
      fields.push((inner[1] ?? '').replaceAll('""', '"'));
      at += inner[0].length;
      if (at < text.length && !/^(?:,|\r?\n)/.test(text.slice(at)))
        return csvFailure(text, at - 1, 'extraneous or missing " in quoted-field');
    }
    if (text[at] !== ',') return ok(fields);
    at++;
  }
}

function csvFailure(text: string, at: number, reason: string): Result<never, string> {
  return err(`parse error on line 1, column ${Buffer.byteLength(text.slice(0, at)) + 1}: ${reason}`);
}

export function writeCsvLine(fields: readonly string[]): string {
  return fields.map((field) => (needsQuotes(field) ? `"${field.replaceAll('"', '""')}"` : field)).join(',');
}

function needsQuotes(field: string): boolean {
  return field === '\\.' || /[,"\r\n]|^\s/.test(field);
}
