/** Chooses the processes and links that are worth a fault, from what a run has used. Pure. */

import type { LiveParticipant } from '../../../faults/model/live-state.ts';
import { healthyRun } from '../../../faults/planning/dry-run.ts';
import { groupOf, isEtcd, isInCluster, type Participant } from '../../../supervisor/participant.ts';
import { calledBy, groupsOf, peersIn, type Topology } from '../../topology.ts';

/** A process, as a fault names it and as people do. */
export interface Named {
  readonly target: string;
  readonly says: string;
}

export interface ProcessAim extends Named {
  readonly group: string;
  readonly isMember: boolean;
  /** The groups that it calls, and its own cluster. */
  readonly neighbours: readonly string[];
  /** It is the first choice in its group. Unlikely faults are tried only there. */
  readonly isMain: boolean;
}

export interface LinkAim {
  readonly caller: Named & { readonly group: string };
  /** The targets at the other end, all of one group. */
  readonly servers: readonly string[];
  readonly says: string;
  readonly group: string;
  readonly isMain: boolean;
}

/** Members are named by their roles, because another one leads in the next run. */
export function processAims(topology: Topology): readonly ProcessAim[] {
  const running = runningIn(topology);
  return groupsOf(running).flatMap((group) => {
    const peers = running.filter((other) => groupOf(other) === group);
    const users = running.filter((other) => groupOf(other) !== group);
    const isMember = peers.some(isInCluster);
    const hasRoles = isMember && peers.length > 1;
    const used = users.flatMap((user) => usedBy(user, group, topology));
    const named = hasRoles ? [...used, ...rolesOf(group, topology)] : peers.map(byName);
    const called = peers.flatMap(({ name }) => calledBy(topology, name));
    const neighbours = groupsOf([...called, ...(hasRoles ? peers : [])]);
    const distinct = new Map(named.map((aim) => [aim.target, aim]));
    return [...distinct.values()].map((aim, at) => ({ ...aim, group, isMember, neighbours, isMain: at === 0 }));
  });
}

/** Returns the links of each process to the servers that it uses, and to their whole group. */
export function linkAims(topology: Topology): readonly LinkAim[] {
  const aims = runningIn(topology).flatMap((peer) =>
    groupsOf(calledBy(topology, peer.name)).flatMap((group): LinkAim[] => {
      const linkOf = (caller: Named, servers: readonly string[], says: string, isMain: boolean) => ({
        servers,
        says,
        group,
        isMain,
        caller: { ...caller, group: groupOf(peer) },
      });
      const [leader, follower] = rolesOf(groupOf(peer), topology);
      if (group === groupOf(peer) && isInCluster(peer)) return [linkOf(leader, [follower.target], follower.says, true)];
      const callers =
        isInCluster(peer) && peersIn(topology, groupOf(peer)).length > 1 ? [leader, follower] : [byName(peer)];
      const servers = peersIn(topology, group).filter((server) => server !== peer);
      const isNameable = group !== groupOf(peer) && servers.every((server) => isEtcd(server) || !isInCluster(server));
      const all = isNameable ? [group] : servers.map(({ name }) => name);
      const single = servers.length < 2 ? [] : serversOf(peer, group, topology);
      return [
        ...single.map(({ target, says }) => linkOf(byName(peer), [target], says, false)),
        ...callers.map((caller) => linkOf(caller, all, group, caller !== follower)),
      ];
    }),
  );
  return [...new Map(aims.map((aim) => [`${aim.caller.target}=${aim.servers}`, aim])).values()];
}

/** Returns the single servers of a group whose link to the caller is worth a fault. */
function serversOf(caller: Participant, group: string, topology: Topology): readonly Named[] {
  const used = usedBy(caller, group, topology);
  if (used.length > 0)
    return used.map((member) => (member.target === member.says ? member : { ...member, says: 'its etcd' }));
  const called = calledBy(topology, caller.name).filter((other) => groupOf(other) === group);
  return called.some(isInCluster) ? rolesOf(group, topology) : called.map(byName);
}

/** Returns the members of a group that the caller prefers. Whether a connection is still open is chance, and is ignored. */
function usedBy({ name }: Participant, group: string, topology: Topology): readonly Named[] {
  const called = calledBy(topology, name).filter((other) => groupOf(other) === group);
  if (called.length === 1 && called.every(isEtcd)) return [{ target: `used-by:${name}`, says: `${name}'s etcd` }];
  return called.length < peersIn(topology, group).length ? called.map(byName) : [];
}

function rolesOf(group: string, { participants }: Topology): readonly [leader: Named, follower: Named] {
  const suffix = groupsOf(participants.filter(isInCluster)).length > 1 ? `:${group}` : '';
  return [
    { target: `leader${suffix}`, says: `${group}'s leader` },
    { target: `follower${suffix}`, says: `${group}'s follower` },
  ];
}

function byName({ name }: Participant): Named {
  return { target: name, says: name };
}

function runningIn({ participants, tasks }: Topology): readonly Participant[] {
  return participants.filter(({ name }) => !tasks.includes(name));
}

/** Returns a healthy run with these calls, against which faults can be planned. */
export function healthyRunOf(topology: Topology): readonly LiveParticipant[] {
  return healthyRun(runningIn(topology), (name) =>
    topology.calls.flatMap(({ caller, server }) => (caller === name ? server : [])),
  );
}

/** Returns the words for the leader and for a follower of a cluster. */
export function rolesIn(cluster: string, topology: Topology): readonly string[] {
  return processAims(topology).flatMap(({ group, target }) =>
    group === cluster && /^(?:leader|follower)\b/.test(target) ? target : [],
  );
}
