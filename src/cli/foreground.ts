/** Runs a command of the user that has the terminal, and whose exit code becomes ours. */

import { execa } from 'execa';
import type { EnvironmentVariables } from '../base/environment-variables.ts';
import { launch } from '../base/launch/handover.ts';
import { ignoring } from '../base/launch/ignoring.ts';
import { complain } from './complain.ts';
import { signalCode } from './exit-codes.ts';

export interface ForegroundCommand {
  /**
   * Resolves to the exit code of the command, or to 128 plus the number of the signal that ended it. If it cannot be started, this is the
   * code that shells report.
   */
  readonly ended: Promise<number>;
  kill(signal: NodeJS.Signals): void;
}

/** Starts the command in the process group of this process, so that the terminal sends its signals to both. `cwd` is its folder. */
export function runInForeground(
  program: string,
  args: readonly string[],
  env: EnvironmentVariables,
  cwd = process.cwd(),
): ForegroundCommand {
  const child = execa(...ignoring(launch().ignoredSignals, program, args), {
    stdio: 'inherit',
    env,
    cwd,
    extendEnv: false,
    reject: false,
    // The command itself and whoever calls `kill` decide when it ends.
    cleanup: false,
    forceKillAfterDelay: false,
  });
  const ended = child.then(({ exitCode, signal, code, originalMessage }) => {
    if (exitCode !== undefined) return exitCode;
    if (signal !== undefined) return signalCode(signal);
    complain(`${program}: ${originalMessage}`);
    return code === 'ENOENT' ? 127 : 126;
  });
  return { ended, kill: (signal) => child.kill(signal) };
}
