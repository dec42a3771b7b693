/**
 * Plans the trial that shows which writes a failover loses: the leader is cut off from the other members but not from its
 * clients, writes go on, and then the leader is killed. Without the cut, a standby on the same machine has every write
 * long before the kill. A primary that acknowledges nothing during the cut passes. A Raft has sequences for this. Pure.
 */
import { err, ok, type Result } from '../../../base/result.ts';
import { formatMs } from '../../../faults/model/words.ts';
import { canLead, declaredClusters, isEtcd, isRaft } from '../../../supervisor/participant.ts';
import { guaranteesProblem } from '../../history/workloads/history.ts';
import { replicationPattern, type Scenario } from '../../scenario/scenario.ts';
import { recovered, type WrittenStep } from '../../search/lab.ts';
import { failoverMsOf, type TestedCluster } from '../../tested-clusters.ts';
import type { Topology } from '../../topology.ts';
import { rolesIn } from './aims.ts';
import { type FaultChoice, partOf } from './choices.ts';
import { type ReplicationCut, type SingleFault, singleFault } from './move.ts';

/** A standby that has just started may not be eligible for promotion yet. */
const restMs = 5_000;
/** How long writes go on during the cut. Most clusters take longer to give up on a standby. */
const writingMs = 2_000;
/** The time that the trial takes before its kill. */
export const replicationCutMs = restMs + writingMs;

/** Whether the cluster is a primary with standbys, as far as its settings tell, and a workload writes to the stack. */
export function mayLoseWrites({ members }: TestedCluster, { load }: Scenario): boolean {
  return load.type === 'workload' && members.filter(canLead).length > 1 && !members.some(isEtcd) && !isRaft(members);
}

/** Returns the cut and the kill as `only` and `except` see them. Both must be allowed. */
export function replicationParts({ name }: TestedCluster, topology: Topology): readonly [FaultChoice, FaultChoice] {
  const [leader = 'leader', follower = 'follower'] = rolesIn(name, topology);
  const part = (words: string) => partOf([replicationPattern], words, leader, name);
  return [part(`partition --link ${leader}=${follower}`), part(`kill ${leader}`)];
}

/** The error is the reason for which the cluster cannot get the trial. */
export function replicationTrial(
  cluster: TestedCluster,
  topology: Topology,
  { explore, expect }: Scenario,
): Result<SingleFault, string> {
  const { name, members, hasPeerLinks } = cluster;
  if (!hasPeerLinks) return err('the links between its members bypass the relay');
  const standbys = members.filter(({ memberKind }) => memberKind !== 'learner').length - 1;
  if (standbys > 1 && declaredClusters(topology.participants).length > 1)
    return err('it has several standbys, and the step names requires a single declared cluster');

  const [cut, kill] = replicationParts(cluster, topology);
  const afterCut = standbys === 1 ? { names: null, cut: cut.words, kill: kill.words } : namedCut(standbys);
  const choice: FaultChoice = { ...kill, says: `${name}'s leader is killed`, timing: 'held' };
  return ok(singleFault(choice, 0, { afterCut, failoverMaxMs: explore.holdMs ?? failoverMsOf(expect, name) }));
}

/**
 * A leader that is cut off from most members does not count as `leader` any more, so the steps name the leader
 * beforehand.
 */
function namedCut(count: number): ReplicationCut {
  const standbys = Array.from({ length: count }, (_, at) => `standby-${at + 1}`);
  return {
    names: { 'old-leader': 'leader', ...Object.fromEntries(standbys.map((name) => [name, 'follower'])) },
    cut: `partition --link ${standbys.map((name) => `old-leader=${name}`).join(',')}`,
    kill: 'kill old-leader',
  };
}

/** The cut lasts until the failover, or the kernel would still deliver what the killed leader has sent. */
export function replicationSteps({ names, cut, kill }: ReplicationCut, failoverMaxMs: number): readonly WrittenStep[] {
  return [
    { wait: formatMs(restMs) },
    ...(names === null ? [] : [{ names }]),
    { fault: cut },
    { wait: formatMs(writingMs) },
    { fault: kill, for: formatMs(failoverMaxMs), until: 'failover' },
    { fault: 'heal --all' },
    recovered,
  ];
}

/** Says how a user accepts the writes that asynchronous replication loses. */
export function replicationHint({ load }: Scenario): string {
  const takesAllow =
    load.type === 'workload' &&
    guaranteesProblem(load.plan.workload, { ...load.plan.guarantees, allow: ['lost'] }) === null;
  const setting = takesAllow ? 'expect: { allow: [lost] }' : `explore: { except: [${replicationPattern}] }`;
  return `the leader has acknowledged writes that no standby had, as with asynchronous replication. Let commits wait for a standby or, if you accept the loss, say so: ${setting}`;
}
