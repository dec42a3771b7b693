/** Sums up the executions of an action for the timeline of a report. Pure. */
import type { ActionSpan, CheckReport, Span } from '../../result/result.ts';
import { without } from '../../result/spans.ts';
import type { Execution } from './action.ts';

/** After a longer pause, nothing shows that the action would have worked in between. */
const pauseMaxMs = 50;

/** Returns null if the action has not run. `violation` is the check that has ended the steps, if any. */
export function actionSpanOf(
  name: string,
  executions: readonly Execution[],
  violation: CheckReport | null,
): ActionSpan | null {
  const [first, last] = [executions[0], executions.at(-1)];
  if (first === undefined || last === undefined) return null;

  const good: Span[] = [];
  const bad: Span[] = [];
  for (const [at, { outcome, fromMs, toMs, isAborted }] of executions.entries()) {
    if (isAborted) break;
    const previous = executions[at - 1];
    const series = outcome === 'succeeded' ? good : bad;
    const continues = previous?.outcome === outcome && (outcome === 'failed' || fromMs - previous.toMs <= pauseMaxMs);
    series.push({ fromMs: (continues ? series.pop()?.fromMs : undefined) ?? fromMs, toMs });
  }
  // An execution that lacks the writes of its worker has reported a success.
  const isDown = violation?.kind === 'action' && violation.subject === name && violation.writes !== undefined;
  if (isDown && violation.when !== undefined) bad.push(violation.when);
  return { name, fromMs: first.fromMs, toMs: last.toMs, good: without(good, bad), bad };
}
