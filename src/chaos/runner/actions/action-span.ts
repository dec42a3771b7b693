/** Sums up the executions of an action for the timeline of a report. Pure. */
import type { ActionSpan, CheckReport, Span } from '../../result/result.ts';
import type { Execution } from './action.ts';

/** Returns null if the action has not run. `violation` is the check that has ended the steps, if any. */
export function actionSpanOf(
  name: string,
  executions: readonly Execution[],
  violation: CheckReport | null,
): ActionSpan | null {
  const [first, last] = [executions[0], executions.at(-1)];
  if (first === undefined || last === undefined) return null;

  const bad: Span[] = [];
  for (const [at, { outcome, fromMs, toMs }] of executions.entries()) {
    if (outcome === 'succeeded') continue;
    const ongoing = executions[at - 1]?.outcome === 'failed' ? bad.pop() : undefined;
    bad.push({ fromMs: ongoing?.fromMs ?? fromMs, toMs });
  }
  // An execution that lacks the writes of its worker has reported a success.
  const isDown = violation?.kind === 'action' && violation.subject === name && violation.writes !== undefined;
  if (isDown && violation.when !== undefined) bad.push(violation.when);
  return { name, fromMs: first.fromMs, toMs: last.toMs, bad };
}
