/**
 * Decides whether a check has passed under its fault. One that succeeds only after the fault has ended proves nothing
 * about that fault: with `kill leader --for 1s`, a cluster that cannot fail over elects a leader when the member is back.
 * Scenarios and the libraries compare the times here. All times are on the clock of the run. Pure.
 */

import { listed } from '../../../base/english.ts';
import { type Qualifier, qualifier } from '../../../base/qualifier.ts';
import { injectionOf } from '../../../faults/planning/check-command.ts';
import { kindOf } from '../../../faults/table.ts';
import { etcdCluster } from '../../../supervisor/config/clusters.ts';
import { clustersOf, withClusters } from '../../../supervisor/observe/cluster-progress.ts';
import { durationText } from '../../../supervisor/observe/event-text.ts';
import type { Observation } from '../../../supervisor/observe/model.ts';
import type { Span } from '../../result/result.ts';
import type { Topology } from '../../topology.ts';
import { isLost } from './outages.ts';
import type { FaultRecord } from './timeline.ts';

/** A check from its start until its success. */
export interface Success extends Span {
  /** What it is called in a sentence, such as `the wait for a new leader`. */
  readonly name: string;
  /** It runs the user's own code, which may be meant to outlast a fault. That has a code of its own. */
  readonly mayBeLong?: boolean;
}

/** A time without a leader, or without an acknowledged write, that has stayed within its limit. */
export interface Gap extends Span {
  readonly check: 'leaderless' | 'writeGap';
  /** The clusters that were measured. */
  readonly groups: readonly string[];
}

/** Some ordinary pause between two writes contains every heal. Only a longer part of a gap is due to a fault. */
const gapUnderFaultMinMs = 200;

/**
 * Returns a warning if the check began under a timed fault, and succeeded only after that fault had ended. So does a
 * check that was already waiting, as in `parallel`. The user's own code may be a workload that spans several faults.
 */
export function lateSuccess(
  { name, mayBeLong, fromMs, toMs }: Success,
  records: readonly FaultRecord[],
): Qualifier | null {
  const expired = records.find((record) => {
    const endMs = endOf(record);
    return (
      record.fault.healsMs !== null &&
      !isMeantToStop(record) &&
      (record.fromMs <= fromMs || mayBeLong !== true) &&
      fromMs < endMs &&
      endMs <= toMs
    );
  });
  if (expired === undefined) return null;

  const late = `${name} ${expired.fromMs <= fromMs ? 'began under' : 'overlapped'} \`${expired.fault.command}\`, but succeeded only after that fault had ended`;
  const advice = 'drop `for`, and heal the fault afterwards';
  return mayBeLong
    ? qualifier('outlasted-fault', `${late}: ${advice}, or accept outlasted-fault if it is meant to outlast the fault`)
    : qualifier('passed-after-fault', `${late}, so it proves nothing about the fault: ${advice}`);
}

/**
 * Returns a warning if the gap lasted until a heal although the faults had left a quorum. The limit then has measured
 * the length of the fault, and not the failover. The gap must cover at least half of the fault.
 */
export function gapEndedByHeal(gap: Gap, records: readonly FaultRecord[], topology: Topology): Qualifier | null {
  const lasting = records.filter(isLasting);
  const ended = lasting.find((record) => {
    const endMs = endOf(record);
    const underFaultMs = endMs - Math.max(gap.fromMs, record.fromMs);
    if (endMs > gap.toMs || underFaultMs < Math.max(gapUnderFaultMinMs, (endMs - record.fromMs) / 2)) return false;
    const others = lasting.filter((other) => other.fromMs < endMs && gap.fromMs < endOf(other));
    const faults = others.map(({ fault }) => fault);
    return !others.some(isMeantToStop) && !gap.groups.some((group) => isLost(group, topology, faults));
  });
  if (ended === undefined) return null;

  const missing = gap.check === 'leaderless' ? 'a leader' : 'an acknowledged write';
  return qualifier(
    'gap-ended-by-heal',
    `${gap.check}: the ${durationText(gap.toMs - gap.fromMs)} without ${missing} ended only after the heal of ` +
      `\`${ended.fault.command}\`, although a quorum was left: let the fault last longer than the limit`,
  );
}

/** Returns a warning if faults have hit members of etcd, but none of the first cluster, which the load uses. */
export function uncheckedCluster(records: readonly FaultRecord[], now: Observation): Qualifier | null {
  const hit = new Set(
    records.flatMap(({ fault }) => [...fault.targets, ...fault.links.flatMap(({ from, to }) => [from, to])]),
  );
  const [loaded = [], ...others] = clustersOf(withClusters(now, [etcdCluster]).processes).map((members) =>
    members.map(({ name }) => name),
  );
  const elsewhere = others.flat().filter((name) => hit.has(name));
  if (elsewhere.length === 0 || loaded.some((name) => hit.has(name))) return null;

  return qualifier(
    'unchecked-cluster',
    `the faults have hit ${listed(elsewhere, 'and')}, but the load checks only the cluster of ${listed(loaded, 'and')}: ` +
      'put the cluster under test first in the Procfile',
  );
}

/** A heal is announced when it is complete, so a timed fault ends when it is due. Infinity if the fault has no end yet. */
function endOf({ fault: { injectedMs, healsMs }, fromMs, heal }: FaultRecord): number {
  const dueMs = healsMs === null ? Number.POSITIVE_INFINITY : fromMs + healsMs - injectedMs;
  return Math.min(dueMs, heal?.atMs ?? Number.POSITIVE_INFINITY);
}

/** After a fault on all members or on the majority, a check can only be about the recovery. */
function isMeantToStop({ fault }: FaultRecord): boolean {
  return fault.share === 'all' || fault.share === 'majority';
}

/** False for a fault that is over when its command returns, such as `restart` or `elect`. */
export function isLasting({ fault }: FaultRecord): boolean {
  const injection = injectionOf(fault);
  return injection !== null && kindOf(injection).lasts === true;
}
