/** Finds the members of a Raft of which progress can be demanded under the active faults. Pure. */
import type { Electorate } from '../../../base/algorithms/quorum.ts';
import { removedBy } from '../../../supervisor/observe/absence.ts';
import type { FaultFacts, Observation } from '../../../supervisor/observe/model.ts';

/** What any other fault does to a Raft is not known well enough to demand anything. */
const knownFaults: readonly string[] = ['partition', 'offline', 'pause', 'kill', 'stop', 'disk'];

/**
 * Returns the voters that run, reach each other, and are a majority. Null if there are none, or if they have an open link to
 * a further running voter, which may disturb a correct Raft for ever.
 */
export function connectedMajority(
  { voters, quorum }: Pick<Electorate<string>, 'voters' | 'quorum'>,
  { processes, faults: all }: Pick<Observation, 'processes' | 'faults'>,
): readonly string[] | null {
  // A removed member is not a voter, but may still disturb the others.
  if (removedBy(all).length > 0) return null;
  const isVoter = (name: string) => voters.includes(name);
  const faults = all.filter(({ targets, links }) => [...targets, ...links.map(({ to }) => to)].some(isVoter));
  if (!faults.every(isPlain)) return null;
  const running = voters.filter((name) => processes.some((one) => one.name === name && one.state === 'running'));
  const isOpen = (from: string, to: string) =>
    !faults.some(({ links }) => links.some((link) => link.cut && link.from === from && link.to === to));
  const isSlowed = (name: string) => faults.some(({ type, targets }) => type === 'disk' && targets.includes(name));
  const isApart = (group: readonly string[]) =>
    group.every((one) =>
      running.every((other) =>
        [isOpen(one, other), isOpen(other, one)].every((open) => open === group.includes(other)),
      ),
    );
  const groups = running.map((one) => running.filter((other) => isOpen(one, other)));
  return groups.find((group) => group.length >= quorum && isApart(group) && !group.some(isSlowed)) ?? null;
}

function isPlain({ type, isFlapping, links }: FaultFacts): boolean {
  return knownFaults.includes(type) && !isFlapping && links.every(({ messages }) => messages === undefined);
}
