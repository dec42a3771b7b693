/**
 * Decides whether a cut between members has hit the intended links. Pure.
 *
 * Without the tap, the relay takes the caller of a connection from its port. But members may pass addresses on: if the
 * leader n1 replicates its configuration, n2 then reaches n3 through the port of n1. Isolating n1 also separates n2
 * from n3, and a correct cluster cannot fail over.
 */
import type { Link, LinkObservation } from '../../../faults/model/link-backend.ts';
import { between, hasLink } from '../../../faults/model/link-resolver.ts';
import type { MemberFacts } from '../../../supervisor/observe/model.ts';

/** An open connection, or an attempt, of the member `from` to the member `to`. */
export interface PeerConnection extends Link {
  /** The caller for which the relay has opened this port. Null for a real port of `to`. */
  readonly portOwner: string | null;
}

/** One cluster at one moment of the cut. */
export interface CutSample {
  /** The members that run, and are not paused. */
  readonly members: ReadonlyMap<string, Pick<MemberFacts, 'role' | 'term'>>;
  readonly connections: readonly PeerConnection[];
  readonly traffic: readonly LinkObservation[];
}

export interface Cut {
  readonly links: readonly Link[];
  /** It resets or refuses connections, so no sample can show the attempts that it has blocked. */
  readonly closesConnections: boolean;
}

/**
 * Returns why the cut may have hit other links than the intended ones, or null if it is verified. No connection may use
 * a wrong port, and each pair of members needs one of these:
 *
 * 1. It was seen to be connected through its own port.
 * 2. It is meant to be cut, and the relay has blocked traffic on its link.
 * 3. It had nothing to send: both members have stayed followers in their terms, and their link has carried nothing.
 */
export function whyUnverified(cut: Cut, samples: readonly CutSample[]): string | null {
  const connections = samples.flatMap((sample) => sample.connections);
  const misrouted = connections.find(isMisrouted);
  if (misrouted !== undefined) {
    const { from, to, portOwner } = misrouted;
    return `${from} connects to ${to} ${portOwner === null ? 'directly' : `through the relay port of ${portOwner}`}`;
  }

  const first = samples[0];
  const last = samples.at(-1);
  if (first === undefined || last === undefined || first === last)
    return 'the connections of the members were not observed';

  const isIdleFollower = (name: string) =>
    samples.every(({ members }) => {
      const member = members.get(name);
      return member?.role === 'follower' && member.term === first.members.get(name)?.term;
    });
  const isVerified = (a: string, b: string) => {
    const links = between([a], [b]);
    const hasRisen = (counter: 'passed' | 'hit') => totalOf(last, links, counter) > totalOf(first, links, counter);
    if (links.some((link) => hasLink(connections, link))) return true;
    if (links.some((link) => hasLink(cut.links, link)) && hasRisen('hit')) return true;
    return !cut.closesConnections && !hasRisen('passed') && isIdleFollower(a) && isIdleFollower(b);
  };

  const names = [...last.members.keys()];
  for (const [at, name] of names.entries()) {
    const peer = names.slice(at + 1).find((other) => !isVerified(name, other));
    if (peer !== undefined) return `no connection between ${name} and ${peer} was seen on their own relay ports`;
  }
  return null;
}

export function isMisrouted({ from, portOwner }: PeerConnection): boolean {
  return portOwner !== from;
}

function totalOf({ traffic }: CutSample, links: readonly Link[], counter: 'passed' | 'hit'): number {
  return traffic.filter((link) => hasLink(links, link)).reduce((sum, link) => sum + link[counter], 0);
}
