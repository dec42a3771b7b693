/** The declaration of a flag: its parser, spellings, help line and completion. Pure. */

import type { FlagValues, Flag as GoFlag } from '../../base/go/flags.ts';
import { parseGoBool } from '../../base/go/number.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { parseDuration } from '../../base/text/duration.ts';
import { listed } from '../../base/text/english.ts';
import { anything, type Kind, oneOf } from '../completion/wanted.ts';

/** The headings of the help, in order. */
export const flagGroups = [
  'What to test',
  'Limits',
  'Answers to questions',
  'Project',
  'etcd',
  'Faults',
  'Stopping',
  'Output',
  'Remote cluster',
  'Remote control',
] as const;

export interface Flag<T> extends GoFlag<T> {
  /** At most 60 characters. */
  readonly summary: string;
  readonly value: Kind;
  /** The value's placeholder in the help, such as TIME. */
  readonly valueName?: string;
  /** The flag's heading in the help. Common flags have no heading, and come first. */
  readonly group?: (typeof flagGroups)[number];
  /** Other spellings, without dashes. */
  readonly aliases?: readonly string[];
  /**
   * Aliases only in commands that declare this flag. These aliases win there, as `-f` for `--follow` over `--procfile`.
   */
  readonly localAliases?: readonly string[];
  /** The spelling in help and completion, if not the name. The spelling may include a value, as in `fsync=false`. */
  readonly spelling?: string;
  /** True if only the aliases can be typed, because another flag has the name that users know. */
  readonly isNameInternal?: boolean;
  /** True if the flag works, but help and completion leave the flag out. */
  readonly isUnlisted?: boolean;
  /** True if `parse` gets the value so far, and not the default. */
  readonly isRepeatable?: boolean;
}

/** Flags, keyed by their long names. */
export type Flags = Readonly<Record<string, Flag<unknown>>>;

/** The Procfile and port of a settings file. These settings change the default, whereas the same flags select a run. */
export interface FileDefaults {
  readonly procfile?: string;
  readonly 'rpc-port'?: number;
  /** Present if the value of `--env` comes from this file, in whose list the later file wins. */
  readonly envFilesListedIn?: string;
}

/** The value of each of these flags. */
export type Values<F extends Flags> = FlagValues<F> & { readonly fileDefaults: FileDefaults };

const durationMaxMs = 24 * 60 * 60 * 1000;

/**
 * Returns the values of these flags: the values that are `given`, keyed by name, and the defaults of the other flags.
 */
export function valuesOf<F extends Flags>(
  flags: F,
  given: ReadonlyMap<string, unknown>,
  fileDefaults: FileDefaults = {},
): Values<F> {
  const values = Object.entries(flags).map(([name, flag]) => [name, given.get(name) ?? flag.default]);
  return { ...Object.fromEntries(values), fileDefaults };
}

/** Returns the same flags, left out of help and completion. */
export function unlisted<F extends Flags>(flags: F): F {
  return withFields(flags, { isUnlisted: true });
}

/** Returns the same flags, under a heading of the help. */
export function grouped<F extends Flags>(group: (typeof flagGroups)[number], flags: F): F {
  return withFields(flags, { group });
}

/** Returns these shared flags, each with the summary that is true for one command. */
export function described<F extends Flags, Name extends keyof F>(
  flags: F,
  summaries: Readonly<Record<Name, string>>,
): Pick<F, Name> {
  const entries = Object.entries<string>(summaries).map(([name, summary]) => [name, { ...flags[name], summary }]);
  return Object.fromEntries(entries);
}

/** Returns the same flag, with a placeholder that says what its value is. */
export function taking<T>(valueName: string, flag: Flag<T>): Flag<T> {
  return { ...flag, valueName };
}

function withFields<F extends Flags>(flags: F, fields: Partial<Flag<unknown>>): F {
  return {
    ...flags,
    ...Object.fromEntries(Object.entries(flags).map(([name, flag]) => [name, { ...flag, ...fields }])),
  };
}

/** Returns the same flag with null as its default, for code that must know whether the flag was given. */
export function optional<T>(flag: Flag<T>): Flag<T | null> {
  return { ...flag, default: null, parse: (text) => flag.parse(text, flag.default) };
}

/** A flag that takes a value, and is null unless it is given. The error of `parse` says what is expected. */
export function valueFlag<T>(
  summary: string,
  parse: (text: string) => Result<T, string>,
  value = anything,
): Flag<T | null> {
  return { summary, value, default: null, standsAlone: false, parse };
}

export function textFlag(summary: string, value = anything): Flag<string | null> {
  return valueFlag(summary, ok, value);
}

/** A flag that can be repeated, and collects its values. */
export function listFlag(summary: string, valueName: string): Flag<readonly string[]> {
  const parse = (text: string, earlier: readonly string[]) =>
    text.trim() === '' ? err(`expected a ${valueName.toLowerCase()}`) : ok([...earlier, text]);
  return { summary, valueName, value: anything, default: [], standsAlone: false, isRepeatable: true, parse };
}

export function switchFlag(summary: string, initial = false): Flag<boolean> {
  const parse = (text: string) => {
    const parsed = parseGoBool(text);
    return parsed.ok ? parsed : err('expected true or false');
  };
  return { summary, value: anything, default: initial, standsAlone: true, parse };
}

/** A flag that takes one of these values. The first value is the default. */
export function choiceFlag<const T extends readonly [string, ...string[]]>(
  summary: string,
  ...allowed: T
): Flag<T[number]> {
  const parse = (text: string) => {
    const word: T[number] | undefined = allowed.find((choice) => choice === text);
    return word === undefined ? err(`expected ${listed(allowed, 'or')}`) : ok(word);
  };
  return { summary, value: oneOf(...allowed), default: allowed[0], standsAlone: false, parse };
}

/** A whole number from `min` to `max`. */
export function numberFlag(
  summary: string,
  min: number,
  max: number,
  expected = `a number from ${min} to ${max}`,
): Flag<number | null> {
  const flag = valueFlag(summary, (text) => {
    const number = Number(text);
    return /^\d+$/.test(text) && number >= min && number <= max ? ok(number) : err(`expected ${expected}`);
  });
  return { ...flag, valueName: 'N' };
}

/** A duration in milliseconds. The duration is written as in Go, or in seconds as in foreman. */
export function durationFlag(summary: string): Flag<number | null> {
  const flag = valueFlag(summary, (text) => {
    const ms = durationMs(/^\d+(?:\.\d+)?$/.test(text) ? `${text}s` : text);
    if (ms === null) return err('expected a duration such as 10s, 500ms or 1m');
    return ms >= 0 && ms <= durationMaxMs ? ok(ms) : err('expected a duration between 0s and 24h');
  });
  return { ...flag, valueName: 'TIME' };
}

/**
 * Parses a Go duration, or a duration with weeks and days such as `1d12h`, into milliseconds. Null if the text is
 * invalid.
 */
export function durationMs(text: string): number | null {
  const inHours = text.replace(
    /(?<![\d.])(\d+(?:\.\d+)?)([dw])/g,
    (_, count: string, unit: string) => `${Number(count) * (unit === 'w' ? 7 * 24 : 24)}h`,
  );
  const duration = parseDuration(inHours);
  return duration.ok ? Number(duration.value / 1_000_000n) : null;
}
