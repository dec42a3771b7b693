/** Puts single faults, pairs and the other trials into words, and says how many a search has tried. Pure. */
import { counted, firstOf, listed } from '../../../base/text/english.ts';
import type { Scenario } from '../../scenario/scenario.ts';
import { crashFix } from '../../search/fix.ts';
import { cutOffSentences, hasRun, inconclusiveClause } from '../../search/ledger.ts';
import type { Wording } from '../../search/phase.ts';
import { learnedText, type TrialResult } from '../../search/result.ts';
import type { Shard } from '../../search/selection.ts';
import type { Topology } from '../../topology.ts';
import type { FaultEntry } from './batches.ts';
import type { Aim } from './choices.ts';
import { shortLimits, shortLimitText } from './etcd-caveats.ts';
import { failureText } from './failure-text.ts';
import { type Move, sequencesIn, type Trial } from './move.ts';
import { isRerun } from './plain-kills.ts';
import { sequenceVerbs } from './sequence-steps.ts';
import { isOperations, takesBackData, trialSentence, trialWords, unrolled } from './trial.ts';
import { isVaried } from './variations.ts';

/** `topology` returns the application as known so far. */
export function faultWording(scenario: Scenario, shard: Shard | undefined, topology: () => Topology): Wording<Move> {
  const announced = new Set<string>();
  return {
    name: 'a single fault',
    summary: summarySentences,
    explain: (failure) => failureText(failure, scenario),
    fixOf: (failed) => (hitsOnlyOthers(failed.trial, failed.symptom.subject) ? crashFix(failed) : undefined),

    describe(trial: Trial): Pick<TrialResult, 'faults' | 'target' | 'description'> {
      const targets = unrolled(trial).map((move) => (move.type === 'fault' ? aimText(move.choice.aim) : move.cluster));
      return { faults: trialWords(trial), target: [...new Set(targets)].join(', '), description: trialSentence(trial) };
    },

    announce(added: readonly FaultEntry[]): readonly string[] {
      const countOf = (noun: Noun) => added.filter((entry) => nounOf(entry) === noun).length;
      const first = (['election sequence', 'variation', 'storm'] as const).flatMap((noun) =>
        countOf(noun) === 0 ? [] : counted(countOf(noun), noun),
      );
      const operations = countOf('trial of routine operations') === 0 ? [] : ['The routine operations'];
      const faults = `${counted(countOf('single fault'), 'single fault')} and ${counted(countOf('pair'), 'pair')}`;
      const counts = added.length === 0 ? 'No new faults' : [...operations, ...first, faults].join(', ');
      const notes = shortLimits(scenario, topology())
        .map(shortLimitText)
        .filter((note) => !announced.has(note));
      for (const note of notes) announced.add(note);
      const planned = `${counts} planned${shard ? ` for shard ${shard.index}/${shard.count}` : ''}`;
      return [`${learnedText(topology())}.  ${planned}`, ...notes];
    },
  };
}

/** Whether the trial only disturbs what this entry calls, and leaves its data alone. */
function hitsOnlyOthers(trial: Trial, entry: string): boolean {
  return !takesBackData(trial) && trial.every((move) => move.type === 'fault' && move.choice.aim.group !== entry);
}

const nouns = [
  'single fault',
  'pair',
  'trial of routine operations',
  'election sequence',
  'variation',
  'storm',
  'rerun',
  'combination',
] as const;
type Noun = (typeof nouns)[number];

function nounOf(entry: FaultEntry): Noun {
  const { kind, trial } = entry;
  if (isRerun(entry)) return 'rerun';
  if (kind !== 'sequence') return kind === 'single' ? 'single fault' : 'pair';
  if (isOperations(trial)) return 'trial of routine operations';
  const [move] = trial;
  if (move?.type === 'sequence') return isVaried(move) ? 'variation' : 'election sequence';
  return move?.type === 'storm' ? 'storm' : 'combination';
}

function aimText({ process, server }: Aim): string {
  return server === null ? process : `${process} → ${server}`;
}

/** Says how many trials of each planned kind have run. */
function sharesText(entries: readonly FaultEntry[]): string {
  const shares = nouns.flatMap((noun) => {
    const planned = entries.filter((entry) => nounOf(entry) === noun);
    const count = planned.filter(hasRun).length;
    return planned.length === 0 ? [] : `${count} of ${counted(planned.length, noun)}`;
  });
  return shares.length === 0 ? 'no fault' : listed(shares, 'and');
}

/** Says how many trials were not tried, and which kinds of faults never. */
function summarySentences(all: readonly FaultEntry[], namesMax: number): readonly string[] {
  const entries = all.filter(({ exclusion }) => exclusion === undefined);
  const leftOut = all.length - entries.length;
  const verbsOf = (some: readonly FaultEntry[]) =>
    new Set(some.flatMap(({ trial }) => trial.map((move) => (move.type === 'fault' ? move.choice.verb : move.type))));
  const run = entries.filter(hasRun);
  const sequences = run.flatMap(({ trial }) => sequencesIn(trial));
  const tried = new Set([...verbsOf(run), ...sequences.flatMap(sequenceVerbs)]);
  const untried = [...verbsOf(all)].filter((verb) => !tried.has(verb)).sort();
  const plain = run.filter(({ trial }) => trial.some((move) => move.type !== 'fault' && move.hasPlainKills)).length;
  return [
    ...(entries.length === 0 ? [] : [`Tried ${sharesText(entries)}${inconclusiveClause(entries)}.`]),
    ...cutOffSentences(entries, trialWords, namesMax),
    ...(plain === 0
      ? []
      : [
          `${counted(plain, 'trial')} had plain kills in place of power failures: search again once the crash is fixed.`,
        ]),
    ...(leftOut === 0 ? [] : [`The plan leaves out ${counted(leftOut, 'more single fault')}.`]),
    ...(untried.length === 0 ? [] : [`Never tried: ${firstOf(untried, namesMax)}.`]),
  ];
}
