/** The actions of one run: carries out their steps and trials, and judges them in the end. */

import { invariant } from '../../../base/assert.ts';
import type { Redactor } from '../../../base/redactor.ts';
import { ok, type Result } from '../../../base/result.ts';
import { Turns } from '../../../base/turns.ts';
import type { Bypass } from '../../../faults/bypasses.ts';
import type { CallCommand } from '../../../faults/calls/call-words.ts';
import type { Participant } from '../../../supervisor/participant.ts';
import type { Profile } from '../../call-sites.ts';
import { type CallSequence, sequenceOf } from '../../evidence/call-diagram.ts';
import type { CheckReport, StepResult } from '../../evidence/result.ts';
import { actionVariables, type Scenario } from '../../scenario/scenario.ts';
import { judge } from '../judge.ts';
import { lastHealMs } from '../recovery/crash-loop.ts';
import { credentialLengthMin } from '../secrets.ts';
import { type ActionContext, outcomeText, ScenarioAction } from './action.ts';
import { bypassesOf } from './bypasses.ts';
import { learnLateCalls, learnProfile } from './learn.ts';
import { overwrittenNote, recheckedRuns, recheckFaultedRuns } from './recheck.ts';
import { runTrial, type TrialReport } from './trial.ts';

type StepVerdict = Pick<StepResult, 'outcome' | 'detail' | 'when'>;

export class Actions {
  /** The check that has ended the steps, if any. It makes the final checks needless. */
  violation: CheckReport | null = null;
  /** The calls of the last trial, or of an earlier one whose damage has shown late. */
  sequence: CallSequence | undefined;
  readonly #context: ActionContext;
  readonly #actions: ReadonlyMap<string, ScenarioAction>;
  readonly #profiles = new Map<string, Result<Profile, string>>();
  readonly #trials: { readonly fromMs: number; readonly sequence: CallSequence }[] = [];
  /** The relay keeps one trace, so trials cannot overlap. */
  readonly #turns = new Turns();

  constructor({ actions, expect }: Pick<Scenario, 'actions' | 'expect'>, context: ActionContext) {
    this.#context = context;
    this.#actions = new Map(actions.map((plan) => [plan.name, new ScenarioAction(plan, expect.checks, context)]));
    if (actions.length > 0) context.actionVariables = actionVariables();
  }

  get participants(): readonly Participant[] {
    return this.#context.run.participants;
  }

  /** Whether a violation, a crash or the user has ended the steps. */
  get hasEnded(): boolean {
    return this.violation !== null || this.#context.interrupted.aborted;
  }

  /** Call this before any process starts, so that the relay sees each statement being prepared. */
  async prepare({ forms }: Redactor): Promise<void> {
    const { relay } = this.#context.run;
    if (this.#actions.size === 0 || relay === null) return;
    await relay.calls.hideCredentials(forms.filter(({ length }) => length >= credentialLengthMin));
    await relay.calls.startTrace();
  }

  step(name: string, faults: readonly CallCommand[]): Promise<StepVerdict> {
    return faults.length === 0 ? this.#plainStep(name) : this.#turns.take(() => this.#trialStep(name, faults));
  }

  /** Learns the calls of an action, once in a run. */
  async profile(name: string): Promise<Result<Profile, string>> {
    const profile = this.#profiles.get(name) ?? (await learnProfile(this.#named(name)));
    this.#profiles.set(name, profile);
    return this.#unlessBroken(name, profile);
  }

  /** Watches for all of `settleWithin`. Resolves to a profile that also has the calls which come that late. */
  async lateProfile(name: string): Promise<Result<Profile, string>> {
    const profile = await this.profile(name);
    if (!profile.ok) return profile;
    const action = this.#named(name);
    const late = await learnLateCalls(action, profile.value);
    // An earlier trial may have broken the action in the meantime.
    if (!late.ok && this.#context.faults.periods.length > 0) this.#record(await action.runUntilSuccess());
    return this.#unlessBroken(name, late);
  }

  #unlessBroken(subject: string, profile: Result<Profile, string>): Result<Profile, string> {
    if (!profile.ok)
      this.#record({ kind: 'action', subject, outcome: 'inconclusive', code: 'undecided', detail: profile.error });
    return profile;
  }

  /** Call this soon after a run of an action, while its connections are open. */
  bypasses(): Promise<readonly Bypass[]> {
    return bypassesOf(this.#context.run);
  }

  /** Fails if the action does not work even without faults. */
  async trial(name: string, faults: readonly CallCommand[]): Promise<Result<TrialReport, string>> {
    const profile = await this.profile(name);
    if (!profile.ok) return profile;
    await this.#context.untilBaseline();
    const fromMs = this.#context.clock.monotonicMs();
    const report = await runTrial(this.#named(name), profile.value, faults);
    this.sequence = sequenceOf(name, report.sites, report.reported);
    this.#trials.push({ fromMs, sequence: this.sequence });
    this.#record(report.violation);
    return ok(report);
  }

  /** Call this after the final `expect`, which is about the last step. Each action that has run must work again. */
  async checkRecovery(): Promise<readonly CheckReport[]> {
    const healMs = lastHealMs(this.#context.faults.periods, 0);
    const reports: CheckReport[] = [];
    for (const action of this.#actions.values()) {
      if (action.successes + action.failures === 0 || healMs === 0) continue;
      const unrecovered =
        action.succeededMs >= healMs ? null : ((await action.runUntilSuccess()) ?? (await action.unmetExpectation()));
      const rechecked = unrecovered ?? (await recheckFaultedRuns(action));
      const failure = rechecked === 'overwritten' ? null : rechecked;
      const failedMs = failure?.when?.fromMs ?? Number.NaN;
      this.sequence = this.#trials.findLast(({ fromMs }) => fromMs <= failedMs)?.sequence ?? this.sequence;
      if (this.#context.interrupted.aborted) break;
      const seen = rechecked === 'overwritten' ? 0 : action.runs.filter(({ isFaulted }) => isFaulted).length;
      const coverage = [
        { what: 'successes', phase: 'run', required: 1, seen: action.successes, advice: 'run the action' },
        { what: recheckedRuns, phase: 'run', required: 0, seen, advice: '' },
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
    if (attempt.type !== 'passed' && periods.length === 0)
      return { outcome: 'failed', detail: `${detail} without any fault` };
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
    const { reported, miss, violation } = report.value;
    if (violation !== null) {
      const { outcome, when, name: check } = judge(violation);
      return { outcome, when, detail: `${name} ${reported}, and the check "${check}" did not pass` };
    }
    return miss === null
      ? { outcome: 'passed', detail: `${name} ${reported}, and works again` }
      : {
          outcome: 'inconclusive',
          detail: `not tried: ${miss}. If the action has changed, aim the fault at one of its calls, or search again`,
        };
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
