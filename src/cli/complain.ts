/** Reports errors and hints on standard error. A warning goes to the list of a test, or else to `warn.ts`. */

import { stripVTControlCharacters } from 'node:util';
import { noticeText } from '../base/notice.ts';
import { plainText } from '../base/plain-text.ts';
import type { Hint } from '../base/qualifier.ts';
import { exitCode } from './exit-codes.ts';

/** Set in the child of `start --detach` to the path of its stderr file. The parent has printed the flag warnings. */
export const detachedVariable = 'CLUSTERCTL_DETACHED';

/** Prints a line in the form of all our errors. Control characters from elsewhere are shown as text. */
export function complain(notice: string | Hint): void {
  process.stderr.write(`clusterctl: ${plainText(noticeText(notice))}\n`);
}

/** Prints the output of a process below an error: indented, without colours, and with control characters as text. */
export function quoteOutput(output: string): void {
  if (output === '') return;
  const lines = stripVTControlCharacters(output).split(/\r?\n/);
  process.stderr.write(plainText(lines.map((line) => `  ${line}\n`).join('')));
}

/** Says why a request cannot be carried out, and returns the exit code for that. */
export function failed(message: string): number {
  complain(message);
  return exitCode.failed;
}

/** Says what is wrong with the command line or another input, and returns the exit code for that. */
export function misused(message: string): number {
  complain(message);
  return exitCode.usage;
}
