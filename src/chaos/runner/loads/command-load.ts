/** A load that is a program of the user. It writes a history of its own. */
import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { invariant } from '../../../base/assert.ts';
import { describeExit } from '../../../supervisor/process/machine.ts';
import { lastWords, type Program } from '../context/program.ts';
import { historyChecks } from '../expect/history-checks.ts';
import type { Load, LoadOptions } from './load.ts';

/** Names the file that gets the history. */
const historyVariable = 'CLUSTERCTL_HISTORY';
/** How long the program may take for its last reads, after SIGTERM. */
const lastReadsMs = 30_000;
/** A shell's exit code for a command killed by SIGTERM. */
const terminatedCode = 143;

/** The program may exit when it has done enough. Otherwise `finish` sends it SIGTERM. */
export function commandLoad(command: string, { context, history }: LoadOptions, graceMs = lastReadsMs): Load {
  let program: Program | undefined;
  return {
    async start() {
      // With this trap, the shell waits for its command after SIGTERM, and passes on the exit code. A load's requests may fail.
      program = context.start(`set +e; trap exit TERM; ${command}`, 'load', { [historyVariable]: resolve(history) });
    },
    async finish() {
      invariant(program !== undefined, 'a load is started before it is finished');
      const wasRunning = program.exit === null;
      const isInTime = await program.end(graceMs);
      const exit = await program.ended;
      await context.end(program);
      // The reads that would show a lost write come last.
      if (wasRunning && !isInTime)
        throw new Error(
          `${command} was killed ${graceMs / 1_000} s after SIGTERM, so its history may be cut short: make it exit on SIGTERM`,
        );
      const isTerminated = wasRunning && (exit.signal === 'SIGTERM' || exit.code === terminatedCode);
      if (exit.code !== 0 && !isTerminated) throw new Error(`${command} ${describeExit(exit)}: ${lastWords(program)}`);
      if (!existsSync(history)) throw new Error(`${command} did not write a history to the path in ${historyVariable}`);
    },
    check: (expect, counts) => historyChecks(history, expect, counts),
    close: async () => program && context.end(program),
  };
}
