/** The flags that let a test pass despite its warnings. */

import { acceptanceHints, type Hint, type WarningPolicy } from '../../base/notices/qualifier.ts';
import { ok } from '../../base/result.ts';
import { complain } from '../output/complain.ts';
import { type Flag, listFlag, switchFlag, type Values } from './flags.ts';

const acceptFlag: Flag<readonly string[]> = {
  ...listFlag('Let these warnings pass: codes, separated by commas', 'CODES'),
  default: [],
  parse: (text, earlier) => ok([...earlier, ...text.split(',').flatMap((word) => word.trim() || [])]),
};

const failFlag: Flag<boolean | null> = {
  ...switchFlag('With =false, a warning does not prevent a pass'),
  default: null,
};

export const warningFlags = {
  'fail-on-warnings': failFlag,
  'accept-warnings': acceptFlag,
};

/** Has `failOnWarnings` only if that flag was given. */
export function policyOf(flags: Values<typeof warningFlags>): Partial<WarningPolicy> {
  const failOnWarnings = flags['fail-on-warnings'];
  return { ...(failOnWarnings !== null && { failOnWarnings }), acceptWarnings: flags['accept-warnings'] };
}

/** Prints a hint for each word of `--accept-warnings` that accepts nothing, and returns these hints. */
export function showAcceptanceHints(flags: Values<typeof warningFlags>): readonly Hint[] {
  const hints = acceptanceHints(flags['accept-warnings']);
  for (const hint of hints) complain(hint);
  return hints;
}
