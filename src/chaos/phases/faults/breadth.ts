/** Orders single faults by breadth: each kind once where the probes can notice it, before any further variant. Pure. */
import type { Proposal } from '../../search/phase.ts';
import { calledBy, groupsOf, peersIn, type Topology } from '../../topology.ts';
import type { FaultChoice } from './choices.ts';
import { faultsIn, type Move } from './move.ts';
import type { Place } from './order.ts';

/** Returns the groups of the probed processes, and all that they call, also indirectly. */
export function pathOf(probed: readonly string[], topology: Topology): ReadonlySet<string> {
  const groups = new Set(groupsOf(topology.participants.filter(({ name }) => probed.includes(name))));
  for (const group of groups)
    for (const { name } of peersIn(topology, group))
      for (const server of groupsOf(calledBy(topology, name))) groups.add(server);
  return groups;
}

export class Breadth {
  /** The clusters of etcd that are called. The kill of a member is another way to fail than the kill of its client. */
  etcds: readonly string[] = [];
  readonly #kinds = new Set<string>();
  readonly #essentials = new Set<string>();

  /** Notes trials that run before all that `placesOf` gets. */
  cover(proposals: readonly Proposal<Move>[]): void {
    for (const { trial } of proposals) for (const { choice } of faultsIn(trial)) this.#kinds.add(this.#kindOf(choice));
  }

  /** `singles` come likeliest first. `path` is null if the probes may depend on anything. */
  placesOf(singles: readonly Proposal<Move>[], path: ReadonlySet<string> | null): readonly Place[] {
    // The first trial of an essential stands for it, so it must stay the first.
    const required = singles.filter(({ essential }) => essential !== undefined && take(this.#essentials, essential));
    this.cover(required);
    return singles.map((single) => {
      const choice = faultsIn(single.trial)[0]?.choice;
      if (required.includes(single)) return 'first fault of its kind';
      if (choice === undefined || (path !== null && !isOnPath(choice, path))) return 'fault off that path';
      return take(this.#kinds, this.#kindOf(choice)) ? 'first fault of its kind' : 'fault on the path of the probes';
    });
  }

  #kindOf({ verb, aim }: FaultChoice): string {
    return this.etcds.includes(aim.group) ? `${verb} on etcd` : verb;
  }
}

/** A link is on the path only if its caller is. */
function isOnPath({ aim }: FaultChoice, path: ReadonlySet<string>): boolean {
  if (aim.server !== null) return aim.neighbours.every((group) => path.has(group));
  return [aim.group, ...aim.names].some((group) => path.has(group));
}

/** Adds the value, and returns false if the set had it. */
function take(set: Set<string>, value: string): boolean {
  return !set.has(value) && set.add(value).has(value);
}
