/**
 * Decides which outages the active faults excuse in a scenario with `fair: true`: the outages that no correct
 * application could avoid. Pure. There are two rules:
 * - `isExcused` says whether a probe may fail. A cluster needs a quorum, unless the caller names a member that serves
 *   without a quorum (`standbys.ts`). A stopping fault cuts all links that the fault names.
 * - `isLost` says whether a cluster may be without a leader and refuse writes. A primary with standbys needs no quorum,
 *   and only a severed link counts as cut.
 *
 * Example: an HTTP probe requests web, which calls the Raft kv with the members a, b and c.
 *
 *   active faults     probe is excused   kv is lost   reason
 *   kill a            no                 no           b and c are a quorum
 *   kill a, pause b   yes                yes          c is not a quorum, and web depends on kv
 *   kill web          yes                no           the probe's own process is down
 *   rolling restart   no                 no           only one member of kv is down at a time
 *   remove a          yes                yes          the quorum of a declared cluster is unknown during the change
 */

import { absentUnder } from '../../../supervisor/observe/absence.ts';
import { isSevered } from '../../../supervisor/observe/links.ts';
import {
  canLead,
  electorateAmong,
  groupOf,
  isEtcd,
  isInCluster,
  isRaft,
  type Participant,
  selectorsOf,
} from '../../../supervisor/participant.ts';
import type { PolledProbe } from '../../scenario/scenario.ts';
import { calledBy, groupsOf, peersIn, type Topology } from '../../topology.ts';
import { type Fault, hits } from './timeline.ts';

type Probe = Pick<PolledProbe, 'limits' | 'needs'> & { readonly check: Pick<PolledProbe['check'], 'type'> };

/** For each participant, the groups that it depends on. */
type Dependencies = ReadonlyMap<Participant, readonly string[]>;

/**
 * Whether the faults leave the group no member that can lead and serve. A member serves if it runs, reaches the
 * clusters that it depends on, and reaches enough voters: a quorum in etcd or a Raft, and otherwise one voter, because
 * a single survivor may be expected to take over.
 *
 * `nodes` are the only members that a client knows. To that client, the group is also lost if no such member serves.
 */
export function isLost(
  group: string,
  topology: Topology,
  faults: readonly Fault[],
  nodes: readonly Participant[] = [],
): boolean {
  const turns = turnsOf(faults);
  if (turns !== null) return turns.some((turn) => isLost(group, topology, turn, nodes));

  const stops = faults.filter(({ harm }) => harm === 'stops');
  const cuts = stops.flatMap(({ links }) => links.filter(isSevered));
  const isRunning = ({ name }: Participant) => !stops.some((fault) => hits(fault, name));
  const reachedBy = ({ name }: Participant, peers: readonly Participant[]) =>
    peers.filter(
      (peer) =>
        isRunning(peer) &&
        !cuts.some(({ from, to }) => (from === name && to === peer.name) || (from === peer.name && to === name)),
    );

  /** `callers` ends the recursion if clusters call each other. */
  function works(name: string, callers: readonly string[]): boolean {
    const members = peersIn(topology, name);
    const isStopped = (fault: Fault) =>
      stopsCluster(fault, topology) && members.some((one) => fault.targets.includes(one.name));
    if (faults.some(isStopped)) return false;

    const { voters, needed: forQuorum } = electorateAmong(members);
    const needed = members.some(isEtcd) || isRaft(members) ? forQuorum : 1;
    const hasDependencies = (member: Participant) =>
      dependenciesOf(member, topology, topology.participants.filter(isInCluster))
        .filter((other) => other !== groupOf(member) && !callers.includes(other))
        .every((other) => reachedBy(member, peersIn(topology, other)).length > 0 && works(other, [...callers, name]));
    const serves = (member: Participant) =>
      isRunning(member) && reachedBy(member, voters).length >= needed && hasDependencies(member);

    const servesClient = name !== group || nodes.length === 0 || nodes.some(serves);
    return voters.filter(canLead).some(serves) && servesClient;
  }

  return !works(group, []);
}

/**
 * Whether the faults excuse a failure of the probe. `asked` are the processes whose ports the probe names. If the probe
 * has `needs`, only the groups listed there count as dependencies. Each member in `servesAlone` is enough for its cluster.
 */
export function isExcused(
  probe: Probe,
  asked: readonly Participant[],
  topology: Topology,
  faults: readonly Fault[],
  servesAlone: readonly string[] = [],
): boolean {
  const turns = turnsOf(faults);
  if (turns !== null) return turns.some((turn) => isExcused(probe, asked, topology, turn, servesAlone));

  const { check, needs } = probe;
  const allowed = topology.participants.filter(
    (peer) => needs?.some((need) => selectorsOf(peer).includes(need)) ?? true,
  );
  // The connections of a command or of an unknown process are not observed, so the probe may depend on any group.
  const isOpaque = check.type === 'exec' || asked.length === 0;
  const groups = needs !== undefined || isOpaque ? groupsOf(allowed) : [];
  const dependencies = new Map(topology.participants.map((peer) => [peer, dependenciesOf(peer, topology, allowed)]));

  // 1. The probe's process is down, or lacks a dependency.
  const working = workingOf(dependencies, topology, faults, servesAlone);
  const isWorking = (peer: Participant) => working.has(peer);
  if (!asked.every(isWorking) || groups.some((group) => !hasEnough(topology, group, isWorking, servesAlone)))
    return true;

  // 2. The probe's process is slowed.
  if (faults.some((fault) => fault.harm === 'slows' && asked.some(({ name }) => hits(fault, name)))) return true;

  // 3. A process or link on the request's path is slowed or reset.
  const path = withDependencies(
    [...asked, ...groups.flatMap((group) => peersIn(topology, group))],
    dependencies,
    topology,
  );
  const isOnPath = (fault: Fault) =>
    path.some((name) => hits(fault, name)) ||
    fault.links.some(({ from, to }) => path.includes(from) && path.includes(to));
  return faults.some((fault) => excusesOnPath(fault, probe) && isOnPath(fault));
}

/** Whether a fault that stops nothing excuses the probe, if the fault lies on the path of the probe's request. */
function excusesOnPath({ type, harm, healsMs }: Fault, { check, limits, needs }: Probe): boolean {
  // A limit on latency is a promise about slow dependencies, except for the dependencies in the probe's `needs`.
  if (harm === 'slows') return limits.latency === null || needs !== undefined;
  // No write can succeed until the heal.
  if (type === 'stale-primary') return true;
  // A command checks results, and a lost response does not excuse a wrong result. Only resets with a duration do.
  if (harm === 'resets') return check.type !== 'exec' || healsMs !== null;
  return false;
}

/** Returns the names of these participants, and of all that the participants depend on, directly or not. */
function withDependencies(
  peers: readonly Participant[],
  dependencies: Dependencies,
  topology: Topology,
): readonly string[] {
  const found = new Set(peers);
  // The iterator of a Set also visits the elements that are added meanwhile.
  for (const peer of found)
    for (const other of dependencies.get(peer)?.flatMap((group) => peersIn(topology, group)) ?? []) found.add(other);
  return [...found].map(({ name }) => name);
}

/**
 * Says whether the probe's limit on latency applies to error responses. The limit is `required` while another process
 * is cut off, paused or down, because the application should then fail fast. The limit is `waived` while a fault hits
 * the probe's own process, or a group that the probe `needs`. Null if the faults do neither.
 */
export function errorLatency(
  probe: Probe,
  asked: readonly Participant[],
  topology: Topology,
  faults: readonly Fault[],
): 'required' | 'waived' | null {
  // If no port names the probe's process, every process may be the probe's own.
  const own = asked.length > 0 ? asked : topology.participants;
  if (faults.some((fault) => fault.harm !== 'none' && own.some(({ name }) => hits(fault, name)))) return 'waived';
  if (probe.needs !== undefined && isExcused(probe, asked, topology, faults)) return 'waived';
  return faults.some(({ harm }) => harm === 'stops') ? 'required' : null;
}

/**
 * During a change of members, the quorum of a declared cluster is unknown, and a removed member may disrupt the
 * cluster.
 */
function stopsCluster(fault: Fault, { participants }: Topology): boolean {
  if (fault.harm === 'stops-cluster') return true;
  const absent = absentUnder([fault]);
  return participants.some(({ name, declared }) => declared !== undefined && absent.includes(name));
}

/** Returns the groups that a process calls, waits for at its start, or is a member of. */
function dependenciesOf(peer: Participant, topology: Topology, allowed: readonly Participant[]): readonly string[] {
  const awaited = topology.participants.filter(
    (other) => peer.process?.dependsOn.includes(other.name) && groupOf(other) !== groupOf(peer),
  );
  const all = [...calledBy(topology, peer.name), ...awaited, ...(isInCluster(peer) ? [peer] : [])];
  return groupsOf(all).filter((group) => groupsOf(allowed).includes(group));
}

/** Returns the participants that run, and reach enough working participants of each group that they depend on. */
function workingOf(
  dependencies: Dependencies,
  topology: Topology,
  faults: readonly Fault[],
  servesAlone: readonly string[],
): ReadonlySet<Participant> {
  const stops = faults.filter(({ harm }) => harm === 'stops');
  const stopped = faults.filter((fault) => stopsCluster(fault, topology)).flatMap(({ targets }) => targets);
  const stoppedGroups = groupsOf(topology.participants.filter(({ name }) => stopped.includes(name)));
  const running = topology.participants.filter(
    (peer) => !stoppedGroups.includes(groupOf(peer)) && !stops.some((fault) => hits(fault, peer.name)),
  );

  const cut = new Set(
    stops.flatMap(({ links }) => links.flatMap(({ from, to }) => [`${from}>${to}`, `${to}>${from}`])),
  );
  const working = new Set(running);
  const reaches = ({ name }: Participant, group: string) =>
    hasEnough(topology, group, (other) => working.has(other) && !cut.has(`${name}>${other.name}`), servesAlone);

  // An outage spreads to the callers of each stuck participant, until no further participant is stuck.
  for (;;) {
    const stuck = [...working].filter((peer) => dependencies.get(peer)?.some((group) => !reaches(peer, group)));
    if (stuck.length === 0) return working;
    for (const peer of stuck) working.delete(peer);
  }
}

/** A cluster needs a quorum, or a member that serves alone. Any other group needs one replica, and a task counts only in a group of tasks. */
function hasEnough(
  topology: Topology,
  group: string,
  counts: (peer: Participant) => boolean,
  servesAlone: readonly string[],
): boolean {
  const peers = peersIn(topology, group);
  const { voters, needed } = electorateAmong(peers);
  const available = voters.filter(counts);
  if (available.some((member) => canLead(member) && servesAlone.includes(member.name))) return true;
  if (peers.some(isInCluster)) return available.length >= needed && (available.length === 0 || available.some(canLead));

  const started = peers.filter(({ name }) => !topology.tasks.includes(name));
  return (started.length > 0 ? started : peers).some(counts);
}

/** Returns the faults at each turn of a rolling restart, or null if there is none. */
function turnsOf(faults: readonly Fault[]): readonly (readonly Fault[])[] | null {
  const rolling = faults.find(({ harm }) => harm === 'stops-in-turn');
  const others = faults.filter((fault) => fault !== rolling);
  return rolling?.targets.map((name) => [{ ...rolling, harm: 'stops', targets: [name] }, ...others]) ?? null;
}
