import { type Hint, qualifier } from './qualifier.ts';

/** Returns the hint for a flag whose earlier values are lost. The hint shows no value, because a value may be a secret. */
export function repeatedFlagHint(dashed: string): Hint {
  const text = `${dashed} is given several times with different values: only the last value is used`;
  return qualifier('repeated-flag', text);
}
