/** The purpose of a run that is started for another program: one that waits until the run is ready, or a command that needs it. */
import { err, type Result } from '../base/result.ts';
import { untilReady } from '../run/ready.ts';
import type { Run } from '../run/run.ts';
import type { Signal } from '../supervisor/process/machine.ts';
import { complain, quoteOutput } from './complain.ts';
import { exitCode } from './exit-codes.ts';

export interface RunTask {
  /** Called when everything has been started. Resolves to the exit code with which the run is to end, or to null if it goes on. */
  begin(run: Run): Promise<number | null>;
  /** Called at the first signal. Returns false if the run is to end at once. */
  interrupt(signal: Signal): boolean;
  /** Called at the second signal. */
  kill(): void;
}

/** Resolves when all processes are ready. If they cannot be, says why, quotes the one that has failed, and fails with the exit code. */
export async function becomeReady(run: Run, timeoutMs: number): Promise<Result<void, number>> {
  const ready = await untilReady(run, timeoutMs);
  if (ready.ok) return ready;
  const { type, reason, words } = ready.error;
  complain(reason);
  quoteOutput(words);
  return err(type === 'late' ? exitCode.timedOut : exitCode.failed);
}
