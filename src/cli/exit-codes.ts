/** The exit codes of commands. */
import { constants } from 'node:os';

/** Every exit code of the `clusterctl` command itself. A process that `run` starts in the foreground passes on its own. */
export const exitCode = {
  ok: 0,
  /** The request could not be carried out. */
  failed: 1,
  /** The command line, the Procfile or another input is wrong. */
  usage: 2,
  /** The question could not be decided. */
  undecided: 3,
  /** The awaited condition did not come true in time. timeout(1) uses the same code. */
  timedOut: 124,
  /** There is no program of that name. Shells use the same code. */
  notFound: 127,
} as const;

/** Returns the exit code that a shell reports for a process that a signal ended. */
export function signalCode(signal: NodeJS.Signals): number {
  return 128 + constants.signals[signal];
}
