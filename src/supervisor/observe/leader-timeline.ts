/** Finds out who led when, and when nobody did, from the events of a run. Pure. */
import type { RunEvent } from './model.ts';

export interface LeaderPeriod {
  readonly cluster: string;
  /** The name of the process, or the id of a member that does not belong to this run. */
  readonly leader: string;
  /** Null if the leader's cluster has no terms. */
  readonly term: number | null;
  readonly fromMs: number;
  /** Null if the member still leads now. */
  readonly toMs: number | null;
  /** How long there was no leader before this leader. Null for the first leader. */
  readonly downtimeMs: number | null;
  /** Present if that gap may have begun before it was noticed. */
  readonly isLowerBound?: true;
}

/** A time in which a cluster had no leader. */
export interface LeaderlessPeriod {
  readonly fromMs: number;
  readonly toMs: number;
}

/** A time in which several members of a cluster claimed to lead. */
export interface SplitBrainPeriod {
  readonly members: readonly string[];
  readonly fromMs: number;
  /** Null if the members still claim to lead. */
  readonly toMs: number | null;
}

/** Returns the times with two or more leaders, in the order in which they began. */
export function splitBrainPeriods(events: readonly RunEvent[]): readonly SplitBrainPeriod[] {
  const splitBrains: SplitBrainPeriod[] = [];
  const open = new Map<string, number>();
  for (const event of events) {
    if (event.type !== 'two-leaders' && event.type !== 'two-leaders-ended') continue;
    const { cluster, atMs } = event;
    const at = open.get(cluster) ?? splitBrains.length;
    const last = splitBrains[at];
    if (last !== undefined) splitBrains[at] = { ...last, toMs: atMs };
    if (event.type === 'two-leaders')
      open.set(cluster, splitBrains.push({ members: event.members, fromMs: atMs, toMs: null }) - 1);
    else open.delete(cluster);
  }
  return splitBrains;
}

/** Counts the changes of the leader in one cluster. A leader that returns in its old term, or without terms, is no change. */
export function leaderChanges(periods: readonly Pick<LeaderPeriod, 'leader' | 'term'>[]): number {
  return periods.filter(({ leader, term }, at) => {
    const previous = periods[at - 1];
    return previous !== undefined && (leader !== previous.leader || term !== previous.term);
  }).length;
}

export function timelineOf(events: readonly RunEvent[]): LeaderTimeline {
  const timeline = new LeaderTimeline();
  for (const event of events) timeline.add(event);
  return timeline;
}

/** Hears of each event once, so the timeline still knows the events that a long run has dropped. */
export class LeaderTimeline {
  readonly #periods: LeaderPeriod[] = [];
  /** For each cluster that has a leader, the index of that leader's period. */
  readonly #open = new Map<string, number>();
  /** For each cluster that has not replaced its last leader yet, when the cluster lost that leader. */
  readonly #lostMs = new Map<string, number>();

  /** In the order in which the periods began. */
  get periods(): readonly LeaderPeriod[] {
    return this.#periods;
  }

  add(event: RunEvent): void {
    if (event.type !== 'leader-lost' && event.type !== 'leader-changed') return;
    const { cluster, atMs } = event;
    const at = this.#open.get(cluster);
    const period = at === undefined ? undefined : this.#periods[at];
    if (at !== undefined && period !== undefined) this.#periods[at] = { ...period, toMs: atMs };
    if (event.type === 'leader-lost') {
      this.#open.delete(cluster);
      this.#lostMs.set(cluster, this.#lostMs.get(cluster) ?? atMs);
      return;
    }
    const { to: leader, term, isLowerBound } = event;
    const lostMs = this.#lostMs.get(cluster);
    // The first leader after a restore has no predecessor, but the cluster was without a leader all the same.
    const downtimeMs = event.downtimeMs ?? (lostMs === undefined ? null : atMs - lostMs);
    this.#lostMs.delete(cluster);
    const next = { cluster, leader, term, fromMs: atMs, toMs: null, downtimeMs, ...(isLowerBound && { isLowerBound }) };
    this.#open.set(cluster, this.#periods.push(next) - 1);
  }

  /**
   * Returns the times without a leader, in all clusters or in the clusters with these ids. A period that still lasts
   * ends at `nowMs`. The time before the first leader is left out.
   */
  leaderless(nowMs: number, clusters?: readonly string[]): LeaderlessPeriod[] {
    const isMeant = (cluster: string) => clusters?.includes(cluster) ?? true;
    const lost = [...this.#lostMs].flatMap(([cluster, fromMs]) => (isMeant(cluster) ? [{ fromMs, toMs: nowMs }] : []));
    const over = this.#periods
      .filter(({ cluster }) => isMeant(cluster))
      .flatMap(({ fromMs: toMs, downtimeMs }) =>
        downtimeMs !== null && downtimeMs > 0 ? [{ fromMs: toMs - downtimeMs, toMs }] : [],
      );
    return [...over, ...lost];
  }
}
