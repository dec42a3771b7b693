/**
 * Reads from an observation who leads each cluster, and who has caught up. Faults, waits and the library all ask here. The timeline of
 * leaders comes from `leadership.ts`, which also has to judge reports that arrive late. Pure.
 */

import { type Electorate, electorate } from '../../base/algorithms/quorum.ts';
import { panicExitCode } from '../../base/go/panic.ts';
import { alarmAdvice } from '../../etcd/alarms.ts';
import { etcdCluster } from '../config/clusters.ts';
import { omittedAmong, type Participant } from '../participant.ts';
import { removedBy } from './absence.ts';
import { inTerm, rivalsText } from './event-text.ts';
import { LeaderBaselines } from './leader-baselines.ts';
import { isCut } from './links.ts';
import {
  type ClusterFacts,
  type FaultFacts,
  isEtcd,
  isMember,
  type Member,
  type Observation,
  type ProcessFacts,
  type RunEvent,
  takesPartInRaft,
  waitsForClients,
} from './model.ts';

/** A state of the clusters that commands, programs and scenarios can wait for. */
export type ClusterMilestone = 'leader' | 'new-leader' | 'caught-up';

/**
 * A restarted leader knows less than its followers until it commits an entry of its term. Most Rafts append such an
 * entry at once, but some wait for the next write.
 */
const leaderSettlesMs = 3_000;

/**
 * Returns a function that says why the clusters have not reached the milestone, or null once the clusters have. Use
 * each function for one wait: `caught-up` means what was committed when the function first saw a leader, because under
 * load there is always more. That leader's index must have been requested at `beganMs` or later, in the Unix time of
 * the observations. Only the members for which `mustCatchUp` is true have to follow the leader to that index.
 */
export function milestoneCheck(
  milestone: ClusterMilestone,
  beganMs = 0,
  mustCatchUp: (name: string, now: Observation) => boolean = () => true,
): (now: Observation) => string | null {
  let committed: Map<string, number> | null = null;
  const steady = new Map<string, { readonly position: string; readonly sinceMs: number }>();
  /** Returns the commit index of a declared cluster's leader, once the index has stopped growing. */
  const settledIndex = (members: readonly Member[], now: Observation) => {
    const leader = followedLeaderOf(members, now);
    if (leader === undefined || isEtcd(leader)) return null;
    const { term, raftIndex } = leader.member;
    const position = `${term} ${raftIndex}`;
    if (steady.get(leader.name)?.position !== position) steady.set(leader.name, { position, sinceMs: now.atMs });
    return now.atMs - (steady.get(leader.name)?.sinceMs ?? 0) >= leaderSettlesMs ? raftIndex : null;
  };
  return (now) => {
    const problem = milestone === 'new-leader' ? newLeaderProblem(now) : leaderProblem(now);
    if (problem !== null || milestone !== 'caught-up') return problem;
    const outdated = clustersOf(now.processes)
      .flatMap((members) => followedLeaderOf(members, now) ?? [])
      .find(({ member }) => (member.indexAskedMs ?? beganMs) < beganMs);
    if (committed === null && outdated !== undefined)
      return `${outdated.name} has not reported its commit index since the wait began`;
    committed ??= new Map(committedIndexes(now));
    // A restore begins a new log, and a member's index is from the old log until the member reports again.
    if (now.events.some(isRestore))
      for (const [name, index] of committedIndexes(now)) committed.set(name, Math.min(index, committed.get(name) ?? 0));
    for (const members of clustersOf(now.processes)) {
      const index = settledIndex(members, now) ?? Number.POSITIVE_INFINITY;
      for (const { name } of members) committed.set(name, Math.min(index, committed.get(name) ?? 0));
    }
    return behindProblem(now, new Map([...committed].filter(([name]) => mustCatchUp(name, now))));
  };
}

/** Returns null if each cluster has a leader. Otherwise returns what is wrong. */
export function leaderProblem(observation: Observation): string | null {
  const unled = clustersOf(observation.processes).find(
    (members) => followedLeaderOf(members, observation) === undefined && !followsOutsider(members),
  );
  if (unled === undefined) return null;
  const declared = declaredOf(unled, observation);
  if (declared === undefined) {
    const { voters, outside, quorum } = electorateOf(unled, observation.faults);
    const names = [...voters.map(({ name }) => name), ...(outside > 0 ? [`${outside} outside this run`] : [])].join(
      ', ',
    );
    return voters.length === 1 && outside === 0
      ? `there is no leader: ${names} has not elected itself`
      : `there is no leader: ${quorum} of the members ${names} must agree on one`;
  }
  const roles = unled.map((one) => `${one.name}: ${isAlive(one) ? roleText(one) : one.state}`);
  return `${declared.name} has no leader (${roles.join('; ')})`;
}

function roleText({ member: { role, clientError } }: Member): string {
  return role === 'leader' ? 'claims to, but is cut off or in an old term' : (role ?? clientError ?? 'no answer yet');
}

/**
 * Returns null if each cluster that the last fault has hit has a leader after its baseline. Otherwise returns what is
 * wrong. Without a fault, one new leader is enough, because the target of a user's own kill script is unknown.
 */
export function newLeaderProblem(observation: Observation): string | null {
  if (!hasHadFault(observation) && withNewLeader(observation).length > 0) return leaderProblem(observation);

  const problems = hitClusters(observation).map((hit) => leaderProblem(hit) ?? oldLeaderProblem(hit));
  return problems.find((problem) => problem !== null) ?? null;
}

/** Returns an observation of each cluster whose leader satisfies `new-leader`. */
export function withNewLeader(observation: Observation): readonly Observation[] {
  return hitClusters(observation).filter((hit) => (leaderProblem(hit) ?? oldLeaderProblem(hit)) === null);
}

/** `observation` has one cluster, which has a leader. */
function oldLeaderProblem(observation: Observation): string | null {
  const members = observation.processes.filter(isMember);
  const outsider = { name: 'a member outside this run', term: lastTermOf(members) };
  const [{ name, term } = outsider] = followedLeaders(observation);
  const problem = `${name} leads${inTerm(term)} as before`;

  const baselines = observation.leaderBaselines ?? new LeaderBaselines(observation.events).all;
  const baseline = baselines.find(({ cluster }) => members.some(({ member }) => member.clusterId === cluster));
  if (baseline === undefined) return hasHadFault(observation) ? null : problem;

  const isNew = term === null ? name !== baseline.name || baseline.wasReplaced : term > baseline.term;
  return isNew ? null : problem;
}

function hasHadFault({ events }: Observation): boolean {
  return events.some(({ type }) => type === 'fault-injected');
}

/**
 * Returns the observation with only these clusters. `etcd` stands for all etcds. Without names, the clusters are those
 * that the word `leader` is about: the declared clusters, or the etcds if there are none.
 */
export function withClusters(observation: Observation, names?: readonly string[]): Observation {
  const { processes, clusters = [] } = observation;
  const wanted = names ?? (clusters.length === 0 ? [etcdCluster] : clusters.map(({ name }) => name));
  const members = processes.filter(isMember).filter((one) => wanted.includes(clusterNameOf(one)));
  return withMembers(observation, members);
}

/**
 * Returns the observation as Raft sees it, in which a stopping etcd still runs. The other functions here do not count such a member,
 * because clients and the steps of scenarios cannot use it.
 */
export function withStoppingMembers(observation: Observation): Observation {
  const processes = observation.processes.map(
    (one): ProcessFacts => (takesPartInRaft(one) ? { ...one, state: 'running' } : one),
  );
  return { ...observation, processes };
}

/** Returns a sentence for each etcd whose stop waits for its clients. */
export function slowStopNotes({ processes }: Observation): readonly string[] {
  return processes
    .filter(waitsForClients)
    .map(
      ({ name }) =>
        `${name} is stopping, and waits for the open requests of its clients, such as watches (by default up to 7 s)`,
    );
}

/** Returns the name by which people mean the cluster of a member. */
export function clusterNameOf(one: Member): string {
  const { clusterId } = one.member;
  return isEtcd(one) ? etcdCluster : (clusterId ?? '');
}

/** Returns the observation with only these members, and the events of their clusters. */
export function withMembers(observation: Observation, members: readonly Member[]): Observation {
  const ids = members.map(({ member }) => member.clusterId);
  const events = observation.events.filter((event) => !('cluster' in event) || ids.includes(event.cluster));
  const clusters = (observation.clusters ?? []).filter(({ name }) => ids.includes(name));
  return { ...observation, processes: members, clusters, events };
}

/**
 * Returns an observation of each cluster that the last fault has hit, or of all clusters if the fault was not aimed at
 * any.
 */
function hitClusters(observation: Observation): readonly Observation[] {
  const { processes, events } = observation;
  const clusters = clustersOf(processes);
  if (clusters.length < 2) return [observation];
  const fault = events.findLast((event) => event.type === 'fault-injected');
  const targets = fault?.type === 'fault-injected' ? fault.fault.targets : [];
  const hit = clusters.filter((members) => members.some(({ name }) => targets.includes(name)));
  return (hit.length === 0 ? clusters : hit).map((members) => withMembers(observation, members));
}

/**
 * Returns the names of the leaders, at most one for each cluster, even if the leaders have lost their quorum. The
 * target `leader` means these members.
 */
export function leadersIn(observation: Observation): readonly string[] {
  return clustersOf(observation.processes).flatMap((members) => leaderOf(members, observation)?.name ?? []);
}

/** Returns the leaders that clients can rely on. */
export function followedLeaders(
  observation: Observation,
): readonly { readonly name: string; readonly term: number | null }[] {
  const leaders = clustersOf(observation.processes).flatMap((members) => followedLeaderOf(members, observation) ?? []);
  return leaders.map(({ name, member }) => ({ name, term: member.term }));
}

/** Whether no fault cuts the member off from the leader of its cluster, in either direction. */
export function reachesLeader(name: string, now: Observation): boolean {
  const members = clustersOf(now.processes).find((cluster) => cluster.some((member) => member.name === name)) ?? [];
  const leader = followedLeaderOf(members, now)?.name;
  return leader === undefined || !(isCut(now.faults, name, leader) || isCut(now.faults, leader, name));
}

/** Whether the event tells that a cluster is being restored from a snapshot. */
export function isRestore(event: RunEvent): boolean {
  return event.type === 'fault-injected' && event.fault.type === 'restore';
}

/** Returns the highest index that any member of its cluster knows to be committed, for each member by its name. */
export function committedIndexes({ processes }: Observation): ReadonlyMap<string, number> {
  return new Map(
    clustersOf(processes).flatMap((members) => {
      const index = members.reduce((most, { member }) => Math.max(most, member.raftIndex ?? 0), 0);
      return members.map(({ name }) => [name, index] as const);
    }),
  );
}

/**
 * Returns which running member has not applied everything up to its index in `committed`, or null if none is behind. Members
 * without an index there do not count. In a declared cluster, each running member must have a role, only one may claim to lead, and with the setting `commit` each must have committed that index.
 */
export function behindProblem(now: Observation, committed: ReadonlyMap<string, number>): string | null {
  const removed = removedBy(now.faults);
  for (const members of clustersOf(now.processes)) {
    const running = members.filter(
      (one) => committed.has(one.name) && isAlive(one) && (isEtcd(one) || !removed.includes(one.name)),
    );
    for (const one of running.filter(isEtcd)) {
      const [applied, index] = [one.member.appliedIndex ?? 0, committed.get(one.name) ?? 0];
      if (applied < index) return `${one.name} has applied ${applied} of ${index} entries`;
    }
    if (running.some(isEtcd)) continue;
    const silent = running.find(({ member }) => member.role === null);
    if (silent !== undefined) return `${silent.name} has no role: ${roleText(silent)}`;
    const claimants = running.filter(({ member }) => member.role === 'leader');
    if (claimants.length > 1) return rivalsText(claimants.map(({ name }) => name));
    for (const { name, member } of running.filter(({ member }) => member.hasCommit)) {
      const index = committed.get(name) ?? 0;
      if (member.raftIndex === null) return `${name} reports no commit index: ${member.clientError}`;
      if (member.raftIndex < index) return `${name} has committed ${member.raftIndex} of ${index} entries`;
    }
  }
  return null;
}

/**
 * Groups the members by cluster, the etcds first. If the etcds form only one cluster, etcds that have never reported a
 * cluster id count as part of that cluster. A run without members has one empty cluster, which never has a leader.
 */
export function clustersOf(processes: readonly ProcessFacts[]): readonly (readonly Member[])[] {
  const members = processes.filter(isMember);
  const etcds = byId(members.filter(isEtcd));
  const declared = byId(members.filter((one) => !isEtcd(one)));
  const all = [...(etcds.length < 2 ? [members.filter(isEtcd)] : etcds), ...declared];
  return members.length === 0 ? all : all.filter((cluster) => cluster.length > 0);
}

function byId(members: readonly Member[]): readonly (readonly Member[])[] {
  const ids = new Set(members.flatMap(({ member }) => member.clusterId ?? []));
  return [...ids].map((id) => members.filter(({ member }) => member.clusterId === id));
}

/** Returns the names of the members that are alone in their cluster. */
export function soleMembers({ processes, faults }: Observation): readonly string[] {
  return clustersOf(processes)
    .filter((members) => members.length === 1 && electorateOf(members, faults).outside === 0)
    .flatMap((members) => members.map(({ name }) => name));
}

/** Returns what is known about the cluster of these members, if the cluster is declared. */
export function declaredOf(
  [first]: readonly Member[],
  { clusters }: Pick<Observation, 'clusters'>,
): ClusterFacts | undefined {
  return clusters?.find(({ name }) => name === first?.member.clusterId);
}

/** Returns a cluster's alarms as its most advanced running member reports them, because an isolated member misses changes. */
export function alarmsOf(members: readonly Member[]): readonly string[] | undefined {
  const reporting = members.filter((one) => isAlive(one) && one.member.alarms !== undefined);
  return reporting.sort((a, b) => (b.member.appliedIndex ?? 0) - (a.member.appliedIndex ?? 0))[0]?.member.alarms;
}

/**
 * Returns a sentence for each cluster that has an alarm. The sentence names the members if the run has several
 * clusters.
 */
export function alarmWarnings({ processes }: Observation): readonly string[] {
  const clusters = clustersOf(processes);
  return clusters.flatMap((members) => {
    const alarms = alarmsOf(members) ?? [];
    const prefix = clusters.length > 1 ? `${members.map(({ name }) => name).join(', ')}: ` : '';
    return alarms.length === 0 ? [] : prefix + alarmAdvice(alarms);
  });
}

/**
 * Returns who votes in a cluster, by the membership that its most advanced member has applied. Until a member reports
 * the membership, all members vote except learners and the members that a fault has removed.
 */
export function electorateOf(members: readonly Member[], faults: readonly FaultFacts[]): Electorate<Member> {
  const rankOf = (one: Member) => (isAlive(one) ? (one.member.appliedIndex ?? 0) : -1);
  const [informed] = members.filter(({ member }) => member.voters?.length).sort((a, b) => rankOf(b) - rankOf(a));
  const ids = informed?.member.voters ?? [];
  const removed = removedBy(faults);
  const likely = members.filter(({ name, member }) => member.role !== 'learner' && !removed.includes(name));
  if (ids.length === 0) return electorate(likely, 0);
  const listed = members.filter(({ member }) => ids.includes(member.memberId ?? ''));
  // A member that has not reported its id yet is probably one of the other voters.
  const unidentified = likely.filter(({ member }) => member.memberId === null).slice(0, ids.length - listed.length);
  const voters = members.filter((one) => listed.includes(one) || unidentified.includes(one));
  const outside = ids.length - voters.length;
  const isOutside = (id: string) => !listed.some(({ member }) => member.memberId === id);
  const unstarted = informed?.member.unstartedVoters?.filter(isOutside).length ?? 0;
  return electorate(voters, outside, Math.max(0, unstarted - unidentified.length));
}

/**
 * Returns the names of the etcds that have exited by themselves, and that their cluster no longer lists. A removed
 * member exits with 0, but a real etcd may panic instead (etcd#21966).
 */
export function removedMembers({ processes }: Observation): readonly string[] {
  return clustersOf(processes.filter(isEtcd)).flatMap((members) => {
    const { voters } = electorateOf(members, []);
    const hasLeft = ({ exit, member }: Member) =>
      exit?.code === 0 || (exit?.code === panicExitCode && member.memberId !== null);
    const isRemoved = (one: Member) =>
      one.state === 'stopped' && hasLeft(one) && one.member.role !== 'learner' && !voters.includes(one);
    return members.filter(isRemoved).map(({ name }) => name);
  });
}

/** Returns the participants, of which members have their `vote` if the processes and the voters of their cluster differ. */
export function withVotes<T extends Participant>(participants: readonly T[], observation: Observation): readonly T[] {
  const votes = new Map(
    clustersOf(observation.processes.filter(isEtcd)).flatMap((members) => {
      const { voters, outside: listed, unstarted: neverRun } = electorateOf(members, observation.faults);
      const omitted = omittedAmong(participants.filter(({ name }) => members.some((one) => one.name === name))).length;
      if (listed + omitted === 0 && voters.length === members.length) return [];
      const outside = members.some(({ member }) => member.voters?.length) ? listed : omitted;
      // A member that the run leaves out may have started in an earlier run.
      const unstarted = Math.max(neverRun, Math.min(outside, omitted));
      return members.map((one) => [one.name, { hasVote: voters.includes(one), outside, unstarted }] as const);
    }),
  );
  // A declared cluster does not report its voters. With `--ask`, nobody knows whether the member is removed.
  const removed = observation.faults.flatMap(({ type, injection = {}, targets, effectiveMs }) =>
    type === 'remove' && effectiveMs !== null && !('ask' in injection && injection.ask) ? targets : [],
  );
  for (const { name, cluster } of participants.filter((one) => one.declared && removed.includes(one.name))) {
    const omitted = omittedAmong(participants.filter((one) => one.cluster === cluster)).length;
    votes.set(name, { hasVote: false, outside: omitted, unstarted: omitted });
  }
  return participants.map((one) => {
    const vote = votes.get(one.name);
    return vote === undefined ? one : { ...one, vote };
  });
}

/** Whether a running member follows a leader that is not a member of the run, and no member is in a later term. */
export function followsOutsider(members: readonly Member[]): boolean {
  const ids = members.map(({ member }) => member.memberId);
  const lastTerm = lastTermOf(members);
  const follows = (one: Member) => {
    const { leader, term, voters = [] } = one.member;
    const isOutsider = leader !== null && leader !== '0' && !ids.includes(leader);
    return (
      isAlive(one) &&
      isEtcd(one) &&
      isOutsider &&
      (term ?? 0) === lastTerm &&
      (voters.length === 0 || voters.includes(leader))
    );
  };
  return !ids.includes(null) && members.some(follows);
}

function lastTermOf(members: readonly Member[]): number {
  return Math.max(0, ...members.filter(isAlive).map(({ member }) => member.term ?? 0));
}

/**
 * Returns the member that leads a cluster now. Among etcds, the leader is the member that claims the lead in the
 * highest term, because a leader that is cut off goes on claiming the lead. A paused member claims nothing.
 */
function leaderOf(members: readonly Member[], observation: Observation): Member | undefined {
  const declared = declaredOf(members, observation);
  if (declared !== undefined) return members.find(({ name }) => name === declared.leader);
  const claimants = members.filter(({ state, member }) => member.role === 'leader' && state !== 'paused');
  return claimants.sort((a, b) => (b.member.term ?? 0) - (a.member.term ?? 0))[0];
}

/** Returns a leader that clients can rely on: the leader runs, and among etcds has a quorum of followers. */
function followedLeaderOf(members: readonly Member[], observation: Observation): Member | undefined {
  const leader = leaderOf(members, observation);
  if (leader === undefined || !isAlive(leader)) return undefined;
  if (!isEtcd(leader)) return leader;
  const { voters, needed } = electorateOf(members, observation.faults);
  // Voters outside the run cannot be asked, but a leader steps down without their support.
  return voters.includes(leader) && followers(leader, voters) >= needed ? leader : undefined;
}

function followers({ member: leader }: Member, voters: readonly Member[]): number {
  return voters.filter(
    (one) => isAlive(one) && one.member.leader === leader.memberId && one.member.term === leader.term,
  ).length;
}

function isAlive({ state }: ProcessFacts): boolean {
  return state === 'running';
}
