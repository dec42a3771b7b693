/**
 * Checks JSON values that come from outside. A check returns the value with its type, or says what is wrong with it. Pure.
 *
 * Files that people write are checked with zod. This is for sockets and for what every start reads, because loading zod would make members
 * and commands start noticeably later.
 */
import { err, ok, type Result } from '../result.ts';

/** `at` names the value in the error, such as `fault.rule.slowMs`. */
export type Check<T> = (value: unknown, at: string) => Result<T, string>;

export type Fields<T> = { readonly [Name in keyof T]: Check<T[Name]> };

/** Returns those of the variants `T` that can have this `type`, without it. */
type VariantOf<T, Type> = T extends { readonly type: infer Own } ? (Type extends Own ? Omit<T, 'type'> : never) : never;

export type JsonObject = Readonly<Record<string, unknown>>;

/** Returns null if the text is not JSON, or is JSON but not an object. */
export function parseObject(json: string): JsonObject | null {
  try {
    const value: unknown = JSON.parse(json);
    return isObject(value) ? value : null;
  } catch {
    return null;
  }
}

export function isObject(value: unknown): value is JsonObject {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

/** `expected` completes the error. */
function suchAs<T>(is: (value: unknown) => value is T, expected: string): Check<T> {
  return (value, at) => (is(value) ? ok(value) : err(`${at}: expected ${expected}`));
}

export const flag = suchAs((value): value is boolean => typeof value === 'boolean', 'true or false');

export const anyText = suchAs((value): value is string => typeof value === 'string', 'a string');

export const anyNumber = suchAs((value): value is number => typeof value === 'number', 'a number');

export function integerFrom(least: number, most: number): Check<number> {
  return where(numberFrom(least, most), Number.isInteger, 'a whole number');
}

export function text(pattern: RegExp, expected: string): Check<string> {
  return suchAs((value): value is string => typeof value === 'string' && pattern.test(value), expected);
}

/** Accepts a number that is not beyond these two. */
export function numberFrom(least: number, most: number): Check<number> {
  const is = (value: unknown): value is number => typeof value === 'number' && value >= least && value <= most;
  return suchAs(is, `a number from ${least} to ${most}`);
}

export function oneOf<const T extends string>(words: readonly T[]): Check<T> {
  return suchAs((value): value is T => words.some((word) => word === value), `one of ${words.join(', ')}`);
}

export function orNull<T>(check: Check<T>): Check<T | null> {
  return (value, at) => (value === null ? ok(null) : check(value, at));
}

/** Takes `fallback` for a value that is missing or null. */
export function orElse<T, Fallback>(check: Check<T>, fallback: Fallback): Check<T | Fallback> {
  return (value, at) => (value === undefined || value === null ? ok(fallback) : check(value, at));
}

/** Accepts a list that is not empty. */
export function listOf<T>(check: Check<T>): Check<readonly T[]> {
  return where(anyListOf(check), (items) => items.length > 0, 'a list that is not empty');
}

export function anyListOf<T>(check: Check<T>): Check<readonly T[]> {
  return (value, at) => {
    if (!Array.isArray(value)) return err(`${at}: expected a list`);
    const items: T[] = [];
    for (const one of value) {
      const item = check(one, at);
      if (!item.ok) return item;
      items.push(item.value);
    }
    return ok(items);
  };
}

/** Accepts an object with these fields, and drops the others, which a later version may have added. */
export function atLeast<T extends object>(fields: Fields<T>): Check<T> {
  const all: Readonly<Record<string, Check<unknown>>> = fields;
  return (value, at) => {
    if (!isObject(value)) return err(`${at}: expected an object`);
    const known: Record<string, unknown> = {};
    for (const [name, check] of Object.entries(all)) {
      const field = check(value[name], `${at}.${name}`);
      if (!field.ok) return field;
      known[name] = field.value;
    }
    // Each field has been checked.
    return ok(known as T);
  };
}

/** Accepts an object with these fields and no others. */
export function object<T extends object>(fields: Fields<T>): Check<T> {
  return (value, at) => checkFields(value, at, fields);
}

/** Accepts an object whose `type` says which other fields it has. */
export function variants<T extends { readonly type: string }>(
  all: {
    readonly [Type in T['type']]: Fields<VariantOf<T, Type>>;
  },
): Check<T> {
  const byType = new Map<unknown, Readonly<Record<string, Check<unknown>>>>(Object.entries(all));
  const type = suchAs((one): one is string => byType.has(one), `one of ${[...byType.keys()].join(', ')}`);
  return (value, at) => {
    const known = typeof value === 'object' && value !== null && 'type' in value ? byType.get(value.type) : undefined;
    return checkFields(value, at, { type, ...known });
  };
}

/** Accepts what `check` does if the predicate holds, too. */
export function where<T>(check: Check<T>, holds: (value: T) => boolean, expected: string): Check<T> {
  return (value, at) => {
    const checked = check(value, at);
    return !checked.ok || holds(checked.value) ? checked : err(`${at}: expected ${expected}`);
  };
}

function checkFields<T>(
  value: unknown,
  at: string,
  fields: Readonly<Record<string, Check<unknown>>>,
): Result<T, string> {
  if (typeof value !== 'object' || value === null) return err(`${at}: expected an object`);
  const given = new Map<string, unknown>(Object.entries(value));
  for (const [name, check] of Object.entries(fields)) {
    const field = check(given.get(name), `${at}.${name}`);
    if (!field.ok) return field;
    given.delete(name);
  }
  const [stranger] = given.keys();
  // Each field has been checked, and there is no other.
  return stranger === undefined ? ok(value as T) : err(`${at}.${stranger} is not known here`);
}
