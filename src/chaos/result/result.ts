/** The result of a scenario. Reports are made from this result, which `result.json` contains. */

import type { Qualifier } from '../../base/notices/qualifier.ts';
import type { Platform } from '../../base/system/platform.ts';
import type { Aftermath, Holder } from '../../supervisor/observe/model.ts';
import type { AttemptFailure } from '../../supervisor/ready/check.ts';
import { type Count, type Coverage, countsText } from '../history/coverage.ts';
import type { FailureCode, WitnessEntry } from '../history/verdict.ts';
import type { Consistency } from '../history/workloads/history.ts';
import type { Milestone } from '../scenario/scenario.ts';
import type { ReportedTopology } from '../topology.ts';
import type { CallSequence } from './call-sequence.ts';
import type { DiskResult } from './disk-result.ts';
import type { Latency } from './latencies.ts';
import type { Race, RaceCode } from './race.ts';
import type { AtomicCode, WriteComparison } from './write-comparison.ts';
import type { WrongAnswers } from './wrong-answers.ts';

export type Outcome =
  | 'passed'
  | 'failed'
  /** Nothing failed, but something could not be decided: a fault had no effect, or a check saw too little. */
  | 'inconclusive';

/** The program of a cluster that runs elsewhere. */
export const remoteProgram = 'remote';

export interface ScenarioResult {
  readonly version: 1;
  readonly name: string;
  /** The path of the scenario, as it was given. */
  readonly file: string;
  readonly seed: number;
  readonly outcome: Outcome;
  /** In ISO 8601. */
  readonly startedAt: string;
  /** The same moment on the clock of the history. */
  readonly startMs: number;
  readonly durationMs: number;
  /** What ran: `bundled`, `remote` or the path of an etcd, and its version. */
  readonly etcd: { readonly program: string; readonly version: string };
  readonly members: readonly string[];
  /** The machine, with the features that the run used. Absent if the scenario could not run. */
  readonly platform?: Platform;
  readonly steps: readonly StepResult[];
  /** Everything that was expected of the cluster and of the application. */
  readonly checks: readonly CheckResult[];
  /** What each probe has seen. A probe's verdict is among the checks. Absent if the scenario could not run. */
  readonly probes?: readonly ProbeResult[];
  /** When each action has run. Absent if none has. */
  readonly actionSpans?: readonly ActionSpan[];
  /** The kills and crashes of processes, in their order. Absent if there are none. */
  readonly exits?: readonly ProcessExit[];
  /** In a sweep, whose stack serves many trials: the time of the last trial, or of the trial that has failed. */
  readonly trialSpan?: Span;
  /** When the run began to heal the faults that its steps had left active. Absent if the run has ended earlier. */
  readonly finalHealMs?: number;
  /** The faults in the order in which they began. Absent if the scenario could not run. */
  readonly faults?: readonly FaultPeriod[];
  /** The last lines of the processes that may explain the outcome. Empty or absent if the scenario passed. */
  readonly output?: readonly ProcessOutput[];
  /** After a failure: the lines of the processes that are new since the first fault, the likeliest cause first. */
  readonly excerpts?: readonly ProcessOutput[];
  /** The working folder, in which the command that repeats the run works. */
  readonly folder?: string;
  /** Present if that command is not a run of `file`. */
  readonly command?: string;
  /** After a failure: the size of each process's log at the verdict, in bytes. The rest is from the shutdown. */
  readonly logSizes?: Readonly<Record<string, number>>;
  /** After a failure: the size of each process's log when the trial of `calls` began. */
  readonly logStarts?: Readonly<Record<string, number>>;
  /** Present if a sequence has measured the election timeout in this run. */
  readonly electionTimeoutMs?: number;
  /** The traced data folders. Absent if there are none. */
  readonly disks?: readonly DiskResult[];
  /** The given command-line arguments that select the cluster. */
  readonly flags?: readonly string[];
  /** The calls of the last action that ran `under` faults. */
  readonly calls?: CallSequence;
  /**
   * If the scenario has failed: the members that reported a lower term after a restart than before. Absent if there are
   * none.
   */
  readonly forgetfulMembers?: readonly string[];
  /** The ids of the clusters in which another member has taken over, or a later term has had a leader. Absent if there are none. */
  readonly failedOver?: readonly string[];
  /** If the scenario has failed: what was observed of the members, in order. Absent if there are none. */
  readonly memberEvents?: readonly MemberEvent[];
  /** What qualifies the outcome. A blocker is also among the checks. Absent if there is nothing. */
  readonly qualifiers?: readonly Qualifier[];
  /** The released form of `qualifiers`: the place and the text of each warning. Absent if there are none. */
  readonly warnings?: readonly string[];
  /** Who has called whom. Only a scenario with `fair: true` has this field. */
  readonly topology?: ReportedTopology;
}

/** A member has restarted, become the leader, or installed a snapshot. */
export interface MemberEvent {
  /** When the event was observed, on the clock of the history. */
  readonly atMs: number;
  readonly member: string;
  readonly type: 'restart' | 'leader' | 'snapshot';
  /** The term of a leader. Null if the cluster has no terms. */
  readonly term?: number | null;
}

export interface ProcessOutput {
  readonly name: string;
  readonly lines: readonly string[];
}

/** A time on the clock of the history. */
export interface Span {
  readonly fromMs: number;
  readonly toMs: number;
}

/** A fault, from its injection until it was over. */
export interface FaultPeriod extends Span {
  /** The verb of the fault's command, such as `kill`. */
  readonly type: string;
  /** The arguments that inject the fault, such as `kill etcd1`. */
  readonly command: string;
  /** What the fault did, for people. */
  readonly text: string;
  /** The clients that had a watch, lease or lock on a member that the fault hit. */
  readonly holders?: readonly Holder[];
  /** What `stale-primary` had left behind at its heal. */
  readonly aftermath?: Aftermath;
  /** Present if a step with the target `all` has injected the fault. The faults of one such step have the same `id`. */
  readonly partOf?: { readonly id: number; readonly command: string };
}

/** An exit that a fault has caused, or that nobody has requested. */
export interface ProcessExit {
  readonly process: string;
  readonly atMs: number;
  readonly cause: 'fault' | 'crash';
  /** Such as `exited with code 1`. */
  readonly text: string;
  /** When the process was started again. Absent if it has stayed down. */
  readonly restartedMs?: number;
}

/** A probe, and the time in which it ran. */
export interface ProbeResult extends Span {
  readonly name: string;
  /** The processes whose ports or ready check the probe uses. Absent for a probe of output. */
  readonly processes?: readonly string[];
  /** The probe's outages, slow responses or forbidden lines. If there are very many, adjacent spans are merged. */
  readonly bad: readonly Span[];
  /** Absent for a probe of output. */
  readonly responses?: ResponseCounts;
  /** The slowest attempt of each interval. Absent for a probe of output. */
  readonly latencies?: readonly Latency[];
  /** The wrong responses that have not failed the probe. Absent if there were none, or if the probe sets `invariant`. */
  readonly excused?: WrongAnswers | undefined;
}

/** An action, from its first execution to its last. */
export interface ActionSpan extends Span {
  readonly name: string;
  /** Each series of successful executions without a pause between them. */
  readonly good: readonly Span[];
  /** Each series of failed executions, and the time in which executions have lacked their writes. */
  readonly bad: readonly Span[];
}

/** The attempts of a probe. `excused` are the failed or slow attempts that did not count, because of a fault. */
export interface ResponseCounts {
  readonly all: number;
  readonly good: number;
  readonly excused: number;
}

/** An executed step. Repeated and random steps have one result per execution. */
export interface StepResult {
  /** The step as a person would type it: `fault kill leader --for 3s`. */
  readonly text: string;
  /** The step without its random choices, so that CI systems can track it across runs. */
  readonly name: string;
  /** The line of the scenario that the step comes from. */
  readonly line: number;
  /** `pause` is a wait for a time. Absent for a group of steps. */
  readonly action?:
    | 'fault'
    | 'pause'
    | 'wait'
    | 'run'
    | 'etcdctl'
    | 'action'
    | 'sequence'
    | 'names'
    | 'state'
    | 'writes'
    | 'reads';
  /** Present if the step has passed although it did less than it says: an optional sequence, or too few writes. */
  readonly isPartial?: true;
  /** With `recovers`: the time from the beginning of the fault until the action worked again. */
  readonly downMs?: number;
  /** With `recovers`: present if the step has passed although a request hung, because `silence` could not drop packets. */
  readonly hasUnjudgedHang?: true;
  /** With `until: appended`: how many writes found no free client. Absent if all were sent. */
  readonly unsentWrites?: number;
  /** With `until: elected`: present if nobody has voted, because the member has not stepped down as the leader. */
  readonly isUndeposed?: true;
  /** In a sequence: the number of the step's try, from 1. */
  readonly try?: number;
  /** What a member was seen to do in this step, such as `n3 voted for n1 in term 4`. */
  readonly observed?: string;
  /** The name of the check in the step's `expect` that has not passed, although the step's own action has. */
  readonly unmetExpectation?: string;
  /** What a `wait` waited for. */
  readonly until?: Milestone;
  /**
   * With `until: failover`: how long the failover took until another member led. Null if the other members did not take
   * over.
   */
  readonly failover?: { readonly cluster: string; readonly electionMs: number | null };
  /** On the clock of the history. */
  readonly startMs: number;
  /** When a fault step injected or healed its fault. Such a step first waits for the application and the probes. */
  readonly appliedMs?: number;
  /** When the step was done and, if it was a fault, healed. */
  readonly endMs: number;
  readonly outcome: Outcome;
  /** What happened: `etcd2 is killed (after 4 ms)`, or why the step failed. */
  readonly detail: string;
  /** The time that decided the outcome, if that time is not all of the step. */
  readonly when?: Span | undefined;
}

export type CheckKind =
  // The stages of a run or a search.
  | 'run'
  | 'start'
  | 'cluster'
  | 'heal'
  | 'load'
  | 'recovery'
  | 'search'
  | 'trial'
  // A qualifier that prevents a pass. The qualifier's code is the subject.
  | 'blocker'
  | 'warning'
  // What is watched throughout a run.
  | 'probe'
  | 'action'
  | 'atomic'
  | 'race'
  | 'process'
  | 'pool'
  | 'application'
  | 'assertion'
  | 'assertions'
  | 'history'
  | 'etcd-use'
  | 'election'
  // The keys of `expect`.
  | 'http'
  | 'port'
  | 'command'
  | 'majority'
  | 'minority'
  | 'leaderless'
  | 'one-leader'
  | 'failover'
  | 'progress'
  | 'terms';

/** Why a check has not passed. */
export type CheckCode =
  // Inconclusive.
  | 'undecided'
  | 'too-little-evidence'
  | 'machine-stalled'
  | 'unverified-cut'
  | 'ended-early'
  // Failed.
  | FailureCode
  | AtomicCode
  | RaceCode
  | 'crashed'
  | 'hangs'
  | 'crash-loop'
  | 'not-recovered'
  | 'assertion-failed'
  | 'expectation-unmet'
  | 'forbidden-line'
  | 'outage'
  | 'too-slow'
  | 'no-leader'
  | 'two-leaders'
  | 'no-failover'
  | 'no-progress'
  | 'term-decreased';

interface CheckDetails {
  /** For people. Programs read the other fields. */
  readonly detail: string;
  /** The few operations that contradict each other, in their order. */
  readonly witness?: readonly WitnessEntry[];
  /** If a workload's history has stale reads, but no worse: the strongest consistency that the history has. */
  readonly stillHolds?: Consistency | undefined;
  /**
   * What a cluster lacks that has failed `progress` or `recovery`. The cluster's leader refuses a `write`, or gives a
   * write no `response`.
   */
  readonly lacks?: 'leader' | 'write' | 'response' | 'catch-up' | undefined;
  /** The attempt that has made a probe or an expectation fail. */
  readonly failure?: AttemptFailure | undefined;
  /** What an atomic action has written and left out. */
  readonly writes?: WriteComparison | undefined;
  readonly race?: Race | undefined;
  /** How long after the heal a probe was back, if it was back too late, or an action, of which one execution has hung. */
  readonly backAfterMs?: number;
  /** Set if a probe was watched well past its limit, and did not come back. */
  readonly staysDown?: true;
  /** Set if some attempts have succeeded during the outage that has failed a probe. */
  readonly isIntermittent?: true;
  /** Set if a kept connection has refused two writes after the limit, which a busy machine does not explain. */
  readonly isCertain?: true;
  /** The process that makes the first call of a failed action, if that is known. */
  readonly handler?: string;
  /** Set if the check has no limit, so that the check only reports a figure. */
  readonly isMeasurement?: true;
  /** The output with which a crashed process has said why it exited. */
  readonly error?: string;
  /** The first line of output that a `never` probe has matched. */
  readonly line?: string;
  /** The time that decided the outcome. Absent if that time is the whole run. */
  readonly when?: Span | undefined;
}

/**
 * What a check has found. `passed` only means that the check found no violation: `judge` decides whether the coverage
 * is enough.
 */
export type Conclusion = CheckDetails &
  (
    | { readonly outcome: 'passed'; readonly coverage: Coverage }
    | { readonly outcome: 'failed' | 'inconclusive'; readonly code: CheckCode }
  );

export type CheckReport = Conclusion & { readonly kind: CheckKind; readonly subject?: string | undefined };

export interface CheckResult extends CheckDetails {
  /** `lost writes`, `http http://localhost:3000/health`… */
  readonly name: string;
  readonly kind: CheckKind;
  /** The probe, process, URL, command or property that was checked. Null if the kind says everything. */
  readonly subject: string | null;
  readonly outcome: Outcome;
  /** Null if the check has passed. */
  readonly code: CheckCode | null;
  /** Present if the check has failed. */
  readonly concerns?: Concern;
  /** What the check has observed. Empty if the check has failed, or could not be carried out. */
  readonly coverage: readonly Count[];
  readonly witness: readonly WitnessEntry[];
}

/** `progress`: something good has not happened in time. `safety`: something bad has happened. */
export type Concern = 'safety' | 'progress';

/** Any other code concerns safety, so a new code has no excuse until it is listed here. */
const progressCodes: readonly CheckCode[] = [
  'hangs',
  'not-recovered',
  'outage',
  'too-slow',
  'no-leader',
  'no-failover',
  'no-progress',
  'write-gap',
];

export function concernOf({
  kind,
  subject,
  code,
}: Pick<CheckReport, 'kind' | 'subject'> & { readonly code: CheckCode }): Concern {
  if (code !== 'expectation-unmet') return progressCodes.includes(code) ? 'progress' : 'safety';
  // An expectation is polled until its timeout. But a write that should have been refused was acknowledged for good.
  const isSide = kind === 'majority' || kind === 'minority';
  return kind === 'race' || (isSide && subject !== 'accepts') ? 'safety' : 'progress';
}

/** Returns the detail of a check, followed by its counts. */
export function checkText({ detail, coverage }: Pick<CheckResult, 'detail' | 'coverage'>): string {
  return coverage.length === 0 ? detail : `${detail} [${countsText(coverage)}]`.trimStart();
}

/** Returns the time at which the terminal and the report show a step. */
export function stepMs({ startMs, appliedMs }: Pick<StepResult, 'startMs' | 'appliedMs'>): number {
  return appliedMs ?? startMs;
}

export function moment(atMs: number): Span {
  return { fromMs: atMs, toMs: atMs };
}

/** Returns the time from the first call to the last return. Undefined if there are no operations. */
export function spanOf(witness: readonly WitnessEntry[]): Span | undefined {
  const moments = witness.flatMap(({ callMs, returnMs }) => [callMs, returnMs ?? callMs]);
  return moments.length === 0 ? undefined : { fromMs: Math.min(...moments), toMs: Math.max(...moments) };
}

const bySeverity: readonly Outcome[] = ['failed', 'inconclusive', 'passed'];

/** Returns the outcome of a whole from the outcomes of its parts. */
export function severest(outcomes: readonly Outcome[]): Outcome {
  return bySeverity.find((outcome) => outcomes.includes(outcome)) ?? 'passed';
}

/** Returns operations with their times since the start of the run, as people want to read them. */
export function sinceStart(
  witness: readonly WitnessEntry[],
  { startMs }: Pick<ScenarioResult, 'startMs'>,
): readonly WitnessEntry[] {
  return withTimes(witness, (ms) => ms - startMs);
}

/** Returns the result with the times of its operations on another clock. */
export function onClock<Check extends CheckDetails>(check: Check, toClock: (ms: number) => number): Check {
  return { ...check, witness: withTimes(check.witness ?? [], toClock) };
}

function withTimes(witness: readonly WitnessEntry[], timeOf: (ms: number) => number): readonly WitnessEntry[] {
  return witness.map((entry) => {
    const { callMs, returnMs } = entry;
    return { ...entry, callMs: timeOf(callMs), returnMs: returnMs === null ? null : timeOf(returnMs) };
  });
}
