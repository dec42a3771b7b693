/** A load that is a program of the user. It writes a history of its own. */
import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { describeExit } from '../../supervisor/process/machine.ts';
import type { RunningLoad } from '../load/etcd/api.ts';
import { lastWords } from './program.ts';
import type { StepContext } from './step-context.ts';

/** Names the file that gets the history. */
const historyVariable = 'CLUSTERCTL_HISTORY';
/** How long the program may take for its last reads, after SIGTERM. */
const lastReadsMs = 30_000;
/** A shell reports this for a command that SIGTERM has ended. */
const terminatedCode = 143;

/**
 * Starts the program. It may end by itself when it has done enough, or else is told to with SIGTERM. It runs in another folder than this
 * process, so it gets the absolute path of the history.
 */
export function startUserLoad(
  command: string,
  history: string,
  context: StepContext,
  graceMs = lastReadsMs,
): Pick<RunningLoad, 'finish' | 'close'> {
  // With this trap, the shell waits for its command after SIGTERM, and passes on the exit code.
  const program = context.start(`trap exit TERM; ${command}`, 'load', { [historyVariable]: resolve(history) });
  return {
    async finish() {
      const wasRunning = program.exit === null;
      const isInTime = await program.end(graceMs);
      const exit = await program.ended;
      await context.end(program);
      // The reads that would show a lost write come last.
      if (wasRunning && !isInTime)
        throw new Error(`${command} was killed ${graceMs / 1_000} s after SIGTERM, so its history may be cut short`);
      const isTerminated = wasRunning && (exit.signal === 'SIGTERM' || exit.code === terminatedCode);
      if (exit.code !== 0 && !isTerminated) throw new Error(`${command} ${describeExit(exit)}: ${lastWords(program)}`);
      if (!existsSync(history)) throw new Error(`${command} has not written the file in ${historyVariable}`);
    },
    close: () => context.end(program),
  };
}
