/** What signals mean for a run in this terminal. */
import { launch } from '../../base/launch/handover.ts';
import type { IsolatedRun } from '../../run/project/isolated.ts';
import { trySignal } from '../../supervisor/process/alive.ts';
import { programsBehind, receiversOf } from '../../supervisor/process/behind-shell.ts';
import type { Signal } from '../../supervisor/process/machine.ts';
import { signalCode } from '../exit-codes.ts';
import { hasTerminal } from '../output/terminal-use.ts';
import type { ForegroundCommand } from '../testing/foreground.ts';

/** A second signal within this time is a duplicate: npm forwards the Ctrl-C that the terminal has already sent. */
const sameSignalMs = 150;
const endingSignals = ['SIGINT', 'SIGTERM', 'SIGQUIT'] as const;

/**
 * The first signal stops the run and the second one kills it. SIGHUP reloads, unless the terminal has hung up, which
 * stops the run, except under `nohup`. A hangup never counts towards a kill, because the shell and the kernel both
 * report it. Keys such as Ctrl-C call the returned function.
 */
export function listenForSignals(
  stop: (signal: Signal) => void,
  kill: () => void,
  reload: () => void,
): (signal: Signal) => void {
  let hadTerminal = hasTerminal();
  let hasHungUp = false;
  let firstMs: number | null = null;
  const onSignal = (signal: Signal) => {
    const nowMs = performance.now();
    if (firstMs === null) {
      firstMs = nowMs;
      if (!hasHungUp) stop(signal);
    } else if (nowMs - firstMs > sameSignalMs) kill();
  };
  for (const signal of endingSignals) process.on(signal, () => onSignal(signal));
  process.on('SIGHUP', () => {
    if (!hadTerminal || hasTerminal()) reload();
    else if (launch().ignoredSignals.includes('SIGHUP')) hadTerminal = false;
    else if (firstMs === null && !hasHungUp) {
      hasHungUp = true;
      stop('SIGHUP');
    }
  });
  return onSignal;
}

/** The first signal aborts `controller`, and the second one exits. Returns a getter for the signal's exit code. */
export function abortOnSignal(controller: AbortController): () => number {
  let code = signalCode('SIGINT');
  const abort = (signal: Signal) => {
    code = signalCode(signal);
    controller.abort();
  };
  listenForSignals(
    abort,
    () => process.exit(code),
    () => {},
  );
  return () => code;
}

/** Passes signals on to a command in the foreground, which may be a shell with the program behind it. */
export function passSignalsOn({ pid, kill }: ForegroundCommand): void {
  if (pid === undefined) return;
  const pass = (signal: Signal, receivers: () => Iterable<number>) =>
    process.on(signal, () => {
      for (const receiver of receivers()) trySignal(receiver, signal);
    });
  // The terminal sends Ctrl-C to the command as well, and the command decides when to exit.
  process.on('SIGINT', () => {});
  for (const signal of ['SIGUSR1', 'SIGUSR2'] as const) pass(signal, () => receiversOf(pid, signal));
  // The shell must exit too, or it would run the rest of its command line.
  pass('SIGHUP', () => new Set([pid, ...programsBehind(pid, 'SIGHUP')]));
  process.on('SIGTERM', () => kill('SIGTERM'));
}

/** Removes a run's folders on a signal during setup. Call the returned function once the run handles signals. */
export function removeOnSignal(run: Pick<IsolatedRun, 'removeFolders'>): () => void {
  const leave = (signal: Signal) => {
    run.removeFolders();
    process.exit(signalCode(signal));
  };
  for (const signal of endingSignals) process.on(signal, leave);
  return () => {
    for (const signal of endingSignals) process.off(signal, leave);
  };
}
