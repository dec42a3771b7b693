/** Warns the program that uses the library, in the way that Node offers: on standard error, or through `process.on('warning')`. */
import { suggest } from '../base/suggest.ts';

/** The warnings so far. A test suite may start many clusters with the same mistake, and needs only one warning. */
const given = new Set<string>();

export function warn(message: string): void {
  if (given.has(message)) return;
  given.add(message);
  process.emitWarning(message, 'ClusterctlWarning');
}

/** Warns about each option that is not one of `known`. `caller` is the function that was given them. */
export function warnOfUnknown<T extends object>(caller: string, options: T, known: Record<keyof T, true>): void {
  const names = Object.keys(known);
  for (const name of Object.keys(options).filter((option) => !names.includes(option))) {
    const near = suggest(name, names);
    const hint = near === null ? `the options are ${names.join(', ')}` : `did you mean ${near}?`;
    warn(`${caller} ignores the unknown option ${name}: ${hint}`);
  }
}
