/**
 * Parses command-line flags as Go does. A table describes the flags, and the parser returns typed values, or an error with the exact text
 * of Go's flag package. `-x` and `--x` are the same, and so are `--x=v` and `--x v`. A boolean takes its value only after `=`. The first
 * word that is not a flag, or `--`, ends the flags.
 */

import { err, ok, type Result } from '../result.ts';
import { Duration, parseDuration } from '../text/duration.ts';
import { parseGoBool, parseGoInt, parseGoUint } from './number.ts';
import { goQuote } from './quote.ts';

/** What one flag accepts. Use stringFlag, boolFlag and so on, or build one by hand for a syntax of its own. */
export interface Flag<T> {
  readonly default: T;
  /** True if the flag may stand alone, which means "true". It never takes the next word as its value. */
  readonly standsAlone: boolean;
  /** Returns the value that `text` sets. `previous` is the one that it replaces. The error is the reason after the last colon. */
  parse(text: string, previous: T): Result<T, string>;
}

export type FlagTable = Readonly<Record<string, Flag<unknown>>>;

/** The value of every flag of a table, keyed by name. */
export type FlagValues<T extends FlagTable> = { readonly [K in keyof T]: T[K] extends Flag<infer V> ? V : never };

export interface ParsedFlags<T extends FlagTable> {
  readonly values: FlagValues<T>;
  /** The names that the user gave, in the order of their first use. */
  readonly set: ReadonlySet<string>;
  /** The words after the flags. */
  readonly rest: readonly string[];
}

export type FlagError =
  /** -h or --help, when the table has no such flag. */
  | { readonly type: 'help' }
  /** Go's text, which the usage should follow. Go programs exit with code 2. */
  | { readonly type: 'usage'; readonly message: string };

/** Parses `argv` (without the program's name). Stops at the first error, as Go does. */
export function parseFlags<T extends FlagTable>(table: T, argv: readonly string[]): Result<ParsedFlags<T>, FlagError> {
  const values = defaultValues(table);
  const { uses, rest } = splitCommandLine(table, argv);
  for (const use of uses) {
    const value = parseUse(use, values[use.name]);
    if (!value.ok) return value;
    values[use.name] = value.value;
  }
  return ok({ values: typed(table, values), set: new Set(uses.map(({ name }) => name)), rest });
}

/** One flag on a command line, not checked yet. */
interface FlagUse {
  readonly word: string;
  /** Empty if the word is malformed. */
  readonly name: string;
  readonly flag: Flag<unknown> | undefined;
  /** What follows `=`, or the next word if the flag needs a value. */
  readonly text: string | undefined;
}

function splitCommandLine(table: FlagTable, argv: readonly string[]): { uses: FlagUse[]; rest: string[] } {
  const uses: FlagUse[] = [];
  const rest = [...argv];
  while (/^-./s.test(rest[0] ?? '')) {
    const word = rest.shift() ?? '';
    if (word === '--') break;
    const [, name = '', attached] = /^--?([^-=][^=]*)(?:=(.*))?$/s.exec(word) ?? [];
    const flag = lookUp(table, name);
    uses.push({ word, name, flag, text: flag?.standsAlone === false ? (attached ?? rest.shift()) : attached });
  }
  return { uses, rest };
}

function parseUse({ word, name, flag, text }: FlagUse, previous: unknown): Result<unknown, FlagError> {
  if (flag === undefined) {
    if (name === 'help' || name === 'h') return err({ type: 'help' });
    return usage(name === '' ? `bad flag syntax: ${word}` : `flag provided but not defined: -${name}`);
  }
  if (text === undefined && !flag.standsAlone) return usage(`flag needs an argument: -${name}`);
  const value = flag.parse(text ?? 'true', previous);
  return value.ok ? value : usage(badValue(flag, name, text, value.error));
}

/** Sets one flag as if the user had given it, although it comes from elsewhere than the command line. The error is only the reason. */
export function assignFlag<T extends FlagTable>(
  table: T,
  parsed: ParsedFlags<T>,
  name: keyof T & string,
  text: string,
): Result<ParsedFlags<T>, string> {
  const flag = lookUp(table, name);
  if (flag === undefined) return err(`no such flag -${name}`);
  const value = flag.parse(text, parsed.values[name]);
  if (!value.ok) return value;
  return ok({
    values: typed(table, { ...parsed.values, [name]: value.value }),
    set: new Set(parsed.set).add(name),
    rest: parsed.rest,
  });
}

export function stringFlag(initial: string): Flag<string> {
  return { default: initial, standsAlone: false, parse: (text) => ok(text) };
}

/** Accepts what Go's strconv.ParseBool does: 1, t, T, TRUE, true, True and their opposites. */
export function boolFlag(initial: boolean): Flag<boolean> {
  return { default: initial, standsAlone: true, parse: parseGoBool };
}

/** Accepts a signed 64-bit integer. Values beyond ±(2^53-1) become that limit. Only limits that mean "endless" are so large. */
export function intFlag(initial: number): Flag<number> {
  return { default: initial, standsAlone: false, parse: (text) => saturated(parseGoInt(text)) };
}

/** Accepts an unsigned 64-bit integer. Values beyond 2^53-1 become that limit. Only limits that mean "endless" are so large. */
export function uintFlag(initial: number): Flag<number> {
  return { default: initial, standsAlone: false, parse: (text) => saturated(parseGoUint(text, 64)) };
}

export function durationFlag(initial: string): Flag<Duration> {
  const parse = (text: string): Result<Duration, string> => {
    const nanoseconds = parseDuration(text);
    return nanoseconds.ok ? ok(new Duration(nanoseconds.value)) : err('parse error');
  };
  const value = parse(initial);
  return { default: value.ok ? value.value : new Duration(0n), standsAlone: false, parse };
}

/** Accepts one of `allowed`. The first is the default. */
export function enumFlag<const T extends readonly [string, ...string[]]>(...allowed: T): Flag<T[number]> {
  return {
    default: allowed[0],
    standsAlone: false,
    parse(text) {
      const found: T[number] | undefined = allowed.find((one) => one === text);
      return found === undefined ? err('invalid value') : ok(found);
    },
  };
}

/** Accepts a flag that has no effect any more. It takes no separate value, and any text after `=` is fine. */
export function ignoredFlag(): Flag<null> {
  return { default: null, standsAlone: true, parse: () => ok(null) };
}

function lookUp(table: FlagTable, name: string): Flag<unknown> | undefined {
  return Object.hasOwn(table, name) ? table[name] : undefined;
}

function defaultValues(table: FlagTable): Record<string, unknown> {
  const values: Record<string, unknown> = Object.create(null);
  for (const name in table) values[name] = table[name]?.default;
  return values;
}

function typed<T extends FlagTable>(_table: T, values: Record<string, unknown>): FlagValues<T> {
  return values as FlagValues<T>; // every value came out of the table's own default or parse
}

function badValue(flag: Flag<unknown>, name: string, text: string | undefined, reason: string): string {
  if (!flag.standsAlone) return `invalid value ${goQuote(text ?? '')} for flag -${name}: ${reason}`;
  if (text === undefined) return `invalid boolean flag ${name}: ${reason}`;
  return `invalid boolean value ${goQuote(text)} for -${name}: ${reason}`;
}

function usage(message: string): { readonly ok: false; readonly error: FlagError } {
  return err({ type: 'usage', message });
}

/** Limits a number to what is safe. Go's flag package shortens the reasons of strconv to these two. */
function saturated(parsed: ReturnType<typeof parseGoInt>): Result<number, string> {
  if (!parsed.ok) return err(parsed.error === 'range' ? 'value out of range' : 'parse error');
  const limit = BigInt(Number.MAX_SAFE_INTEGER);
  if (parsed.value > limit) return ok(Number.MAX_SAFE_INTEGER);
  return ok(parsed.value < -limit ? Number.MIN_SAFE_INTEGER : Number(parsed.value));
}
