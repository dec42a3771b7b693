/** The arguments of a fault: operands, flags and their values. Pure. */

import { numberFrom, text } from '../../base/json/json-check.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { formatDuration, parseDuration } from '../../base/text/duration.ts';

/** The longest delay. To Raft, a slower link looks like a cut link. */
export const delayMaxMs = 60_000;

export interface Flag {
  /** Whether the flag needs a value, or can do without. The flag takes no value if this field is absent. */
  readonly takes?: 'value' | 'optional';
  /** Present if the values of a repeated flag add up. Otherwise the last value wins, or the verb refuses a second value. */
  readonly isRepeatable?: true;
  /** The value's placeholder in the help, such as TIME. */
  readonly valueName?: string;
  /** What completion says about the flag. */
  readonly summary: string;
  /** What completion offers as the flag's value: these words, or what a fault can hit. */
  readonly values?: readonly string[] | 'targets';
}
export type Flags = Readonly<Record<string, Flag>>;

export interface Words {
  readonly operands: readonly string[];
  readonly flags: ReadonlyMap<string, readonly string[]>;
  /** Lists the flags of the verb, for errors. */
  readonly possible: string;
}

export function splitWords(verb: string, kinds: Flags, words: readonly string[]): Result<Words, string> {
  const operands: string[] = [];
  const flags = new Map<string, string[]>();
  for (let at = 0; at < words.length; at++) {
    const word = words[at] ?? '';
    const [, name, text] = /^--?([a-z-]+)(?:=(.*))?$/.exec(word) ?? [];
    if (name === undefined) {
      operands.push(word);
      continue;
    }
    const kind = Object.hasOwn(kinds, name) ? kinds[name] : undefined;
    if (kind === undefined) return err(`fault ${verb}: unknown flag --${name}; ${possibleFlags(kinds)}`);
    const next = words[at + 1];
    const takesNext = text === undefined && kind.takes !== undefined && next !== undefined && !next.startsWith('--');
    if (kind.takes === 'value' && text === undefined && !takesNext)
      return err(`fault ${verb}: --${name} needs a value`);
    if (kind.takes === undefined && text !== undefined) return err(`fault ${verb}: --${name} takes no value`);
    if (takesNext) at++;
    flags.set(name, [...(flags.get(name) ?? []), text ?? (takesNext ? next : '')]);
  }
  return ok({ operands, flags, possible: possibleFlags(kinds) });
}

function possibleFlags(kinds: Flags): string {
  const names = Object.keys(kinds);
  return names.length === 0 ? 'it takes no flags' : `the flags are ${names.map((name) => `--${name}`).join(', ')}`;
}

/** Returns the last value of a flag, or null if the flag is absent. */
export function flagValue({ flags }: Words, name: string): string | null {
  return flags.get(name)?.at(-1) ?? null;
}

/** Returns the only operand. `wanted` says what the operand is. */
export function only(operands: readonly string[], wanted: string): Result<string, string> {
  const [first, second] = operands;
  if (first === undefined) return err(`missing ${wanted}`);
  return second === undefined ? ok(first) : err(`unexpected argument ${second} after ${first}: expected only one`);
}

export const whom = 'target: a process name, or leader, follower or random';
export const whichMember = 'target: a member name, or leader, follower or random';

/** Adds the only operand to a command as the command's target. */
export function withTarget<const C>(
  { operands }: Words,
  wanted: string,
  command: C,
): Result<C & { readonly target: string }, string> {
  const target = only(operands, wanted);
  return target.ok ? ok({ ...command, target: target.value }) : target;
}

/** Returns the given flag among these flags. `missing` is the error if no flag is given. */
export function oneFlagOf<Name extends string>(
  { flags }: Words,
  names: readonly Name[],
  missing: string,
): Result<Name, string> {
  const [name, another] = names.filter((flag) => flags.has(flag));
  if (name === undefined) return err(missing);
  return another === undefined
    ? ok(name)
    : err(`--${name} and --${another} are two faults: inject one after the other`);
}

/** Formats flags as arguments, omitting the flags that are false or null. */
export function flagWords(flags: Readonly<Record<string, string | boolean | null>>): string[] {
  return Object.entries(flags).flatMap(([name, value]) =>
    typeof value === 'string' ? [`--${name}`, value] : value === true ? [`--${name}`] : [],
  );
}

/** Returns null if the text is not a duration from 0 to `maxMs`. */
export function milliseconds(text: string, maxMs = delayMaxMs): number | null {
  const ms = signedMilliseconds(text);
  return ms !== null && ms >= 0 && ms <= maxMs ? ms : null;
}

export function signedMilliseconds(text: string): number | null {
  const duration = parseDuration(text);
  return duration.ok ? Number(duration.value / 1_000n) / 1_000 : null;
}

/** Parses a percentage such as `5%` into a fraction (0 to 1). Null if the percentage is invalid or zero. */
export function shareOf(text: string): number | null {
  const [, digits] = /^(\d{1,3}(?:\.\d{1,4})?)%?$/.exec(text) ?? [];
  const share = Number(digits) / 100;
  return share > 0 && share <= 1 ? share : null;
}

export function formatShare(share: number): string {
  return `${Number((share * 100).toFixed(4))}%`;
}

/** Formats a duration as a user would type it: `50ms`, `1.5s`. */
export function formatMs(ms: number): string {
  return formatDuration(BigInt(Math.round(ms * 1_000)) * 1_000n);
}

const units = { K: 1024, M: 1024 ** 2, G: 1024 ** 3 } as const;
export const bytesMax = 999_999 * units.G;

/** Parses a size such as `100M` into bytes. */
export function parseMemory(text: string): Result<number, string> {
  const [, digits, unit] = /^(\d+)([KMG])$/.exec(text) ?? [];
  const bytes = unit === 'K' || unit === 'M' || unit === 'G' ? Number(digits) * units[unit] : Number.NaN;
  return bytes <= bytesMax ? ok(bytes) : err(`${text}: expected a size such as 100M`);
}

/** Formats bytes in the largest unit that divides the size, or else rounds the size up to whole kibibytes. */
export function formatMemory(bytes: number): string {
  const unit = (['G', 'M'] as const).find((candidate) => bytes % units[candidate] === 0) ?? 'K';
  return `${Math.ceil(bytes / units[unit])}${unit}`;
}

/** Parses a size such as `500` or `64K` into bytes. Null if the size is invalid. */
export function bytesOf(text: string): number | null {
  if (/^\d+$/.test(text)) return Number(text) <= bytesMax ? Number(text) : null;
  const bytes = parseMemory(text);
  return bytes.ok ? bytes.value : null;
}

/** Formats bytes exactly, with a unit if a unit divides the size. */
export function formatBytes(bytes: number): string {
  return bytes > 0 && bytes % units.K === 0 ? formatMemory(bytes) : String(bytes);
}

export const forceDiskFlag = { summary: 'Allow a data folder outside the state folder' };

export const targetField = text(/./, 'the name of a process, or leader, follower or random');
/** The minimum is the smallest percentage that the syntax can express: 0.0001 %. */
export const shareField = numberFrom(0.000001, 1);
