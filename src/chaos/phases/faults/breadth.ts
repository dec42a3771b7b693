/** Orders single faults by breadth: each kind once where the probes can notice it, before any further variant. Pure. */
import type { Proposal } from '../../search/phase.ts';
import { calledBy, groupsOf, peersIn, type Topology } from '../../topology.ts';
import type { Candidate } from './candidates.ts';
import type { TrialFault } from './trial.ts';

export type Tier = 'first-of-kind' | 'on-path' | 'off-path';

/** Returns the groups of the probed processes, and all that they call, also indirectly. */
export function pathOf(probed: readonly string[], topology: Topology): ReadonlySet<string> {
  const groups = new Set(groupsOf(topology.participants.filter(({ name }) => probed.includes(name))));
  for (const group of groups)
    for (const { name } of peersIn(topology, group))
      for (const server of groupsOf(calledBy(topology, name))) groups.add(server);
  return groups;
}

export class Breadth {
  readonly #verbs = new Set<string>();
  readonly #essentials = new Set<string>();

  /** Notes trials that run before all that `tiersOf` gets. */
  cover(proposals: readonly Proposal<TrialFault>[]): void {
    for (const { trial } of proposals) for (const { candidate } of trial) this.#verbs.add(candidate.verb);
  }

  /** `singles` come likeliest first. `path` is null if the probes may depend on anything. */
  tiersOf(singles: readonly Proposal<TrialFault>[], path: ReadonlySet<string> | null): readonly Tier[] {
    // The first trial of an essential stands for it, so it must stay the first.
    const required = singles.filter(({ essential }) => essential !== undefined && take(this.#essentials, essential));
    this.cover(required);
    return singles.map((single) => {
      const candidate = single.trial[0]?.candidate;
      if (required.includes(single)) return 'first-of-kind';
      if (candidate === undefined || (path !== null && !isOnPath(candidate, path))) return 'off-path';
      return take(this.#verbs, candidate.verb) ? 'first-of-kind' : 'on-path';
    });
  }
}

/** A link is on the path only if its caller is. */
function isOnPath({ aim }: Candidate, path: ReadonlySet<string>): boolean {
  if (aim.server !== null) return aim.neighbours.every((group) => path.has(group));
  return [aim.group, ...aim.names].some((group) => path.has(group));
}

/** Adds the value, and returns false if the set had it. */
function take(set: Set<string>, value: string): boolean {
  return !set.has(value) && set.add(value).has(value);
}
