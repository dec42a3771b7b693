/** Repeats a failure on fresh clusters, shrinks it, and measures its failure rate. Pure: the `Lab` runs the trials. */
import type { ProcessOutput, ScenarioResult } from '../evidence/result.ts';
import { withFewerFaults, withShorterTimes } from './shrink.ts';
import type { Symptom } from './symptom.ts';
import { stepsOf, type Trial, type WrittenStep } from './trial.ts';

/**
 * Why steps are run. A `trial` ends as soon as it has recovered, and a `long-trial` also waits for late harm. A
 * `repetition` gets the next free slot, and waits to see whether a late probe comes back. A `baseline` has no deadline.
 */
export type Purpose = 'baseline' | 'trial' | 'long-trial' | 'repetition';

/** The I/O that a search depends on. */
export interface Lab {
  /** Runs steps on a fresh cluster. Resolves to null if an interruption or the deadline ends the run. */
  run(steps: readonly WrittenStep[], purpose: Purpose): Promise<Ran | null>;
  /** Waits a moment, and resolves to whether another trial may start. */
  hasRoom(): Promise<boolean>;
  /** Returns the time that is left for the steps of a run that starts now. It is 0 after an interruption. */
  leftMs(): number;
}

export interface Ran {
  readonly result: ScenarioResult;
  readonly symptoms: readonly Symptom[];
  /** The end of each process's output. Empty for a trial that has not failed. */
  readonly logs: readonly ProcessOutput[];
  /** The folder with its evidence, or null if that is not kept. */
  readonly evidence: string | null;
}

/** Whether a longer run might have passed. */
export function lacksEvidence({ result: { outcome, checks } }: Ran): boolean {
  return outcome === 'inconclusive' && checks.some(({ code }) => code === 'too-little-evidence');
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

/** Returns what it knows if the search ends first. `onOther` gets the runs that fail in another way. */
export async function confirm(
  { trial, history, symptom, ran }: Sighting,
  lab: Lab,
  onOther: (sighting: Sighting) => void,
): Promise<Failure> {
  const keyOf = (variant: Trial) => JSON.stringify(stepsOf(variant));
  const seen = { trial: history, symptom, ran, runs: 1, failures: 1, isRepeated: false };
  const known = new Map([[keyOf(history), seen]]);
  const recordOf = (variant: Trial) => known.get(keyOf(variant)) ?? { ...seen, trial: variant, runs: 0, failures: 0 };

  async function fails(variant: Trial): Promise<boolean> {
    const again = await lab.run(stepsOf(variant), 'repetition');
    if (again === null || again.result.outcome === 'inconclusive') return false;
    const same = again.symptoms.find(({ key }) => key === symptom.key);
    const [other] = again.symptoms;
    const met = again.result.faults?.length === 0 ? [] : variant;
    if (same === undefined && other !== undefined) onOther({ trial: met, history: met, symptom: other, ran: again });
    const record = recordOf(variant);
    const failure = same && { symptom: same, ran: again, failures: record.failures + 1, isRepeated: true };
    known.set(keyOf(variant), { ...record, runs: record.runs + 1, ...failure });
    return same !== undefined;
  }

  async function measured(variant: Trial): Promise<Failure> {
    await Promise.all(Array.from({ length: runsWanted - recordOf(variant).runs }, () => fails(variant)));
    return recordOf(variant);
  }

  async function shrunk(large: Trial): Promise<Failure> {
    const failsInTime = async (variant: Trial) => lab.leftMs() > 0 && (await fails(variant));
    const fewer = await withFewerFaults(large, failsInTime);
    const shorter = await measured(await withShorterTimes(fewer, failsInTime));
    return shorter.failures >= runsWanted ? shorter : measured(fewer);
  }

  for (const suspect of history.length > trial.length ? [trial, history] : [trial]) {
    const failure = await measured(suspect);
    // The plan tries a single fault with the shortest time first.
    if (failure.isRepeated) return suspect.length > 1 ? shrunk(suspect) : failure;
  }
  return recordOf(history);
}
