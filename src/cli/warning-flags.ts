/** The flags that turn warnings into a result other than a pass. */

import { type AcceptedCode, parseAcceptedCode, type WarningPolicy } from '../base/qualifier.ts';
import { ok, type Result } from '../base/result.ts';
import { type Flag, listFlag, switchFlag, type Values } from './flags.ts';

const acceptFlag: Flag<readonly AcceptedCode[]> = {
  ...listFlag('Let these warnings pass: codes, separated by commas', 'CODES'),
  default: [],
  parse: parseCodes,
};

const failFlag: Flag<boolean | null> = {
  ...switchFlag('A pass with a warning is inconclusive (exit code 3)'),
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

function parseCodes(text: string, earlier: readonly AcceptedCode[]): Result<readonly AcceptedCode[], string> {
  const codes = [...earlier];
  for (const word of text.split(',')) {
    const code = parseAcceptedCode(word.trim());
    if (!code.ok) return code;
    codes.push(code.value);
  }
  return ok(codes);
}
