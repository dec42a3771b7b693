/**
 * Decides whether a check has passed under its fault. A check that succeeds only after the fault has ended proves nothing
 * about that fault: with `kill leader --for 1s`, a cluster that cannot fail over elects a leader when the member is back.
 * `check-timing.ts` has the rule of each check. All times are on the clock of the run. Pure.
 */

import { asHint, type Qualifier, qualifier } from '../../../base/notices/qualifier.ts';
import { listed } from '../../../base/text/english.ts';
import { endsOf } from '../../../faults/model/link-resolver.ts';
import { injectionOf } from '../../../faults/planning/check-command.ts';
import { kindOf } from '../../../faults/table.ts';
import { etcdCluster } from '../../../supervisor/config/clusters.ts';
import { clusterNameOf, clustersOf, soleMembers, withClusters } from '../../../supervisor/observe/cluster-progress.ts';
import { durationText } from '../../../supervisor/observe/event-text.ts';
import type { Observation } from '../../../supervisor/observe/model.ts';
import type { Span } from '../../result/result.ts';
import type { Topology } from '../../topology.ts';
import { type CheckName, type CheckWith, missingIn, timingOf } from './check-timing.ts';
import { isLost } from './outages.ts';
import type { FaultRecord } from './timeline.ts';

/** A check from its start until its success. */
export interface Success extends Span {
  readonly check: CheckName;
  /** The members that the check is about, if the check names any. */
  readonly members?: readonly string[] | undefined;
  /** Whether it is the `expect` of a step that is no fault. */
  readonly isLaterExpect?: boolean;
}

/** A time without a leader, an acknowledged write or a good response, which has stayed within its limit. */
export interface Gap extends Span {
  readonly check: CheckWith<'gap'>;
  /** Present if a request has failed: when the last good request before the gap began. */
  readonly lastGoodMs?: number;
  /** A heal that is announced this long after the gap has still ended the gap. The default is 0. */
  readonly slackMs?: number;
  /** Whether the check has sent no request during the gap. */
  readonly isInterval?: boolean;
}

/** Whether a correct system would have ended the gap before the heal of `healed`. `faults` were active during the gap. */
export type GapJudge = (healed: FaultRecord['fault'], faults: readonly FaultRecord['fault'][]) => boolean;

/** Some ordinary pause between two writes contains every heal. Only a longer part of a gap is due to a fault. */
const gapUnderFaultMinMs = 200;

/**
 * Returns a warning if the check has the rule `success`, began under a timed fault, and succeeded only after that fault
 * had ended. A check that was already waiting gets the warning too, as in `parallel`, unless the check runs the user's
 * own code: that code may be a workload that spans several faults. A check that may mean "has recovered" gets a hint,
 * unless the faults have left no quorum.
 */
export function lateSuccess(
  { check, members = [], isLaterExpect = false, fromMs, toMs }: Success,
  records: readonly FaultRecord[],
  now: Observation,
  topology: () => Topology,
): Qualifier | null {
  const timing = timingOf(check);
  if (timing.rule !== 'success') return null;
  const { name, mayBeLong, sparesNamedMember } = timing;

  // A cluster of one member cannot fail over, so a check under a fault on that member is about the recovery.
  const sole = soleMembers(now);
  if (check === 'wait leader' && sole.length === clustersOf(now.processes).length) return null;
  const spared = [...sole, ...(sparesNamedMember ? members : [])];
  const expired = records.find((record) => {
    const { healsMs, targets, staysInEffect } = record.fault;
    if (healsMs === null || staysInEffect || isMeantToStop(record)) return false;
    if (targets.some((target) => spared.includes(target))) return false;
    const endMs = endOf(record);
    return (record.fromMs <= fromMs || !mayBeLong) && fromMs < endMs && endMs <= toMs;
  });
  if (expired === undefined) return null;

  const late = `${name} ${expired.fromMs <= fromMs ? 'began under' : 'overlapped'} \`${expired.fault.command}\`, but succeeded only after that fault had ended`;
  const advice = 'drop `for`, and heal the fault afterwards';
  if (mayBeLong) return qualifier('outlasted-fault', `${late}: ${advice}, unless it is meant to outlast the fault`);
  const item = qualifier('passed-after-fault', `${late}, so it proves nothing about the fault: ${advice}`);
  if (!isLaterExpect && check !== 'wait leader' && check !== 'step etcdctl') return item;
  const active = records.filter((one) => isLasting(one) && one.fromMs < endOf(expired) && fromMs < endOf(one));
  const faults = active.map(({ fault }) => fault);
  const hit = clustersOf(now.processes)
    .flat()
    .filter(({ name }) => touchedBy(expired.fault).includes(name));
  return hit.some((member) => isLost(clusterNameOf(member), topology(), faults)) ? item : asHint(item);
}

export function touchedBy({ targets, links }: FaultRecord['fault']): readonly string[] {
  return [...targets, ...endsOf(links)];
}

/**
 * Returns a clause for the check's line if the gap lasted until a heal, although a correct system would have ended the gap
 * under the fault. The limit then has measured the length of the fault, and not the failover.
 */
export function gapEndedByHeal(gap: Gap, records: readonly FaultRecord[], isAvoidable: GapJudge): string | null {
  const lasting = records.filter(isLasting);
  const ended = lasting.find((record) => {
    if (!lastsUntilHeal(gap, record)) return false;
    const during = lasting.filter((other) => other.fromMs < endOf(record) && gap.fromMs < endOf(other));
    const faults = during.map(({ fault }) => fault);
    return !during.some(isMeantToStop) && isAvoidable(record.fault, faults);
  });
  if (ended === undefined) return null;

  return `no failover was tested: the ${durationText(gap.toMs - gap.fromMs)} without ${missingIn(gap.check)} ended only after the heal of \`${ended.fault.command}\``;
}

/** Appends the first clause of `gapEndedByHeal`, if any, to the line of a check. */
export function withClause(detail: string, clauses: readonly (string | null)[]): string {
  const clause = clauses.find((one) => one !== null);
  return clause === undefined ? detail : `${detail}; ${clause}`;
}

/** Returns the judge of a gap in these clusters: a cluster with a quorum must elect a leader, and accept writes. */
export function whileQuorumIsLeft(groups: readonly string[], topology: Topology): GapJudge {
  return (_healed, faults) => !groups.some((group) => isLost(group, topology, faults));
}

/**
 * Whether the fault has caused the gap, and the gap has lasted until the end of the fault. A gap without a failed request
 * must cover half of the fault. After a failed request, a shorter gap counts: a member that is killed and healed at once
 * is back only later, so the first failure may even follow the heal. A gap without any request must cover the whole fault.
 */
function lastsUntilHeal({ fromMs, toMs, lastGoodMs, slackMs = 0, isInterval }: Gap, record: FaultRecord): boolean {
  const endMs = endOf(record);
  if (endMs > toMs + slackMs || toMs <= record.fromMs) return false;
  if (isInterval) return fromMs <= record.fromMs;

  const underFaultMs = endMs - Math.max(fromMs, record.fromMs);
  if (lastGoodMs === undefined) return underFaultMs >= Math.max(gapUnderFaultMinMs, (endMs - record.fromMs) / 2);
  const { injectedMs, effectiveMs } = record.fault;
  const wasGoodUnderFault = lastGoodMs > record.fromMs + (effectiveMs ?? injectedMs) - injectedMs;
  return underFaultMs >= gapUnderFaultMinMs || !wasGoodUnderFault;
}

/** Returns a warning if faults have hit members of etcd, but no member of the first cluster, which the load uses. */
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
export function isMeantToStop({ fault }: FaultRecord): boolean {
  return fault.share === 'all' || fault.share === 'majority';
}

/** False for a fault that is over when its command returns, such as `restart` or `elect`. */
export function isLasting({ fault }: FaultRecord): boolean {
  const injection = injectionOf(fault);
  return injection !== null && kindOf(injection).lasts === true;
}
