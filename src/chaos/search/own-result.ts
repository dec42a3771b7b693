/** Cuts the result of a sweep's stack down to the trial that has failed. Pure. */

import type { ScenarioResult, Span } from '../result/result.ts';
import { within } from '../result/spans.ts';

/**
 * Returns a result that begins with its `trialSpan`, and has only the faults, exits and executions of that time. Any
 * other result stays whole, as does one that has failed outside that time.
 */
export function ownResultOf(result: ScenarioResult): ScenarioResult {
  const { trialSpan, checks, faults = [], exits, actionSpans } = result;
  if (trialSpan === undefined || result.outcome !== 'failed') return result;
  const { fromMs, toMs } = trialSpan;
  const overlaps = (span: Span) => span.fromMs <= toMs && fromMs <= span.toMs;
  // The detail of a probe counts its times from the start of the stack.
  const isOwn = checks.every(
    ({ outcome, kind, when }) => outcome !== 'failed' || (kind !== 'probe' && (when === undefined || overlaps(when))),
  );
  if (!isOwn) return result;
  return {
    ...result,
    startedAt: new Date(Date.parse(result.startedAt) + fromMs - result.startMs).toISOString(),
    startMs: fromMs,
    durationMs: toMs - fromMs,
    steps: result.steps.filter(({ startMs }) => startMs >= fromMs),

    faults: faults.filter(overlaps),
    ...(exits && { exits: exits.filter(({ atMs }) => fromMs <= atMs && atMs <= toMs) }),
    ...(actionSpans && {
      actionSpans: actionSpans.filter(overlaps).map((action) => ({
        ...action,
        ...within([action], trialSpan)[0],
        good: within(action.good, trialSpan),
        bad: within(action.bad, trialSpan),
      })),
    }),
  };
}
