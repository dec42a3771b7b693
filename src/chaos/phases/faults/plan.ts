/** Puts the trials in order: single faults, then pairs, then combinations. The same seed gives the same order. Pure. */

import type { Random } from '../../../base/ports.ts';
import type { Scenario } from '../../scenario/scenario.ts';
import { holdOf, judgesInTheEnd } from '../../search/timing.ts';
import type { FaultChoice } from './choices.ts';
import { type SingleFault, singleFault, type Trial } from './move.ts';
import { type RankedTrial, type Roles, singlesOf } from './singles.ts';

export interface Plan {
  readonly holdMs: number;
  readonly singles: readonly Trial[];
  readonly pairs: readonly Trial[];
  /** Whether every violation shows while its trial runs, so that several trials can share a cluster. */
  readonly sharesClusters: boolean;
}

/** Each further aim of the same fault counts as this much less likely, so that a large run sees many kinds early. */
const rankPerAim = 0.2;
const combinationMax = 5;

export function planOf(scenario: Scenario, choices: readonly FaultChoice[], roles: Roles, random: Random): Plan {
  const holdMs = holdOf(scenario);
  const seen = new Map<string, number>();
  const ranked = choices.map((choice) => {
    const earlier = seen.get(choice.sample) ?? 0;
    seen.set(choice.sample, earlier + 1);
    return { choice, rank: choice.rank + earlier * rankPerAim };
  });
  const pairOf = (outer: FaultChoice, inner: FaultChoice) => [
    singleFault(outer, holdMs),
    singleFault(inner, holdMs, { overlapsPrevious: true }),
  ];
  const outages = ranked.filter(({ choice }) => choice.timing === 'held' && choice.harm === 'stops');
  const singles = ranked.flatMap(({ choice, rank }) =>
    singlesOf(choice, choices, scenario, holdMs, roles).map((single) => ({
      ...single,
      rank: single.rank + rank - choice.rank,
    })),
  );
  const pairs = outages.flatMap((outer) =>
    ranked
      .filter(({ choice }) => Math.max(choice.rank, outer.choice.rank) <= 2 && fitsBehind(choice, outer.choice))
      .map(({ choice, rank }) => ({
        trial: pairOf(outer.choice, choice),
        // A process that keeps running behind a cut is the likeliest to miss something.
        rank: rank + outer.rank + (outer.choice.aim.server === null ? 2 : 0),
      })),
  );
  const declaredPairs = choices.flatMap((choice) =>
    choices.filter((outer) => isDeclaredBehind(choice, outer)).map((outer) => pairOf(outer, choice)),
  );
  return {
    holdMs,
    singles: inOrder(singles, random),
    pairs: [...declaredPairs, ...inOrder(pairs, random)],
    sharesClusters: !judgesInTheEnd(scenario),
  };
}

/** Whether the target of `outer` would miss this fault's change. During a cut, `used-by` may match no member. */
function fitsBehind({ timing, goesBackTo, words, harm, aim }: FaultChoice, outer: FaultChoice): boolean {
  if (timing !== 'instant' || goesBackTo !== null || words.includes('used-by:')) return false;
  // A member that is away would come back with a restart, or hold up a rolling one.
  const lacksMember = outer.aim.server === null && outer.aim.group === aim.group;
  if (lacksMember && (harm === 'stops-in-turn' || aim.process === outer.aim.process)) return false;
  return outer.aim.neighbours.includes(aim.group);
}

/** A role such as `leader` would mean another process by the time of the second fault. */
function isDeclaredBehind({ behind, aim }: FaultChoice, outer: FaultChoice): boolean {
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
export function combinationOf(choices: readonly FaultChoice[], holdMs: number, random: Random): Trial {
  const urn = choices.flatMap((choice) => Array.from({ length: 2 ** (3 - choice.rank) }, () => choice));
  const trial: SingleFault[] = [];
  for (let left = urn.length === 0 ? 0 : 2 + random.below(combinationMax - 1); left > 0; left--) {
    const [choice, last] = [urn[random.below(urn.length)], trial.at(-1)];
    if (choice === undefined) break;
    const mayOverlap =
      last?.overlapsPrevious === false && (fitsBehind(choice, last.choice) || fitsBeside(choice, last.choice));
    const ms = Math.round(holdMs / 2 ** random.below(3));
    trial.push(singleFault(choice, ms, { overlapsPrevious: mayOverlap && random.below(2) === 0 }));
  }
  return trial;
}

function fitsBeside({ timing, aim }: FaultChoice, other: FaultChoice): boolean {
  return timing === 'held' && aim.server === null && aim.process !== other.aim.process;
}
