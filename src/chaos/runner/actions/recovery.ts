/**
 * The step `recovers`: after the heal, an action must work again for a steady stretch. With `atomic`, an execution works
 * only if its writes follow, also those of a worker.
 *
 * Example: `settleWithin` is 10 s.
 *
 *   executions after the heal                                    verdict
 *   two fail, then thirty work                                   passed
 *   every tenth fails                                            failed
 *   all succeed, but the worker never writes                     failed
 *   every third fails, on a connection that has stayed read-only failed
 *   the first hangs on a silent connection, then thirty work     failed, but only as a hang
 */

import { counted } from '../../../base/text/english.ts';
import { durationText } from '../../../supervisor/observe/event-text.ts';
import type { CheckReport } from '../../result/result.ts';
import { comparisonLines, type WriteComparison } from '../../result/write-comparison.ts';
import { failureRateText, roundAttempts, Steadiness } from '../context/steadiness.ts';
import { inconclusive } from '../judge.ts';
import { isStuckSince, stuckWatchMs } from '../probes/stuck-pool.ts';
import { pause, pollUntil } from '../waits.ts';
import { type ActionResult, outcomeText, type ScenarioAction } from './action.ts';
import type { AtomicCheck } from './atomic-check.ts';

export interface Recovery {
  readonly violation: CheckReport | null;
  /** From the beginning of the last fault until the action worked again. */
  readonly downMs: number;
  readonly detail: string;
  readonly hasUnjudgedHang?: true;
}

type WriteWatch = Pick<AtomicCheck, 'missingWrites' | 'awaitWrites'>;

/** A slow action that has not failed needs no whole stretch, but this much time. */
const flawlessMs = 3_000;
/** A single failure after the limit may be the first use of an idle connection, which the application then drops. */
const lateFailuresMax = 2;
const pauseMs = 100;
/** An execution may take this many times as long as the median before the fault. The slowest may have waited for a server's boot. */
const slownessFactor = 3;
/** What a request gets beyond that, once an earlier one has hung. */
const afterHangMs = 2_000;
const notJudged = 'which is not judged because no packet is dropped here';

export async function recover(action: ScenarioAction, writes: WriteWatch | undefined): Promise<Recovery> {
  const { run, clock, stalls, faults, interrupted: signal } = action.context;
  const { settleWithinMs, timeoutMs } = action.plan;
  const active = () => run.faults.faults();
  const hasEnded = () => active().every(({ healsMs }) => healsMs === null);
  await pollUntil(hasEnded, { timeoutMs: Number.POSITIVE_INFINITY, signal, clock });
  const fromMs = clock.monotonicMs();
  const faultMs = faults.periods.at(-1)?.fromMs ?? fromMs;
  const unfaulted = action.executions.filter(({ isFaulted }) => !isFaulted);
  const durations = unfaulted.map((execution) => execution.toMs - execution.fromMs).toSorted((a, b) => a - b);
  const usualMs = slownessFactor * (durations[(durations.length - 1) >> 1] ?? 0);
  const calls = async () => (await run.relay?.freshCalls()) ?? [];

  // Without dropped packets, keep-alives succeed and TCP_USER_TIMEOUT cannot fire, so a correct client would be blamed.
  const judgesHangs = run.relay?.dropsPackets === true || faults.periods.every(({ type }) => type !== 'silence');

  const results: ActionResult[] = [];
  const missingOf = ({ execution }: ActionResult) => writes?.missingWrites(execution) ?? null;
  const works = (result: ActionResult) => result.attempt.type === 'passed' && missingOf(result) === null;
  let limitMs = stalls.runningMs() + settleWithinMs;
  let watchedUntilMs = limitMs + stuckWatchMs;
  let hang: ActionResult | null = null;
  let lateFailures = 0;
  const steadiness = new Steadiness();
  let hasWorked = false;
  let mayBeStuck = false;
  /** The index of the execution that has ended the first outage, or the last one if the failures are intermittent. */
  let backAt = 0;
  await action.untilListening();
  while (!signal.aborted) {
    const startMs = stalls.runningMs();
    const allowedMs: number = Math.min(timeoutMs, usualMs + (hang === null ? settleWithinMs : afterHangMs));
    const result = await action.run(allowedMs - timeoutMs);
    results.push(result);
    if (result.attempt.type === 'passed') await writes?.awaitWrites(result.execution);
    if (works(result)) steadiness.succeed(stalls.runningMs() - startMs);
    else steadiness.fail(startMs);
    if (!works(result) && (!hasWorked || steadiness.intermittent !== null)) backAt = results.length;
    const isStray = hasWorked && !mayBeStuck && startMs - (steadiness.downSinceMs ?? startMs) <= settleWithinMs;
    if (result.hang !== null && hang === null) {
      // The hang has used up the time in which later requests could have worked.
      hang = result;
      limitMs = stalls.runningMs() + settleWithinMs;
    } else if (!works(result) && startMs > limitMs && !isStray) {
      watchedUntilMs = stalls.runningMs() + stuckWatchMs;
      if (++lateFailures === lateFailuresMax) {
        if (result.hang !== null && !judgesHangs) {
          const detail = `its requests get no response, ${notJudged}`;
          return { violation: { ...inconclusive('action', detail), subject: action.plan.name }, downMs: 0, detail };
        }
        const isCertain = isStuckSince(await calls(), clock.now() - (stalls.runningMs() - limitMs));
        const failure = failureOf(action, result, missingOf(result), fromMs, steadiness);
        return { violation: { ...failure, ...(isCertain && { isCertain }) }, downMs: 0, detail: failure.detail };
      }
    }
    // A pool may come to its read-only connections only later.
    mayBeStuck =
      stalls.runningMs() < watchedUntilMs && (await calls()).some(({ readOnly }) => (readOnly?.open ?? 0) > 0);
    const inARow = results.length - 1 - results.findLastIndex((one) => !works(one));
    hasWorked ||= inARow >= roundAttempts;
    if ((steadiness.isSteady || steadiness.isFlawless(flawlessMs)) && !mayBeStuck) break;
    if (!works(result) || mayBeStuck) await pause(pauseMs, signal, clock);
  }

  const downMs = (results[backAt]?.execution.toMs ?? clock.monotonicMs()) - faultMs;
  const inARow = results.length - 1 - results.findLastIndex((one) => !works(one));
  const detail = `works again ${durationText(downMs)} after the fault began, ${counted(inARow, 'time')} in a row`;
  if (hang === null) return { violation: null, downMs, detail };
  const hangs = `one request got no response in ${durationText(hang.tookMs)}`;
  if (!judgesHangs)
    return { violation: null, downMs, detail: `${detail}; ${hangs}, ${notJudged}`, hasUnjudgedHang: true };
  const text = `${hangs}, although later ones work (actions.${action.plan.name}.settleWithin sets the limit)`;
  return {
    violation: { ...action.failure('hangs', text, hang.execution.fromMs), backAfterMs: downMs },
    downMs,
    detail: text,
  };
}

function failureOf(
  action: ScenarioAction,
  { attempt }: ActionResult,
  missing: WriteComparison | null,
  fromMs: number,
  { intermittent }: Steadiness,
): CheckReport {
  const { settleWithinMs } = action.plan;
  const isSilent = attempt.type === 'passed' && missing !== null;
  const why = isSilent
    ? `it succeeds, but ${comparisonLines(missing).join('; ').replaceAll('  ', ' ')}`
    : outcomeText(attempt);
  const rate = intermittent === null ? '' : ` (${failureRateText(intermittent, 'execution')})`;
  // Silenced connections never work again.
  const since = action.context.faults.periods.at(-1)?.type === 'silence' ? 'fault' : 'heal';
  const detail = `does not work again within ${durationText(settleWithinMs)} of the ${since}${rate}: ${why}`;
  return { ...action.failure('not-recovered', detail, fromMs, settleWithinMs), ...(isSilent && { writes: missing }) };
}
