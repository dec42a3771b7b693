/** Puts the trials in order: single faults, then pairs, then sequences. The same seed gives the same order. Pure. */

import type { Random } from '../../../base/ports.ts';
import type { Scenario } from '../../scenario/scenario.ts';
import { holdOf, judgesInTheEnd } from '../../search/timing.ts';
import type { Candidate } from './candidates.ts';
import { type RankedTrial, type Roles, singlesOf } from './singles.ts';
import type { Trial } from './trial.ts';

export interface Plan {
  readonly holdMs: number;
  readonly singles: readonly Trial[];
  readonly pairs: readonly Trial[];
  /** Whether every violation shows while its trial runs, so that several trials can share a cluster. */
  readonly sharesClusters: boolean;
}

/** Each further aim of the same fault counts as this much less likely, so that a large run sees many kinds early. */
const rankPerAim = 0.2;
const sequenceMax = 5;

export function planOf(scenario: Scenario, candidates: readonly Candidate[], roles: Roles, random: Random): Plan {
  const holdMs = holdOf(scenario);
  const seen = new Map<string, number>();
  const ranked = candidates.map((candidate) => {
    const earlier = seen.get(candidate.sample) ?? 0;
    seen.set(candidate.sample, earlier + 1);
    return { candidate, rank: candidate.rank + earlier * rankPerAim };
  });
  const first = (candidate: Candidate) => ({ candidate, ms: holdMs, isBehind: false });
  const outages = ranked.filter(({ candidate }) => candidate.timing === 'held' && candidate.harm === 'stops');
  const singles = ranked.flatMap(({ candidate, rank }) =>
    singlesOf(candidate, candidates, scenario, holdMs, roles).map((single) => ({
      ...single,
      rank: single.rank + rank - candidate.rank,
    })),
  );
  const pairs = outages.flatMap((outer) =>
    ranked
      .filter(
        ({ candidate }) =>
          Math.max(candidate.rank, outer.candidate.rank) <= 2 && fitsBehind(candidate, outer.candidate),
      )
      .map(({ candidate, rank }) => ({
        trial: [first(outer.candidate), { candidate, ms: holdMs, isBehind: true }],
        // A process that keeps running behind a cut is the likeliest to miss something.
        rank: rank + outer.rank + (outer.candidate.aim.server === null ? 2 : 0),
      })),
  );
  const declaredPairs = candidates.flatMap((candidate) =>
    candidates
      .filter((outer) => isDeclaredBehind(candidate, outer))
      .map((outer) => [first(outer), { candidate, ms: holdMs, isBehind: true }]),
  );
  return {
    holdMs,
    singles: inOrder(singles, random),
    pairs: [...declaredPairs, ...inOrder(pairs, random)],
    sharesClusters: !judgesInTheEnd(scenario),
  };
}

/** Whether the target of `outer` would miss this fault's change. During a cut, `used-by` may match no member. */
function fitsBehind({ timing, goesBackTo, words, harm, aim }: Candidate, outer: Candidate): boolean {
  if (timing !== 'instant' || goesBackTo !== null || words.includes('used-by:')) return false;
  // A member that is away would come back with a restart, or hold up a rolling one.
  const lacksMember = outer.aim.server === null && outer.aim.group === aim.group;
  if (lacksMember && (harm === 'stops-in-turn' || aim.process === outer.aim.process)) return false;
  return outer.aim.neighbours.includes(aim.group);
}

/** A role such as `leader` would mean another process by the time of the second fault. */
function isDeclaredBehind({ behind, aim }: Candidate, outer: Candidate): boolean {
  const isFixed = aim.process === aim.group || aim.names.includes(aim.process);
  return behind === outer.sample && aim.process === outer.aim.process && isFixed;
}

function inOrder(all: readonly RankedTrial[], random: Random): readonly Trial[] {
  return all
    .map(({ trial, rank }) => ({ trial, place: rank + (random.below(1_000) / 1_000) * rankPerAim }))
    .sort((a, b) => a.place - b.place)
    .map(({ trial }) => trial);
}

/** Returns some of these faults in a row, with various times. Two may overlap. Likelier ones are drawn more often. */
export function sequenceOf(candidates: readonly Candidate[], holdMs: number, random: Random): Trial {
  const urn = candidates.flatMap((candidate) => Array.from({ length: 2 ** (3 - candidate.rank) }, () => candidate));
  let trial: Trial = [];
  for (let left = urn.length === 0 ? 0 : 2 + random.below(sequenceMax - 1); left > 0; left--) {
    const [candidate, last] = [urn[random.below(urn.length)], trial.at(-1)];
    if (candidate === undefined) break;
    const mayOverlap =
      last?.isBehind === false && (fitsBehind(candidate, last.candidate) || fitsBeside(candidate, last.candidate));
    trial = [
      ...trial,
      { candidate, ms: Math.round(holdMs / 2 ** random.below(3)), isBehind: mayOverlap && random.below(2) === 0 },
    ];
  }
  return trial;
}

function fitsBeside({ timing, aim }: Candidate, other: Candidate): boolean {
  return timing === 'held' && aim.server === null && aim.process !== other.aim.process;
}
