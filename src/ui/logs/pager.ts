/** Shows text in the user's pager, which has the terminal in the meantime. */

import { addAbortListener } from 'node:events';
import { setImmediate } from 'node:timers/promises';
import { pollUntil } from '../../base/async/poll-until.ts';
import { within } from '../../base/async/within.ts';
import { err, ok, type Result } from '../../base/result.ts';
import type { EnvironmentVariables } from '../../base/shell/environment-variables.ts';
import { withDescendants } from '../../base/system/process-tree.ts';
import { system } from '../../base/system/system.ts';
import { reasonOf } from '../../base/thrown.ts';
import { isAlive, trySignal } from '../../supervisor/process/alive.ts';

/** How long to wait for an interrupt that somebody may have sent to the pager alone. */
const interruptMs = 1_000;
/** How long a pager has after SIGTERM to restore the terminal. */
const stopTimeoutMs = 1_000;

/**
 * Returns the command that shows the text from this line on, counted from 0. Only `less` can go there; other pagers begin at the top. Many
 * people have `LESS=-F`, with which a text that fits on the screen would be gone at once.
 */
export function pagerCommand(environment: EnvironmentVariables, line: number): string {
  const pager = (environment['PAGER'] ?? '').trim() || 'less';
  return /^(?:\S*\/)?less(?:\s|$)/.test(pager) ? `${pager} -R -+F +${line + 1}g` : pager;
}

/**
 * Writes `pieces` to the pager as it takes them, until it ends. It is not an error if the pager ends before it has read everything.
 * `closing` stops the pager.
 */
export function runPager(
  command: string,
  pieces: Iterable<string>,
  environment: EnvironmentVariables,
  closing: AbortSignal,
): Promise<Result<void, string>> {
  return ignoringInterrupts((interrupted) => feed(command, pieces, environment, closing, interrupted));
}

async function feed(
  command: string,
  pieces: Iterable<string>,
  environment: EnvironmentVariables,
  closing: AbortSignal,
  interrupted: Promise<void>,
): Promise<Result<void, string>> {
  const { execa } = await import('execa');
  if (closing.aborted) return ok(undefined);
  // Without the trap, dash dies of a Ctrl-C that the pager survives, and the pager would read the keyboard beside the dashboard.
  // The trap runs after the pager has exited, and reports the interrupt whatever the pager's exit code is: `less -K` exits with 2.
  const shell = execa('/bin/sh', ['-c', `trap 'exit 130' INT QUIT; ${command}`], {
    stdin: inTurns(pieces),
    stdout: 'inherit',
    stderr: 'inherit',
    env: environment,
    extendEnv: false,
    reject: false,
    // Its signal handler would take the interrupt for the end of this process, and kill the shell.
    cleanup: false,
  });
  let stopped = Promise.resolve();
  using _ = addAbortListener(closing, () => {
    if (shell.pid !== undefined) stopped = stopTree(shell.pid);
  });
  const { exitCode, signal, cause } = await shell;
  await stopped;
  // On a busy machine, we may hear that the pager has died of an interrupt before we get the interrupt ourselves.
  if (signal === 'SIGINT' || exitCode === 130) await within(interrupted, interruptMs);
  if (exitCode === 127) return err(`cannot run ${command}: set PAGER to another pager`);
  return exitCode === undefined && signal === undefined
    ? err(`cannot run ${command}: ${reasonOf(cause)}`)
    : ok(undefined);
}

/** Stops a process and its descendants. They share the process group of the dashboard, so each gets a signal of its own. */
async function stopTree(root: number): Promise<void> {
  const pids = withDescendants([root], system.processes());
  for (const pid of pids) trySignal(pid, 'SIGTERM');
  await pollUntil(() => !pids.some(isAlive), { timeoutMs: stopTimeoutMs });
  for (const pid of pids.filter(isAlive)) trySignal(pid, 'SIGKILL');
}

/** Lets others have their turn between two pieces. */
async function* inTurns(pieces: Iterable<string>): AsyncGenerator<string> {
  for (const piece of pieces) {
    yield piece;
    await setImmediate();
  }
}

/** Keys such as Ctrl-C are meant for the program that has the terminal, although its whole process group gets the signal. */
const signals = ['SIGINT', 'SIGQUIT'] as const;

/** Runs `run`, and ignores interrupts in this process until it is done. The promise that `run` gets resolves at the first one. */
async function ignoringInterrupts<T>(run: (interrupted: Promise<void>) => Promise<T>): Promise<T> {
  const { promise: interrupted, resolve: ignore } = Promise.withResolvers<void>();
  const handled = signals.map((signal) => ({ signal, listeners: process.listeners(signal) }));
  for (const { signal } of handled) {
    process.removeAllListeners(signal);
    process.on(signal, ignore);
  }
  try {
    return await run(interrupted);
  } finally {
    for (const { signal, listeners } of handled) {
      for (const listener of listeners) process.on(signal, listener);
      process.removeListener(signal, ignore);
    }
  }
}
