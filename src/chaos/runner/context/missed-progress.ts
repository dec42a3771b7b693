/**
 * The one place that excuses missed progress: this file makes a failure inconclusive if the cluster may not be to
 * blame. Nothing excuses a violation of safety, such as a lost write.
 */
import { durationText } from '../../../supervisor/observe/event-text.ts';
import { type CheckKind, type CheckReport, type CheckResult, concernOf, type Span } from '../../result/result.ts';
import type { FaultTimeline } from '../faults/timeline.ts';
import type { Stalls } from './stalls.ts';

/** With `measured-stall`, the check itself has found that it would not have failed without the stalls. */
type Excuse = 'stall' | 'measured-stall' | 'absent-member' | 'unverified-cut';

/** A check asks `atOnce`, when its time is up. The runner asks `inTheEnd` for every report, after the last heal. */
type Stage = 'atOnce' | 'inTheEnd';

/**
 * `hang` is an action that does not end, and `unavailable` an expectation that gets no response. A `late-recheck` has
 * asked only when its fault was ending, so not even an acknowledged write is a violation.
 */
type Kind = CheckKind | 'step' | 'hang' | 'unavailable' | 'late-recheck';

const ofCluster = ['absent-member', 'unverified-cut'] as const;

/**
 * The excuses of each kind of check, in the order in which they are tried. Probes and failovers measure their limits
 * on a clock that stops during stalls.
 */
const excuses: Readonly<Partial<Record<Kind, Readonly<Record<Stage, readonly Excuse[]>>>>> = {
  step: { atOnce: ['stall', 'unverified-cut'], inTheEnd: [] },
  history: { atOnce: ['stall', 'unverified-cut'], inTheEnd: [] },
  unavailable: { atOnce: ['stall', 'unverified-cut'], inTheEnd: [] },
  http: { atOnce: ['stall'], inTheEnd: [] },
  port: { atOnce: ['stall'], inTheEnd: [] },
  command: { atOnce: ['stall'], inTheEnd: [] },
  majority: { atOnce: ['stall'], inTheEnd: [] },
  minority: { atOnce: ['stall'], inTheEnd: [] },
  hang: { atOnce: ['stall'], inTheEnd: [] },
  action: { atOnce: ['stall'], inTheEnd: ofCluster },
  recovery: { atOnce: ['stall'], inTheEnd: ofCluster },
  load: { atOnce: ['stall'], inTheEnd: ofCluster },
  leaderless: { atOnce: ['stall'], inTheEnd: ofCluster },
  progress: { atOnce: ['stall', 'unverified-cut'], inTheEnd: ofCluster },
  failover: { atOnce: ['measured-stall', 'unverified-cut'], inTheEnd: ofCluster },
  probe: { atOnce: ['measured-stall'], inTheEnd: ofCluster },
  'late-recheck': { atOnce: ['measured-stall'], inTheEnd: [] },
  election: { atOnce: [], inTheEnd: ofCluster },
};

export interface ExcuseContext {
  readonly stalls: Pick<Stalls, 'explain' | 'within'> & Partial<Pick<Stalls, 'hasAwaitedCopy'>>;
  readonly faults: { readonly timeline: FaultTimeline };
}

interface ExcuseOptions {
  readonly stage?: Stage;
  /** The limit that was missed, in milliseconds. By default, the report is about a wait that has timed out. */
  readonly limitMs?: number | undefined;
  /** The check knows that the stalls were too short to matter. */
  readonly ignoresStalls?: boolean;
  /** Present if the check has found that stalls of this total length explain its failure. */
  readonly stalledMs?: number | undefined;
  readonly isLateRecheck?: boolean;
}

/** The report of a check, or the result of a step that has timed out. */
type Missed = CheckReport | (Pick<CheckResult, 'outcome' | 'detail' | 'when'> & { readonly kind?: never });

/** Returns the report unchanged, unless it is a failure of progress for which the report's kind has an excuse. */
export function excuseMissedProgress<T extends Missed>(
  report: T,
  { stalls, faults }: ExcuseContext,
  { stage = 'atOnce', limitMs, ignoresStalls = false, stalledMs, isLateRecheck = false }: ExcuseOptions = {},
): T {
  const kind = isLateRecheck && report.outcome === 'failed' ? 'late-recheck' : kindOf(report);
  const { when, detail } = report;
  for (const excuse of kind === null ? [] : (excuses[kind]?.[stage] ?? [])) {
    if (excuse === 'measured-stall') {
      if (stalledMs !== undefined) return blameMachine(report, stalledMs, stalls);
      continue;
    }
    if (excuse === 'stall') {
      if (!ignoresStalls && when !== undefined && stalls.explain(when, limitMs))
        return blameMachine(report, stalls.within(when), stalls);
      continue;
    }
    const { timeline } = faults;
    const isAbsence = excuse === 'absent-member';
    const reason = isAbsence ? timeline.whyNoProgressIsRequired() : when && timeline.whyCutIsUnverified(when);
    const code = isAbsence ? 'undecided' : 'unverified-cut';
    if (reason) return { ...report, outcome: 'inconclusive', code, detail: `${detail}; but ${reason}` };
  }
  return report;
}

function blameMachine<T extends Missed>(report: T, stalledMs: number, { hasAwaitedCopy }: ExcuseContext['stalls']): T {
  const why = hasAwaitedCopy
    ? `the test waited for a copy or the machine stood still for ${durationText(stalledMs)}, which may explain it: list the databases in databases of their service`
    : `the machine stood still for ${durationText(stalledMs)}, which may explain it: run again when it is less busy`;
  return { ...report, outcome: 'inconclusive', code: 'machine-stalled', detail: `${report.detail}; but ${why}` };
}

/** Returns null unless the report is a failure of progress. */
function kindOf(report: Missed): Kind | null {
  if (report.outcome !== 'failed') return null;
  if (report.kind === undefined) return 'step';
  if (concernOf(report) === 'safety') return null;
  if (report.code === 'hangs') return 'hang';
  return report.code === 'expectation-unmet' && report.failure?.type === 'unavailable' ? 'unavailable' : report.kind;
}

/** Returns a check of the history. `lostMs` returns how much of a gap does not count toward `limitMs`. */
export function excuseWriteGap(
  check: CheckReport,
  limitMs: number | null,
  context: ExcuseContext,
  lostMs = (_gap: Span) => 0,
): CheckReport {
  if (check.outcome !== 'failed' || check.code !== 'write-gap') return check;
  const returns = (check.witness ?? []).flatMap(({ returnMs }) => returnMs ?? []);
  if (limitMs === null || returns.length < 2) return check;
  const when = { fromMs: Math.min(...returns), toMs: Math.max(...returns) };
  return excuseMissedProgress({ ...check, when }, context, { limitMs: limitMs + lostMs(when) });
}
