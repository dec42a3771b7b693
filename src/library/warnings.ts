/** Emits Node warnings, which appear on standard error and at `process.on('warning')`. */
import { suggest } from '../base/suggest.ts';
import type { FaultReply } from '../supervisor/control/protocol.ts';

/** The warnings so far. A test suite may start many clusters with the same mistake, and needs only one warning. */
const given = new Set<string>();

export function warn(message: string): void {
  if (given.has(message)) return;
  given.add(message);
  process.emitWarning(message, 'ClusterctlWarning');
}

/** Warns if a fault may test less than the program assumes, because a program does not see the text of a fault. */
export function warnOfMisses(
  { faults, doubt, hint, gaps = [] }: FaultReply,
  services: readonly { readonly name: string }[],
): void {
  if (doubt !== undefined) warn(doubt);
  if (!services.some(({ name }) => faults.some(({ targets }) => targets.includes(name)))) return;
  for (const gap of gaps) warn(gap);
  if (hint !== undefined) warn(hint);
}

/** Has every key of `T`, or of any of its variants, so that the compiler rejects a list that lacks a new option. */
type KnownOptions<T> = Record<T extends unknown ? keyof T : never, true>;

/** Warns about each option that is not one of `known`. `caller` is the function that was given them. */
export function warnOfUnknown<T extends object>(caller: string, options: T, known: NoInfer<KnownOptions<T>>): void {
  const names = Object.keys(known);
  for (const name of Object.keys(options).filter((option) => !names.includes(option))) {
    const near = suggest(name, names);
    const hint = near === null ? `the options are ${names.join(', ')}` : `did you mean ${near}?`;
    warn(`${caller} ignores the unknown option ${name}: ${hint}`);
  }
}
