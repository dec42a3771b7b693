/** Groups the failures under faults on processes and links, and makes their trials shorter and milder. Pure. */

import type { Shrinking } from '../../search/phase.ts';
import type { Symptom } from '../../search/symptom.ts';
import { type Candidate, samples } from './candidates.ts';
import { shortMs } from './singles.ts';
import type { Trial, TrialFault } from './trial.ts';
import { isPermanent, isPlain, isTimed, takesBackData } from './trial.ts';

/** No shorter time is tried. A fault might not even take effect in it. */
const timeMinMs = 750;

/** `known` has the faults of the run by their words. */
export function faultShrinking(known: ReadonlyMap<string, Candidate>): Shrinking<TrialFault> {
  return {
    milder,

    /** Whether a lease expires or an event is missed in a restart of etcd depends on how fast the members start. */
    isMarginal: ({ trial, symptom }) =>
      symptom.type === 'promise' &&
      trial.every(({ candidate, ms }) => candidate.sample === samples.killAll && ms <= shortMs),

    /** A failure that also occurs without data loss is unrelated to the data that a trial discards. */
    causesOf(symptom: Symptom, trial: Trial): readonly [string, string] {
      return [causeOf(symptom, trial), causeOf(symptom, trial, false)];
    },

    subset(trial: Trial, keeps: (at: number) => boolean): Trial {
      return trial.flatMap((fault, at) => (keeps(at) ? { ...fault, isBehind: fault.isBehind && keeps(at - 1) } : []));
    },

    /** A power failure is blamed only if a plain kill does not fail alike. */
    plainer(trial: Trial): readonly Trial[] {
      const plain = trial.map((fault) => {
        const candidate = known.get(fault.candidate.words.replace(/ --lose-unsynced$/, ''));
        return candidate === undefined || candidate === fault.candidate ? fault : { ...fault, candidate };
      });
      return plain.some((fault, at) => fault !== trial[at]) ? [plain] : [];
    },
  };
}

/** Halves a time for as long as a quarter would do. A time that is just long enough would fail only now and then. */
function milder(fault: TrialFault): readonly { readonly move: TrialFault; readonly proof: TrialFault }[] {
  if (!isTimed(fault) || fault.ms / 4 < timeMinMs) return [];
  const move = { ...fault, ms: Math.round(fault.ms / 2) };
  return [{ move, proof: { ...fault, ms: Math.round(fault.ms / 4) } }, ...milder(move)];
}

/**
 * Returns a key that is equal for failures that probably have one cause. An outage or a crash looks the same for many
 * bugs, so its key includes the targets of the faults, and whether one fault was enough.
 */
function causeOf({ key, type, manner, isLate }: Symptom, trial: Trial, takesBack = takesBackData(trial)): string {
  const groups = [...new Set(trial.map(({ candidate }) => candidate.aim.group))].sort();
  // A missing timeout, a stale connection and a leak each cause outages like those of a missing reconnect.
  const situation = type === 'outage' && [trial.some(isPermanent), trial.every(isPlain), isLate];
  return JSON.stringify([key, manner, takesBack, situation, type !== 'promise' && [groups, trial.length > 1]]);
}
