/** The actions of one run: carries out their steps and trials, and judges them in the end. */

import { invariant } from '../../../base/assert.ts';
import { SerialQueue } from '../../../base/async/serial-queue.ts';
import type { Redactor } from '../../../base/notices/redactor.ts';
import { ok, type Result } from '../../../base/result.ts';
import type { CallCommand } from '../../../faults/calls/call-words.ts';
import type { Bypass } from '../../../faults/links/bypasses.ts';
import type { Participant } from '../../../supervisor/participant.ts';
import { faultAt, type Profile } from '../../call-sites.ts';
import { type CallSequence, sequenceOf } from '../../result/call-sequence.ts';
import type { ActionSpan, CheckReport, Span, StepResult } from '../../result/result.ts';
import { leavesOf } from '../../scenario/references.ts';
import type { Overlap } from '../../scenario/scenario.ts';
import { actionVariables, type Scenario } from '../../scenario/scenario.ts';
import { lastHealMs } from '../crashes/crash-loop.ts';
import { inconclusive, judge } from '../judge.ts';
import { credentialLengthMin } from '../options/secrets.ts';
import type { Execution } from './action.ts';
import { type ActionContext, outcomeText, ScenarioAction } from './action.ts';
import { actionSpanOf } from './action-span.ts';
import { AtomicCheck, type AtomicVerdict } from './atomic-check.ts';
import { bypassesOf, databaseFilesOf } from './bypasses.ts';
import { needsSession, sessionAdvice } from './first-failure.ts';
import { learnLateCalls, learnProfile } from './learn.ts';
import type { RaceReport } from './race-check.ts';
import { RaceCheck } from './race-check.ts';
import { overwrittenNote, recheckedExecutions, recheckFaultedExecutions } from './recheck.ts';
import { recover } from './recovery.ts';
import { CallTracer } from './tracer.ts';
import { runTrial, type TrialReport } from './trial.ts';

type StepVerdict = Pick<StepResult, 'outcome' | 'detail' | 'when' | 'downMs' | 'hasUnjudgedHang'>;

type LogSizes = Readonly<Record<string, number>>;

export interface JudgedTrial extends TrialReport {
  /** This check compares differences, so the stack can go on after its violation. */
  readonly atomic: AtomicVerdict | undefined;
}

interface TrialRecord {
  readonly fromMs: number;
  readonly calls: CallSequence;
  readonly logStarts: LogSizes;
}

export class Actions {
  /** The check that has ended the steps, if any. It makes the final checks needless. */
  violation: CheckReport | null = null;
  /** The last trial, or an earlier one whose damage has shown late. */
  shownTrial: TrialRecord | undefined;
  readonly #tracer: CallTracer;
  readonly #logSizes: () => LogSizes;
  /** A search drives the actions, instead of the steps of a scenario. */
  readonly #isSearch: boolean;
  readonly #atomicChecks = new Map<string, AtomicCheck>();
  readonly #raceChecks = new Map<string, RaceCheck>();
  /** The atomic actions that steps run, each with the learning of its writes once that has begun. */
  readonly #learning: Map<string, Promise<unknown> | null>;
  /** The actions with a step `recovers`, each with the end of its last such step. Only such steps compare their writes. */
  readonly #recoveredMs: Map<string, number>;
  readonly #context: ActionContext;
  readonly #actions: ReadonlyMap<string, ScenarioAction>;
  readonly #profiles = new Map<string, Result<Profile, string>>();
  readonly #trials: TrialRecord[] = [];
  /** When the last overlap began. */
  #overlapMs: number | undefined;
  /** The relay keeps one trace, so trials cannot overlap. */
  readonly #queue = new SerialQueue();

  constructor(
    { actions, expect, steps, explore }: Pick<Scenario, 'explore' | 'actions' | 'expect' | 'steps'>,
    context: ActionContext,
    logSizes: () => LogSizes = () => ({}),
    isSearch = false,
  ) {
    const atomic = actions.flatMap((plan) => (plan.atomic === null ? [] : plan.name));
    const inSteps = leavesOf(steps).flatMap(({ action }) =>
      action.type === 'action' && !action.overlap ? action.name : [],
    );
    const recovering = leavesOf(steps).flatMap(({ action }) =>
      action.type === 'action' && action.recovers ? action.name : [],
    );
    this.#recoveredMs = new Map(recovering.map((name) => [name, Number.NEGATIVE_INFINITY]));
    this.#context = context;
    this.#logSizes = logSizes;
    this.#isSearch = isSearch;
    const hasRaces =
      (explore.hasRaces === true && context.run.relay !== null) ||
      leavesOf(steps).some(({ action }) => action.type === 'action' && action.overlap);
    this.#tracer = new CallTracer(context.run, context.clock, atomic.length > 0 || hasRaces, hasRaces);
    this.#learning = new Map(inSteps.filter((name) => atomic.includes(name)).map((name) => [name, null]));
    this.#actions = new Map(
      actions.map((plan) => [plan.name, new ScenarioAction(plan, expect.checks, context, this.#tracer)]),
    );
    if (actions.length > 0) context.actionVariables = actionVariables();
  }

  get participants(): readonly Participant[] {
    return this.#context.run.participants;
  }

  /** Whether a violation, a crash or the user has ended the steps. */
  get hasEnded(): boolean {
    return this.violation !== null || this.#context.interrupted.aborted;
  }

  /** Whether a search cannot pass, because it has no `expect`, and `atomic` can judge none of the actions that have run. */
  get checksNoData(): boolean {
    const executed = [...this.#actions.values()].filter(({ executions }) => executions.length > 0);
    return (
      this.#isSearch &&
      executed.length > 0 &&
      executed.every(({ hasExpect, plan }) => !hasExpect && this.#atomicChecks.get(plan.name)?.scope.problem)
    );
  }

  get spans(): readonly ActionSpan[] {
    return [...this.#actions].flatMap(([name, { executions }]) => actionSpanOf(name, executions, this.violation) ?? []);
  }

  /** In a search: the time of the last overlap, or of the shown trial until the next one. */
  get trialSpan(): Span | undefined {
    const fromMs = this.#isSearch ? (this.#overlapMs ?? this.shownTrial?.fromMs) : undefined;
    if (fromMs === undefined) return undefined;
    return {
      fromMs,
      toMs: this.#trials.find((trial) => trial.fromMs > fromMs)?.fromMs ?? this.#context.clock.monotonicMs(),
    };
  }

  /** Call this before any process starts. */
  async prepare({ forms }: Redactor): Promise<void> {
    if (this.#actions.size > 0) await this.#tracer.prepare(forms.filter(({ length }) => length >= credentialLengthMin));
  }

  async step(name: string, faults: readonly CallCommand[], overlap?: Overlap): Promise<StepVerdict> {
    const [hold] = faults;
    if (overlap && hold) return this.#queue.run(() => this.#overlapStep(name, hold, overlap));
    await this.#learnWrites(name);
    if (faults.length > 0) return this.#queue.run(() => this.#trialStep(name, faults));
    // The writes of overlapping executions could not be told apart.
    return this.#tracer.recordsWrites ? this.#queue.run(() => this.#plainStep(name)) : this.#plainStep(name);
  }

  async recoveryStep(name: string): Promise<StepVerdict> {
    await this.#learnWrites(name);
    const { violation, ...figures } = await this.#queue.run(() =>
      recover(this.#named(name), this.#atomicChecks.get(name)),
    );
    this.#recoveredMs.set(name, this.#context.clock.monotonicMs());
    const profile = this.#profiles.get(name);
    const handler = profile?.ok ? profile.value.sites[0]?.call.caller : undefined;
    const unwritten = violation === null ? ((await this.#atomicChecks.get(name)?.unwrittenSuccess()) ?? null) : null;
    this.#record(violation === null ? unwritten : { ...violation, ...(handler !== undefined && { handler }) });
    return violation ?? unwritten ?? { outcome: 'passed', ...figures };
  }

  /** Learns the writes of the atomic actions while no fault disturbs them. */
  async beforeFault(): Promise<void> {
    for (const name of this.#learning.keys()) await this.#learnWrites(name);
  }

  async #learnWrites(name: string): Promise<void> {
    if (this.#learning.get(name) === null)
      this.#learning.set(
        name,
        this.#queue.run(() => this.lateProfile(name)),
      );
    await this.#learning.get(name);
  }

  /** Learns the calls of an action, once in a run. */
  async profile(name: string): Promise<Result<Profile, string>> {
    const profile = this.#profiles.get(name) ?? (await learnProfile(this.#named(name)));
    if (!this.#profiles.has(name)) await this.#adopt(name, profile);
    return this.#unlessBroken(name, profile);
  }

  async #adopt(name: string, profile: Result<Profile, string>): Promise<void> {
    this.#profiles.set(name, profile);
    const action = this.#named(name);
    if (!profile.ok || action.plan.atomic === null) return;
    const files = await databaseFilesOf(this.#context.run);
    this.#atomicChecks.set(name, new AtomicCheck(action, action.plan.atomic, profile.value, files));
  }

  /** Is undefined unless the action is atomic, and its profile is known. */
  atomicCheck(
    name: string,
  ): Pick<AtomicCheck, 'scope' | 'hasPending' | 'settlePending' | 'hasStoredJob' | 'isTimer' | 'review'> | undefined {
    return this.#atomicChecks.get(name);
  }

  /** Watches for all of `settleWithin`. Resolves to a profile that also has the calls which come that late. */
  async lateProfile(name: string): Promise<Result<Profile, string>> {
    const profile = await this.profile(name);
    if (!profile.ok) return profile;
    const action = this.#named(name);
    const late = await learnLateCalls(action, profile.value);
    // An earlier trial may have broken the action in the meantime.
    if (!late.ok && this.#context.faults.periods.length > 0) this.#record(await action.runUntilSuccess());
    if (late.ok && late.value !== profile.value && action.plan.atomic !== null) await this.#adopt(name, late);
    return this.#unlessBroken(name, late);
  }

  #unlessBroken(subject: string, profile: Result<Profile, string>): Result<Profile, string> {
    if (!profile.ok)
      this.#record({ kind: 'action', subject, outcome: 'inconclusive', code: 'undecided', detail: profile.error });
    return profile;
  }

  /** Call this soon after an execution of an action, while its connections are open. */
  bypasses(): Promise<readonly Bypass[]> {
    return bypassesOf(this.#context.run);
  }

  /** Fails if the action does not work even without faults. With `sharesWait`, its verdict may be pending. */
  async trial(name: string, faults: readonly CallCommand[], sharesWait = false): Promise<Result<JudgedTrial, string>> {
    const profile = await this.profile(name);
    if (!profile.ok) return profile;
    await this.#context.untilBaseline();
    const fromMs = this.#context.clock.monotonicMs();
    const logStarts = this.#logSizes();
    const check = this.#atomicChecks.get(name);
    const report = await runTrial(this.#named(name), profile.value, faults, check, sharesWait);
    this.#record(report.violation);
    if (check !== undefined) await this.#testExcuses(name, profile.value, check, report.execution, sharesWait);
    const atomic = check?.verdictOf(report.execution);
    const calls = sequenceOf(name, report.sites, report.reported, atomic?.violation?.writes, profile.value.sites);
    this.shownTrial = { fromMs, logStarts, calls };
    this.#trials.push(this.shownTrial);
    return ok({ ...report, atomic });
  }

  /** Holds an execution of the action at a call, while a second execution goes on. A failure ends the steps. */
  async overlap(
    name: string,
    hold: CallCommand,
    { action, hasSameId, stallMs }: Overlap,
  ): Promise<Result<RaceReport, string>> {
    const [first, second] = [await this.profile(name), await this.profile(action)];
    if (!first.ok) return first;
    if (!second.ok) return second;
    const key = JSON.stringify([name, action, hasSameId]);
    const check =
      this.#raceChecks.get(key) ??
      new RaceCheck(
        { action: this.#named(name), profile: first.value },
        { action: this.#named(action), profile: second.value },
        hasSameId,
        this.#isSearch,
      );
    this.#raceChecks.set(key, check);
    this.#overlapMs = this.#context.clock.monotonicMs();
    const report = await check.overlap(hold, stallMs);
    this.#record(report.ok ? report.value.violation : inconclusive('race', report.error));
    return report;
  }

  /** A default answer does not excuse a write whose failure also fails the action, which further executions find out. */
  async #testExcuses(
    name: string,
    profile: Profile,
    check: AtomicCheck,
    execution: Execution,
    sharesWait: boolean,
  ): Promise<void> {
    const sites = check.takeUntestedSites(execution);
    for (const site of sites) {
      const loss = faultAt(site, { type: 'lose-request' }, this.participants);
      if (loss === null || this.hasEnded) continue;
      const report = await runTrial(this.#named(name), profile, [loss], check, sharesWait);
      this.#record(report.violation);
      check.noteLoss(site, report.execution);
    }
    if (sites.length > 0 && !this.hasEnded) await check.settle(execution, sharesWait);
  }

  /** Call this after the settling time. A search gets no inconclusive report, because it judges all its stacks together. */
  async checkAtomicity(): Promise<readonly CheckReport[]> {
    const reports: CheckReport[] = [];
    for (const [name, check] of this.#atomicChecks) {
      const isJudged = this.#raceChecks.size === 0 || this.#named(name).executions.some(({ isFaulted }) => isFaulted);
      if (isJudged && !this.#recoveredMs.has(name)) reports.push(await check.conclude());
    }
    this.#show(reports.find(({ outcome }) => outcome === 'failed') ?? null);
    if (this.#context.interrupted.aborted) return [];
    return reports.filter((report) => !this.#isSearch || judge(report).outcome !== 'inconclusive');
  }

  #show(failure: CheckReport | null): void {
    const failedMs = failure?.when?.fromMs ?? Number.NaN;
    this.shownTrial = this.#trials.findLast(({ fromMs }) => fromMs <= failedMs) ?? this.shownTrial;
  }

  /** Call this after the final `expect`, which is about the last step. Each action that has run must work again. */
  async checkRecovery(): Promise<readonly CheckReport[]> {
    const healMs = lastHealMs(this.#context.faults.periods, 0);
    const reports: CheckReport[] = [];
    for (const action of this.#actions.values()) {
      if (action.successes + action.failures === 0 || healMs === 0) continue;
      // Silent connections stay silent, so the final heal changes nothing for an action that has recovered from them.
      const recoveredMs = this.#recoveredMs.get(action.plan.name) ?? Number.NEGATIVE_INFINITY;
      const hasRecovered = this.#context.faults.periods.every(({ fromMs }) => fromMs < recoveredMs);
      const unrecovered =
        hasRecovered || action.succeededMs >= healMs
          ? null
          : ((await action.runUntilSuccess()) ?? (await action.unmetExpectation()));
      const rechecked = unrecovered ?? (await recheckFaultedExecutions(action));
      const failure = rechecked === 'overwritten' ? null : rechecked;
      this.#show(failure);
      if (this.#context.interrupted.aborted) break;
      const seen = rechecked === 'overwritten' ? 0 : action.executions.filter(({ isFaulted }) => isFaulted).length;
      const coverage = [
        { what: 'successes', phase: 'run', required: 1, seen: action.successes, advice: 'run the action' },
        { what: recheckedExecutions, phase: 'run', required: 0, seen, advice: '' },
      ] as const;
      reports.push(
        failure ?? {
          kind: 'action',
          subject: action.plan.name,
          outcome: 'passed',
          detail: rechecked === 'overwritten' ? `works again; ${overwrittenNote}` : 'works again',
          coverage,
        },
      );
    }
    return reports;
  }

  async #plainStep(name: string): Promise<StepVerdict> {
    const action = this.#named(name);
    const startMs = this.#context.clock.monotonicMs();
    const { attempt, hang } = await action.runWhenListening();
    const { periods } = this.#context.faults;
    const detail = outcomeText(attempt);
    if (attempt.type !== 'passed' && periods.length === 0) {
      const advice = action.successes === 0 && needsSession(attempt) ? `; ${sessionAdvice}` : '';
      return { outcome: 'failed', detail: `${detail} without any fault${advice}` };
    }
    const isAcceptable = attempt.type === 'passed' || periods.some(({ toMs }) => toMs >= startMs);
    const violation = hang ?? (isAcceptable ? null : await action.runUntilSuccess());
    this.#record(violation);
    return (
      violation ?? {
        outcome: 'passed',
        detail: isAcceptable ? detail : `${detail}, and succeeded when it was repeated`,
      }
    );
  }

  async #trialStep(name: string, faults: readonly CallCommand[]): Promise<StepVerdict> {
    const report = await this.trial(name, faults);
    if (!report.ok) return { outcome: 'inconclusive', detail: `not tried: ${report.error}` };
    const { reported, miss, atomic } = report.value;
    const violation = report.value.violation ?? atomic?.violation ?? null;
    this.#record(violation);
    if (violation !== null) {
      const { outcome, when, name: check, detail } = judge(violation);
      return { outcome, when, detail: `${name} ${reported}, and the check "${check}" did not pass: ${detail}` };
    }
    return miss === null
      ? {
          outcome: 'passed',
          detail: `${name} ${reported}, and works again${atomic?.note ? `; note: ${atomic.note}` : ''}`,
        }
      : {
          outcome: 'inconclusive',
          detail: `not tried: ${miss}. If the action has changed, aim the fault at one of its calls, or search again`,
        };
  }

  async #overlapStep(name: string, hold: CallCommand, overlap: Overlap): Promise<StepVerdict> {
    const report = await this.overlap(name, hold, overlap);
    if (!report.ok) return { outcome: 'inconclusive', detail: `not tried: ${report.error}` };
    const { reported, miss, race, violation, notes } = report.value;
    const failed = violation ?? race;
    this.#record(failed);
    if (failed !== null)
      return { outcome: failed.outcome, detail: `${reported}; ${judge(failed).name}: ${failed.detail}` };
    return miss === null
      ? { outcome: 'passed', detail: [reported, ...notes].join('; ') }
      : { outcome: 'inconclusive', detail: miss };
  }

  /** An interrupted attempt is not evidence. */
  #record(violation: CheckReport | null): void {
    if (!this.hasEnded) this.violation = violation;
  }

  #named(name: string): ScenarioAction {
    const action = this.#actions.get(name);
    invariant(action !== undefined, 'a step names an action of its scenario');
    return action;
  }
}
