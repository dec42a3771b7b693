/** Groups the failures after power failures, and finds the mildest loss that causes each. Pure. */

import type { Shrinking } from '../../search/phase.ts';
import { crashWords, type Symptom } from '../../search/symptom.ts';
import type { Cut, Trial } from './cut.ts';
import { leniencyOf, withLoss } from './cut.ts';

export const powerShrinking: Shrinking<Cut> = {
  isDeterministic: true,

  /** A failure that could be a note belongs to a finding with the same symptom, but never the other way round. */
  causesOf(symptom: Symptom, trial: Trial): readonly [string, string] {
    const { key, type, manner } = symptom;
    const cause = [key, manner, type === 'crash' && crashWords(symptom), trial.at(-1)?.process];
    return [JSON.stringify([...cause, leniencyOf(trial)]), JSON.stringify([...cause, null])];
  },

  plainer(trial: Trial): readonly Trial[] {
    if (trial.every(({ loss }) => loss === 'none')) return [];
    const plain = withLoss(trial, 'none');
    return trial.every(({ loss }) => loss === 'all') ? [plain] : [plain, withLoss(trial, 'all')];
  },
};
