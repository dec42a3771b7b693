/** Finds out which etcds can still agree on something, given who runs and which links are cut. Pure. */
import { electorate } from '../../base/algorithms/quorum.ts';
import { electorateOf } from '../../supervisor/observe/cluster-progress.ts';
import { isCut } from '../../supervisor/observe/links.ts';
import { isEtcd, type Observation } from '../../supervisor/observe/model.ts';

export interface Sides {
  /** The largest group of running members that reach each other. */
  readonly majority: readonly string[];
  /** All other running members. */
  readonly minority: readonly string[];
  /** How many of the majority hear the leader at least, if there is one. Members do not pass on what it says. */
  readonly listeners: number;
}

/** Returns the names of the voters on both sides. A link counts only if neither direction is cut. */
export function sidesOf({ processes, faults }: Pick<Observation, 'processes' | 'faults'>): Sides {
  const etcds = processes.filter(isEtcd);
  const isOneCluster = new Set(etcds.flatMap(({ member }) => member.clusterId ?? [])).size < 2;
  const { voters, quorum } = isOneCluster ? electorateOf(etcds, faults) : electorate(etcds, 0);
  const running = voters.flatMap(({ name, state }) => (state === 'running' ? [name] : []));
  const isWhole = (a: string, b: string) => !isCut(faults, a, b) && !isCut(faults, b, a);
  const groups: string[][] = [];
  const left = new Set(running);
  for (const first of running) {
    if (!left.delete(first)) continue;
    const group = [first];
    for (const member of group) {
      for (const other of [...left].filter((name) => isWhole(member, name))) {
        left.delete(other);
        group.push(other);
      }
    }
    groups.push(group);
  }
  const majority = groups.sort((a, b) => b.length - a.length)[0] ?? [];
  const isMesh = majority.every((member) => majority.every((other) => isWhole(member, other)));
  return {
    majority,
    minority: running.filter((name) => !majority.includes(name)),
    listeners: isMesh ? majority.length : Math.min(quorum, majority.length),
  };
}
