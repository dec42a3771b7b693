/** Runs a command of the user that has the terminal, and whose exit code becomes ours. */

import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { execa } from 'execa';
import { launch } from '../../base/launch/handover.ts';
import { ignoring } from '../../base/launch/ignoring.ts';
import type { EnvironmentVariables } from '../../base/shell/environment-variables.ts';
import { reasonOf } from '../../base/thrown.ts';
import { defaultGraceMs } from '../../run/options.ts';
import { findOnPath } from '../../supervisor/etcd/binary.ts';
import { trySignal } from '../../supervisor/process/alive.ts';
import { type CommandGuard, commandOf } from '../../supervisor/process/launcher.ts';
import { GroupStop, ignoredStopEvents } from '../../supervisor/process/stop-group.ts';
import { signalCode } from '../exit-codes.ts';
import { complain } from '../output/complain.ts';

export interface ForegroundCommand {
  /**
   * Resolves to the exit code of the command, or to 128 plus the number of the signal that ended it. If it cannot be started, this is the
   * code that shells report.
   */
  readonly ended: Promise<number>;
  /** Its words, with blanks between them. */
  readonly line: string;
  /** Undefined if it could not be started. */
  readonly pid: number | undefined;
  /** The first SIGTERM stops the program behind any wrappers, such as npm, and then the wrappers, after `waitMs` at most. */
  kill(signal: NodeJS.Signals, waitMs?: number): void;
}

/** Starts the command in the process group of this process, so that the terminal sends its signals to both. `cwd` is its folder. */
export function runInForeground(
  program: string,
  args: readonly string[],
  env: EnvironmentVariables,
  cwd = process.cwd(),
  guard: CommandGuard = {},
): ForegroundCommand {
  const [launcher, ...launcherArgs] = guard.launcher ?? guard.sandbox ?? [];
  // A program that is missing gets our own message.
  const path =
    launcher === undefined
      ? null
      : program.includes('/')
        ? resolve(cwd, program)
        : findOnPath(program, env['PATH'] ?? '');
  const isGuarded = launcher !== undefined && path !== null && existsSync(path);
  const [file, words] = isGuarded
    ? [launcher, [...launcherArgs, program.includes('/') ? program : path, program, ...args]]
    : [program, args];
  const child = execa(...ignoring(launch().ignoredSignals, file, words), {
    stdio: 'inherit',
    env,
    cwd,
    extendEnv: false,
    reject: false,
    // The command itself and whoever calls `kill` decide when it ends.
    cleanup: false,
    forceKillAfterDelay: false,
  });
  const pid = isGuarded && guard.launcher !== undefined && child.pid !== undefined ? commandOf(child.pid) : child.pid;
  let stop: GroupStop | null = null;
  const ended = child.then(async ({ exitCode, signal, code, cause }) => {
    await stop?.done;
    if (exitCode !== undefined) return exitCode;
    if (signal !== undefined) return signalCode(signal);
    complain(`cannot run ${program}: ${whyNot(program, cwd, code, cause)}`);
    return code === 'ENOENT' ? 127 : 126;
  });
  const kill = (signal: NodeJS.Signals, waitMs = defaultGraceMs) => {
    if (stop?.signal(signal)) return;
    const isRunning = child.nodeChildProcess.exitCode === null && child.nodeChildProcess.signalCode === null;
    if (!isRunning || pid === undefined) return;
    if (signal === 'SIGTERM') stop = stopTree(pid, waitMs);
    else trySignal(pid, signal);
  };
  return { ended, line: [program, ...args].join(' '), pid, kill };
}

/** Never sends SIGKILL. */
function stopTree(pid: number, waitMs: number): GroupStop {
  const grace = setTimeout(() => stop.expire(), waitMs).unref();
  const stop: GroupStop = new GroupStop(
    { pid, scope: 'tree', signal: 'SIGTERM', settings: { signalChildren: false, signalForeground: true } },
    { ...ignoredStopEvents, onTurn: () => grace.refresh() },
  );
  return stop;
}

function whyNot(program: string, cwd: string, code: string | undefined, cause: unknown): string {
  if (!existsSync(cwd)) return `the working folder ${cwd} does not exist`;
  if (code !== 'ENOENT') return reasonOf(cause);
  return existsSync(resolve(cwd, program)) && program.includes('/')
    ? 'the interpreter in its first line was not found'
    : 'command not found';
}
