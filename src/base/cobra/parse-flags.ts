/**
 * Parses words into flags and arguments as pflag does. Flags may stand between and after the arguments, and `--` ends them. `-x` is a
 * letter, and `-xyz` three of them; only `--name` is a name.
 */
import { goQuote } from '../go/quote.ts';
import { err, ok, type Result } from '../result.ts';
import type { Flag, FlagTable } from './flags.ts';

export interface ParsedFlags {
  /** The value of every flag of the table, keyed by name. */
  readonly values: Readonly<Record<string, unknown>>;
  /** The flags that the user gave. */
  readonly given: ReadonlySet<string>;
  /** The words that are neither flags nor their values. */
  readonly args: readonly string[];
  /** How many of them stand before `--`, or null if there is none. */
  readonly beforeDash: number | null;
}

/** Returns whether a flag needs no value. Alone, it means "true". */
export function isSwitch(flag: Flag<unknown> | undefined): boolean {
  return flag?.type === 'bool';
}

export function flagOfLetter(table: FlagTable, letter: string): string | undefined {
  return Object.keys(table).find((name) => table[name]?.letter === letter);
}

/** Stops at the first error, which has pflag's text. */
export function parseFlags(table: FlagTable, words: readonly string[]): Result<ParsedFlags, string> {
  const values = Object.fromEntries(Object.entries(table).map(([name, { initial }]) => [name, initial]));
  const args: string[] = [];
  let parsed: ParsedFlags = { values, given: new Set(), args, beforeDash: null };
  const remaining = words.values();
  for (const word of remaining) {
    if (word === '--') return ok({ ...parsed, args: [...args, ...remaining], beforeDash: args.length });
    if (!/^-./s.test(word)) args.push(word);
    for (const use of usesIn(table, word)) {
      if (!use.ok) return use;
      const { name, shown, attached } = use.value;
      const text = attached ?? (isSwitch(table[name]) ? 'true' : remaining.next().value);
      if (text === undefined) return err(`flag needs an argument: ${shown}`);
      const assigned = assignFlag(table, parsed, name, text);
      if (!assigned.ok) return assigned;
      parsed = assigned.value;
    }
  }
  return ok(parsed);
}

/** Sets a flag, from the command line or from the environment. */
export function assignFlag(
  table: FlagTable,
  parsed: ParsedFlags,
  name: string,
  text: string,
): Result<ParsedFlags, string> {
  const flag = table[name];
  if (flag === undefined) return err(`no such flag -${name}`);
  const { values, given } = parsed;
  const value = flag.parse(text, given.has(name) ? values[name] : null);
  if (value.ok) return ok({ ...parsed, values: { ...values, [name]: value.value }, given: new Set(given).add(name) });
  const shown = flag.letter === '' ? `--${name}` : `-${flag.letter}, --${name}`;
  return err(`invalid argument ${goQuote(text)} for "${shown}" flag: ${value.error}`);
}

/** One flag on a command line. */
interface FlagUse {
  readonly name: string;
  /** What errors call it. */
  readonly shown: string;
  /** The value, if it is in the same word. */
  readonly attached: string | undefined;
}

/** Returns the flags in a word. An argument has none. */
function usesIn(table: FlagTable, word: string): Result<FlagUse, string>[] {
  if (!word.startsWith('-')) return [];
  if (word.startsWith('--')) return [readName(table, word)];
  // Each switch stands alone unless `=value` follows it. Any other letter takes the rest of the word.
  const switches = Object.values(table).flatMap((flag) => (isSwitch(flag) ? flag.letter : []));
  const parts = word.slice(1).match(new RegExp(`[${switches.join('')}](?!=.)|.+`, 'gs')) ?? [];
  return parts.map((part) => readLetter(table, part));
}

/** Reads `--name` or `--name=value`. */
function readName(table: FlagTable, word: string): Result<FlagUse, string> {
  const [, name, attached] = /^--([^-=][^=]*)(?:=(.*))?$/s.exec(word) ?? [];
  if (name === undefined) return err(`bad flag syntax: ${word}`);
  return Object.hasOwn(table, name) ? ok({ name, shown: word, attached }) : err(`unknown flag: --${name}`);
}

/** Reads `x`, `xvalue` or `x=value`. */
function readLetter(table: FlagTable, part: string): Result<FlagUse, string> {
  const name = flagOfLetter(table, part.charAt(0));
  const shown = `${quoteByte(part)} in -${part}`;
  if (name === undefined) return err(`unknown shorthand flag: ${shown}`);
  return ok({ name, shown, attached: /^.=?(.+)$/s.exec(part)?.[1] });
}

/** Returns the first byte of a text as Go's %q shows it. */
function quoteByte(text: string): string {
  const letter = String.fromCharCode(Buffer.from(text)[0] ?? 0);
  return letter === "'" || letter === '"' ? (letter === '"' ? `'"'` : `'\\''`) : `'${goQuote(letter).slice(1, -1)}'`;
}
