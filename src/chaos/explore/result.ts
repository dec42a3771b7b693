/** The result of a search, as `--json` prints it, and its summary in words. Pure. */

import { counted } from '../../base/english.ts';
import type { CallSequence } from '../evidence/call-diagram.ts';
import { type CheckResult, type Outcome, type ScenarioResult, severest } from '../evidence/result.ts';
import { wrongAnswerLines } from '../evidence/wrong-answers.ts';
import { calledBy, type Topology } from '../topology.ts';
import type { Explanation } from './cause.ts';
import type { Failure } from './confirm.ts';
import type { Entry } from './queue.ts';
import { titleOf } from './symptom.ts';
import { countsLine, type Totals } from './totals.ts';
import { takesBackData, trialWords } from './trial.ts';

export interface Exploration extends Totals {
  readonly version: 1;
  readonly name: string;
  readonly project: string;
  /** What limits the search, such as servers that its faults do not reach. Each may have several lines. */
  readonly gaps: readonly string[];
  readonly outcome: Outcome;
  readonly seed: number;
  /** Who calls whom, in words. */
  readonly learned: string;
  /** How far the search got, in words. */
  readonly summary: string;
  /** The run without faults, and a failed run for each finding. */
  readonly scenarios: readonly ScenarioResult[];
  readonly findings: readonly Finding[];
  readonly trials: readonly TrialResult[];
  /** The calls of each action without faults. */
  readonly actions?: readonly CallSequence[];
}

export interface Finding extends Explanation, Pick<Failure, 'runs' | 'failures'> {
  readonly title: string;
  readonly outcome: Outcome;
  readonly check: string;
  readonly detail: string;
  readonly faults: string;
  readonly repeated: boolean;
  readonly takesBackData: boolean;
  /** The calls of the action, if the faults were at its calls. */
  readonly calls?: CallSequence;
  /** The scenario that shows it. */
  readonly file: string;
  readonly evidence: string | null;
}

export interface TrialResult extends Pick<Entry, 'outcome' | 'evidence' | 'checks'> {
  readonly detail: string;
  readonly faults: string;
  readonly phase: Entry['phase'] | 'call';
  /** The file of the finding that its failure belongs to. */
  readonly finding: string | null;
}

export interface ExploreListener {
  /** From now on, `status` returns the progress. */
  watch(status: () => string): void;
  note(text: string): void;
  found(finding: Finding): void;
}

export function findingOf({ trial, symptom, ran, runs, failures, isRepeated }: Failure, file: string): Finding {
  const { check, detail, type } = symptom;
  return {
    title: titleOf(symptom, trial),
    // A busy machine can make an application miss a time limit once. It does not explain a crash or wrong data.
    outcome: isRepeated || type === 'crash' || type === 'promise' ? 'failed' : 'inconclusive',
    check,
    detail,
    faults: trialWords(trial),
    runs,
    failures,
    repeated: isRepeated,
    takesBackData: takesBackData(trial),
    file,
    evidence: ran.evidence,
  };
}

export function rateText({ failures, runs, repeated }: Finding): string {
  return `${failures} of ${runs}${repeated ? '' : runs > 1 ? ', did not repeat' : ', not confirmed'}`;
}

/** A search without a passed trial is inconclusive. After a sweep, `withSweep` checks that instead. */
export function outcomeOf(findings: readonly Finding[], entries: readonly Entry[], isAfterSweep = false): Outcome {
  const has = (outcome: Outcome) => entries.some((entry) => entry.outcome === outcome);
  const isOpen = has('inconclusive') || has('failed') || !(has('passed') || isAfterSweep);
  return severest([...findings.map(({ outcome }) => outcome), isOpen ? 'inconclusive' : 'passed']);
}

export function learnedText(topology: Topology): string {
  const calls = topology.participants.flatMap(({ name }) => {
    const servers = calledBy(topology, name).map((server) => server.name);
    return servers.length === 0 ? [] : `${name} calls ${new Intl.ListFormat('en-GB').format(servers)}`;
  });
  return calls.length === 0 ? 'no process was seen to call another' : calls.join('; ');
}

export function progressText(entries: readonly Entry[]): string {
  const tried = (phase: Entry['phase']) =>
    entries.filter((entry) => entry.phase === phase && entry.outcome !== 'not-tried').length;
  const singles = entries.filter(({ phase }) => phase === 'single').length;
  return `${tried('single')} of ${counted(singles, 'single fault')} tried, ${counted(tried('pair'), 'pair')}, ${counted(tried('sequence'), 'sequence')}`;
}

/** Says how many trials were not tried, and which kinds of faults never. `leftOut` were not even planned. */
export function summaryText(entries: readonly Entry[], leftOut: readonly Entry[]): string {
  const verbsOf = (some: readonly Entry[]) =>
    new Set(some.flatMap(({ trial }) => trial.map(({ candidate }) => candidate.verb)));
  const tried = verbsOf(entries.filter(({ outcome }) => outcome !== 'not-tried'));
  const untried = [...verbsOf([...entries, ...leftOut])].filter((verb) => !tried.has(verb)).sort();
  const undecided = entries.filter(({ outcome }) => outcome === 'inconclusive').length;
  const missed = (phase: Entry['phase']) =>
    entries.filter((entry) => entry.phase === phase && entry.outcome === 'not-tried').length;
  const [futile] = entries.filter(({ outcome, detail }) => outcome === 'not-tried' && detail !== null);
  return [
    progressText(entries),
    ...(undecided === 0 ? [] : [`${undecided} inconclusive`]),
    `not tried: ${counted(missed('single'), 'single fault')} and ${counted(missed('pair'), 'pair')}`,
    ...(leftOut.length === 0 ? [] : [`${counted(leftOut.length, 'more single fault')} left out of the plan`]),
    ...(untried.length === 0 ? [] : [`never tried: ${untried.join(', ')}`]),
    ...(tried.size > 0 || futile === undefined ? [] : [`the first trial does not count: ${futile.detail}`]),
  ].join('; ');
}

/** Returns the suites for JUnit. The first has the search as a whole, and each planned trial that was survived. */
export function suitesOf({
  scenarios: [first, ...found],
  trials,
  outcome,
  summary,
  gaps,
  probes,
}: Exploration): readonly ScenarioResult[] {
  if (first === undefined) return [];
  const survived = trials.filter((trial) => trial.outcome === 'passed' && trial.phase !== 'sequence');
  const shared = { subject: null, code: null, coverage: [], witness: [] };
  const checks: CheckResult[] = [
    {
      ...shared,
      name: 'search',
      kind: 'search',
      outcome,
      detail: [summary, ...gaps, ...wrongAnswerLines(probes)].join('\n'),
    },
    ...survived.map(
      ({ faults, checks }): CheckResult => ({
        ...shared,
        name: faults,
        kind: 'trial',
        outcome: 'passed',
        detail: checks.map(countsLine).join(', '),
      }),
    ),
  ];
  return [{ ...first, checks: [...first.checks, ...checks] }, ...found];
}
