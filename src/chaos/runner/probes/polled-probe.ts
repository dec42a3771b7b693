/** Polls one probe while a scenario runs. */

import { messageOf } from '../../../base/thrown.ts';
import { durationText } from '../../../supervisor/observe/event-text.ts';
import { type AttemptFailure, unavailableExitCode } from '../../../supervisor/ready/check.ts';
import type { Conclusion, FaultPeriod, ProbeResult, Span } from '../../result/result.ts';
import type { PolledProbe } from '../../scenario/scenario.ts';
import { IdleGate } from '../context/idle-gate.ts';
import { type ExcuseContext, excuseMissedProgress } from '../context/missed-progress.ts';
import type { Stalls } from '../context/stalls.ts';
import type { StepContext } from '../context/step-context.ts';
import type { Disruption } from '../faults/disruptions.ts';
import { pause } from '../waits.ts';
import type { BoundProbe } from './bound-probe.ts';
import type { Excuse } from './fairness.ts';
import { ProbeCoverage } from './probe-coverage.ts';
import { type ProbeGap, ProbeGaps } from './probe-gaps.ts';
import { type Attempt, ProbeTally } from './probe-tally.ts';

/** How long an outage may last beyond the end of the run if `good` is the only limit on the outage. */
const lastOutageMs = 10_000;
/** The verdict waits for such an outage, as the steps do for the first success, so an infrequent probe is then polled at least this often. */
const lastEveryMaxMs = 1_000;
/** A fault that cannot be healed would excuse a probe for ever. */
const excusedMaxMs = 60_000;
/**
 * The first step begins after the first successful attempt. A slow command that was repeated at once would start just
 * before that step's fault, and would not count as an attempt during the fault.
 */
const firstStepMs = 300;

export interface PollOptions {
  /** The start of the run. */
  readonly startMs: number;
  /** Aborted when the run is over, or `interrupted` aborts. */
  readonly ending: AbortSignal;
  /** Aborted when polling should stop. */
  readonly interrupted: AbortSignal;
  readonly isSettling?: () => boolean;
  readonly idleGate?: IdleGate;
  /** A missed comeback is reported as a violation only when the probe is back, or after this time. */
  readonly lingerMs?: number;
  /** Present in a fair scenario. */
  readonly excuse?: Excuse | undefined;
  /** Whether `latency` applies to a failed attempt that began at this time. */
  readonly isUnderCut?: (askedMs: number) => boolean;
  readonly faults?: () => readonly FaultPeriod[];
  /** If present, the attempts before the first success do not count. */
  readonly startup?: ProbeStartup | undefined;
  /** Called after each attempt, with the attempt's start time if the attempt succeeded. */
  readonly onAttempt?: (goodMs: number | null, isViolated: boolean) => void;
  /** Returns the current disruption. Without one, each success ends an outage. */
  readonly disruption?: () => Disruption | null;
  /** Whether a heal waits until the probe is steady, which makes a slow probe repeat sooner. */
  readonly isAwaited?: () => boolean;
  /** Called after each attempt that counts or is excused, before `onAttempt`. */
  readonly onProgress?: (progress: ProbeProgress) => void;
}

export interface ProbeProgress extends Pick<ProbeTally, 'isPending' | 'isSteady' | 'isViolated'> {
  /** The disruption of the last attempt. */
  readonly disruption: Disruption | null;
  /** The end of the last failure, if the probe has been down for so long that it is not expected back. */
  readonly lostAtMs: number | null;
}

export interface ProbeStartup {
  readonly withinMs: number;
  /** Once this is false, as for a process that is not started, every attempt counts. */
  canSucceed(): boolean;
  /** The time is up. The polling ends, and the probe has failed. */
  onLate(): void;
}

export interface ProbeReport {
  readonly verdict: Conclusion;
  readonly result: ProbeResult;
  /** Absent for a probe of output. */
  readonly gaps?: readonly ProbeGap[];
}

/** Polls until the run ends, then once more, then until the probe is steady or an outage exceeds its limit. Never rejects. */
export async function pollProbe(
  probe: BoundProbe,
  context: Pick<StepContext, 'clock' | 'stalls'> & ExcuseContext,
  {
    startMs,
    ending,
    interrupted,
    isSettling = () => false,
    idleGate = new IdleGate(context.clock),
    lingerMs = 0,
    excuse,
    isUnderCut = () => false,
    faults = () => [],
    startup,
    onAttempt,
    disruption = () => null,
    isAwaited = () => false,
    onProgress,
  }: PollOptions,
): Promise<ProbeReport> {
  const { clock, stalls } = context;
  const { name, everyMs, limits } = probe;
  const tally = new ProbeTally(probe, startMs);
  // A failure counts only if it remains when the times in which the machine stood still are left out.
  const unstalled = new ProbeTally(probe, startMs);
  const observed = new ProbeCoverage(probe);
  const gaps = new ProbeGaps();
  const fromMs = clock.monotonicMs();
  let lingerEndMs = 0;
  let lastFailureMs = 0;
  let successes = 0;
  let isStarting = true;
  let endMs: number | null = null;
  let cutShort: string | null = 'the run ended early';
  try {
    while (!interrupted.aborted) {
      if (ending.aborted) endMs ??= clock.monotonicMs();
      const timed = { isSettling: isSettling(), ...(await idleGate.attempt(() => probe.attempt(interrupted))) };
      if (interrupted.aborted) break;
      const isViolation = probe.isInvariant === true && timed.result.type === 'wrong';
      isStarting &&= timed.result.type !== 'passed' && !isViolation && !ending.aborted;
      isStarting &&= startup?.canSucceed() === true;
      if (isStarting && startup !== undefined && timed.result.type !== 'passed') {
        if (stalls.runningMs() - stalls.runningMs(fromMs) < startup.withinMs) {
          await pause(Math.min(everyMs, lastEveryMaxMs), ending, clock);
          continue;
        }
        startup.onLate();
        return lateReport(name, { fromMs, toMs: timed.answeredMs }, startup.withinMs, timed.result);
      }
      const current = disruption();
      const attempt: Attempt = { ...timed, isUnderCut: isUnderCut(timed.askedMs), disruption: current };
      observed.add(attempt);
      if (!attempt.isSkipped) gaps.add(attempt);
      excuse?.expire(idleGate.periods.at(-1)?.toMs);
      const weighed = attempt.isSkipped ? null : excuse === undefined ? attempt : excuse.weigh(attempt);
      const maySkip = endMs === null || clock.monotonicMs() < endMs + lastOutageMs;
      const counted = weighed !== null && maySkip && couldNotLook(probe, weighed) ? null : weighed;
      if (counted === null) {
        tally.excuse(attempt);
        unstalled.excuse(withoutStalls(attempt, stalls));
      } else {
        tally.add(counted);
        // Under a limit on outages, the part of a time-out in which the machine ran still counts.
        if (limits.outageMs !== null || !isSpoiled(counted, stalls)) unstalled.add(withoutStalls(counted, stalls));
      }
      if (counted?.isOverdue) lingerEndMs = clock.monotonicMs() + lingerMs;
      const isLingering = tally.downSinceMs !== null && clock.monotonicMs() < lingerEndMs;
      if (counted !== null && counted.result.type !== 'passed') lastFailureMs = counted.answeredMs;
      const { isPending, isSteady, isViolated, lostOutage } = unstalled;
      const lostAtMs = isViolated && lostOutage !== null ? lastFailureMs : null;
      onProgress?.({ isPending, isSteady, isViolated, disruption: current, lostAtMs });
      onAttempt?.(counted?.result.type === 'passed' ? counted.askedMs : null, isViolated && !isLingering);
      const isExcused =
        counted === null &&
        (maySkip || !attempt.isSkipped) &&
        clock.monotonicMs() < (endMs ?? 0) + excusedMaxMs + (limits.outageMs ?? 0);
      const mayRelapse = isPending && !isViolated && tally.downSinceMs === null;
      if (endMs !== null && !isExcused && !mayRelapse && isDecided(limits, tally.downSinceMs, endMs, stalls)) {
        cutShort = null;
        break;
      }
      const isFirstSuccess = attempt.result.type === 'passed' && ++successes === 1;
      const minPauseMs = isFirstSuccess && probe.check.type === 'exec' ? Math.min(everyMs, firstStepMs) : 0;
      const intervalMs = tally.intervalMs(tally.isPending || (isAwaited() && !isSteady));
      const nextMs = Math.max(minPauseMs, attempt.askedMs + intervalMs - clock.monotonicMs());
      await (endMs === null
        ? pause(nextMs, ending, clock)
        : pause(Math.min(nextMs, lastEveryMaxMs), interrupted, clock));
    }
  } catch (error) {
    cutShort = `cannot run the probe: ${messageOf(error)}`;
  }
  const { bad, responses, excusedWrongAnswers: excused } = tally;
  const result = {
    name,
    fromMs,
    toMs: clock.monotonicMs(),
    bad,
    responses,
    excused,
    latencies: tally.latencies.points,
  };
  const coverage = observed.coverage(faults(), fromMs, idleGate.periods);
  const verdict = tally.verdict(coverage, cutShort !== null);
  // An outage that was cut short might have ended in time.
  if (verdict.outcome === 'failed' && (cutShort === null || tally.isViolated)) {
    const stalledMs = unstalled.verdict(coverage).outcome === 'failed' ? undefined : stalls.within(result);
    const { kind: _, ...excused } = excuseMissedProgress({ ...verdict, kind: 'probe' }, context, { stalledMs });
    return { result, verdict: excused };
  }
  if (cutShort === null) return { result, verdict, gaps: gaps.all };
  return {
    result,
    verdict: { outcome: 'inconclusive', code: 'ended-early', detail: `${cutShort}; ${verdict.detail}` },
  };
}

function lateReport(name: string, when: Span, withinMs: number, failure: AttemptFailure): ProbeReport {
  const detail = `no success within ${durationText(withinMs)}, so no step has begun: ${failure.message} (cluster.readyWithin sets the limit)`;
  return {
    result: { name, ...when, bad: [when] },
    verdict: { outcome: 'failed', code: 'outage', detail, when, failure },
  };
}

/** An audit without `outage` or `good` only has to be available again at the end of the run. */
function couldNotLook({ isInvariant = false, limits }: BoundProbe, { result, isOverdue }: Attempt): boolean {
  const isAudit = isInvariant && limits.outageMs === null && limits.goodPercent === null;
  return isAudit && !isOverdue && result.type === 'unavailable' && result.exitCode === unavailableExitCode;
}

/** Whether a stall may have made the attempt run out of time. */
function isSpoiled({ askedMs, answeredMs, result, isOverdue }: Attempt, stalls: Stalls): boolean {
  const hasTimedOut = result.type !== 'passed' && result.code === 'timeout' && !isOverdue;
  return hasTimedOut && stalls.explain({ fromMs: askedMs, toMs: answeredMs });
}

function withoutStalls(attempt: Attempt, stalls: Stalls): Attempt {
  return { ...attempt, askedMs: stalls.runningMs(attempt.askedMs), answeredMs: stalls.runningMs(attempt.answeredMs) };
}

/** Whether a probe has been polled for long enough after the run has ended at `endMs`. */
function isDecided(
  { outageMs, goodPercent }: PolledProbe['limits'],
  downSinceMs: number | null,
  endMs: number,
  stalls: Stalls,
): boolean {
  const since = (ms: number) => stalls.runningMs() - stalls.runningMs(ms);
  if (downSinceMs === null) return true;
  if (outageMs !== null) return since(downSinceMs) >= outageMs;
  return goodPercent === null || since(endMs) >= lastOutageMs;
}
