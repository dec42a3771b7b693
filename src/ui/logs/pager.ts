/** Shows text in the user's pager, which has the terminal in the meantime. */

import { setImmediate } from 'node:timers/promises';
import type { EnvironmentVariables } from '../../base/environment-variables.ts';
import { within } from '../../base/within.ts';
import { deafToInterrupts } from './interrupts.ts';

/** How long to wait for an interrupt that somebody may have sent to the pager alone. */
const interruptMs = 1_000;

/**
 * Returns the command that shows the text from this line on, counted from 0. Only `less` can go there; other pagers begin at the top. Many
 * people have `LESS=-F`, with which a text that fits on the screen would be gone at once.
 */
export function pagerCommand(environment: EnvironmentVariables, line: number): string {
  const pager = (environment['PAGER'] ?? '').trim() || 'less';
  return /^(?:\S*\/)?less(?:\s|$)/.test(pager) ? `${pager} -R -+F +${line + 1}g` : pager;
}

/**
 * Writes `pieces` to the pager as it takes them, until it ends. Resolves to what went wrong, or to null. It is not an error if the pager
 * ends before it has read everything.
 */
export function runPager(
  command: string,
  pieces: Iterable<string>,
  environment: EnvironmentVariables,
): Promise<string | null> {
  return deafToInterrupts((interrupted) => feed(command, pieces, environment, interrupted));
}

async function feed(
  command: string,
  pieces: Iterable<string>,
  environment: EnvironmentVariables,
  interrupted: Promise<void>,
): Promise<string | null> {
  const { execa } = await import('execa');
  const { exitCode, signal, originalMessage } = await execa('/bin/sh', ['-c', command], {
    stdin: inTurns(pieces),
    stdout: 'inherit',
    stderr: 'inherit',
    env: environment,
    extendEnv: false,
    reject: false,
  });
  // On a busy machine, we may hear that the pager has died of an interrupt before we get the interrupt ourselves.
  if (signal === 'SIGINT' || exitCode === 130) await within(interrupted, interruptMs);
  if (exitCode === 127) return `cannot run ${command}: PAGER names another pager`;
  return exitCode === undefined && signal === undefined ? `cannot run ${command}: ${originalMessage}` : null;
}

/** Lets others have their turn between two pieces. */
async function* inTurns(pieces: Iterable<string>): AsyncGenerator<string> {
  for (const piece of pieces) {
    yield piece;
    await setImmediate();
  }
}
