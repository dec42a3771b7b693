/** Repeats a failure on fresh clusters, shrinks it, and measures how often it fails. Pure: the `Lab` runs the trials. */
import type { ScenarioResult } from '../evidence/result.ts';
import { withFewerFaults, withShorterTimes } from './shrink.ts';
import type { Symptom } from './symptom.ts';
import { stepsOf, type Trial, type WrittenStep } from './trial.ts';

/** What a search needs of the world. */
export interface Lab {
  /** Runs steps on a fresh cluster. Resolves to null once the user has interrupted the search. */
  run(steps: readonly WrittenStep[]): Promise<Ran | null>;
  /** Waits a moment, and resolves to whether one more cluster may run beside so many. */
  hasRoom(running: number): Promise<boolean>;
  /** Returns the time in which trials may still begin. It is 0 after an interruption. */
  leftMs(): number;
}

export interface Ran {
  readonly result: ScenarioResult;
  readonly symptoms: readonly Symptom[];
  /** The folder with its evidence, or null if that is not kept. */
  readonly evidence: string | null;
}

export interface Failure {
  readonly trial: Trial;
  readonly symptom: Symptom;
  /** A run that has failed in this way. */
  readonly ran: Ran;
  /** How often this very trial has run to a verdict, and how often it has failed in this way. */
  readonly runs: number;
  readonly failures: number;
  readonly isRepeated: boolean;
}

/** A failure as it was first seen. `history` has all faults of its cluster, and ends with those of `trial`. */
export interface Sighting extends Pick<Failure, 'trial' | 'symptom' | 'ran'> {
  readonly history: Trial;
}

const runsWanted = 3;

/**
 * When the time is up, it still repeats the failure, but no longer shrinks it. After an interruption, it returns what it knows. `onOther`
 * gets the runs that fail in another way.
 */
export async function confirm(
  { trial, history, symptom, ran }: Sighting,
  lab: Lab,
  onOther: (sighting: Sighting) => void,
): Promise<Failure> {
  const keyOf = (one: Trial) => JSON.stringify(stepsOf(one));
  const seen = { trial: history, symptom, ran, runs: 1, failures: 1, isRepeated: false };
  const known = new Map([[keyOf(history), seen]]);
  const recordOf = (one: Trial) => known.get(keyOf(one)) ?? { ...seen, trial: one, runs: 0, failures: 0 };

  async function fails(one: Trial): Promise<boolean> {
    const again = await lab.run(stepsOf(one));
    if (again === null || again.result.outcome === 'inconclusive') return false;
    const same = again.symptoms.find(({ key }) => key === symptom.key);
    const [other] = again.symptoms;
    const met = again.result.faults?.length === 0 ? [] : one;
    if (same === undefined && other !== undefined) onOther({ trial: met, history: met, symptom: other, ran: again });
    const record = recordOf(one);
    const failure = same && { symptom: same, ran: again, failures: record.failures + 1, isRepeated: true };
    known.set(keyOf(one), { ...record, runs: record.runs + 1, ...failure });
    return same !== undefined;
  }

  async function measured(one: Trial): Promise<Failure> {
    for (let { runs } = recordOf(one); runs < runsWanted; runs++) await fails(one);
    return recordOf(one);
  }

  async function shrunk(large: Trial): Promise<Failure> {
    const failsInTime = async (one: Trial) => lab.leftMs() > 0 && (await fails(one));
    const fewer = await withFewerFaults(large, failsInTime);
    const shorter = await measured(await withShorterTimes(fewer, failsInTime));
    return shorter.failures >= runsWanted ? shorter : measured(fewer);
  }

  for (const suspect of [trial, history, history]) if (await fails(suspect)) return shrunk(suspect);
  return recordOf(history);
}
