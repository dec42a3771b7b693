/** The purpose of a run that is started for another program: one that waits until the run is ready, or a command that needs it. */
import { plainText } from '../base/plain-text.ts';
import { untilReady } from '../run/ready.ts';
import type { Run } from '../run/run.ts';
import type { Signal } from '../supervisor/process/machine.ts';
import { complain } from './complain.ts';
import { exitCode } from './exit-codes.ts';

export interface RunTask {
  /** Called when everything has been started. Resolves to the exit code with which the run is to end, or to null if it goes on. */
  begin(run: Run): Promise<number | null>;
  /** Called at the first signal. Returns false if the run is to end at once. */
  interrupt(signal: Signal): boolean;
  /** Called at the second signal. */
  kill(): void;
}

/** Resolves to null when all processes are ready. If one has failed, says why, quotes its output, and resolves to the exit code. */
export async function becomeReady(run: Run, timeoutMs: number): Promise<number | null> {
  const problem = await untilReady(run, timeoutMs);
  if (problem === null) return null;
  complain(problem.reason);
  if (problem.words !== '') process.stderr.write(plainText(`${problem.words.replace(/^/gm, '  ')}\n`));
  return problem.type === 'late' ? exitCode.timedOut : exitCode.failed;
}
