/** Puts single faults, pairs and sequences into words, and says how many a search has tried. Pure. */
import { counted, firstOf, listed } from '../../../base/english.ts';
import type { Scenario } from '../../scenario/scenario.ts';
import { inconclusiveClause } from '../../search/ledger.ts';
import type { Wording } from '../../search/phase.ts';
import type { TrialResult } from '../../search/result.ts';
import type { Shard } from '../../search/selection.ts';
import { type FaultEntry, isSteered } from './batches.ts';
import { failureText } from './failure-text.ts';
import { injectedIn } from './injected.ts';
import { sequenceVerbs } from './sequences.ts';
import type { Trial, TrialFault } from './trial.ts';
import { isOperations, trialSentence, trialWords, unrolled } from './trial.ts';

/** `learned` describes the application as it is known so far. */
export function faultWording(scenario: Scenario, shard: Shard | undefined, learned: () => string): Wording<TrialFault> {
  return {
    name: 'a single fault',
    progress: progressText,
    summary: summarySentences,
    faultsOf: ({ ran, trial }) => trialWords(injectedIn(ran.result, trial)),
    explain: (failure) => failureText(failure, scenario),

    describe(trial: Trial): Pick<TrialResult, 'faults' | 'target' | 'description'> {
      const targets = unrolled(trial).map(({ candidate: { aim } }) =>
        aim.server === null ? aim.process : `${aim.process} → ${aim.server}`,
      );
      return { faults: trialWords(trial), target: [...new Set(targets)].join(', '), description: trialSentence(trial) };
    },

    announce(added: readonly FaultEntry[]): readonly string[] {
      const singles = added.filter(({ kind }) => kind === 'single').length;
      const pairs = added.filter(({ kind }) => kind === 'pair').length;
      const operations = added.some(({ trial }) => isOperations(trial)) ? 'The routine operations, ' : '';
      const storms = added.filter(({ trial }) => trial.some(({ storm }) => storm !== undefined)).length;
      const steered = added.filter(isSteered).length;
      const sequences = `${operations}${steered === 0 ? '' : `${counted(steered, 'election sequence')}, `}${storms === 0 ? '' : `${counted(storms, 'storm')}, `}`;
      const counts =
        sequences === '' && singles + pairs === 0
          ? 'No new faults'
          : `${sequences}${counted(singles, 'single fault')} and ${counted(pairs, 'pair')}`;
      return [`${learned()}.  ${counts} planned${shard ? ` for shard ${shard.index}/${shard.count}` : ''}`];
    },
  };
}

function progressText(entries: readonly FaultEntry[]): string {
  const tried = (kind: FaultEntry['kind']) =>
    entries.filter((entry) => entry.kind === kind && entry.outcome !== 'not-tried').length;
  const singles = entries.filter(({ kind, exclusion }) => kind === 'single' && exclusion === undefined).length;
  return `${tried('single')} of ${counted(singles, 'single fault')} tried, ${counted(tried('pair'), 'pair')}, ${counted(tried('sequence'), 'sequence')}`;
}

/** Says how many trials were not tried, and which kinds of faults never. */
function summarySentences(all: readonly FaultEntry[], namesMax: number): readonly string[] {
  const entries = all.filter(({ exclusion }) => exclusion === undefined);
  const leftOut = all.length - entries.length;
  const verbsOf = (some: readonly FaultEntry[]) =>
    new Set(some.flatMap(({ trial }) => trial.map(({ candidate }) => candidate.verb)));
  const run = entries.filter(({ outcome }) => outcome !== 'not-tried');
  const sequences = run.flatMap(({ trial }) => trial.flatMap(({ sequence }) => sequence ?? []));
  const tried = new Set([...verbsOf(run), ...sequences.flatMap(sequenceVerbs)]);
  const untried = [...verbsOf(all)].filter((verb) => !tried.has(verb)).sort();
  const shares = (['single', 'pair', 'sequence'] as const).flatMap((kind) => {
    const planned = entries.filter((entry) => entry.kind === kind);
    const count = planned.filter(({ outcome }) => outcome !== 'not-tried').length;
    const total = counted(planned.length, kind === 'single' ? 'single fault' : kind);
    return planned.length === 0 ? [] : `${count} of ${total}`;
  });
  return [
    `Tried ${shares.length === 0 ? 'no fault' : listed(shares, 'and')}${inconclusiveClause(entries)}.`,
    ...(leftOut === 0 ? [] : [`The plan leaves out ${counted(leftOut, 'more single fault')}.`]),
    ...(untried.length === 0 ? [] : [`Never tried: ${firstOf(untried, namesMax)}.`]),
  ];
}
