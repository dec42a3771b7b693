/** Groups the failures under faults on processes and links, and makes their trials shorter and milder. Pure. */

import type { Shrinking } from '../../search/phase.ts';
import { crashWords, type Symptom } from '../../search/symptom.ts';
import { type FaultChoice, samples } from './choices.ts';
import { faultsIn, type Move, type Trial, withoutCompaction } from './move.ts';
import { shortMs } from './singles.ts';
import { groupsHitBy, isPermanent, isPlain, isTimed, takesBackData } from './trial.ts';

/** No shorter time is tried. A fault might not even take effect in it. */
const timeMinMs = 750;

/** `known` has the faults of the run by their words. */
export function faultShrinking(known: ReadonlyMap<string, FaultChoice>): Shrinking<Move> {
  return {
    milder,

    /**
     * The faults of a sequence or a storm last only until the members have reacted. Whether a lease expires or an event
     * is missed in a restart of etcd depends on how fast the members start.
     */
    isMarginal: ({ trial, symptom }) =>
      trial.some((move) => move.type !== 'fault') ||
      (symptom.type === 'promise' && trial.length > 0 && trial.every(isShortRestart)),

    /** A failure that also occurs without data loss is unrelated to the data that a trial discards. */
    causesOf(symptom: Symptom, trial: Trial): readonly [string, string] {
      return [causeOf(symptom, trial), causeOf(symptom, trial, false)];
    },

    subset(trial: Trial, keeps: (at: number) => boolean): Trial {
      const alone = (move: Move) => (move.type === 'fault' ? { ...move, overlapsPrevious: false } : move);
      return trial.flatMap((move, at) => (keeps(at) ? (keeps(at - 1) ? move : alone(move)) : []));
    },

    /** A power failure or a compaction is blamed only if the trial does not fail alike without it. */
    plainer(trial: Trial): readonly Trial[] {
      const plain = trial.map((fault) => {
        if (fault.type !== 'fault') return fault;
        const choice = known.get(fault.choice.words.replace(/ --lose-unsynced$/, ''));
        return choice === undefined || choice === fault.choice ? withoutCompaction(fault) : { ...fault, choice };
      });
      return plain.some((fault, at) => fault !== trial[at]) ? [plain] : [];
    },
  };
}

function isShortRestart(move: Move): boolean {
  return move.type === 'fault' && move.choice.sample === samples.killAll && move.ms <= shortMs;
}

/** Halves a time for as long as a quarter would do. A time that is just long enough would fail only now and then. */
function milder(fault: Move): readonly { readonly move: Move; readonly proof: Move }[] {
  if (fault.type !== 'fault' || !isTimed(fault) || fault.ms / 4 < timeMinMs) return [];
  const move = { ...fault, ms: Math.round(fault.ms / 2) };
  return [{ move, proof: { ...fault, ms: Math.round(fault.ms / 4) } }, ...milder(move)];
}

/**
 * Returns a key that is equal for failures that probably have one cause. An outage or a crash looks the same for many
 * bugs, so its key includes the targets of the faults, and whether one fault was enough. All sequences and the storm
 * have the same target, so there the error tells crashes apart.
 */
function causeOf(symptom: Symptom, trial: Trial, takesBack = takesBackData(trial)): string {
  const { key, type, isLate } = symptom;
  const isRaftCrash = type === 'crash' && trial.some((move) => move.type !== 'fault');
  const manner = isRaftCrash ? crashWords(symptom) : symptom.manner;
  const groups = groupsHitBy(trial).toSorted();
  // A missing timeout, a stale connection and a leak each cause outages like those of a missing reconnect.
  const situation = type === 'outage' && [faultsIn(trial).some(isPermanent), faultsIn(trial).every(isPlain), isLate];
  return JSON.stringify([key, manner, takesBack, situation, type !== 'promise' && [groups, trial.length > 1]]);
}
