/**
 * Finds the members that may serve without a quorum. A declared cluster that is no Raft can be a primary with standbys,
 * or a cluster that needs a majority, such as ZooKeeper without terms. Only who leads tells the two apart. Pure.
 *
 * Example: db has the members a, b and c, and a leads.
 *
 *   events                        successor   reason
 *   kill a, kill c                none        nobody has taken over, as in ZooKeeper
 *   kill a, kill c, b leads       b           b has taken over without a majority
 *   kill b, kill c                none        a leads as before, and a synchronous primary blocks without a standby
 *   kill a, b leads, kill c       none        b led before the loss of c, and may block like that primary
 */
import { isSevered } from '../../../supervisor/observe/links.ts';
import type { FaultFacts, Observation, RunEvent } from '../../../supervisor/observe/model.ts';
import { declaredClusters, isRaft, type Participant } from '../../../supervisor/participant.ts';
import { type Fault, hits } from './timeline.ts';

type DatedFault = Fault & Pick<FaultFacts, 'injectedMs'>;

export interface Successor {
  readonly name: string;
  readonly cluster: string;
}

/** Returns the leaders that have taken over since the faults last took a member of their cluster away. */
export function successorsUnder(
  faults: readonly DatedFault[],
  participants: readonly Participant[],
  { clusters = [], events }: Pick<Observation, 'clusters' | 'events'>,
): readonly Successor[] {
  return [...clustersWithStandbys(participants)].flatMap(([cluster, members]) => {
    const leader = clusters.find(({ name }) => name === cluster)?.leader ?? null;
    const lastLossMs = Math.max(...lossesOf(members, faults).values());
    if (leader === null || !Number.isFinite(lastLossMs)) return [];
    return leader === leaderAt(cluster, lastLossMs, events) ? [] : { name: leader, cluster };
  });
}

/** Returns the other members of each cluster from which the faults have taken the leader, and no further member. */
export function standbysUnder(
  faults: readonly DatedFault[],
  participants: readonly Participant[],
  { events }: Pick<Observation, 'events'>,
): readonly string[] {
  return [...clustersWithStandbys(participants)].flatMap(([cluster, members]) => {
    const [loss, another] = lossesOf(members, faults);
    if (loss === undefined || another !== undefined) return [];
    const [lost, lostMs] = loss;
    const others = members.filter((name) => name !== lost);
    // A leader that is cut off only from a client goes on leading, so no standby takes over.
    const isGone = faults.some(
      (fault) =>
        hits(fault, lost) ||
        fault.links.some((link) => isSevered(link) && link.from === lost && others.includes(link.to)),
    );
    return isGone && lost === leaderAt(cluster, lostMs, events) ? others : [];
  });
}

/** Returns the names of the members, by cluster. */
function clustersWithStandbys(participants: readonly Participant[]): ReadonlyMap<string, readonly string[]> {
  return new Map(
    declaredClusters(participants).flatMap((cluster) => {
      const members = participants.filter((participant) => participant.cluster === cluster);
      const needsQuorum = isRaft(members) || members.some(({ declared }) => declared?.needsMajority);
      return needsQuorum ? [] : [[cluster, members.map(({ name }) => name)] as const];
    }),
  );
}

/** Returns when a fault first stopped or cut off each member that it has hit, in Unix time. */
function lossesOf(members: readonly string[], faults: readonly DatedFault[]): ReadonlyMap<string, number> {
  const stops = faults.filter(({ harm }) => harm === 'stops');
  return new Map(
    members.flatMap((name) => {
      const times = stops.flatMap(({ targets, injectedMs }) => (targets.includes(name) ? injectedMs : []));
      return times.length === 0 ? [] : [[name, Math.min(...times)] as const];
    }),
  );
}

/** Returns the last member that had become the leader by this Unix time. */
function leaderAt(cluster: string, atMs: number, events: readonly RunEvent[]): string | undefined {
  return events
    .filter((event) => event.type === 'leader-changed')
    .findLast((change) => change.cluster === cluster && change.atMs <= atMs)?.to;
}
