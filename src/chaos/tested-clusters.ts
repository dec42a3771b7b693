/** Which clusters of a run are themselves under test, and what may be demanded of these clusters. Pure. */
import { err, ok, type Result } from '../base/result.ts';
import { etcdCluster } from '../supervisor/config/clusters.ts';
import {
  clusterNames,
  declaredClusters,
  electorateAmong,
  isRaft,
  isRemoteMember,
  type Participant,
  whyNoLinkFaults,
} from '../supervisor/participant.ts';
import { groupUses } from './etcd-uses.ts';
import type { Expectations, Scenario } from './scenario/scenario.ts';
import { peersIn, type Topology } from './topology.ts';

export interface TestedCluster {
  readonly name: string;
  readonly members: readonly Participant[];
  /** Whether an application calls the cluster. */
  readonly isCalled: boolean;
  /** Whether faults reach the links between the cluster's members. */
  readonly hasPeerLinks: boolean;
  /** Whether several of the cluster's members have a UDP socket. */
  readonly usesUdp: boolean;
}

/** Leaves time for several elections with a timeout of a few seconds. */
const failoverDefaultMs = 30_000;

/** Returns the declared clusters, and etcd if no application calls etcd. */
export function testedClusters(topology: Topology): readonly TestedCluster[] {
  const { participants, calls, tasks } = topology;
  return clusterNames(participants).flatMap((name) => {
    const members = peersIn(topology, name);
    const isMember = (process: string) => members.some((member) => member.name === process);
    const callers = calls.flatMap(({ caller, server }) => (isMember(server) && caller !== server ? caller : []));
    const isCalled = callers.some((caller) => !isMember(caller) && !tasks.includes(caller));
    if (name === etcdCluster && (isCalled || groupUses(topology).some(({ group }) => group !== name))) return [];
    // Bundled members apply link rules themselves, and generated members have the fabric.
    const hasPeerLinks = callers.some(isMember) || members.every(({ etcd }) => etcd?.isBundled || etcd?.isGenerated);
    const usesUdp = (topology.udpUsers ?? []).filter(isMember).length > 1;
    return { name, members, isCalled, hasPeerLinks, usesUdp };
  });
}

/** Returns the Rafts among the clusters that the word `leader` is about. */
export function mainRafts(participants: readonly Participant[]): readonly string[] {
  const declared = declaredClusters(participants);
  return (declared.length > 0 ? declared : [etcdCluster]).filter((name) =>
    isRaft(participants.filter(({ cluster }) => cluster === name)),
  );
}

/** Returns the members that the step `names` chooses from: the only cluster that the word `leader` is about. */
export function nameableCluster<P extends Participant>(participants: readonly P[]): Result<readonly P[], string> {
  const declared = declaredClusters(participants);
  if (declared.length > 1)
    return err(`this requires a single declared cluster, but the run has ${declared.join(', ')}`);
  const members = participants.filter(({ cluster }) => cluster === (declared[0] ?? etcdCluster));
  if (members.some(isRemoteMember)) return err('this requires members that run on this machine');
  return members.length > 0 ? ok(members) : err('this requires etcd or a declared cluster');
}

/** Returns the members of the Raft that a sequence steers. */
export function steerableRaft<P extends Participant>(participants: readonly P[]): Result<readonly P[], string> {
  const members = nameableCluster(participants);
  return !members.ok || isRaft(members.value)
    ? members
    : err('this requires a Raft, which is etcd or a declared cluster with three or more members that report terms');
}

/** Returns why a search cannot steer this Raft with links and pauses, or null. */
export function whyUnsteerable(cluster: TestedCluster, { participants }: Topology): string | null {
  const raft = steerableRaft(participants);
  if (!raft.ok) return raft.error;
  if (raft.value[0]?.cluster !== cluster.name) return 'only the declared cluster is steered';
  if (electorateAmong(cluster.members).unstarted > 0) return 'not all of its voters are started';
  const noLinkFaults = whyNoLinkFaults(cluster.members);
  if (noLinkFaults !== null) return noLinkFaults;
  return cluster.hasPeerLinks ? null : 'the links between its members bypass the relay';
}

/** Returns how long a search waits for a successor in this cluster. */
export function failoverMsOf({ failoverMs, leaderless }: Expectations, name: string): number {
  return failoverMs ?? leaderless.find(({ cluster }) => (cluster ?? name) === name)?.limitMs ?? failoverDefaultMs;
}

/** Whether the terms of the cluster's leaders are only inferred, which can steer a sequence but proves nothing. */
export function infersTerms(members: readonly Participant[]): boolean {
  return members.some(({ declared }) => declared?.infersTerms);
}

/** Returns a sentence for each declared cluster that gets less than a Raft with terms does. */
export function termGaps(topology: Topology): readonly string[] {
  return testedClusters(topology).flatMap(({ name, members }) => {
    if (name === etcdCluster || members.length < 3) return [];
    if (!isRaft(members))
      return `${name} does not count as a Raft, so it gets no election sequence and no storm, and neither its failover nor its terms are checked. If it is one, let its members report terms: set clusters.${name}.term, or add the group (?<term>\\d+) to a pattern`;
    return infersTerms(members)
      ? `the leader's log line of ${name} has no term, so oneLeader and monotonicTerms are not checked: print the term there, and add the group (?<term>\\d+) to the pattern leader`
      : [];
  });
}

/** Returns the limit for `expect.failover` that a search adds. Undefined if no Raft is under test. */
export function raftLimitMs(expect: Expectations, topology: Topology): number | undefined {
  const rafts = testedClusters(topology).filter(({ name }) => mainRafts(topology.participants).includes(name));
  return rafts.length === 0 ? undefined : Math.max(...rafts.map(({ name }) => failoverMsOf(expect, name)));
}

/** Whether a search is about a Raft, and no application calls any of the search's clusters. */
export function testsOnlyRaft({ actions }: Pick<Scenario, 'actions'>, topology: Topology): boolean {
  const clusters = testedClusters(topology);
  const hasApplication = actions.length > 0 || clusters.some(({ isCalled }) => isCalled);
  return !hasApplication && clusters.some(({ members }) => isRaft(members));
}
