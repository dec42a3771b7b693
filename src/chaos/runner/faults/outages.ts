/**
 * Decides what faults excuse in a scenario with `fair: true`. Pure. The specification has two rules:
 * - `isExcused` is about a probe. Each cluster needs a quorum, and any fault on a link cuts it.
 * - `isLost` is about a cluster. A standby needs no quorum, and only a severed link is cut.
 */
import type { Harm } from '../../../faults/model/kind.ts';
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

/**
 * etcd and a Raft are lost without a quorum. Any other group is lost only if none of its processes runs and reaches the
 * clusters that it depends on, because a single survivor may be expected to take over. To a client
 * that is given only some processes of the group as its `nodes`, it is also lost if that holds for each of them.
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
    return voters.filter(canLead).some(serves) && (name !== group || nodes.length === 0 || nodes.some(serves));
  }
  return !works(group, []);
}

/** Whether these faults excuse the probe. `asked` are the processes whose ports it names. */
export function isExcused(
  probe: Probe,
  asked: readonly Participant[],
  topology: Topology,
  faults: readonly Fault[],
): boolean {
  const turns = turnsOf(faults);
  if (turns !== null) return turns.some((turn) => isExcused(probe, asked, topology, turn));
  const { check, limits, needs } = probe;
  const allowed = topology.participants.filter(
    (peer) => needs?.some((need) => selectorsOf(peer).includes(need)) ?? true,
  );
  // The connections of a command are not observed.
  const isOpaque = check.type === 'exec' || asked.length === 0;
  const groups = needs !== undefined || isOpaque ? groupsOf(allowed) : [];
  const dependencies = new Map(topology.participants.map((peer) => [peer, dependenciesOf(peer, topology, allowed)]));
  const having = (harm: Harm) => faults.filter((fault) => fault.harm === harm);

  const stopped = faults.filter((fault) => stopsCluster(fault, topology)).flatMap(({ targets }) => targets);
  const stoppedGroups = groupsOf(topology.participants.filter(({ name }) => stopped.includes(name)));
  const running = topology.participants.filter(
    (peer) => !stoppedGroups.includes(groupOf(peer)) && !having('stops').some((fault) => hits(fault, peer.name)),
  );
  const working = workingOf(running, dependencies, topology, having('stops'));
  const isWorking = (peer: Participant) => working.has(peer);
  if (!asked.every(isWorking) || groups.some((group) => !hasEnough(topology, group, isWorking))) return true;

  if (having('slows').some((fault) => asked.some(({ name }) => hits(fault, name)))) return true;
  const hindering = [
    // A limit on latency is a promise about slow dependencies, except for those that the probe says it needs.
    ...(limits.latency === null || needs !== undefined ? having('slows') : []),
    // A command checks results, and a lost response does not excuse a wrong result.
    ...having('resets').filter(({ healsMs }) => check.type !== 'exec' || healsMs !== null),
  ];
  const used = new Set([...asked, ...groups.flatMap((group) => peersIn(topology, group))]);
  for (const peer of used)
    for (const other of dependencies.get(peer)?.flatMap((group) => peersIn(topology, group)) ?? []) used.add(other);
  const names = [...used].map(({ name }) => name);
  return hindering.some(
    (fault) =>
      names.some((name) => hits(fault, name)) ||
      fault.links.some(({ from, to }) => names.includes(from) && names.includes(to)),
  );
}

/**
 * Says what these faults mean for the latency of errors. It is `required` while something else is cut off, paused or
 * down, and `waived` while the probe's own process is hit, or something that it `needs`.
 */
export function errorLatency(
  probe: Probe,
  asked: readonly Participant[],
  topology: Topology,
  faults: readonly Fault[],
): 'required' | 'waived' | null {
  // If no port names the probe's process, it may be any.
  const own = asked.length > 0 ? asked : topology.participants;
  if (faults.some((fault) => fault.harm !== 'none' && own.some(({ name }) => hits(fault, name)))) return 'waived';
  if (probe.needs !== undefined && isExcused(probe, asked, topology, faults)) return 'waived';
  return faults.some(({ harm }) => harm === 'stops') ? 'required' : null;
}

/** During a change of members, the quorum of a declared cluster is unknown, and a removed member may disrupt it. */
function stopsCluster({ harm, type, targets }: Fault, { participants }: Topology): boolean {
  if (type !== 'remove' && type !== 'replace') return harm === 'stops-cluster';
  return participants.some(({ name, declared }) => declared !== undefined && targets.includes(name));
}

/** Returns the groups that a process calls, waits for at its start, or is a member of. */
function dependenciesOf(peer: Participant, topology: Topology, allowed: readonly Participant[]): readonly string[] {
  const awaited = topology.participants.filter(
    (other) => peer.process?.dependsOn.includes(other.name) && groupOf(other) !== groupOf(peer),
  );
  const all = [...calledBy(topology, peer.name), ...awaited, ...(isInCluster(peer) ? [peer] : [])];
  return groupsOf(all).filter((group) => groupsOf(allowed).includes(group));
}

/** Returns those that reach enough working participants of each group that they depend on. */
function workingOf(
  running: readonly Participant[],
  dependencies: ReadonlyMap<Participant, readonly string[]>,
  topology: Topology,
  cuts: readonly Fault[],
): ReadonlySet<Participant> {
  const cut = new Set(cuts.flatMap(({ links }) => links.flatMap(({ from, to }) => [`${from}>${to}`, `${to}>${from}`])));
  const working = new Set(running);
  const reaches = ({ name }: Participant, group: string) =>
    hasEnough(topology, group, (other) => working.has(other) && !cut.has(`${name}>${other.name}`));
  for (;;) {
    const stuck = [...working].filter((peer) => dependencies.get(peer)?.some((group) => !reaches(peer, group)));
    if (stuck.length === 0) return working;
    for (const peer of stuck) working.delete(peer);
  }
}

/** A cluster needs a quorum. Of other replicas one is enough, if it was started at all. */
function hasEnough(topology: Topology, group: string, counts: (peer: Participant) => boolean): boolean {
  const peers = peersIn(topology, group);
  const { voters, needed } = electorateAmong(peers);
  const available = voters.filter(counts);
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
