/** Says in a few words whether a cluster can take writes now, and how many of its members take part. Pure. */

import {
  alarmsOf,
  clustersOf,
  declaredOf,
  electorateOf,
  followsOutsider,
} from '../../supervisor/observe/cluster-progress.ts';
import { rivalsText } from '../../supervisor/observe/event-text.ts';
import { isCut } from '../../supervisor/observe/links.ts';
import {
  type ClusterFacts,
  type FaultFacts,
  type FaultLink,
  leaderless,
  type Member,
  type Observation,
  takesPartInRaft,
} from '../../supervisor/observe/model.ts';
import { printable, type Span } from './line.ts';
import { outsideLeaders } from './outside-leaders.ts';

/** A delay up to this is far from the default timeouts of elections and clients. */
const harmlessDelayMs = 200;

/** Returns what the cluster can do that is worst off, or null if there is none. */
export function abilityOf(observation: Observation): Span | null {
  const clusters = clustersOf(observation.processes).filter((members) => members.length > 0);
  const all = clusters.map((members) => {
    const declared = declaredOf(members, observation);
    return declared === undefined ? abilityOfEtcds(members, observation) : abilityOfDeclared(declared, members);
  });
  return all.find(({ style }) => style === 'bad') ?? all.find(({ style }) => style === 'warn') ?? all[0] ?? null;
}

/** Nothing is known about the writes of a declared cluster. */
function abilityOfDeclared({ name, leader, rivals }: ClusterFacts, members: readonly Member[]): Span {
  if (rivals.length > 0) return { text: printable(rivalsText(rivals)), style: 'bad' };
  const known = members.filter(({ state, member }) => state === 'running' && member.role !== null).length;
  const text = printable(
    `${name}: ${leader === null ? 'no leader' : `${leader} leads`}, ${known} of ${members.length} have a role`,
  );
  return { text, style: leader === null || known < members.length ? 'warn' : 'dim' };
}

/** Says that writes work only if nothing speaks against it. Where a write would have to be tried, it names the doubt. */
function abilityOfEtcds(members: readonly Member[], observation: Observation): Span {
  // A flapping fault may be off at the moment.
  const steady = observation.faults.filter(({ isFlapping }) => isFlapping !== true);
  const { voters, outside, needed } = electorateOf(members, steady);
  const quorum = Math.max(1, needed);
  const groups = voters.map((one) => ({ one, reached: reachableFrom(one, voters, steady) }));
  // A leader believes that it leads until its election timeout is over, or until it hears of a later term.
  const led = groups.find(
    ({ one: { member }, reached }) =>
      member.role === 'leader' &&
      reached.filter((peer) => (peer.member.term ?? 0) <= (member.term ?? 0)).length >= quorum,
  );
  const largest = (led ?? groups.toSorted((a, b) => b.reached.length - a.reached.length)[0])?.reached ?? [];
  const count = largest.length;
  // A stopping member is part of the quorum, but refuses clients.
  const stopping = largest.filter(({ state }) => state === 'stopping').length;
  const share = [
    `${count - stopping} of ${voters.length} connected`,
    ...(stopping > 0 ? [`${stopping} stopping`] : []),
    ...(outside > 0 ? [`${outside} outside`] : []),
  ].join(', ');
  const alarm = alarmText(members, steady);
  if (alarm !== null) return { text: `${alarm}, ${share}: writes fail`, style: 'bad' };
  if (led === undefined) {
    const outsider = outsideLeaders(observation).find((leader) => members.some(({ name }) => name === leader));
    if (outsider !== undefined) return { text: `${printable(outsider)} leads from outside this run`, style: 'dim' };
    if (followsOutsider(members)) return { text: `${share}: the leader is outside this run`, style: 'dim' };
    if (count < needed && isMembershipUnknown(members))
      return { text: `Membership unknown, ${share}: writes may work`, style: 'warn' };
    // A member that is down or stopping refuses its clients at once.
    const isRefused = voters.every(({ state }) => state !== 'running' && state !== 'paused');
    if (count < needed) return { text: `No quorum, ${share}: writes ${isRefused ? 'fail' : 'time out'}`, style: 'bad' };
    if (voters.every(({ member }) => member.role === null))
      return { text: 'No member has reported its role', style: 'warn' };
    // A write waits for the next leader, unless its member has already forwarded it to the last one.
    return { text: `${leaderlessText(groups, quorum)}, ${share}: writes may fail`, style: 'warn' };
  }
  const { one: leader, reached } = led;
  if (reached.filter((peer) => replicates(leader, peer, steady)).length < quorum)
    return { text: `No replication, ${share}: writes time out`, style: 'bad' };
  const obstacles = reached.map((peer) => observation.faults.find((fault) => hinders(fault, leader, peer)));
  const ids = obstacles.flatMap((fault) => fault?.id ?? []);
  if (reached.length - ids.length < quorum) return { text: `${share}: ${ids[0]} may hold up writes`, style: 'warn' };
  if (stopping === count) return { text: `${share}: writes fail`, style: 'bad' };
  if (leader.state === 'running' && hasFailedCheck(leader))
    return { text: `${share}: the leader's last check failed`, style: 'warn' };
  // The row of a single member says that it is cut off, but those of a minority need a counterpart.
  const hasMinority = groups.some(
    (group) => group.reached.length > 1 && !group.reached.some((one) => reached.includes(one)),
  );
  const where = hasMinority ? printable(` at ${reached.map(({ name }) => name).join(', ')}`) : '';
  return { text: `${share}: writes work${where}`, style: count - stopping === voters.length ? 'dim' : 'warn' };
}

/** Says why no leader has a quorum. A member keeps its star for as long as it believes that it leads. */
function leaderlessText(groups: readonly { one: Member; reached: readonly Member[] }[], quorum: number): string {
  const claimant = groups.find(({ one }) => one.member.role === 'leader' && takesPartInRaft(one));
  if (claimant === undefined) return 'No leader';
  return claimant.reached.length < quorum ? 'Leader cut off' : 'Leader of an old term';
}

/** With authentication, etcd may refuse to list its members. Those that are down may then have been removed. */
function isMembershipUnknown(members: readonly Member[]): boolean {
  const running = members.filter(({ state }) => state === 'running').map(({ member }) => member);
  const isRefusing = ({ clientError, leader }: Member['member']) => clientError !== null && (leader ?? '0') !== '0';
  return running.every(({ voters = [] }) => voters.length === 0) && running.some(isRefusing);
}

/** A check from before the election does not count. A replay does not have the term of a check. */
function hasFailedCheck({ member: { unhealthyTerm, term, healthMs, clientError } }: Member): boolean {
  if (unhealthyTerm === undefined) return healthMs === null && clientError !== null && clientError !== leaderless;
  return term !== null && unhealthyTerm === term;
}

/** Members in older recordings report no alarms, so only the faults tell. */
function alarmText(members: readonly Member[], faults: readonly FaultFacts[]): string | null {
  const alarms = alarmsOf(members);
  if (alarms !== undefined) return alarms.length === 0 ? null : printable(`Alarm ${alarms.join(', ')}`);
  return faults.some(({ type, targets }) => type === 'alarm' && members.some(({ name }) => targets.includes(name)))
    ? 'Alarm'
    : null;
}

/** Returns the members that hear this one, and that it hears, with itself. A member that takes no part in Raft has no company. */
function reachableFrom(one: Member, voters: readonly Member[], faults: readonly FaultFacts[]): readonly Member[] {
  if (!takesPartInRaft(one)) return [];
  return voters.filter(
    (peer) => takesPartInRaft(peer) && !isCut(faults, one.name, peer.name) && !isCut(faults, peer.name, one.name),
  );
}

/** Whether entries reach the peer, and its acknowledgements the leader. Heartbeats alone keep a leader in office. */
function replicates(leader: Member, peer: Member, faults: readonly FaultFacts[]): boolean {
  return !isCut(faults, leader.name, peer.name, 'MsgApp') && !isCut(faults, peer.name, leader.name, 'MsgAppResp');
}

/** Whether the fault acts on one of the two members or on their link. */
function hinders({ type, targets, links }: FaultFacts, leader: Member, peer: Member): boolean {
  const ends = [leader.name, peer.name];
  // The members themselves report whether an alarm is still active, and whether they have stopped.
  if (links.length === 0) return type !== 'alarm' && type !== 'stop' && targets.some((name) => ends.includes(name));
  const isHarmless = ({ delayMs }: FaultLink) => type === 'delay' && delayMs <= harmlessDelayMs;
  return links.some((link) => ends.includes(link.from) && ends.includes(link.to) && !isHarmless(link));
}
