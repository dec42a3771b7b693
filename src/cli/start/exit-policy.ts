/** Works out the exit code of `start` from how its processes ended. Pure. */
import { unreachable } from '../../base/assert.ts';
import type { RunResult } from '../../supervisor/supervisor.ts';
import { exitCode } from '../exit-codes.ts';

/**
 * Which exit code is reported. `goreman` fails only under `--exit-on-error`, or if nothing could start. `first` and `max` choose among the
 * exit codes of all processes.
 */
export type ExitCodePolicy = 'goreman' | 'first' | 'max';

/** The numbers of the signals that end processes by default. A shell adds them to 128. */
const signalNumbers: Readonly<Record<string, number>> = {
  SIGHUP: 1,
  SIGINT: 2,
  SIGQUIT: 3,
  SIGILL: 4,
  SIGABRT: 6,
  SIGBUS: 7,
  SIGFPE: 8,
  SIGKILL: 9,
  SIGSEGV: 11,
  SIGPIPE: 13,
  SIGTERM: 15,
};

const signalCodes = Object.values(signalNumbers).map((number) => 128 + number);

/** Whether every process ended by itself before it was ready. */
export function startedNothing({ ends }: Pick<RunResult, 'ends'>): boolean {
  return ends.length > 0 && ends.every(({ wasUp, stopping }) => !wasUp && !stopping);
}

/** Returns the exit code without `--exit-code` and `--exit-on-error`. The last exit of a process counts, so a restart mends a failure. */
export function defaultExitCode(result: Pick<RunResult, 'failure' | 'ends' | 'hasEndedItself'>): number {
  if (!result.hasEndedItself) return exitCodeOf(result, 'goreman');
  const ends = result.ends.filter(({ stopping, isUnderFault }) => !stopping && !isUnderFault);
  return exitCodeOf({ ...result, ends }, 'first');
}

/**
 * Returns the exit code. Signals that we sent ourselves are not failures, also if a process reports them in its own exit code, as Java and
 * shells do.
 */
export function exitCodeOf(result: Pick<RunResult, 'failure' | 'ends'>, policy: ExitCodePolicy): number {
  const { failure, ends } = result;
  const codes = ends.map(({ exit, stopping }) => {
    const code = exit.signal === null ? (exit.code ?? exitCode.failed) : 128 + (signalNumbers[exit.signal] ?? 0);
    return stopping && (exit.signal !== null || signalCodes.includes(code)) ? exitCode.ok : code;
  });
  switch (policy) {
    case 'goreman':
      return failure === null && !startedNothing(result) ? exitCode.ok : exitCode.failed;
    case 'first':
      return codes.find((code) => code !== 0) ?? exitCode.ok;
    case 'max':
      return Math.max(exitCode.ok, ...codes);
    default:
      return unreachable(policy);
  }
}
