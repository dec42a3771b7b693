/** Shows the dashboard in a process that supervises nothing: for a recording, or for the run of another process. */
import { randomUUID } from 'node:crypto';
import { Guard } from '../../supervisor/process/guard.ts';
import type { Dashboard } from '../../ui/dashboard.ts';
import type { DashboardSource } from '../../ui/source.ts';
import { exitCode, signalCode } from '../exit-codes.ts';
import type { DashboardSettings } from './dashboard-settings.ts';

/**
 * Resolves to the exit code when the user has quit, a signal has arrived, or `onOpen` has called `close`. Rejects if
 * the dashboard fails.
 */
export async function showDashboard(
  source: DashboardSource,
  settings: DashboardSettings,
  onOpen?: (dashboard: Pick<Dashboard, 'report' | 'lent'>, close: (code: number) => void) => void,
): Promise<number> {
  const { openDashboard } = await (await import('./load-dashboard.ts')).loadDashboard();
  // It has no processes to kill, and only restores the terminal after a SIGKILL.
  const guard = new Guard(randomUUID());
  return new Promise<number>((resolve, reject) => {
    const close = (code: number) => {
      dashboard.close();
      resolve(Promise.allSettled([dashboard.lent]).then(() => code));
    };
    for (const signal of ['SIGTERM', 'SIGHUP'] as const) process.on(signal, () => close(signalCode(signal)));
    // Ctrl-C in a pager is meant for the pager.
    process.on('SIGINT', () => dashboard.lent === null && close(signalCode('SIGINT')));
    const dashboard = openDashboard({
      ...settings,
      source,
      input: process.stdin,
      output: process.stdout,
      environment: process.env,
      offsetMinutes: -new Date().getTimezoneOffset(),
      tour: null,
      onQuit: () => close(exitCode.ok),
      onTerminalTaken: (undo) => guard.terminalTaken(undo),
      onFailed: reject,
    });
    onOpen?.(dashboard, close);
  }).finally(() => guard.close());
}
