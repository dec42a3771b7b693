/** Reports errors and hints on standard error. A warning goes to the list of a test, or else to `warn.ts`. */

import { writeSync } from 'node:fs';
import { stripVTControlCharacters } from 'node:util';
import { noticeText } from '../../base/notices/notice.ts';
import type { Hint } from '../../base/notices/qualifier.ts';
import { plainText } from '../../base/text/plain-text.ts';
import { tryOr } from '../../base/try-or.ts';
import { exitCode } from '../exit-codes.ts';

/** Set in the child of `start --detach` to the path of its stderr file. The parent has printed the flag warnings. */
export const detachedVariable = 'CLUSTERCTL_DETACHED';
/** The variable is unset later, for the sake of the run's processes. */
const isDetached = process.env[detachedVariable] !== undefined && process.send !== undefined;

/** The message of a detached supervisor to its parent, with text that the supervisor's stderr file has not taken. */
export interface Unwritten {
  readonly unwritten: string;
}

/** Prints a line in the form of all our errors. Control characters from elsewhere are shown as text. */
export function complain(notice: string | Hint): void {
  writeError(`clusterctl: ${plainText(noticeText(notice))}\n`);
}

/** Prints the output of a process below an error: indented, without colours, and with control characters as text. */
export function quoteOutput(output: string): void {
  if (output === '') return;
  const lines = stripVTControlCharacters(output).split(/\r?\n/);
  writeError(plainText(lines.map((line) => `  ${line}\n`).join('')));
}

/** Says why a request cannot be carried out, and returns the exit code for a failure. */
export function failed(message: string): number {
  complain(message);
  return exitCode.failed;
}

/** Says what is wrong with the command line or another input, and returns the exit code for a usage error. */
export function misused(message: string): number {
  complain(message);
  return exitCode.usage;
}

/** The disk with the file of a detached supervisor may be full, which is often the very error to report. */
function writeError(text: string): void {
  if (!isDetached) {
    process.stderr.write(text);
    return;
  }
  const bytes = Buffer.from(text);
  const rest = bytes.subarray(tryOr(() => writeSync(2, bytes), 0));
  const message: Unwritten = { unwritten: rest.toString() };
  // Without a callback, a closed channel would be an uncaught error.
  if (rest.length > 0) process.send?.(message, undefined, undefined, () => {});
}
