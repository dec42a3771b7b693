/** Decides the outcome of a search. It passes only if every essential trial has passed, and nothing is in doubt. Pure. */

import { basename } from 'node:path';
import { counted, firstOf } from '../../base/english.ts';
import {
  preventsPass,
  type Qualifier,
  qualifier,
  qualifiersOf,
  underPolicy,
  type WarningPolicy,
} from '../../base/qualifier.ts';
import { severest } from '../result/result.ts';
import type { Deadline } from './deadline.ts';
import type { Driver } from './driver.ts';
import type { FindingRecord } from './finding-list.ts';
import { type Essential, hasRun, isTried, isUnchecked } from './ledger.ts';
import { type Exploration, type Finding, qualifierFields, sequencesText, type TrialResult } from './result.ts';
import type { Shard } from './selection.ts';
import { adviceText, enoughMsOf, lateSequencesText } from './time-advice.ts';
import type { Totals } from './totals.ts';

export type Verdict = Totals &
  Required<Pick<Exploration, 'summaryLines'>> &
  Pick<
    Exploration,
    | 'outcome'
    | 'summary'
    | 'extent'
    | 'qualifiers'
    | 'gaps'
    | 'caveats'
    | 'findings'
    | 'notes'
    | 'questions'
    | 'timeSpent'
    | 'scenarios'
    | 'trials'
    | 'enoughMs'
  >;

interface Searched {
  readonly drivers: readonly Driver[];
  readonly found: readonly Readonly<FindingRecord>[];
  readonly totals: Totals;
  readonly deadline: Deadline;
  readonly shard: Shard | undefined;
  /** What has ended the search before its deadline. */
  readonly stops: readonly string[];
  /** They come before those of the phases. */
  readonly qualifiers: readonly Qualifier[];
  readonly policy: WarningPolicy;
}

/** The detail of a trial that the search has not reached. */
export const notReached = 'the search ended first';
/** The detail of a trial whose stack has ended before its last checks. */
export const notChecked = 'survived, but its stack ended before the final checks';
const namesMax = 3;

export function verdictOf({
  drivers,
  found,
  totals,
  deadline,
  shard,
  stops,
  qualifiers: given,
  policy,
}: Searched): Verdict {
  const trials = drivers.flatMap(trialsOf);
  const all = found.map(({ finding }) => withOtherTrials(finding, trials));
  const findings = all.filter(({ isNote }) => !isNote);
  const notes = all.filter(({ isNote }) => isNote);
  const entries = drivers.flatMap(({ ledger }) => ledger.entries).filter(({ exclusion }) => exclusion === undefined);
  const essentials = drivers.flatMap(({ ledger }) => ledger.essentials);
  const untried = essentials.filter((essential) => !essential.entries.some(isTried));
  const waiting = untried.filter(isWaiting).map(({ name }) => name);
  const unfinished = drivers.flatMap((driver) => driver.unfinished());
  const unreached = [...waiting, ...unfinished];
  const problems = [...stops, ...drivers.flatMap(({ problem }) => problem ?? [])];
  const enoughMs = unreached.length > 0 && problems.length === 0 ? enoughMsOf(drivers, deadline) : undefined;
  const limits = drivers.map(({ phase, ledger }) => phase.limits?.(ledger.entries));
  const [sequences] = limits.flatMap((limit) => limit?.sequences ?? []);
  const questions = limits.flatMap((limit) => limit?.questions ?? []);
  const known = underPolicy(
    [
      ...(questions.length === 0 ? [] : [qualifier('open-question', counted(questions.length, 'open question'))]),
      ...qualifiersOf('search-stopped', problems),
      ...given,
      ...limits.flatMap((limit) => limit?.qualifiers ?? []),
    ],
    policy,
  );
  const blockers = preventingTexts(known, policy);
  const futile = findings.length > 0 ? [] : untried.filter((essential) => !isWaiting(essential)).map(futileText);
  const late = drivers.flatMap((driver) => driver.important ?? []);
  const advice = enoughMs === undefined ? [] : [adviceText(enoughMs, late.length > 0)];
  const lateLines = late.length > 0 && problems.length === 0 ? [lateSequencesText(drivers, deadline)] : [];
  const unreachedText = [`essential, but without a verdict: ${firstOf(unreached, namesMax)}`, ...advice].join(': ');
  const ofEssentials = [...(unreached.length === 0 ? [] : [unreachedText]), ...futile];
  const objections = [...blockers, ...ofEssentials];
  const sentences = (listedMax: number): readonly string[] => [
    ...(shard ? [`This is shard ${shard.index}/${shard.count}.`] : []),
    ...drivers.flatMap(({ phase, ledger }) => phase.wording.summary(ledger.entries, listedMax)),
    ...(notes.length === 0 ? [] : [`Made ${counted(notes.length, 'note')}.`]),
  ];
  const unchecked = untried.filter((essential) => isWaiting(essential) && essential.entries.some(hasRun)).length;
  const waitingText = `${counted(waiting.length, 'essential trial')}${unchecked === 0 ? '' : `, ${unchecked} of them tried`}`;
  const lacking = [...(waiting.length === 0 ? [] : [waitingText]), ...unfinished];
  const tried = entries.filter(isTried);
  const hasPassed =
    objections.length === 0 &&
    tried.length > 0 &&
    tried.every(({ outcome, finding }) => outcome === 'passed' || finding?.isNote);
  return {
    ...totals,
    outcome: severest([...findings.map(({ outcome }) => outcome), hasPassed ? 'passed' : 'inconclusive']),
    summary: [
      ...sentences(Number.POSITIVE_INFINITY),
      ...(sequences ? [`${sequencesText(sequences)}.`] : []),
      ...lateLines.map((text) => `${text}.`),
      ...(objections.length === 0 ? [] : [`Incomplete: ${objections.join('; ')}.`]),
    ].join(' '),
    summaryLines: [
      ...sentences(namesMax),
      ...[...blockers, ...futile, ...lacking.map((name) => `no verdict on ${name}`)].map(
        (text) => `Incomplete: ${text}.`,
      ),
      ...[...advice, ...lateLines].map((text) => `${text}.`),
    ],
    extent: {
      planned: entries.length,
      tried: entries.filter(hasRun).length,
      essential: essentials.length,
      essentialTried: essentials.filter((essential) => essential.entries.some(hasRun)).length,
      ...(sequences && { sequences }),
    },
    ...(enoughMs !== undefined && { enoughMs }),
    ...qualifierFields([...known, ...qualifiersOf('essential-trial', ofEssentials)]),
    timeSpent: deadline.timeSpent(),
    findings,
    ...(questions.length > 0 && { questions }),
    ...(notes.length > 0 && { notes }),
    scenarios: found
      .filter(({ finding }) => !finding.isNote)
      .map(({ finding: { file }, failure: { ran } }) => ({ ...ran.result, name: basename(file, '.yaml'), file })),
    trials,
  };
}

function withOtherTrials(finding: Finding, trials: readonly TrialResult[]): Finding {
  // A finding that has only one trial is that trial, whatever shrinking has made of its faults.
  const own = trials.filter((trial) => trial.finding === finding.file);
  const others = own.length < 2 ? [] : own.map(({ faults }) => faults).filter((faults) => faults !== finding.faults);
  return others.length === 0 ? finding : { ...finding, otherTrials: [...new Set(others)] };
}

/** Returns the text of each blocker, and one text for all warnings that prevent a pass. */
function preventingTexts(qualifiers: readonly Qualifier[], policy: WarningPolicy): readonly string[] {
  const preventing = qualifiers.filter((item) => preventsPass(item, policy));
  const blockers = preventing.filter(({ level }) => level === 'blocker').map(({ text }) => text);
  const codes = [...new Set(preventing.filter(({ level }) => level === 'warning').map(({ code }) => code))];
  if (codes.length === 0) return blockers;
  return [...blockers, `failOnWarnings is set: remove the cause of ${codes.join(', ')}, or use acceptWarnings`];
}

function isWaiting({ entries }: Essential): boolean {
  return entries.some(({ state }) => state === 'waiting' || state === 'running');
}

function futileText({ name, entries }: Essential): string {
  return `${name} is essential, but does not count (${entries[0]?.detail}): make a probe or an action meet the fault, or leave it out with explore.except`;
}

function trialsOf({ phase, ledger }: Driver): readonly TrialResult[] {
  const essential = new Set(ledger.essentials.flatMap(({ entries }) => entries.find(isTried) ?? entries[0] ?? []));
  return [...new Set([...essential, ...ledger.entries])].map((entry) => ({
    ...phase.wording.describe(entry.trial),
    phase: entry.kind,
    essential: essential.has(entry),
    outcome: isUnchecked(entry) ? 'inconclusive' : entry.outcome,
    detail: isUnchecked(entry) ? notChecked : (entry.detail ?? notReached),
    evidence: entry.evidence,
    checks: entry.checks,
    ...(entry.symptom?.writes && { missing: [...new Set(entry.symptom.writes.missing.map(({ target }) => target))] }),
    finding: entry.finding?.file ?? null,
  }));
}
