/** Says in a few words whether a cluster can take writes now, and how many of its members take part. Pure. */

import { quorumOf } from '../../base/quorum.ts';
import { clustersOf, declaredOf, votersOf } from '../../supervisor/observe/cluster-progress.ts';
import { rivalsText } from '../../supervisor/observe/event-text.ts';
import { isCut } from '../../supervisor/observe/links.ts';
import type { ClusterFacts, Member, Observation } from '../../supervisor/observe/model.ts';
import { printable, type Span } from './line.ts';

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

function abilityOfEtcds(members: readonly Member[], observation: Observation): Span {
  const voters = votersOf(members, observation.faults);
  const quorum = quorumOf(voters.length);
  const connected = voters.map((one) => ({ one, count: reachableFrom(one, voters, observation) }));
  const most = Math.max(0, ...connected.map(({ count }) => count));
  // A leader that is cut off believes that it leads until its election time-out is over.
  const led = connected.filter(({ one, count }) => one.member.role === 'leader' && count >= quorum);
  const share = `${led[0]?.count ?? most} of ${voters.length} connected`;
  if (most < quorum) return { text: `No quorum, ${share}: writes wait`, style: 'bad' };
  if (led.length === 0) return { text: `No leader, ${share}: writes wait`, style: 'warn' };
  return { text: `${share}: writes work`, style: led[0]?.count === voters.length ? 'dim' : 'warn' };
}

/** Counts the members that run and hear this one, and that it hears, with itself. A member that does not run has no company. */
function reachableFrom(one: Member, voters: readonly Member[], { faults }: Observation): number {
  if (one.state !== 'running') return 0;
  const hears = ({ name, state }: Member) =>
    state === 'running' && (name === one.name || !(isCut(faults, one.name, name) || isCut(faults, name, one.name)));
  return voters.filter(hears).length;
}
