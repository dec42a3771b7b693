/** Says what the trials of etcd's clients could not test, and what they have tolerated. Pure. */

import { type Qualifier, qualifier, qualifiersOf } from '../../../base/notices/qualifier.ts';
import { formatMs } from '../../../faults/model/words.ts';
import { durationText } from '../../../supervisor/observe/event-text.ts';
import { type GroupUse, groupUses, mayHoldLease, watchEventsCount } from '../../etcd-uses.ts';
import type { ScenarioResult } from '../../result/result.ts';
import { longOutageMs } from '../../runner/probes/fairness.ts';
import { comebackMs } from '../../runner/probes/probe-tally.ts';
import type { Scenario } from '../../scenario/scenario.ts';
import type { Topology } from '../../topology.ts';
import type { FaultEntry } from './batches.ts';
import { expiryDelayMs, leaseOutageMs, ttlLimits } from './etcd-trials.ts';
import { faultsIn } from './move.ts';
import { trialWords } from './trial.ts';

export function etcdQualifiers(
  scenario: Scenario,
  topology: Topology,
  entries: readonly FaultEntry[],
): readonly Qualifier[] {
  const uses = groupUses(topology);
  const caveats = qualifiersOf('unchecked-etcd-use', [
    ...uses.filter(mayHoldLease).flatMap((use) => ttlCaveat(use, scenario.explore.holdMs) ?? []),
    ...entries
      .filter(hadNoEvent)
      .map(
        ({ trial }) =>
          `no watched key changed during "${trialWords(trial)}", so a missed event goes unnoticed: add a probe with put`,
      ),
  ]);
  return [...compactionBlockers(scenario, entries), ...caveats];
}

/** Without a write during the cut, a compaction removes no revision that a watch needs. */
function compactionBlockers({ load }: Scenario, entries: readonly FaultEntry[]): readonly Qualifier[] {
  const lacksKey = entries.some(({ trial }) =>
    faultsIn(trial).some(({ meanwhile }) => meanwhile?.compacts && meanwhile.key === null),
  );
  if (!lacksKey || load.type === 'plan') return [];
  const text =
    'no watch was tested against a compaction, because the application reads or watches all keys, so the search wrote none: if it tolerates foreign keys, use the default load; otherwise add compact to explore.except';
  return [qualifier('not-covered', text)];
}

function ttlCaveat({ group, ttls, unreadable }: GroupUse, holdMs: number | null): string | null {
  const ttl = unreadable === undefined ? ttls.at(-1) : undefined;
  if (ttl === undefined) {
    const outage = formatMs(holdMs ?? leaseOutageMs(1_000 * ttlLimits.assumed));
    return `the TTL of ${group}'s leases is unknown, and a lease may outlast the outages of ${outage}: set explore.hold to 30s more than the TTL`;
  }
  if (holdMs === null ? ttl <= ttlLimits.longest : 1_000 * ttl + expiryDelayMs <= holdMs) return null;
  return `the TTL of ${group}'s lease, ${ttl} s, is too long to try: shorten it, or set explore: { hold: ${leaseOutageMs(1_000 * ttl) / 1_000}s }`;
}

/** A probe that allows less time than it takes for a lease to expire. */
interface ShortLimit {
  readonly probe: string;
  readonly limitMs: number;
  /** The entry that holds the lease. */
  readonly group: string;
  readonly ttlMs: number;
}

export function shortLimits({ probes }: Scenario, topology: Topology): readonly ShortLimit[] {
  return groupUses(topology).flatMap(({ group, ttls }) => {
    const ttlMs = 1_000 * (ttls.at(-1) ?? 0);
    return probes.flatMap((probe) => {
      const limitMs = probe.type === 'polled' ? probe.limits.outageMs : null;
      return limitMs !== null && limitMs <= ttlMs ? { probe: probe.name, limitMs, group, ttlMs } : [];
    });
  });
}

export function shortLimitText({ probe, limitMs, group, ttlMs }: ShortLimit): string {
  const enough = formatMs(ttlMs + expiryDelayMs + limitMs);
  return `${probe} allows an outage of ${durationText(limitMs)}, but ${group}'s lease has a TTL of ${durationText(ttlMs)}. If a failover waits for that lease, it cannot be in time: shorten the TTL, or set outage: ${enough}`;
}

function hadNoEvent({ trial, outcome, checks }: FaultEntry): boolean {
  return (
    outcome === 'passed' &&
    faultsIn(trial).some(({ meanwhile, before }) => meanwhile !== undefined || before?.compacts) &&
    checks.some(({ coverage }) => coverage.some(({ what, seen }) => what === watchEventsCount && seen === 0))
  );
}

/** Returns a caveat for each probe, by name, that has passed only with the time for a client's back-off. */
export function slowReconnects({ probes }: Scenario, result: ScenarioResult): ReadonlyMap<string, string> {
  const caveats = new Map<string, string>();
  const fault = result.faults?.toSorted((a, b) => b.toMs - a.toMs)[0];
  if (result.outcome !== 'passed' || !result.topology?.etcdUses?.length || fault === undefined) return caveats;
  const outageMs = fault.toMs - fault.fromMs;
  for (const { name, limits } of probes.filter((probe) => probe.type === 'polled')) {
    const lateMs = (result.probes?.find((probe) => probe.name === name)?.bad.at(-1)?.toMs ?? 0) - fault.toMs;
    if (outageMs >= longOutageMs && lateMs > (limits.outageMs ?? comebackMs))
      caveats.set(
        name,
        `slow reconnect: ${name} was back ${durationText(lateMs)} after an outage of ${durationText(outageMs)}. That is not a failure: to be back sooner, limit the client's back-off`,
      );
  }
  return caveats;
}
