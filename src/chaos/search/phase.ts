/**
 * The contract between the engine and a phase. A phase proposes trials and describes them. A phase never starts a
 * stack, sets an outcome or writes a file.
 *
 * A trial is a list of `Move`s, a type that only its phase understands. The engine joins trials into the history of a
 * stack, and removes moves to shrink a failure, so every list of moves must be a valid trial.
 */

import type { Qualifier } from '../../base/notices/qualifier.ts';
import type { CallSequence } from '../result/call-sequence.ts';
import type { CheckReport, Outcome } from '../result/result.ts';
import type { Question } from '../result/write-comparison.ts';
import type { ReportedTopology } from '../topology.ts';
import type { LiveStack, Ran, Script } from './lab.ts';
import type { Exploration, Finding, Fix, TrialResult } from './result.ts';
import type { Priority } from './scheduler.ts';
import type { Terms } from './selection.ts';
import type { Symptom } from './symptom.ts';
import type { CheckCounts } from './totals.ts';

export type Phase<Move = unknown> = BatchPhase<Move> | LivePhase<Move>;

export interface Proposal<Move = unknown> {
  readonly trial: readonly Move[];
  readonly kind: TrialResult['phase'];
  /** A lower rank is tried earlier. Equal ranks keep their order. */
  readonly rank: number;
  /** The priority of the trial's job, unless the trial is the next trial of an essential. The default is `planned`. */
  readonly priority?: Extract<Priority, 'first' | 'early' | 'planned'>;
  /**
   * Decides the trial's shard, and must be equal on all machines. A trial without a key runs in the shard that proposes
   * it.
   */
  readonly shardKey?: string;
  /** What a pass requires, such as "the loss of db". One tried trial is enough for all trials with the same text. */
  readonly essential?: string | undefined;
  /** The trial's fault may have no effect, even twice, without preventing a pass. */
  readonly mayMiss?: boolean;
  /** Why the trial must not run. The report still lists the trial. */
  readonly exclusion?: string;
}

/** A proposal and what has become of it. */
export interface Entry<Move = unknown> extends Proposal<Move> {
  /** `skipped`: the outcome of another trial has made this trial needless. */
  readonly state: 'waiting' | 'running' | 'skipped' | 'done';
  readonly outcome: Outcome | 'not-tried';
  /** Null until the search has reached the trial. */
  readonly detail: string | null;
  readonly evidence: string | null;
  /** What the checks that passed have observed in the trial's run, which the trial may share with other trials. */
  readonly checks: readonly CheckCounts[];
  /** The trial has had a run without a verdict, and gets only one more run. */
  readonly isRetried: boolean;
  /** The trial has been survived at least once, but its stack may have ended before the checks for late damage. */
  readonly wasSurvived?: boolean;
  /** The trial's fault had no effect in the trial's last run. */
  readonly hasMissed?: boolean;
  /** The symptom of the trial's worst failure. */
  readonly symptom?: Symptom | undefined;
  readonly finding?: Finding | undefined;
}

export interface Failure<Move = unknown> {
  readonly trial: readonly Move[];
  readonly symptom: Symptom;
  /** A run that has failed in this way. */
  readonly ran: Ran;
  /** How often this trial has run to a verdict, and how often the trial has failed in this way. */
  readonly runs: number;
  readonly failures: number;
  readonly isRepeated: boolean;
  /** How many repetitions have had no verdict. Absent if none. */
  readonly inconclusiveRuns?: number;
  /** The scenario of a reliable failure with the same fix, which has made the repetitions of this one needless. */
  readonly confirmedBy?: string;
  /** The damage has shown only after the last trial of its stack had passed. */
  readonly isDelayed: boolean;
}

/** What a failure and its sighting have in common. */
export type Failed<Move = unknown> = Pick<Failure<Move>, 'trial' | 'symptom' | 'ran'>;

/** A failure as it was first seen. `history` has all moves of its stack, and `trial` the suspected moves. */
export interface Sighting<Move = unknown> extends Pick<Failure<Move>, 'trial' | 'symptom' | 'ran' | 'isDelayed'> {
  readonly history: readonly Move[];
}

export interface FailureText extends Pick<Finding, 'title' | 'hint' | 'holders' | 'takesBackData' | 'isNote'> {
  /** The start of the name of the failure's scenario file. */
  readonly name: string;
}

/** The work of a failed trial without its faults. If that work fails too, `problem` replaces the finding. */
export interface Control<Move> {
  readonly trial: readonly Move[];
  problem(detail: string): string;
}

/** How a failure is grouped with others, and reduced to its cause. */
export interface Shrinking<Move> {
  /**
   * Most of the phase's trials fail always or never, so a finding that fails only sometimes does not stand for later
   * failures.
   */
  readonly isDeterministic?: true;
  /** Crashes with the same error are grouped by `causesOf` too, and so stay apart from those of other trials. */
  readonly keepsCrashesApart?: true;
  /**
   * Returns a key that is equal for failures that probably have one cause, then the keys of more general causes. A
   * crash with an error has its own key, which `causes.ts` makes.
   */
  causesOf(symptom: Symptom, trial: readonly Move[]): readonly [string, ...string[]];
  /**
   * Whether a failure may depend on the speed of the machine. Another trial with the same cause is then preferred, and
   * the scenario keeps `rounds`.
   */
  isMarginal?(failure: Pick<Failure<Move>, 'trial' | 'symptom'>): boolean;
  /** Replaces `filter`, if a move refers to its neighbour. */
  subset?(trial: readonly Move[], keeps: (at: number) => boolean): readonly Move[];
  /** Returns milder forms of one move. Each `move` is taken only if its `proof`, a still milder form, fails. */
  milder?(move: Move): readonly { readonly move: Move; readonly proof: Move }[];
  /**
   * Returns forms of a failed trial with more ordinary faults. The first form that always fails alike is reported
   * instead.
   */
  plainer?(trial: readonly Move[]): readonly (readonly Move[])[];
  /** Returns a stronger form of a trial that has failed only after other trials, or null. */
  amplified?(sighting: Sighting<Move>): readonly Move[] | null;
  control?(failure: Failure<Move>): Control<Move> | null;
}

/** What people read about the trials of a phase. */
export interface Wording<Move> {
  /** Completes "a trial of", as in "a single fault". */
  readonly name: string;
  describe(trial: readonly Move[]): Pick<TrialResult, 'faults' | 'target' | 'description' | 'call'>;
  explain(failure: Failure<Move>): FailureText;
  /** Returns the fix that depends on the faults, if one is known. `fix.ts` has the fixes for wrong writes. */
  fixOf?(failed: Failed<Move>): Fix | undefined;
  /** Returns the lines that introduce newly planned trials. */
  announce(added: readonly Entry<Move>[]): readonly string[];
  /** Returns whole sentences, whose lists have at most `namesMax` names. */
  summary(entries: readonly Entry<Move>[], namesMax: number): readonly string[];
}

/** What a phase could not test. Each text includes its remedy. */
export interface Limits {
  /**
   * `not-covered` is a reason against a pass, and `untested` is what the phase cannot see or fail. Other codes say what
   * the phase has left out or cannot decide.
   */
  readonly qualifiers: readonly Qualifier[];
  /** What the user must answer before the search can pass. */
  readonly questions?: readonly Question[];
  readonly sequences?: Exploration['extent']['sequences'];
}

/** The members of a phase itself plan its trials. */
interface CommonPhase<Move> {
  /** A pass requires only the trials that are named as essential, and a trial without a verdict counts as not tried. */
  readonly isLenient?: true;
  readonly shrinking: Shrinking<Move>;
  readonly wording: Wording<Move>;
  /** Is called with each run of the search, also the runs of other phases. */
  observe?(ran: Ran, script: Script): void;
  /** Is called only when the search has ended. */
  limits?(entries: readonly Entry<Move>[]): Limits;
  /** Returns the phase's rows of the table of databases, at any time. */
  databases?(entries: readonly Entry<Move>[]): Exploration['databases'];
  termsOf(move: Move): Terms;
  scriptOf(trial: readonly Move[]): Script;
  /** Estimates the trial's duration, without the start and the end of its stack. */
  expectedMs(trial: readonly Move[]): number;
  /** Returns why a trial that has not passed makes another trial needless, or null. */
  supersedes(done: Entry<Move>, trial: readonly Move[]): string | null;
}

/** A phase whose trials are known before their stack starts, so several stacks can run side by side. */
export interface BatchPhase<Move = unknown> extends CommonPhase<Move> {
  readonly type: 'batch';
  /** Is called at the start, and whenever a run has shown another link. Resolves to the new trials. */
  propose(topology: ReportedTopology): Promise<readonly Proposal<Move>[]>;
  /** Returns the trial with the callers that `propose` has got since the trial was planned, or null if there are none. */
  withLaterCallers?(trial: readonly Move[]): readonly Move[] | null;
  /** Returns a trial for the time that the planned trials leave, or null. */
  improvise(entries: readonly Entry<Move>[], leftMs: number): Proposal<Move> | null;
  /** Chooses the trials for one stack. */
  batchOf(queue: Queue<Move>, leftMs: number): readonly Entry<Move>[];
  /** Whether the trial's stack should wait for late harm. */
  isLong(entry: Entry<Move>): boolean;
  /** Whether the trial may end before the probes have noticed the trial. */
  isShort(entry: Entry<Move>): boolean;
  /** Returns from how many of these trials the run has recovered, by this time or at all. */
  completedIn(ran: Pick<Ran, 'result'>, batch: readonly Entry<Move>[], byMs?: number): number;
  /**
   * Returns the election sequences that have not run yet. The search says so if no time is left for these sequences.
   */
  unrunSequences?(waiting: readonly Entry<Move>[]): readonly Entry<Move>[];
  /** Returns the trial as this seed varies it, or null if its steps do not depend on a seed. */
  withSeed?(trial: readonly Move[], seed: number): readonly Move[] | null;
  /**
   * Narrows the moves that may have caused the failure of a run. Null if the suspect is the last trial that has begun.
   */
  suspectsIn?(ran: Ran, symptom: Symptom, batch: readonly Entry<Move>[]): Suspects<Move> | null;
  /** Once a power failure has kept a process from starting: returns the moves with which a waiting trial runs. */
  pastCrash?(entry: Entry<Move>): readonly Move[];
  /**
   * From then on: returns the trial that takes up a failed trial, or null. `hasCrashed`: the failed trial has ended in
   * such a crash.
   */
  rerunOf?(failed: Entry<Move>, hasCrashed: boolean): Proposal<Move> | null;
  /** Whether the trial may start without idle CPU time although it is not essential. */
  mostlyWaits?(entry: Entry<Move>): boolean;
}

export type Suspects<Move> = Pick<Sighting<Move>, 'trial' | 'history'>;

export interface Queue<Move> {
  readonly entries: readonly Entry<Move>[];
  /** The waiting trials that may be chosen, in their order. */
  readonly offered: readonly Entry<Move>[];
  readonly running: readonly (readonly Entry<Move>[])[];
}

/** A phase that learns its trials from a running stack, which serves trial after trial until a check fails. */
export interface LivePhase<Move = unknown> extends CommonPhase<Move> {
  readonly type: 'live';
  /** The calls of a run without faults. Null until the calls are known. */
  readonly sequence: CallSequence | null;
  /** Is called at the start of each stack. Resolves to the new trials. */
  learn(stack: LiveStack): Promise<readonly Proposal<Move>[]>;
  /**
   * Looks for further trials, which takes `watchMs`. Is called once, after the essential trials. A pass requires the
   * watch.
   */
  watch?(stack: LiveStack): Promise<readonly Proposal<Move>[]>;
  readonly watchMs: number;
  /** What `watch` looks for. */
  readonly watchName: string;
  /** With `sharesWait`, the method does not wait for the application to repair its data. */
  perform(stack: LiveStack, trial: readonly Move[], sharesWait?: boolean): Promise<Performed<Move>>;
  /** Whether a trial may run while earlier trials wait for their repairs. */
  canShareWait?(trial: readonly Move[]): boolean;
  /**
   * Whether the current stack should also serve the trials that are not essential, so that the stack is watched for
   * longer.
   */
  needsStack?(): boolean;
  /** Waits once for all pending trials, for up to `watchMs`. Resolves to whether the trials' results stand. */
  settle?(stack: LiveStack, isRepeatable: boolean): Promise<boolean>;
  /** Estimates how long a stack takes after these moves, to watch and check for late damage. */
  closingMs(history: readonly Move[]): number;
}

export interface Performed<Move> {
  /** The fault had no effect. `detail` says why, and what to change. */
  readonly hasMissed: boolean;
  readonly detail: string;
  /** A violation that leaves the stack usable, so that the trial is repeated there. */
  readonly violation?: CheckReport;
  /** This result, or an earlier result, is provisional until `settle`. */
  readonly isPending?: boolean;
  readonly followUps: readonly Proposal<Move>[];
}
