/** Waits for the kills that steps have aimed at file calls. */

import { err, type Result } from '../../../base/result.ts';
import type { StepContext } from '../context/step-context.ts';
import { pollUntil } from '../waits.ts';

/** How long a ready process has to make the call. A start can take as long as `startTimeoutMs`. */
const callTimeoutMs = 10_000;
const startTimeoutMs = 120_000;

/** Resolves to the text of the kill, or to why it has not counted. */
export async function untilFired(id: string, context: StepContext): Promise<Result<string, string>> {
  const { run, clock, stalls, interrupted: signal } = context;
  const active = () => run.faults.faults().find((fault) => fault.id === id);
  let readyMs = stalls.runningMs();
  const isDecided = () => {
    const targets = run.supervisor.processes.filter(({ spec }) => active()?.targets.includes(spec.name));
    if (targets.some(({ ready, isDown }) => !ready && !isDown)) readyMs = stalls.runningMs();
    return (
      active() === undefined || run.faults.firingOf(id) !== undefined || stalls.runningMs() > readyMs + callTimeoutMs
    );
  };
  await pollUntil(isDecided, { timeoutMs: startTimeoutMs, signal, clock });
  const reason = active() === undefined ? 'before the heal' : `within ${callTimeoutMs / 1_000} s`;
  return (
    run.faults.firingOf(id) ??
    err(`no such file call was made ${reason}: fileCalls: true lists the calls in result.json`)
  );
}
