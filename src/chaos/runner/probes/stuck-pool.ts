/**
 * Judges a probe of an application whose pool has stayed partly read-only after `stale-primary`. The probe may meet the
 * read-only connections so rarely that no outage exceeds the limit, although writes fail for good. Pure.
 *
 * Example: the fault heals at 3 s, `outage` is 6 s, and a read-only connection is still open in the end.
 *
 *   failed requests       verdict
 *   4 s, 6 s              unchanged: the pool no longer uses that connection
 *   4 s, 6 s, 8 s, 10 s   failed: a request has failed after 9 s
 */
import { durationText } from '../../../supervisor/observe/event-text.ts';
import type { CallFacts } from '../../../supervisor/observe/model.ts';
import type { FaultRecord } from '../faults/timeline.ts';
import type { ProbeReport } from './polled-probe.ts';

export interface StuckPool {
  readonly call: Pick<CallFacts, 'caller' | 'server'>;
  /** When the last fault was healed, on the clock of the run. */
  readonly healMs: number;
}

/** How long a probe has to go on beyond its limit, to meet a read-only connection among writable connections. */
export const stuckWatchMs = 2_000;

/** Returns the first link that still has a read-only connection after a refused write. Null while a fault is active. */
export function stuckPoolOf(records: readonly FaultRecord[], calls: readonly CallFacts[]): StuckPool | null {
  const call = calls.find(({ readOnly }) => readOnly?.stuck !== undefined);
  const healMs = Math.max(...records.map(({ heal }) => heal?.backOffEndMs ?? Number.POSITIVE_INFINITY));
  return call === undefined || !Number.isFinite(healMs) ? null : { call, healMs };
}

/** Whether a connection that is still open has refused two writes since this Unix time. */
export function isStuckSince(calls: readonly CallFacts[], sinceMs: number): boolean {
  return calls.some(({ readOnly }) => (readOnly?.stuck?.twiceSinceMs ?? 0) > sinceMs);
}

/** Blames the pool for a probe that works in between, but has failed again later than `outageMs` after the heal. */
export function withStuckPool(report: ProbeReport, outageMs: number | null, pool: StuckPool | null): ProbeReport {
  const worksInBetween = report.verdict.outcome === 'passed' || report.verdict.isIntermittent === true;
  if (pool === null || outageMs === null || !worksInBetween) return report;
  const when = report.result.bad.find(({ toMs }) => toMs > pool.healMs + outageMs);
  if (when === undefined) return report;

  const { caller, server } = pool.call;
  const detail =
    `some requests still fail ${durationText(when.toMs - pool.healMs)} after the heal, more than ${durationText(outageMs)}, ` +
    `and ${caller} has kept a read-only connection to ${server}; ${report.verdict.detail}`;
  const { failure } = report.verdict;
  return { ...report, verdict: { outcome: 'failed', code: 'not-recovered', detail, when, failure, staysDown: true } };
}
