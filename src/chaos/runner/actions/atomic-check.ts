/**
 * The check `atomic` of one action on one stack: waits for the writes of the action's executions, and reports how the
 * writes differ.
 */

import { type Qualifier, qualifiersOf, textsOf } from '../../../base/notices/qualifier.ts';
import { backgroundLines } from '../../atomic/background.ts';
import { type Baseline, baselineOf, requiredOf, withVital } from '../../atomic/baseline.ts';
import { ambiguousLosses, compare, defaultsUsed } from '../../atomic/compare.ts';
import type { RoleOf } from '../../atomic/default-answers.ts';
import type { ExecutionRecord } from '../../atomic/journal.ts';
import { isStray, reassignLateWrites, type StackExecution, untraceableKindIn } from '../../atomic/late-writes.ts';
import type { Difference } from '../../atomic/model.ts';
import { unreadDatabaseLines } from '../../atomic/unread-databases.ts';
import {
  ambiguousLossLine,
  comparisonOf,
  defaultsLine,
  limitLines,
  problemOf,
  questionOf,
  reasonText,
  requiredText,
  timerLines,
} from '../../atomic/words.ts';
import { type CommittedWrite, kindOf, writesIn } from '../../atomic/writes.ts';
import type { CallSite, Profile, Trace } from '../../call-sites.ts';
import type { CheckReport } from '../../result/result.ts';
import type { Question, WriteComparison } from '../../result/write-comparison.ts';
import { comparisonKey, comparisonLines, distinctQuestions, questionLines } from '../../result/write-comparison.ts';
import { type Answers, answersLine } from '../../scenario/answers.ts';
import { inconclusive } from '../judge.ts';
import { pause, pollUntil } from '../waits.ts';
import type { Execution, ScenarioAction } from './action.ts';
import type { DatabaseFiles } from './bypasses.ts';

/** What the executions without faults allow the check to do. */
export interface AtomicScope {
  /** The writes that the check compares, in words. */
  readonly required: string;
  /** Why the check is inconclusive, or null. */
  readonly problem: string | null;
  /**
   * A `caveat` says what the check leaves out. `not-covered` says why the check must not pass, although it can compare
   * some writes and find bugs in those writes.
   */
  readonly qualifiers: readonly Qualifier[];
}

export interface AtomicVerdict {
  readonly violation: CheckReport | null;
  /** A difference that may be harmless, or null. */
  readonly note: string | null;
}

/** What the check could not decide by itself. */
export interface AtomicReview {
  /** One question for each different answer, with the id of the first execution that has raised the question. */
  readonly questions: readonly (Question & { readonly executionId: number })[];
  /** The targets whose default answers have changed a verdict. */
  readonly defaults: readonly string[];
  /** What the check leaves out beyond its scope. */
  readonly limits: readonly string[];
}

/** All that the verdicts on one stack depend on. The input contains digests, so it must not be stored as it is. */
export interface AtomicInput {
  readonly faultless: readonly ExecutionRecord[];
  readonly idle: Trace;
  /** The writes that recur independently of executions. */
  readonly timers?: readonly CommittedWrite[];
  readonly hidesRequests: boolean;
  /** The kinds of writes whose loss has failed the action. */
  readonly vital: readonly string[];
  readonly executions: readonly (StackExecution & { readonly id: number })[];
}

const pollMs = 50;
const workerWaitMs = 2_000;
/** A difference that has outlasted `settleWithin` this often is not waited for again. */
const fullWaitsMax = { 'half-done': 2, 'not-done': 2, 'done-twice': 1 } as const;

export class AtomicCheck {
  readonly scope: AtomicScope;
  readonly #action: ScenarioAction;
  readonly #plan: Answers;
  readonly #profile: Profile;
  readonly #faultless: readonly ExecutionRecord[];
  /** Earlier executions were not watched for as long as this baseline requires. */
  readonly #firstExecutionAt: number;
  readonly #fullWaits = new Map<string, number>();
  readonly #trials = new Set<Execution>();
  /** The executions whose difference is already reported or explained. */
  readonly #closed = new Set<Execution>();
  /**
   * The trials that the search makes again. Only the trials' surplus writes still count, which may be an earlier
   * trial's late retry.
   */
  readonly #redone = new Set<Execution>();
  readonly #reportedKeys = new Set<string>();
  readonly #testedKinds = new Set<string>();
  /** The kinds of writes that were watched for a late retry, and have had none. */
  readonly #unretriedKinds = new Set<string>();
  /** The trials whose wait is put off, each with the key of its difference. */
  readonly #pending = new Map<Execution, string>();
  /** When the last trial has recovered, on the clock that stops during stalls. */
  #recoveredMs = 0;
  /** The application repairs some differences, so a difference that has lasted says nothing about the next. */
  #hasRepaired = false;
  /** The executions whose writes have had their time. */
  readonly #judged = new Set<Execution>();
  /** The baseline as it would be without default answers. */
  #withoutDefaults: Baseline;
  #baseline: Baseline;
  /** The kinds of writes whose loss has failed the action. */
  readonly #vital: string[] = [];
  #timers: readonly CommittedWrite[] = [];

  constructor(action: ScenarioAction, plan: Answers, profile: Profile, files: DatabaseFiles) {
    this.#action = action;
    this.#plan = plan;
    this.#profile = profile;
    this.#firstExecutionAt = action.executions.length;
    this.#faultless = profile.executionIds.map((id) => action.tracer.journal.recordOf(id));
    this.#timers = action.tracer.journal.timerWrites(action.plan.settleWithinMs);
    [this.#baseline, this.#withoutDefaults] = this.#baselines();
    const declined = new Set(profile.sites.flatMap(({ call }) => (call.isTlsDeclined ? call.server : [])));
    const leftOut = [
      ...limitLines(this.#baseline, files),
      ...action.bypassedTargets.map(
        (target) => `unchecked: the command's own writes to ${target}: test them in an action that drives no process`,
      ),
      ...[...declined].map((server) => `the relay declines optional TLS to ${server}, in order to read the writes`),
    ];
    const unseen = [...unreadDatabaseLines(profile.sites, plan, action.hasExpect), ...backgroundLines(profile, plan)];
    this.scope = {
      required: requiredText(this.#baseline),
      problem: problemOf(this.#baseline),
      qualifiers: [...qualifiersOf('not-covered', unseen), ...qualifiersOf('unchecked-writes', leftOut)],
    };
  }

  #baselines(): readonly [Baseline, withoutDefaults: Baseline] {
    const { hidesRequests, hasExpect } = this.#action;
    const baselineWith = (roleOf?: RoleOf): Baseline => ({
      ...baselineOf(this.#faultless, this.#profile.idle, this.#plan, {
        hasExpect,
        roleOf,
        timers: this.#timers,
      }),
      ...(hidesRequests && { requests: null }),
    });
    return [withVital(baselineWith(), this.#vital), baselineWith(() => null)];
  }

  /** The idle calls are learnt in about a second, so slower timers show only in later waits. */
  #learnTimers(): void {
    const timers = this.#action.tracer.journal.timerWrites(this.#action.plan.settleWithinMs);
    if (timers.length === this.#timers.length) return;
    this.#timers = timers;
    [this.#baseline, this.#withoutDefaults] = this.#baselines();
  }

  /**
   * Waits until the writes of an execution are atomic, at most for `settleWithin`. Resolves to the difference, or null.
   * With `sharesWait`, the method waits only briefly, and leaves the rest to `settlePending`.
   */
  async settle(execution: Execution, sharesWait = false): Promise<Difference | null> {
    const { stalls } = this.#action.context;
    const { tailMs, windowMs } = this.#profile;
    this.#learnTimers();
    this.#recoveredMs = stalls.runningMs();
    const shortEndMs = this.#recoveredMs + (tailMs > 0 ? 2 * windowMs : pollMs);
    const current = (): Difference | null => compare(this.#baseline, this.#stackExecution(execution));
    await this.#watchForRetry(execution);
    await this.#poll(() => {
      const difference = current();
      return difference === null || ((sharesWait || this.#isLasting(difference)) && stalls.runningMs() >= shortEndMs);
    });
    const difference = current();
    if (difference === null) return null;
    if (!sharesWait) this.#countWait(this.#keyOf(difference));
    // While other executions are pending, this difference may be the repair of one of them.
    else if (this.hasPending || !this.#isLasting(difference)) this.#pending.set(execution, this.#keyOf(difference));
    return difference;
  }

  /** A retry without an id would count for whichever execution runs then, so the first such trial of each kind is watched alone. */
  async #watchForRetry(execution: Execution): Promise<void> {
    const kind = untraceableKindIn(this.#stackExecution(execution), this.#baseline);
    if (kind === undefined || this.#unretriedKinds.has(kind)) return;
    const isDoubled = (): boolean => compare(this.#baseline, this.#stackExecution(execution))?.code === 'done-twice';
    await this.#poll(isDoubled);
    if (!isDoubled()) this.#unretriedKinds.add(kind);
  }

  get hasPending(): boolean {
    return this.#pending.size > 0;
  }

  /**
   * Gives the pending executions `settleWithin` from the last trial on. Resolves to whether each execution still has
   * its difference. Otherwise a write has come late, and may have been counted for the wrong execution. Such a miscount
   * is also likely unless the differences were `isRepeatable`.
   */
  async settlePending(isRepeatable: boolean): Promise<boolean> {
    const { executions, plan, context } = this.#action;
    const pending = [...this.#pending];
    const since = executions.slice(executions.findIndex((execution) => this.#pending.has(execution)));
    const leftMs = this.#recoveredMs + plan.settleWithinMs - context.stalls.runningMs();
    await this.#poll(
      () => [...this.#differencesOf(since).keys()].every((execution) => !this.#pending.has(execution)),
      leftMs,
    );
    this.#pending.clear();
    const keys = new Map(
      [...this.#differencesOf(since)].map(([execution, difference]) => [execution, this.#keyOf(difference)]),
    );
    const isSteady = isRepeatable && pending.every(([execution, key]) => keys.get(execution) === key);
    this.#hasRepaired ||= !isSteady;
    if (!isSteady) for (const execution of since) this.#trials.delete(execution);
    for (const [execution, key] of pending) {
      // A repair without an id may have counted for a later execution, so the search makes these trials again, one at a time.
      if (!isSteady) this.#redone.add(execution);
      else {
        this.#countWait(key);
        this.verdictOf(execution);
      }
    }
    return isSteady;
  }

  #isLasting(difference: Difference): boolean {
    return !this.#hasRepaired && (this.#fullWaits.get(this.#keyOf(difference)) ?? 0) >= fullWaitsMax[difference.code];
  }

  #countWait(key: string): void {
    this.#fullWaits.set(key, (this.#fullWaits.get(key) ?? 0) + 1);
  }

  /**
   * Checks that the action still makes its writes after a trial. The first execution may only complete what the trial has
   * left, so a second execution decides.
   */
  async checkNextExecution(isDecisive = false): Promise<CheckReport | null> {
    const execution = this.#action.executions.at(-1);
    if (execution === undefined) return null;
    await this.#action.tracer.read();
    if (compare(this.#baseline, this.#stackExecution(execution))?.code !== 'not-done') return null;
    const difference = await this.settle(execution);
    if (difference?.code !== 'not-done' || difference.question !== null) return null;
    if (isDecisive || difference.written.length === 0) return this.#violationOf(difference, execution);
    this.#closed.add(execution);
    return (await this.#action.runUntilSuccess()) ?? this.checkNextExecution(true);
  }

  /** Returns how the writes of an execution differ if some are still missing. A job that is only stored is not done. */
  missingWrites(execution: Execution): WriteComparison | null {
    const { executions } = this.#action;
    const baseline = { ...this.#baseline, plan: { ...this.#baseline.plan, comesLater: [] } };
    const recorded = executions.slice(this.#firstExecutionAt).map((one) => ({ ...this.#stackExecution(one), one }));
    const record = reassignLateWrites(baseline, recorded).find(({ one }) => one === execution);
    const difference = record === undefined ? null : compare(baseline, record);
    return difference === null || difference.missing.length === 0 ? null : comparisonOf(difference, baseline);
  }

  /**
   * Resolves to the violation of an execution that has succeeded under a fault and has written nothing, although it normally writes before
   * it responds. An example is an application that takes the error of a read-only server for a duplicate key.
   */
  async unwrittenSuccess(): Promise<CheckReport | null> {
    const find = () =>
      this.#differencesOf(this.#action.executions.slice(this.#firstExecutionAt))
        .entries()
        .find(
          ([{ isFaulted }, { code, question, written, missing }]) =>
            isFaulted &&
            code === 'not-done' &&
            question === null &&
            written.length === 0 &&
            missing.some(({ write }) => !write.isDeferred),
        );
    // The application may retry in the background.
    await this.#poll(() => find() === undefined);
    const found = this.scope.problem === null ? find() : undefined;
    return found === undefined ? null : this.#violationOf(found[1], found[0]);
  }

  /** Waits for the writes of an execution, for somewhat longer than they have taken without faults. */
  awaitWrites(execution: Execution): Promise<void> {
    return this.#poll(() => this.missingWrites(execution) === null, workerWaitMs + 2 * this.#profile.tailMs);
  }

  /**
   * Returns the calls to fail in order to learn whether the action needs an excused write. Each call is returned only
   * once.
   */
  takeUntestedSites(execution: Execution): readonly CallSite[] {
    const difference = this.#differenceOf(execution);
    if (difference !== null && difference.question === null) return [];
    const { missing = [], doubled = [] } = compare(this.#withoutDefaults, this.#stackExecution(execution)) ?? {};
    const differing = [...missing, ...doubled].map(({ write }) => write.kind);
    const kinds = this.#baseline.writes
      .filter(({ kind, role, isDeferred }) => role === 'bookkeeping' && !isDeferred && differing.includes(kind))
      .flatMap(({ kind }) => (this.#testedKinds.has(kind) ? [] : kind));
    for (const kind of kinds) this.#testedKinds.add(kind);
    return this.#profile.sites.filter((site) => kindsAt(site).some((kind) => kinds.includes(kind)));
  }

  /** Call this with the execution that has lost the request of such a call. */
  noteLoss(site: CallSite, execution: Execution): void {
    if (execution.outcome === 'succeeded') return;
    this.#vital.push(...kindsAt(site));
    this.#baseline = withVital(this.#baseline, this.#vital);
    // The scenario has not asked for this fault.
    this.#closed.add(execution);
    this.#pending.delete(execution);
  }

  /** Call this when a trial has settled. */
  verdictOf(execution: Execution): AtomicVerdict {
    const difference = this.#differenceOf(execution);
    this.#judged.add(execution);
    const note = difference?.question ? reasonText(difference, difference.question.text) : null;
    if (difference === null || note !== null) return { violation: null, note };
    if (!this.#pending.has(execution)) {
      this.#closed.add(execution);
      this.#reportedKeys.add(this.#keyOf(difference));
    }
    return { violation: this.#violationOf(difference, execution), note: null };
  }

  /** Compares all executions once more, because a retry in the background writes later. */
  async conclude(): Promise<CheckReport> {
    const { problem, qualifiers, required } = this.scope;
    const [blockers, limits] = [textsOf(qualifiers, 'not-covered'), textsOf(qualifiers, 'unchecked-writes')];
    const subject = this.#action.plan.name;
    if (problem !== null) return { ...inconclusive('atomic', [problem, ...blockers, ...limits].join('; ')), subject };
    const executions = this.#action.executions.slice(this.#firstExecutionAt);
    const open = (): readonly (readonly [Execution, Difference])[] =>
      [...this.#differencesOf(executions)].filter(
        ([execution, difference]) =>
          this.#isOpen(execution, difference) && !this.#reportedKeys.has(this.#keyOf(difference)),
      );
    await this.#action.tracer.read();
    this.#learnTimers();
    await this.#poll(() => open().every(([, difference]) => difference.question !== null));
    for (const [execution, difference] of open()) {
      if (difference.question === null) return this.#violationOf(difference, execution);
    }
    for (const execution of executions) this.#judged.add(execution);
    const { questions, defaults, limits: lateLimits } = this.review();
    const undecided = [...blockers, ...questions.flatMap((question) => questionLines(question))];
    if (undecided.length > 0) return { ...inconclusive('atomic', undecided.join('; ')), subject };
    const notes = defaults.length > 0 ? [defaultsLine(defaults)] : [];
    const seen = this.#action.executions.filter(({ isFaulted }) => isFaulted).length;
    const advice = 'run the action with under, or while a fault is active';
    return {
      kind: 'atomic',
      subject,
      outcome: 'passed',
      detail: [`all or nothing of: ${required || 'no write'}`, ...notes, ...limits, ...lateLimits].join('; '),
      coverage: [
        { what: 'runs under a fault', phase: 'run', required: 1, seen, advice },
        { what: 'kinds of writes', phase: 'run', required: 0, seen: requiredOf(this.#baseline).length, advice },
      ],
    };
  }

  /** Compares the executions as they are now, so a stored job that has been done in the meantime raises no question. */
  review(): AtomicReview {
    this.#learnTimers();
    const { executions, plan } = this.#action;
    const questions = [...this.#differencesOf(executions.slice(this.#firstExecutionAt))].flatMap(
      ([execution, difference]) =>
        difference.question === null || !this.#judged.has(execution) || !this.#isOpen(execution, difference)
          ? []
          : { ...questionOf(plan.name, difference, difference.question, this.#baseline), executionId: execution.id },
    );
    const defaults = [...this.#judged].flatMap((execution) =>
      defaultsUsed(this.#baseline, this.#withoutDefaults, this.#stackExecution(execution)),
    );
    const losses = [...this.#judged].flatMap((execution) =>
      ambiguousLosses(this.#baseline, this.#stackExecution(execution)),
    );
    const limits = [...timerLines(this.#baseline, this.#timers), ...losses.map(ambiguousLossLine)];
    return { questions: distinctQuestions(questions), defaults: [...new Set(defaults)], limits: [...new Set(limits)] };
  }

  /** Whether all that the call has written comes from a timer. */
  isTimer({ call }: CallSite): boolean {
    const writes = writesIn([call]);
    return writes.length > 0 && writes.every(this.#baseline.background.hasTimer);
  }

  hasStoredJob(): boolean {
    const differences = this.#differencesOf(this.#action.executions.slice(this.#firstExecutionAt));
    return differences.values().some(({ question }) => question?.answers.comesLater.length);
  }

  input(): AtomicInput {
    const { executions, hidesRequests } = this.#action;
    const recorded = executions
      .slice(this.#firstExecutionAt)
      .map((execution) => ({ ...this.#stackExecution(execution), id: execution.id }));
    return {
      faultless: this.#faultless,
      idle: this.#profile.idle,
      hidesRequests,
      timers: this.#timers,
      vital: this.#vital,
      executions: reassignLateWrites(this.#baseline, recorded),
    };
  }

  #isOpen(execution: Execution, { code, written }: Difference): boolean {
    if (this.#closed.has(execution)) return false;
    if (!this.#redone.has(execution)) return true;
    const record = this.#stackExecution(execution);
    return code === 'done-twice' || written.some(({ write }) => isStray(write, record, this.#baseline));
  }

  /**
   * The executions after a trial may have completed the trial's writes, and the retries of earlier executions may have
   * added to those writes.
   */
  #differenceOf(trial: Execution): Difference | null {
    const { executions } = this.#action;
    this.#trials.add(trial);
    const isDoubled = compare(this.#baseline, this.#stackExecution(trial))?.code === 'done-twice';
    return (
      this.#differencesOf(executions.slice(isDoubled ? this.#firstExecutionAt : executions.indexOf(trial))).get(
        trial,
      ) ?? null
    );
  }

  #differencesOf(executions: readonly Execution[]): ReadonlyMap<Execution, Difference> {
    const recorded = executions.map((execution) => ({ ...this.#stackExecution(execution), execution }));
    return new Map(
      reassignLateWrites(this.#baseline, recorded).flatMap((record) => {
        const difference = compare(this.#baseline, record);
        return difference === null ? [] : [[record.execution, difference]];
      }),
    );
  }

  #stackExecution(execution: Execution): StackExecution {
    return {
      ...this.#action.tracer.journal.recordOf(execution.id),
      hasSucceeded: execution.outcome === 'succeeded',
      isFaulted: execution.isFaulted,
      isTrial: this.#trials.has(execution),
    };
  }

  /** Stalls of the machine do not count towards `settleWithin`. */
  async #poll(isDone: () => boolean, timeoutMs = this.#action.plan.settleWithinMs): Promise<void> {
    const { tracer, context } = this.#action;
    const { interrupted: signal, stalls, clock } = context;
    await pollUntil(() => tracer.read().then(isDone), {
      timeoutMs,
      signal,
      clock,
      pause: () => pause(pollMs, signal, clock),
      nowMs: () => stalls.runningMs(),
    });
  }

  #keyOf(difference: Difference): string {
    return `${comparisonKey(comparisonOf(difference, this.#baseline))} ${difference.question?.type}`;
  }

  #violationOf(difference: Difference, { fromMs, toMs, isFaulted }: Execution): CheckReport {
    const comparison = comparisonOf(difference, this.#baseline);
    const isLaterExecution = !isFaulted && difference.code !== 'done-twice';
    const writes = isLaterExecution ? { ...comparison, title: `a later execution is ${comparison.title}` } : comparison;
    const counts = comparisonLines(writes).join('; ').replaceAll('  ', ' ');
    return {
      kind: 'atomic',
      subject: this.#action.plan.name,
      outcome: 'failed',
      code: difference.code,
      detail: `${writes.title}: ${counts}${writes.isOwnData ? '' : `. If that is intended, set ${answersLine(writes.answers)}`}`,
      writes,
      when: { fromMs, toMs },
    };
  }
}

function kindsAt({ call: { server, committed = [] } }: CallSite): readonly string[] {
  return committed.map((write) => kindOf(server, write));
}
