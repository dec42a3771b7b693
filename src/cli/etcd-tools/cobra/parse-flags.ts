/**
 * Parses words into flags and arguments as pflag does. Flags may stand between and after the arguments, and `--` ends them. `-x` is a
 * letter, and `-xyz` three of them; only `--name` is a name.
 */
import { goQuote } from '../../../base/go/quote.ts';
import { err, ok, type Result } from '../../../base/result.ts';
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

/** Returns the text that a flag has without a value, or null if it needs one. */
export function standaloneText(flag: Flag<unknown> | undefined): string | null {
  return flag?.type === 'bool' ? 'true' : null;
}

export function flagOfLetter(table: FlagTable, letter: string): string | undefined {
  return Object.keys(table).find((name) => table[name]?.letter === letter);
}

/** Stops at the first error, which has pflag's text. */
export function parseFlags(table: FlagTable, words: readonly string[]): Result<ParsedFlags, string> {
  const setting = new Settings(table);
  const args: string[] = [];
  const rest = [...words];
  let beforeDash: number | null = null;
  for (let word = rest.shift(); word !== undefined; word = rest.shift()) {
    if (word === '--') {
      beforeDash = args.length;
      args.push(...rest);
      break;
    }
    if (!word.startsWith('-') || word === '-') {
      args.push(word);
      continue;
    }
    const problem = word.startsWith('--') ? longFlag(setting, word, rest) : letters(setting, word.slice(1), rest);
    if (problem !== null) return err(problem);
  }
  return ok({ values: setting.values, given: setting.given, args, beforeDash });
}

/** Sets a flag as if the user had given it, although it comes from the environment. */
export function assignFlag(
  table: FlagTable,
  parsed: ParsedFlags,
  name: string,
  text: string,
): Result<ParsedFlags, string> {
  const setting = new Settings(table, parsed);
  const problem = setting.set(name, text);
  return problem === null ? ok({ ...parsed, values: setting.values, given: setting.given }) : err(problem);
}

/** The values that were set so far. */
class Settings {
  readonly table: FlagTable;
  readonly values: Record<string, unknown> = Object.create(null);
  readonly given: Set<string>;

  constructor(table: FlagTable, from: ParsedFlags | null = null) {
    this.table = table;
    this.given = new Set(from?.given);
    if (from === null) for (const name in table) this.values[name] = table[name]?.initial;
    else Object.assign(this.values, from.values);
  }

  /** Returns what is wrong with the text, or null. */
  set(name: string, text: string): string | null {
    const flag = this.table[name];
    if (flag === undefined) return `no such flag -${name}`;
    const value = flag.parse(text, this.given.has(name) ? this.values[name] : null);
    if (!value.ok) {
      const shown = flag.letter === '' ? `--${name}` : `-${flag.letter}, --${name}`;
      return `invalid argument ${goQuote(text)} for "${shown}" flag: ${value.error}`;
    }
    this.values[name] = value.value;
    this.given.add(name);
    return null;
  }
}

/** Reads --name, --name=value or --name value. Takes the value out of `rest`. Returns what is wrong, or null. */
function longFlag(setting: Settings, word: string, rest: string[]): string | null {
  if (/^--[-=]/.test(word)) return `bad flag syntax: ${word}`;
  const equals = word.indexOf('=');
  const name = word.slice(2, equals < 0 ? undefined : equals);
  if (!Object.hasOwn(setting.table, name)) return `unknown flag: --${name}`;
  const text = equals < 0 ? (standaloneText(setting.table[name]) ?? rest.shift()) : word.slice(equals + 1);
  return text === undefined ? `flag needs an argument: ${word}` : setting.set(name, text);
}

/** Reads the letters of -abc, of which the last may have a value: -cvalue, -c=value or -c value. */
function letters(setting: Settings, word: string, rest: string[]): string | null {
  for (let left = word; left !== ''; ) {
    const letter = left[0] ?? '';
    const after = left.slice(1);
    const name = flagOfLetter(setting.table, letter);
    if (name === undefined) return `unknown shorthand flag: ${quoteByte(left)} in -${left}`;
    const alone = standaloneText(setting.table[name]);
    let text: string | undefined;
    if (after.length > 1 && after.startsWith('=')) [text, left] = [after.slice(1), ''];
    else if (alone !== null) [text, left] = [alone, after];
    else if (after !== '') [text, left] = [after, ''];
    else [text, left] = [rest.shift(), ''];
    if (text === undefined) return `flag needs an argument: ${quoteByte(letter)} in -${letter}`;
    const problem = setting.set(name, text);
    if (problem !== null) return problem;
  }
  return null;
}

/** Returns the first byte of a text as Go's %q shows it. */
function quoteByte(text: string): string {
  const letter = String.fromCharCode(Buffer.from(text)[0] ?? 0);
  return letter === "'" || letter === '"' ? (letter === '"' ? `'"'` : `'\\''`) : `'${goQuote(letter).slice(1, -1)}'`;
}
