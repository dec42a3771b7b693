/** Refuses options that the library does not know, because a test would silently do without them. */
import { suggest } from '../base/text/suggest.ts';

/** Has every key of `T`, or of any of its variants, so that the compiler rejects a list that lacks a new option. */
type KnownOptions<T> = Record<T extends unknown ? keyof T : never, true>;

/** Throws a TypeError at an option that is not one of `known`. `caller` is the function that was given the options. */
export function requireKnown<T extends object>(caller: string, options: T, known: NoInfer<KnownOptions<T>>): void {
  const names = Object.keys(known);
  const unknown = Object.keys(options).find((option) => !names.includes(option));
  if (unknown === undefined) return;
  const near = suggest(unknown, names);
  const hint = near === null ? `the options are ${names.join(', ')}` : `did you mean ${near}?`;
  throw new TypeError(`${caller} has no option ${unknown}: ${hint}`);
}
