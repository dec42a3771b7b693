/** The error for a name that no process of a run has. Pure. */
import { firstOf } from '../base/text/english.ts';
import { suggest } from '../base/text/suggest.ts';

const namesShownMax = 10;

/** The text begins as goreman's. */
export function unknownProcessText(
  given: string,
  processes: readonly { readonly name: string; readonly entry: string }[],
): string {
  const names = processes.map(({ name }) => name);
  const meant = suggest(given, [...processes.map(({ entry }) => entry), ...names]);
  const advice =
    given === 'all' ? ': without names, the command means all' : meant === null ? '' : `: did you mean ${meant}?`;
  return `unknown proc: ${given} (processes: ${firstOf(names, namesShownMax) || 'none'})${advice}`;
}
