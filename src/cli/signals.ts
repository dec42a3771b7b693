/** What signals mean for a run in this terminal. */
import { launch } from '../base/launch/handover.ts';
import type { Signal } from '../supervisor/process/machine.ts';
import { hasTerminal } from './terminal-use.ts';

/** npm passes on a Ctrl-C that the terminal has sent us already. A second signal this soon after the first is the same one. */
const sameSignalMs = 150;

/**
 * The first signal stops the run and the second one kills it. SIGHUP reloads, unless it says that the terminal is gone. That stops the run,
 * except under `nohup`. Keys that mean a signal call the returned function.
 */
export function listenForSignals(
  stop: (signal: Signal) => void,
  kill: () => void,
  reload: () => void,
): (signal: Signal) => void {
  let hadTerminal = hasTerminal();
  let firstMs: number | null = null;
  const heard = (signal: Signal) => {
    const nowMs = performance.now();
    if (firstMs === null) {
      firstMs = nowMs;
      stop(signal);
    } else if (nowMs - firstMs > sameSignalMs) kill();
  };
  for (const signal of ['SIGINT', 'SIGTERM'] as const) process.on(signal, () => heard(signal));
  process.on('SIGHUP', () => {
    if (!hadTerminal || hasTerminal()) reload();
    else if (launch().ignoredSignals.includes('SIGHUP')) hadTerminal = false;
    else heard('SIGHUP');
  });
  return heard;
}
