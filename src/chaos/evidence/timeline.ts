/** Finds in a result what the timeline and the table of steps show, so that neither can contradict its checks. Pure. */

import { durationText } from '../../supervisor/observe/event-text.ts';
import type { Latency } from '../result/latencies.ts';
import {
  type CheckResult,
  type Outcome,
  type ProcessExit,
  type ScenarioResult,
  type Span,
  spanOf,
  stepMs,
} from '../result/result.ts';
import { within, without } from '../result/spans.ts';
import { type Cause, distinctCausesOf, shownName } from './causes.ts';
import type { Story } from './story.ts';

export interface Timeline {
  readonly faults: readonly DrawnFault[];
  /** The probes, then the actions. */
  readonly lanes: readonly Lane[];
  /** Each lasts until its process was started again. */
  readonly exits: readonly (ProcessExit & Span)[];
  /** The times of the failed checks that have neither a lane nor an exit. */
  readonly failures: readonly Span[];
  /** The first moment at which something went wrong. */
  readonly focusMs: number | undefined;
}

export interface DrawnFault extends Span {
  readonly id: string;
  readonly text: string;
}

/** The three lists do not overlap. In any other time, an action was not run. */
export interface Lane {
  readonly type: 'probe' | 'action';
  readonly name: string;
  readonly good: readonly Span[];
  /** What a failed check reports. */
  readonly failure: readonly Span[];
  /** The other failed attempts, such as those that a fault excuses. */
  readonly bad: readonly Span[];
  readonly latencies: readonly Latency[];
  /** Completes a sentence about the time of `failure`, such as `is down`. */
  readonly failureText: string;
}

/** A row of the table of steps. */
export interface TimelineRow {
  readonly atMs: number;
  readonly text: string;
  readonly outcome: Outcome;
  readonly detail: string;
}

export const downTexts = { probe: 'does not hold', action: 'is down' } as const;

/** An outage that ends at most this long before a failure looks like its beginning. */
const touchingMs = 250;

/** The faults of `story` are used only if the result has none, as that of `chaos watch`. */
export function timelineOf(result: ScenarioResult, story: Story | null): Timeline {
  const endMs = result.startMs + result.durationMs;
  const own = (result.faults ?? []).map(({ type, text, fromMs, toMs }, at) => ({
    id: `f${at + 1}`,
    text,
    fromMs,
    // Silenced connections never work again.
    toMs: type === 'silence' ? endMs : toMs,
  }));
  const lanes = lanesOf(result);
  const exits = (result.exits ?? []).map((exit) => ({ ...exit, fromMs: exit.atMs, toMs: exit.restartedMs ?? endMs }));
  const crashes = exits.filter(({ cause }) => cause === 'crash');
  const isDrawn = (cause: Cause) =>
    lanes.some((lane) => isOfLane(cause, lane)) ||
    ((cause.kind === 'process' || cause.kind === 'application') &&
      crashes.some(({ process }) => process === cause.subject));
  const failures = distinctCausesOf(result).flatMap(
    (cause) =>
      spanOf(cause.witness) ?? (cause.outcome === 'failed' && cause.kind && !isDrawn(cause) ? (cause.when ?? []) : []),
  );
  const [focus] = [
    ...failures,
    ...lanes.flatMap(({ failure }) => failure),
    ...crashes,
    ...lanes.flatMap(({ bad }) => bad),
  ];
  return {
    faults: own.length > 0 ? own : (story?.faults ?? []),
    lanes,
    exits,
    failures,
    focusMs: focus && (focus.fromMs + focus.toMs) / 2,
  };
}

function lanesOf({ probes = [], actionSpans = [], checks }: ScenarioResult): readonly Lane[] {
  const all = [
    ...probes.map(({ name, fromMs, toMs, bad, latencies = [] }) => ({
      type: 'probe' as const,
      name,
      good: [{ fromMs, toMs }],
      bad,
      latencies,
    })),
    ...actionSpans.map(({ name, good, bad }) => ({ type: 'action' as const, name, good, bad, latencies: [] })),
  ];
  return all.map((lane) => {
    const failed = checks.filter((check) => check.outcome === 'failed' && isOfLane(check, lane));
    const failure = failed.flatMap((check) => failureOf(check, lane.bad));
    const failureText = failed.some(({ writes }) => writes !== undefined) ? 'leaves wrong data' : downTexts[lane.type];
    return {
      ...lane,
      failure,
      failureText,
      bad: without(lane.bad, failure),
      good: without(lane.good, [...lane.bad, ...failure]),
    };
  });
}

/** An execution with wrong writes may have reported a success, so no failed attempt marks it. */
function failureOf({ when, kind }: CheckResult, bad: readonly Span[]): readonly Span[] {
  if (when === undefined) return bad;
  const attempts = kind === 'atomic' ? [] : within(bad, when);
  return attempts.length === 0 ? [when] : attempts;
}

function isOfLane(
  { kind, subject }: Pick<Cause, 'kind' | 'subject'>,
  { type, name }: Pick<Lane, 'type' | 'name'>,
): boolean {
  return subject === name && (kind === 'atomic' ? 'action' : kind) === type;
}

/** Returns a name such as `probe page`. */
export function laneTitle({ type, name }: Lane): string {
  return shownName(`${type} ${name}`);
}

/** If failed attempts lead up to a failure that does not count them, says how long the whole outage was. */
export function earlierOutageText(cause: Cause, result: ScenarioResult): string | null {
  const lane = lanesOf(result).find((one) => isOfLane(cause, one));
  const [first, last] = [lane?.failure[0], lane?.failure.at(-1)];
  if (lane === undefined || first === undefined || last === undefined || cause.kind === 'atomic') return null;
  let { fromMs } = first;
  for (const span of lane.bad.toReversed())
    if (span.fromMs < fromMs && fromMs - span.toMs <= touchingMs) fromMs = span.fromMs;
  if (first.fromMs - fromMs < touchingMs) return null;
  const [before, all] = [first.fromMs - fromMs, last.toMs - fromMs].map((ms) => durationText(ms));
  return `${laneTitle(lane)} had been failing for ${before} before that, which its limit does not count; together, ${all}`;
}

/** Returns the steps, the faults that no step shows, the exits and the final heal, by their times. */
export function timelineRowsOf(result: ScenarioResult): readonly TimelineRow[] {
  const { steps, faults = [], exits = [], checks } = result;
  const isOfStep = ({ fromMs }: Span) =>
    steps.some(
      ({ action, startMs, endMs }) =>
        (action === 'fault' || action === 'action') && Math.floor(startMs) - 1 <= fromMs && fromMs <= endMs,
    );
  const hasFailed = (name: string) => checks.some(({ subject, outcome }) => subject === name && outcome === 'failed');
  const rows: TimelineRow[] = [
    ...steps.map((step) => ({ ...step, atMs: stepMs(step) })),
    ...faults
      .filter((fault) => !isOfStep(fault))
      .map(({ command, text, fromMs }) => ({
        atMs: fromMs,
        text: `fault ${command}`,
        outcome: 'passed' as const,
        detail: text,
      })),
    ...exits
      .filter(({ cause }) => cause === 'crash' || !steps.some(({ action }) => action === 'fault'))
      .map(({ process, atMs, cause, text, restartedMs }) => ({
        atMs,
        text: cause === 'crash' ? `crash of ${process}` : `exit of ${process}`,
        outcome: cause === 'crash' && hasFailed(process) ? ('failed' as const) : ('passed' as const),
        detail: `${process} ${text}${restartedMs === undefined ? '' : `, and was started again after ${durationText(restartedMs - atMs)}`}`,
      })),
    ...finalHeal(result),
  ];
  return rows.toSorted((a, b) => a.atMs - b.atMs);
}

/** Returns the heal of the faults that no step and no duration has ended. */
function finalHeal({ faults = [], finalHealMs = Number.POSITIVE_INFINITY }: ScenarioResult): readonly TimelineRow[] {
  const open = faults.filter(
    ({ type, command, toMs }) => toMs >= finalHealMs && type !== 'silence' && !command.includes(' --for '),
  );
  if (open.length === 0) return [];
  const atMs = Math.max(...open.map(({ toMs }) => toMs));
  return [
    { atMs, text: 'final heal', outcome: 'passed', detail: `ends ${open.map(({ command }) => command).join(', ')}` },
  ];
}
