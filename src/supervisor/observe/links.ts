/** Lists the links between the members of a run, as the sending sides see them, and says which ones faults have cut. Pure. */
import type { FaultFacts, FaultLink, LinkFacts } from './model.ts';

export interface LinkEnd {
  /** The name of the process. */
  readonly name: string;
  readonly memberId: string | null;
  readonly clusterId: string | null;
  /** The links to its peers, keyed by member id. */
  readonly links: ReadonlyMap<string, { readonly up: boolean | null; readonly rttMs: number | null }>;
}

/** Returns both directions of the link between any two members of a cluster, in the order of the members. */
export function linksOf(members: readonly LinkEnd[], faults: readonly FaultFacts[]): LinkFacts[] {
  return members.flatMap((from) =>
    members.flatMap((to) => {
      if (from === to || from.clusterId === null || from.clusterId !== to.clusterId) return [];
      const view = to.memberId === null ? undefined : from.links.get(to.memberId);
      const touches = (fault: FaultFacts) => fault.links.some((one) => one.from === from.name && one.to === to.name);
      const ids = faults.filter(touches).map((fault) => fault.id);
      return [{ from: from.name, to: to.name, up: view?.up ?? null, rttMs: view?.rttMs ?? null, faults: ids }];
    }),
  );
}

/** Returns whether no message gets through in this direction. This is the only definition of a cut link. */
export function isSevered({ cut, loss, messages }: FaultLink): boolean {
  return (cut || loss >= 1) && messages === undefined;
}

/** Returns whether any of the faults severs the direction from one process to another, at least for this type of Raft message. */
export function isCut(faults: readonly FaultFacts[], from: string, to: string, type?: string): boolean {
  const severs = (link: FaultLink) =>
    isSevered(link.messages?.some((name) => name === type) ? { ...link, messages: undefined } : link);
  return faults.some(({ links }) => links.some((link) => link.from === from && link.to === to && severs(link)));
}

/** Whether faults with this verb cut links. */
export function isPartition(type: string): boolean {
  return type === 'partition' || type === 'offline';
}

/** Returns the processes that can lose the leadership the moment the fault begins. Others lead on until that is seen to end. */
export function deposedBy(fault: FaultFacts): readonly string[] {
  const { type, targets, links } = fault;
  if (type === 'kill' || type === 'pause') return targets;
  if (!links.some(isSevered)) return [];
  if (isPartition(type)) return targets;
  // The targets are both ends of each link. Whoever reaches one of the others is not cut off.
  const areApart = (a: string, b: string) => a === b || isCut([fault], a, b) || isCut([fault], b, a);
  return targets.filter((name) => targets.every((other) => areApart(name, other)));
}
