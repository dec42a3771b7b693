/** Decides whether faults leave a cluster no way to elect a leader or to accept a write. Pure. */
import { isSevered } from '../../../supervisor/observe/links.ts';
import {
  canLead,
  electorateAmong,
  groupOf,
  isEtcd,
  isInCluster,
  isRaft,
  type Participant,
} from '../../../supervisor/participant.ts';
import { peersIn, type Topology } from '../../topology.ts';
import { dependenciesOf, type Fault, hits } from '../probes/fairness.ts';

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
  const rolling = faults.find(({ harm }) => harm === 'stops-in-turn');
  if (rolling !== undefined) {
    const others = faults.filter((fault) => fault !== rolling);
    return rolling.targets.some((name) =>
      isLost(group, topology, [{ ...rolling, harm: 'stops', targets: [name] }, ...others], nodes),
    );
  }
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
    const isStopped = ({ harm, targets }: Fault) =>
      harm === 'stops-cluster' && members.some((one) => targets.includes(one.name));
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
