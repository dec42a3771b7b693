/** Fails each call of one action in turn. A stack serves trial after trial, and is replaced only after a violation. */
import { rmSync } from 'node:fs';
import { basename } from 'node:path';
import { crc32 } from '../../base/crc32.ts';
import { counted } from '../../base/english.ts';
import { callNames, type Profile } from '../call-sites.ts';
import { type CallSequence, sequenceOf } from '../evidence/call-diagram.ts';
import { causesOf } from '../evidence/causes.ts';
import type { ScenarioResult } from '../evidence/result.ts';
import type { Shard } from '../explore/plan.ts';
import { detailLines } from '../explore/report.ts';
import type { ExploreListener, Finding, TrialResult } from '../explore/result.ts';
import { notReached } from '../explore/search.ts';
import type { Actions } from '../runner/actions/actions.ts';
import { cleanRuns } from '../runner/actions/learn.ts';
import { actionText } from '../scenario/schedule.ts';
import { type CallFailure, confirmCall, failedCheck, symptomKey } from './confirm.ts';
import { type FindingOptions, writeCallFinding } from './finding.ts';
import { type CallTrial, profileText, SweepPlan, trialFaults } from './plan.ts';
import type { StackOptions, StackResult, Stacks } from './stacks.ts';

export interface SweepRequest extends StackOptions, FindingOptions {
  /** The groups that must not be killed. */
  readonly spared: readonly string[];
  readonly shard?: Shard | undefined;
  /** Returns the time in which trials may still begin. */
  leftMs(): number;
  readonly listener: ExploreListener;
}

type TrialState = Pick<TrialResult, 'outcome' | 'detail'> & Partial<TrialResult>;

export interface TrialCounts {
  /** The number that was announced. */
  readonly planned: number;
  /** Trials that were skipped because their call already has a finding. */
  readonly redundant: number;
  /** Trials whose fault hit no call. */
  readonly missed: number;
}

export class ActionSweep {
  /** By symptom and server: failures that agree in both probably have one cause. */
  readonly findings = new Map<string, Finding>();
  readonly scenarios: ScenarioResult[] = [];
  /** The calls of a run without faults. Null until they are known. */
  sequence: CallSequence | null = null;
  /** Why the action could not be swept to its end, or null. */
  problem: string | null = null;
  /** A fresh stack fails before any fault, so no further trial of any kind means anything. */
  isStackBroken = false;
  readonly #action: string;
  readonly #request: SweepRequest;
  readonly #stacks: Pick<Stacks, 'run'>;
  readonly #states = new Map<CallTrial, TrialState>();
  readonly #retried = new Set<CallTrial>();
  readonly #missed = new Set<CallTrial>();
  #redundant = 0;
  #plan: SweepPlan | null = null;

  constructor(action: string, request: SweepRequest, stacks: Pick<Stacks, 'run'>) {
    this.#action = action;
    this.#request = request;
    this.#stacks = stacks;
  }

  get trials(): readonly TrialResult[] {
    return [...new Set([...this.#states.keys(), ...this.#pending])].map((trial) => ({
      phase: 'call',
      faults: actionText(this.#action, trialFaults(trial)),
      evidence: null,
      finding: null,
      checks: [],
      ...(this.#states.get(trial) ?? { outcome: 'not-tried', detail: notReached }),
    }));
  }

  get counts(): TrialCounts {
    const missed = [...this.#missed].filter((trial) => this.#states.get(trial)?.outcome === 'not-tried').length;
    return { planned: this.#plan?.planned ?? 0, redundant: this.#redundant, missed };
  }

  get #pending(): CallTrial[] {
    return this.#plan?.pending ?? [];
  }

  async run(): Promise<void> {
    const { listener } = this.#request;
    do {
      listener.watch(
        () =>
          `${this.#action}: ${this.#plan === null ? 'learning its calls' : `trial ${this.#states.size} of ${this.#states.size + this.#pending.length}`}`,
      );
      const history: CallTrial[] = [];
      const ran = await this.#stacks.run(this.#action, history, (actions) => this.#drive(actions, history));
      if (ran === null || !this.#hasStarted(ran)) return;
      const check = failedCheck(ran.result);
      if (check !== undefined) await this.#report({ ...ran, check, trials: history, runs: 1, failures: 1 });
      else if (ran.result.outcome !== 'passed') this.#retryInconclusive(history.at(-1), ran);
    } while (this.problem === null && this.#pending.length > 0 && this.#request.leftMs() > 0);
  }

  async #drive(actions: Actions, history: CallTrial[]): Promise<void> {
    const profile = await actions.profile(this.#action);
    if (!profile.ok) return;
    this.#plan ??= this.#newPlan(profile.value, actions);
    while (!actions.hasEnded && this.#request.leftMs() > 0) {
      const trial = this.#pending.shift();
      if (trial === undefined) return;
      history.push(trial);
      this.#states.set(trial, { outcome: 'not-tried', detail: 'its stack ended before the verdict' });
      const { miss, reported, sites } = await actions.trial(
        this.#action,
        profile.value,
        trial.map(({ command }) => command),
      );
      if (actions.hasEnded) return;
      this.#states.set(
        trial,
        miss === null
          ? { outcome: 'passed', detail: `${this.#action} ${reported}` }
          : { outcome: 'not-tried', detail: miss },
      );
      if (miss === null) this.#plan.followUp(trial, sites);
      else this.#missed.add(trial);
    }
  }

  #newPlan(profile: Profile, { participants }: Actions): SweepPlan {
    const { subject, spared, shard = { index: 1, count: 1 }, listener } = this.#request;
    const { sites, idle, irregular } = profile;
    const { explore } = subject.scenario;
    const except = [...explore.except, ...spared.map((name) => `kill ${name}`)];
    const plan = new SweepPlan(
      profile,
      participants,
      { ...explore, except },
      (key) => crc32(key) % shard.count === shard.index - 1,
    );
    if (sites.length === 0)
      this.problem = `${this.#action} makes no call that can be failed: choose an action that makes a process of the run call another process or a declared service over TCP (the connections of a command itself do not count)`;
    else {
      this.sequence = sequenceOf(this.#action, sites, 'succeeded');
      listener.note(`${profileText(this.#action, sites)}.  ${counted(plan.planned, 'trial')} planned`);
    }
    if (plan.skipped > 0) listener.note(`  left out: ${counted(plan.skipped, 'call')} in the middle of loops`);
    if (idle.length > 0) listener.note(`  left out as heartbeats or polling: ${callNames(idle)}`);
    if (irregular.length > 0)
      listener.note(`  left out, because only one run made them: ${callNames(irregular.map(({ call }) => call))}`);
    return plan;
  }

  /** Returns false, and ends the sweep, if the stack has not passed although it has had no fault. */
  #hasStarted(ran: StackResult): boolean {
    if (ran.result.outcome === 'passed' || ran.result.calls !== undefined) return true;
    this.isStackBroken = this.#states.size > 0;
    this.problem = `${this.isStackBroken ? 'stopped, because a fresh stack is still broken' : `${this.#action} was not swept`}: ${causeText(ran)} (${ran.evidence})`;
    return false;
  }

  async #report(seen: CallFailure): Promise<void> {
    const { listener } = this.#request;
    const keyOf = ({ check, trials }: CallFailure) => `${symptomKey(check)} ${trials.at(-1)?.at(-1)?.site.call.server}`;
    const failure = this.findings.has(keyOf(seen))
      ? { ...seen, trials: seen.trials.slice(-1) }
      : await this.#confirm(seen);
    if (await this.#failsWithoutFaults(failure)) return;
    let finding = this.findings.get(keyOf(failure));
    if (finding === undefined) {
      finding = writeCallFinding(this.#action, failure, this.#request);
      this.findings.set(keyOf(failure), finding);
      this.scenarios.push({ ...failure.result, name: basename(finding.file, '.yaml'), file: finding.file });
      listener.found(finding);
    }
    const { trials, check, evidence } = failure;
    this.#mark(trials.slice(-1), {
      outcome: finding.outcome,
      detail: `${check.name}: ${check.detail}`,
      evidence,
      finding: finding.file,
    });
    // Each further violation at this call would cost a stack, and show the same bug.
    const [fault, second] = trials.flat();
    if (check.code !== 'expectation-unmet' || fault === undefined || second !== undefined) return;
    const dropped = this.#plan?.dropCall(fault.site) ?? [];
    this.#redundant += dropped.length;
    this.#mark(dropped, { outcome: 'not-tried', detail: `skipped: ${finding.file} is a finding at the same call` });
  }

  /** An action that stops working only after many trials may have run into a rate limit. That ends the sweep. */
  async #failsWithoutFaults({ check, trials }: CallFailure): Promise<boolean> {
    if (check.kind !== 'action' || trials.length < 2) return false;
    const runs = 1 + cleanRuns + 2 * trials.length;
    const control = await this.#stacks.run(
      this.#action,
      Array.from({ length: runs }, () => []),
    );
    const failed = control?.result.steps.find(({ outcome }) => outcome === 'failed');
    if (failed === undefined) return false;
    this.problem = `${this.#action} cannot be repeated ${runs} times: it ${failed.detail}: the failure is not a finding; lift rate limits and quotas for the search`;
    return true;
  }

  /**
   * Each repetition waits for all of `settleWithin`, because a shorter wait would blame an eventually consistent
   * application. So the user gets the cause and a draft of the scenario first. The caller writes the final one.
   */
  async #confirm(seen: CallFailure): Promise<CallFailure> {
    const { listener } = this.#request;
    const draft = writeCallFinding(this.#action, { ...seen, trials: seen.trials.slice(-1) }, this.#request);
    const caveat = seen.trials.length > 1 && draft.log?.length ? ['  (log lines may be from earlier trials)'] : [];
    listener.note(
      [`! seen once, repeating: ${draft.title}  ${draft.file}`, ...detailLines(draft), ...caveat].join('\n'),
    );
    listener.watch(() => `${this.#action}: repeating a failure on a fresh stack`);
    const failure = await confirmCall(seen, async (trials) => {
      const ran =
        this.problem === null && this.#request.leftMs() > 0 ? await this.#stacks.run(this.#action, trials) : null;
      return ran !== null && this.#hasStarted(ran) ? ran : null;
    });
    rmSync(draft.file, { force: true });
    return failure;
  }

  /** An inconclusive trial gets one more try, because a stall of the machine may have hidden a violation. */
  #retryInconclusive(trial: CallTrial | undefined, ran: StackResult): void {
    if (trial === undefined) return;
    const isRetried = !this.#retried.has(trial) && this.#states.get(trial)?.outcome !== 'passed';
    this.#states.set(trial, { outcome: 'inconclusive', detail: causeText(ran), evidence: ran.evidence });
    this.#retried.add(trial);
    if (isRetried) this.#pending.unshift(trial);
  }

  #mark(trials: readonly CallTrial[], state: TrialState): void {
    for (const trial of trials) this.#states.set(trial, state);
  }
}

function causeText({ result }: StackResult): string {
  const [cause] = causesOf({ ...result, steps: result.steps.filter(({ action }) => action !== 'action') });
  return cause?.detail ?? result.outcome;
}
