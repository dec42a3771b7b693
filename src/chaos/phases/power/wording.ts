/** Puts power failures at file calls into words. Pure. */
import { counted } from '../../../base/text/english.ts';
import type { Scenario } from '../../scenario/scenario.ts';
import { cutOffSentences, hasRun } from '../../search/ledger.ts';
import type { Entry, Failure, FailureText, Wording } from '../../search/phase.ts';
import type { TrialResult } from '../../search/result.ts';
import type { Cut, Trial } from './cut.ts';
import { commandsOf, cutSentence, leniencyOf } from './cut.ts';

export function powerWording({ explore }: Scenario): Wording<Cut> {
  return {
    name: 'a power failure at a file call',

    describe(trial: Trial): Pick<TrialResult, 'faults' | 'target' | 'description'> {
      return {
        faults: trial
          .map((cut) => `${commandsOf(cut).join(', then ')}${cut.amid ? `, at the ${cut.amid.work}` : ''}`)
          .join(', then '),
        target: [...new Set(trial.map(({ process }) => process))].join(', '),
        description: trial.map(cutSentence).join(', then ') || 'the run starts, before any fault',
      };
    },

    explain({ symptom, trial }: Failure<Cut>): FailureText {
      const leniency = leniencyOf(trial);
      const isNote = leniency !== null && !explore.failsOnNotes;
      const isOwnCrash = trial.some(({ process }) => process === symptom.process) && symptom.code === 'crashed';
      const isPlain = trial.length > 0 && trial.every(({ loss, aim }) => loss === 'none' && aim !== null);
      const hints = [
        ...(isPlain ? ['a plain kill is enough, so a missing sync is not the cause'] : []),
        ...(leniency === null ? [] : [leniency]),
        ...(isNote ? ['explore.failOnNotes: true makes this a failure'] : []),
      ];
      return {
        name: symptom.subject,
        title: `${isOwnCrash ? `${symptom.subject} does not start again after` : symptom.says} ${this.describe(trial).description}`,
        hint: hints.join('; ') || undefined,
        takesBackData: false,
        ...(isNote && { isNote }),
      };
    },

    announce(added: readonly Entry<Cut>[]): readonly string[] {
      const { target } = this.describe(added.flatMap(({ trial }) => trial));
      return added.length === 0
        ? []
        : [`${counted(added.length, 'power failure')} planned at the file calls of ${target}`];
    },

    summary(entries: readonly Entry<Cut>[], namesMax: number): readonly string[] {
      if (entries.length === 0) return [];
      const missed = entries.filter(({ hasMissed }) => hasMissed).length;
      const tried = `Tried ${entries.filter(hasRun).length} of ${counted(entries.length, 'power failure')} at file calls`;
      return [
        `${tried}${missed === 0 ? '' : `; ${missed} more did not count`}.`,
        ...cutOffSentences(entries, (trial) => this.describe(trial).faults, namesMax),
      ];
    },
  };
}
