/** The result of a search, as `--json` prints it, and its summary in words. Pure. */

import { basename } from 'node:path';
import { type Qualifier, qualifierLine, textsOf } from '../../base/notices/qualifier.ts';
import { shellWord } from '../../base/shell/shell-word.ts';
import { counted } from '../../base/text/english.ts';
import type { CallPhase } from '../../faults/model/call.ts';
import { etcdUseClauses } from '../etcd-uses.ts';
import type { CallSequence } from '../result/call-sequence.ts';
import type { Race } from '../result/race.ts';
import type { CheckResult, Outcome, ProcessOutput, ScenarioResult } from '../result/result.ts';
import type { Question, WriteComparison } from '../result/write-comparison.ts';
import { questionLines } from '../result/write-comparison.ts';
import { wrongAnswerLines } from '../result/wrong-answers.ts';
import { calledBy, type Topology } from '../topology.ts';
import type { Explanation } from './cause.ts';
import type { Severity } from './symptom.ts';
import { type CheckCounts, countsLine, type Totals } from './totals.ts';

export interface Exploration extends Totals {
  readonly version: 1;
  readonly name: string;
  readonly project: string;
  /** The command line that repeats the search. */
  readonly command: string;
  /** The working folder, in which all commands work. */
  readonly folder: string;
  /** What `chaos run` needs for a found scenario. */
  readonly flags: readonly string[];
  /** What qualifies the outcome. */
  readonly qualifiers: readonly Qualifier[];
  /**
   * The texts of `out-of-reach` and `untested`, such as servers that no fault reaches. Each text may have several
   * lines.
   */
  readonly gaps: readonly string[];
  /**
   * The texts of `caveatCodes`, such as what the check `atomic` has left out, and the default answers that the check has
   * used.
   */
  readonly caveats: readonly string[];
  readonly outcome: Outcome;
  readonly seed: number;
  /** Who calls whom, in words. */
  readonly learned: string;
  /** How far the search got, in words. */
  readonly summary: string;
  /** The same in short lines, without long lists. Absent if the search has ended with its first run. */
  readonly summaryLines?: readonly string[];
  readonly extent: Extent;
  /** Absent if the search has ended with its first run. */
  readonly timeSpent?: readonly TimeSpent[];
  /** A `--for` that should be enough for the essential trials. Present only if the given `--for` was not. */
  readonly enoughMs?: number;
  /** The run without faults, and a failed run for each finding. */
  readonly scenarios: readonly ScenarioResult[];
  /** If the run without faults has not passed: the exceptions in its logs. Absent if there are none. */
  readonly exceptions?: readonly ProcessOutput[];
  /** The worst first. */
  readonly findings: readonly Finding[];
  /** The failures that do not change the outcome. Absent if there are none. */
  readonly notes?: readonly Finding[];
  /** The differences that only the user can decide. Any question prevents a pass. Absent if there are none. */
  readonly questions?: readonly Question[];
  /** What the faults of each database have done. Absent if the application uses none. */
  readonly databases?: readonly { readonly server: string; readonly cells: readonly DatabaseCell[] }[];
  readonly trials: readonly TrialResult[];
  /** The calls of each action without faults. */
  readonly actions?: readonly CallSequence[];
}

export interface Finding extends Explanation {
  readonly title: string;
  readonly outcome: Outcome;
  readonly severity: Severity;
  readonly check: string;
  readonly detail: string;
  readonly faults: string;
  /** The faults of the other trials that have failed alike. Absent if there are none. */
  readonly otherTrials?: readonly string[];
  /** The descriptions of all trials that the finding stands for. Absent until the search has ended. */
  readonly triggers?: readonly string[];
  readonly fix?: Fix;
  readonly hint?: string | undefined;
  /** Says which processes hold connections that are stuck, if any do. */
  readonly holders?: string;
  readonly runs: number;
  readonly failures: number;
  readonly repeated: boolean;
  /** How many repetitions have had no verdict. Absent if none. */
  readonly inconclusiveRuns?: number;
  /** The scenario of a repeated finding with the same fix, if this finding was therefore not repeated. */
  readonly confirmedBy?: string;
  readonly takesBackData: boolean;
  readonly isNote?: true;
  /** An earlier search has written `file`. */
  readonly isKnown?: true;
  /** The calls of the action, if the faults were at the action's calls. */
  readonly calls?: CallSequence;
  readonly race?: Race;
  readonly writes?: WriteComparison;
  /** The key or the flags with which `writes` would pass. */
  readonly accept?: string;
  /** The scenario that shows the finding. */
  readonly file: string;
  readonly evidence: string | null;
}

export interface Fix {
  /** Present on the failures that one change mends: those with the same processes, effect and remedy. */
  readonly shared?: { readonly id: string; readonly title: string };
  /** The entries of the processes that have failed. */
  readonly processes: readonly string[];
  /** One sentence. */
  readonly harm: string;
  readonly remedy: string;
  /** A page of the manual and its section, such as `reference/races.md#what-counts`. A finding has the whole path. */
  readonly manual?: string;
}

export const databaseFaultTitles = {
  failover: 'managed failover',
  restart: 'restart',
  silence: 'silent connections',
} as const;
export type DatabaseFaultType = keyof typeof databaseFaultTitles;

export interface DatabaseCell extends Pick<TrialResult, 'outcome' | 'finding'> {
  readonly type: DatabaseFaultType;
  /** The time without writes, or what has failed. */
  readonly text: string;
}

export interface TimeSpent {
  readonly activity: string;
  readonly ms: number;
}

interface Extent {
  readonly planned: number;
  readonly tried: number;
  readonly essential: number;
  readonly essentialTried: number;
  /** The election sequences of a Raft. Absent if none is planned. */
  readonly sequences?: { readonly planned: number; readonly reached: number } | undefined;
}

export const noExtent: Extent = { planned: 0, tried: 0, essential: 0, essentialTried: 0 };

export interface TrialResult {
  readonly faults: string;
  /** The processes, links or action that the faults are aimed at. */
  readonly target: string;
  /** The faults as a clause for people. */
  readonly description: string;
  /** For a single fault at a call: the number of the call in `actions`, and the effect. */
  readonly call?: { readonly number: number; readonly effect: string; readonly phase: CallPhase };
  readonly phase: 'call' | 'single' | 'pair' | 'sequence' | 'power' | 'race';
  readonly essential: boolean;
  readonly outcome: Outcome | 'not-tried';
  readonly detail: string;
  readonly evidence: string | null;
  readonly checks: readonly CheckCounts[];
  /** The targets of the writes that the trial's fault has left out, if any. */
  readonly missing?: readonly string[];
  /** The file of the finding that the trial's failure belongs to. */
  readonly finding: string | null;
}

export const trialMarks = { passed: '✓', failed: '✗', inconclusive: '?', 'not-tried': '–' } as const;

const caveatCodes = [
  'caveat',
  'unchecked-writes',
  'untried-fault',
  'partial-failover',
  'read-only-connection',
  'unchecked-etcd-use',
  'secondary-failure',
  'shared-broker',
  'unread-settings',
] as const;

/** Returns the list together with the released fields that are made from the list. */
export function qualifierFields(
  qualifiers: readonly Qualifier[],
): Pick<Exploration, 'qualifiers' | 'gaps' | 'caveats'> {
  return {
    qualifiers,
    gaps: textsOf(qualifiers, 'out-of-reach', 'untested'),
    caveats: textsOf(qualifiers, ...caveatCodes),
  };
}

/** Returns the warnings and hints. The summary has the blockers. */
export function warningsAndHints({ qualifiers }: Pick<Exploration, 'qualifiers'>): readonly Qualifier[] {
  return qualifiers.filter(({ level }) => level !== 'blocker');
}

/** Returns the command that runs the scenarios of these findings. */
export function runCommand(findings: readonly Pick<Finding, 'file'>[], { flags }: Pick<Exploration, 'flags'>): string {
  return `clusterctl chaos run ${[...findings.map(({ file }) => file), ...flags].map(shellWord).join(' ')}`;
}

export function rateText({ outcome, failures, runs, repeated, inconclusiveRuns, confirmedBy }: Finding): string {
  const rate = `${failures} of ${runs}${inconclusiveRuns === undefined ? '' : ` (and ${inconclusiveRuns} inconclusive)`}`;
  if (confirmedBy !== undefined) return `${rate}, like ${basename(confirmedBy)}`;
  return `${rate}${repeated ? '' : runs > 1 ? ', did not repeat' : outcome === 'failed' ? '' : ', not confirmed'}`;
}

/** Says how much was tried, as in "40 of 122 trials tried, including 5 of the 5 that a pass requires". */
export function extentText({ planned, tried, essential, essentialTried, sequences }: Extent): string {
  const steered = sequences === undefined ? '' : `, ${sequencesText(sequences)}`;
  return `${tried} of ${counted(planned, 'trial')} tried, including ${essentialTried} of the ${essential} that a pass requires${steered}`;
}

export function sequencesText({ planned, reached }: NonNullable<Extent['sequences']>): string {
  return `${reached} of ${counted(planned, 'election sequence')} reached`;
}

export function learnedText(topology: Topology): string {
  const calls = topology.participants.flatMap(({ name }) => {
    const servers = calledBy(topology, name).map((server) => server.name);
    return servers.length === 0 ? [] : `${name} calls ${new Intl.ListFormat('en-GB').format(servers)}`;
  });
  return calls.length === 0
    ? 'no process was seen to call another'
    : [...calls, ...etcdUseClauses(topology)].join('; ');
}

/**
 * Returns the suites for JUnit. The first suite has the search as a whole, and each planned trial that was survived.
 */
export function suitesOf({
  scenarios: [first, ...found],
  trials,
  outcome,
  summary,
  qualifiers,
  questions = [],
  probes,
  findings,
  command,
  flags,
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
      detail: [
        summary,
        ...warningsAndHints({ qualifiers }).map(qualifierLine),
        ...questions.flatMap((question) => questionLines(question)),
        ...wrongAnswerLines(probes),
      ].join('\n'),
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
  const failed = findings.filter((finding) => finding.outcome === 'failed');
  return [
    {
      ...first,
      command: failed.length === 0 ? command : runCommand(failed, { flags }),
      checks: [...first.checks, ...checks],
    },
    ...found,
  ];
}
