/**
 * Repeats a failure on fresh stacks, finds the moves that cause the failure, and measures its failure rate. Pure.
 *
 * So that a scenario does not depend on luck, it keeps a margin: a fault is shortened to 3 s only if 1.5 s fails too. A
 * simpler trial is discarded if it fails less often than the original. A repetition starts only if it can finish.
 */

import { SerialQueue } from '../../base/async/serial-queue.ts';
import { precedesFaults, type Ran } from './lab.ts';
import type { Failure, Phase, Sighting } from './phase.ts';
import { isSameData, sightedSymptoms } from './sighted-symptoms.ts';
import { bySeverity, isSameFailure, type Symptom } from './symptom.ts';

export interface Repeater {
  readonly phase: Phase;
  /** Runs a trial on a fresh stack, judged as `like` was. Resolves to null if there is no verdict. */
  repeat(trial: Trial, like: Sighting): Promise<Ran | null>;
  hasTime(): boolean;
  /** Gets the failure rate of each variant that may become the result. */
  onMeasured?(failure: Failure): void;
  /** Gets the other failures of the repetitions, unless those failures may only follow from the repeated failure. */
  onOther(sighting: Sighting): void;
}

type Trial = readonly unknown[];

export const runsWanted = 3;
/** Removing one move at a time takes a stack for each move, so a longer history is only halved. */
const removalMax = 8;

export function unconfirmed({ symptom, ran, isDelayed }: Sighting, trial: Trial): Failure {
  return { trial, symptom, ran, isDelayed, runs: 1, failures: 1, isRepeated: false };
}

/** A trial is blamed only if it fails by itself. Otherwise, and if the time runs out, the failure has the whole history. */
export async function confirm(sighting: Sighting, repeater: Repeater): Promise<Failure> {
  const variants = new Variants(sighting, repeater);
  const failure = await narrowed(sighting, variants, repeater.phase);
  if (!failure.isRepeated && variants.hasFailed([])) return variants.measured([]);
  if (failure.failures === failure.runs || !repeater.hasTime()) return failure;
  const whole = await variants.measured(sighting.history);
  return isAsReliable(failure, whole) || !whole.isRepeated ? failure : whole;
}

export function isAsReliable(variant: Failure, original: Failure): boolean {
  return variant.failures >= original.failures && variant.failures * original.runs >= original.failures * variant.runs;
}

async function narrowed(sighting: Sighting, variants: Variants, phase: Phase): Promise<Failure> {
  const { trial, history } = sighting;
  if (history.length === trial.length)
    return variants.shrunk(sighting.isDelayed ? await variants.halved(trial) : trial);
  if (await variants.fails(trial)) {
    variants.countSighting(trial);
    return variants.shrunk(trial);
  }
  const amplified = phase.shrinking.amplified?.(sighting) ?? null;
  return variants.shrunk(
    amplified !== null && (await variants.fails(amplified)) ? amplified : await variants.halved(history),
  );
}

/** Whether a symptom of a repetition needs its own finding. `same` is the symptom that the repetition has looked for. */
function isOtherFailure(symptom: Symptom, same: Symptom | undefined): boolean {
  if (same === undefined) return true;
  if (symptom === same || isSameData(symptom, same)) return false;
  return symptom.severity === 'wrong-data' || symptom.type === 'crash' || bySeverity(symptom, same) < 0;
}

/** Runs variants of a failed trial, and remembers the variants' results. */
class Variants {
  readonly #sighting: Sighting;
  readonly #repeater: Repeater;
  readonly #records = new Map<string, Failure>();
  /** Stacks that have failed while starting at the same moment start again one at a time. */
  readonly #restarts = new SerialQueue();

  constructor(sighting: Sighting, repeater: Repeater) {
    this.#sighting = sighting;
    this.#repeater = repeater;
    this.countSighting(sighting.history);
  }

  countSighting(trial: Trial): void {
    const record = this.#recordOf(trial);
    this.#records.set(this.#keyOf(trial), { ...record, runs: record.runs + 1, failures: record.failures + 1 });
  }

  /** Runs the trial unless its result is known. */
  async fails(trial: Trial): Promise<boolean> {
    if (this.#recordOf(trial).runs === 0) await this.#run(trial);
    return this.hasFailed(trial);
  }

  hasFailed(trial: Trial): boolean {
    return this.#recordOf(trial).isRepeated;
  }

  async halved(trial: Trial): Promise<Trial> {
    const middle = Math.floor(trial.length / 2);
    for (const isLater of middle === 0 ? [] : [true, false]) {
      const half = this.#subset(trial, (at) => at >= middle === isLater);
      if (await this.#failsInTime(half)) return this.halved(half);
    }
    return trial;
  }

  async shrunk(trial: Trial): Promise<Failure> {
    const failure = await this.#shortened(trial);
    for (const plain of this.#repeater.phase.shrinking.plainer?.(failure.trial) ?? []) {
      const other = (await this.#failsInTime(plain)) ? await this.measured(plain) : null;
      if (other !== null && other.failures === other.runs && isAsReliable(other, failure)) return other;
    }
    return failure;
  }

  async #shortened(trial: Trial): Promise<Failure> {
    const failure = await this.measured(trial);
    // A plan has the mildest form of a single move first.
    if (!failure.isRepeated || trial.length < 2) return failure;
    const fewer = await this.#withFewerMoves(trial);
    const milder = await this.measured(await this.#withMilderMoves(fewer));
    const shorter = milder.failures >= runsWanted ? milder : await this.measured(fewer);
    return isAsReliable(shorter, failure) ? shorter : failure;
  }

  async #withFewerMoves(trial: Trial): Promise<Trial> {
    if (trial.length < 2 || trial.length > removalMax) return trial;
    const smaller = trial.map((_, removed) => this.#subset(trial, (at) => at !== removed));
    const failing = smaller[(await Promise.all(smaller.map((variant) => this.#failsInTime(variant)))).indexOf(true)];
    return failing === undefined ? trial : this.#withFewerMoves(failing);
  }

  async #withMilderMoves(trial: Trial): Promise<Trial> {
    let best = trial;
    for (const [at, original] of trial.entries())
      for (const { move, proof } of this.#repeater.phase.shrinking.milder?.(original) ?? []) {
        if (!(await this.#failsInTime(best.with(at, proof)))) break;
        best = best.with(at, move);
      }
    return best;
  }

  async measured(trial: Trial): Promise<Failure> {
    const length = runsWanted - this.#recordOf(trial).runs;
    // A failure before any fault may come from stacks that start at the same moment.
    if (trial.length === 0) for (let left = length; left > 0; left--) await this.#run(trial);
    else await Promise.all(Array.from({ length }, () => this.#run(trial)));
    this.#repeater.onMeasured?.(this.#recordOf(trial));
    return this.#recordOf(trial);
  }

  async #failsInTime(trial: Trial): Promise<boolean> {
    return this.#repeater.hasTime() && (await this.fails(trial));
  }

  async #run(trial: Trial, isRestart = false): Promise<void> {
    const ran = await this.#repeater.repeat(trial, this.#sighting);
    if (ran === null) return;
    if (ran.result.outcome === 'inconclusive' && ran.symptoms.length === 0) {
      const known = this.#recordOf(trial);
      this.#records.set(this.#keyOf(trial), { ...known, inconclusiveRuns: (known.inconclusiveRuns ?? 0) + 1 });
      return;
    }
    const wanted = this.#sighting.symptom;
    // Moves that have shown this crash before still fail, although they may end with another error, such as EPIPE.
    const isKnownToFail = this.#recordOf(trial).failures > 0;
    const alike = ran.symptoms.find((symptom) => isSameFailure(symptom, wanted));
    const same = alike ?? ran.symptoms.find(({ key }) => isKnownToFail && key === wanted.key);
    const movesBefore = (symptom: Symptom | undefined) => (symptom && precedesFaults(ran, symptom) ? [] : trial);
    const met = movesBefore(same ?? ran.symptoms[0]);
    const isDelayed =
      this.#repeater.phase.type === 'live' && ran.result.steps.every(({ outcome }) => outcome === 'passed');
    for (const symptom of sightedSymptoms(ran.symptoms).filter((other) => isOtherFailure(other, same))) {
      const moves = movesBefore(symptom);
      this.#repeater.onOther({ trial: moves, history: moves, symptom, ran, isDelayed });
    }
    // A run that has ended before its first fault says nothing about the trial.
    if (same === undefined && met.length < trial.length)
      return isRestart ? undefined : this.#restarts.run(() => this.#run(trial, true));
    // A failure before the fault counts for the trial without faults.
    const record = this.#recordOf(met);
    const count = same && { failures: record.failures + 1, isRepeated: true };
    const example = alike && { symptom: alike, ran, isDelayed };
    this.#records.set(this.#keyOf(met), { ...record, runs: record.runs + 1, ...count, ...example });
  }

  #subset(trial: Trial, keeps: (at: number) => boolean): Trial {
    return this.#repeater.phase.shrinking.subset?.(trial, keeps) ?? trial.filter((_, at) => keeps(at));
  }

  #recordOf(trial: Trial): Failure {
    return this.#records.get(this.#keyOf(trial)) ?? { ...unconfirmed(this.#sighting, trial), runs: 0, failures: 0 };
  }

  #keyOf(trial: Trial): string {
    // The measured election timeout, and with it the load, may change between two repetitions.
    const script = this.#repeater.phase.scriptOf(trial);
    return JSON.stringify({ ...script, electionTimeoutMs: undefined, perSecond: undefined });
  }
}
