/** Tells how far the clusters of a run have come: whether a quorum follows a living leader, and who has caught up. Pure. */
import type { FaultFacts, MemberFacts, Observation, ProcessFacts, RunEvent } from './model.ts';

export type Etcd = ProcessFacts & { readonly member: MemberFacts };

/** A state of the clusters that commands, programs and scenarios can wait for. */
export type ClusterMilestone = 'leader' | 'new-leader' | 'caught-up';

/**
 * Returns a function that says why the clusters have not reached the milestone, or null once they have. Use each function for one wait:
 * `caught-up` means what was committed when it first saw a leader, because under load there is always more.
 */
export function milestoneCheck(milestone: ClusterMilestone): (now: Observation) => string | null {
  let committed: ReadonlyMap<string, number> | null = null;
  return (now) => {
    const problem = milestone === 'new-leader' ? newLeaderProblem(now) : leaderProblem(now);
    if (problem !== null || milestone !== 'caught-up') return problem;
    committed ??= committedIndexes(now);
    return behindProblem(now, committed);
  };
}

/** Returns null if a quorum of each cluster follows a leader, in a term above `afterTerm`. Otherwise returns what is wrong. */
export function leaderProblem({ processes, faults }: Observation, afterTerm = 0): string | null {
  for (const members of clustersOf(processes)) {
    const voters = votersOf(members, faults);
    const leader = leaderOf(voters);
    if (leader === undefined) {
      const names = voters.map(({ name }) => name).join(', ');
      return voters.length === 1
        ? `there is no leader: ${names} has not elected itself`
        : `there is no leader: ${quorumOf(voters)} of the members ${names} must agree on one`;
    }
    if ((leader.member.term ?? 0) <= afterTerm) return `${leader.name} leads in term ${leader.member.term} as before`;
  }
  return null;
}

/** Returns null if each cluster that the last fault has hit follows a leader that was elected after it. Otherwise returns what is wrong. */
export function newLeaderProblem(observation: Observation): string | null {
  const problems = hitClusters(observation).map((hit) => leaderProblem(hit, termAtLastFault(hit)));
  return problems.find((problem) => problem !== null) ?? null;
}

/** Returns an observation of each cluster that the last fault has hit, or of all if it was not aimed at any. */
export function hitClusters(observation: Observation): readonly Observation[] {
  const { processes, events } = observation;
  const clusters = clustersOf(processes);
  if (clusters.length < 2) return [observation];
  const fault = events.findLast((event) => event.type === 'fault-injected');
  const targets = fault?.type === 'fault-injected' ? fault.fault.targets : [];
  const hit = clusters.filter((members) => members.some(({ name }) => targets.includes(name)));
  return (hit.length === 0 ? clusters : hit).map((members) => {
    const id = members[0]?.member.clusterId;
    const own = events.filter((event) => !('cluster' in event) || event.cluster === id);
    return { ...observation, processes: members, events: own };
  });
}

/** Returns the leaders that a quorum follows, at most one for each cluster. */
export function followedLeaders({
  processes,
  faults,
}: Observation): readonly { readonly name: string; readonly term: number }[] {
  const leaders = clustersOf(processes).flatMap((members) => leaderOf(votersOf(members, faults)) ?? []);
  return leaders.map(({ name, member }) => ({ name, term: member.term ?? 0 }));
}

/** Returns the newest term that had a leader when the last fault began, or 0 without a fault. */
export function termAtLastFault({ events }: Observation): number {
  const at = events.findLastIndex(({ type }) => type === 'fault-injected');
  const injected = events[at];
  if (injected?.type !== 'fault-injected') return 0;
  const { injectedMs, targets } = injected.fault;
  // A fault is reported when it is complete. If that takes long, somebody else may lead by then in place of the member that it has killed.
  const isEffect = ({ from, atMs }: { readonly from: string | null; readonly atMs: number }) =>
    from !== null && targets.includes(from) && atMs > injectedMs;
  const recent = events.slice(Math.max(0, at - eventsLookedAt), at + 1);
  // A restore makes the terms begin anew.
  const before = recent.slice(recent.findLastIndex(isRestore) + 1);
  return Math.max(0, ...before.map((event) => (event.type === 'leader-changed' && !isEffect(event) ? event.term : 0)));
}

/** Whether the event tells that a cluster is being restored from a snapshot. */
export function isRestore(event: RunEvent): boolean {
  return event.type === 'fault-injected' && event.fault.type === 'restore';
}

/** How many events before the fault are searched. The last ones have the newest term, because terms only grow. */
const eventsLookedAt = 1_000;

/** Returns the highest index that any member of its cluster knows to be committed, for each etcd by its name. */
export function committedIndexes({ processes }: Observation): ReadonlyMap<string, number> {
  return new Map(
    clustersOf(processes).flatMap((members) => {
      const index = members.reduce((most, { member }) => Math.max(most, member.raftIndex ?? 0), 0);
      return members.map(({ name }) => [name, index] as const);
    }),
  );
}

/** Returns which running member has not applied everything up to its index in `committed`, or null if none is behind. */
export function behindProblem({ processes }: Observation, committed: ReadonlyMap<string, number>): string | null {
  for (const one of processes.filter(isEtcd).filter(isAlive)) {
    const [applied, index] = [one.member.appliedIndex ?? 0, committed.get(one.name) ?? 0];
    if (applied < index) return `${one.name} has applied ${applied} of ${index} entries`;
  }
  return null;
}

/** Groups the etcds by cluster. If there is only one cluster, members that have never named theirs count as part of it. */
export function clustersOf(processes: readonly ProcessFacts[]): readonly (readonly Etcd[])[] {
  const etcds = processes.filter(isEtcd);
  const ids = [...new Set(etcds.map(({ member }) => member.clusterId).filter((id) => id !== null))];
  return ids.length < 2 ? [etcds] : ids.map((id) => etcds.filter(({ member }) => member.clusterId === id));
}

/** Returns the members of a cluster that have a vote. Learners have none, nor have members that a fault has removed. */
export function votersOf(members: readonly Etcd[], faults: readonly FaultFacts[]): readonly Etcd[] {
  const removed = faults.flatMap(({ type, targets }) => (type === 'remove' ? targets : []));
  return members.filter(({ name, member }) => member.role !== 'learner' && !removed.includes(name));
}

function leaderOf(voters: readonly Etcd[]): Etcd | undefined {
  return voters.find(
    (one) => one.member.role === 'leader' && isAlive(one) && followers(one, voters) >= quorumOf(voters),
  );
}

export function quorumOf(voters: readonly Etcd[]): number {
  return Math.floor(voters.length / 2) + 1;
}

function followers({ member: leader }: Etcd, voters: readonly Etcd[]): number {
  return voters.filter(
    (one) => isAlive(one) && one.member.leader === leader.memberId && one.member.term === leader.term,
  ).length;
}

function isEtcd(process: ProcessFacts): process is Etcd {
  return process.member !== null;
}

function isAlive({ state }: ProcessFacts): boolean {
  return state === 'running';
}
