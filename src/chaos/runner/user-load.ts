/** A load that is a program of the user. It writes a history of its own. */
import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { describeExit } from '../../supervisor/process/machine.ts';
import type { RunningLoad } from '../load/api.ts';
import { lastWords } from './program.ts';
import type { StepContext } from './step-context.ts';

/** Names the file that gets the history. */
const historyVariable = 'CLUSTERCTL_HISTORY';

/**
 * Starts the program. It may end by itself when it has done enough, or else is told to with SIGTERM. It runs in another folder than this
 * process, so it gets the absolute path of the history.
 */
export function startUserLoad(
  command: string,
  history: string,
  context: StepContext,
): Pick<RunningLoad, 'finish' | 'close'> {
  const program = context.start(command, 'load', { [historyVariable]: resolve(history) });
  return {
    async finish() {
      const { exit } = program;
      await context.end(program);
      if (exit !== null && exit.code !== 0) throw new Error(`${command} ${describeExit(exit)}: ${lastWords(program)}`);
      if (!existsSync(history)) throw new Error(`${command} has not written the file in ${historyVariable}`);
    },
    close: () => context.end(program),
  };
}
