/** The check `atomic` of one action on one stack: waits for the writes of its runs, and reports how they differ. */

import { type Baseline, baselineOf, requiredOf, withVital } from '../../atomic/baseline.ts';
import { compare, type Difference, defaultsUsed } from '../../atomic/compare.ts';
import type { RunRecord } from '../../atomic/journal.ts';
import { reassignLateWrites, type StackRun } from '../../atomic/late-writes.ts';
import { mayBeCache, noteOf } from '../../atomic/notes.ts';
import { kindOf } from '../../atomic/run-writes.ts';
import {
  comparisonOf,
  defaultsLine,
  doubtText,
  limitLines,
  problemOf,
  questionOf,
  requiredText,
} from '../../atomic/words.ts';
import type { CallSite, Profile, Trace } from '../../call-sites.ts';
import type { CheckReport } from '../../result/result.ts';
import type { Question } from '../../result/write-comparison.ts';
import { comparisonKey, comparisonLines, distinctQuestions, questionLines } from '../../result/write-comparison.ts';
import { answersLine } from '../../scenario/answers.ts';
import type { AtomicPlan } from '../../scenario/scenario.ts';
import { inconclusive } from '../judge.ts';
import { pause, pollUntil } from '../waits.ts';
import type { ActionRun, ScenarioAction } from './action.ts';
import type { DatabaseFiles } from './bypasses.ts';

/** What the runs without faults allow the check to do. */
export interface AtomicScope {
  /** The writes that it compares, in words. */
  readonly required: string;
  /** What it leaves out. */
  readonly limits: readonly string[];
  /** Why it is inconclusive, or null. */
  readonly problem: string | null;
}

export interface AtomicVerdict {
  readonly violation: CheckReport | null;
  /** A difference that may be harmless, or null. */
  readonly note: string | null;
}

/** What the check could not decide by itself. */
export interface AtomicReview {
  /** One for each different answer, with the id of the first run that has raised it. */
  readonly questions: readonly (Question & { readonly runId: number })[];
  /** The targets whose default answers have changed a verdict. */
  readonly defaults: readonly string[];
}

/** All that the verdicts on one stack depend on. It contains digests, so it must not be stored as it is. */
export interface AtomicInput {
  readonly faultless: readonly RunRecord[];
  readonly idle: Trace;
  readonly hidesRequests: boolean;
  /** The kinds of writes whose loss has failed the action. */
  readonly vital: readonly string[];
  readonly runs: readonly (StackRun & { readonly id: number })[];
}

const pollMs = 50;
/** A difference that has outlasted `settleWithin` this often is not waited for again. */
const fullWaitsMax = { 'half-done': 2, 'not-done': 2, 'done-twice': 1 } as const;

export class AtomicCheck {
  readonly scope: AtomicScope;
  readonly #action: ScenarioAction;
  readonly #plan: AtomicPlan;
  readonly #profile: Profile;
  readonly #faultless: readonly RunRecord[];
  /** Earlier runs were not watched for as long as this baseline requires. */
  readonly #firstRunAt: number;
  readonly #fullWaits = new Map<string, number>();
  readonly #trials = new Set<ActionRun>();
  /** The runs whose difference is already reported or explained. */
  readonly #closed = new Set<ActionRun>();
  readonly #reportedKeys = new Set<string>();
  readonly #testedKinds = new Set<string>();
  /** The trials whose wait is put off, each with the key of its difference. */
  readonly #pending = new Map<ActionRun, string>();
  /** When the last trial has recovered, on the clock that stops during stalls. */
  #recoveredMs = 0;
  /** The application repairs some differences, so one that has lasted says nothing about the next. */
  #hasRepaired = false;
  /** The runs whose writes have had their time. */
  readonly #judged = new Set<ActionRun>();
  /** The baseline as it would be without default answers. */
  readonly #nameless: Baseline;
  #baseline: Baseline;

  constructor(action: ScenarioAction, plan: AtomicPlan, profile: Profile, files: DatabaseFiles) {
    this.#action = action;
    this.#plan = plan;
    this.#profile = profile;
    this.#firstRunAt = action.runs.length;
    this.#faultless = profile.runIds.map((id) => action.tracer.journal.recordOf(id));
    const hidden = action.hidesRequests && { requests: null };
    this.#baseline = { ...baselineOf(this.#faultless, profile.idle, plan), ...hidden };
    this.#nameless = { ...baselineOf(this.#faultless, profile.idle, plan, () => null), ...hidden };
    const declined = new Set(profile.sites.flatMap(({ call }) => (call.isTlsDeclined ? call.server : [])));
    this.scope = {
      required: requiredText(this.#baseline),
      limits: [
        ...limitLines(this.#baseline, files),
        ...action.bypassedTargets.map(
          (target) => `unchecked: the command's own writes to ${target}: test them in an action that drives no process`,
        ),
        ...[...declined].map((server) => `the relay declines optional TLS to ${server}, in order to read the writes`),
      ],
      problem: problemOf(this.#baseline),
    };
  }

  /**
   * Waits until the writes of a run are atomic, at most for `settleWithin`. Resolves to the difference, or null. With
   * `sharesWait`, it waits only briefly, and leaves the rest to `settlePending`.
   */
  async settle(run: ActionRun, sharesWait = false): Promise<Difference | null> {
    const { stalls } = this.#action.context;
    const { tailMs, windowMs } = this.#profile;
    this.#recoveredMs = stalls.runningMs();
    const shortEndMs = this.#recoveredMs + (tailMs > 0 ? 2 * windowMs : pollMs);
    const current = (): Difference | null => compare(this.#baseline, this.#stackRun(run));
    await this.#poll(() => {
      const difference = current();
      return difference === null || ((sharesWait || this.#isLasting(difference)) && stalls.runningMs() >= shortEndMs);
    });
    const difference = current();
    if (difference === null) return null;
    if (!sharesWait) this.#countWait(this.#keyOf(difference));
    // While other runs are pending, this difference may be the repair of one of them.
    else if (this.hasPending || !this.#isLasting(difference)) this.#pending.set(run, this.#keyOf(difference));
    return difference;
  }

  get hasPending(): boolean {
    return this.#pending.size > 0;
  }

  /**
   * Gives the pending runs `settleWithin` from the last trial on. Resolves to whether each still has its difference.
   * Otherwise a write has come late, and may have been counted for the wrong run. That is also likely unless the
   * differences were `isRepeatable`.
   */
  async settlePending(isRepeatable: boolean): Promise<boolean> {
    const { runs, plan, context } = this.#action;
    const pending = [...this.#pending];
    const since = runs.slice(runs.findIndex((run) => this.#pending.has(run)));
    const leftMs = this.#recoveredMs + plan.settleWithinMs - context.stalls.runningMs();
    await this.#poll(() => [...this.#differencesOf(since).keys()].every((run) => !this.#pending.has(run)), leftMs);
    this.#pending.clear();
    const keys = new Map([...this.#differencesOf(since)].map(([run, difference]) => [run, this.#keyOf(difference)]));
    const isSteady = isRepeatable && pending.every(([run, key]) => keys.get(run) === key);
    this.#hasRepaired ||= !isSteady;
    if (!isSteady) for (const run of since) this.#trials.delete(run);
    for (const [run, key] of isSteady ? pending : []) {
      this.#countWait(key);
      this.verdictOf(run);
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
   * Checks that the action still makes its writes after a trial. The first run may only complete what the trial has
   * left, so a second run decides.
   */
  async checkNextRun(isDecisive = false): Promise<CheckReport | null> {
    const run = this.#action.runs.at(-1);
    if (run === undefined) return null;
    await this.#action.tracer.read();
    if (compare(this.#baseline, this.#stackRun(run))?.code !== 'not-done') return null;
    const difference = await this.settle(run);
    if (difference?.code !== 'not-done' || this.#noteOf(difference) !== null) return null;
    if (isDecisive || difference.written.length === 0) return this.#violationOf(difference, run);
    this.#closed.add(run);
    return (await this.#action.runUntilSuccess()) ?? this.checkNextRun(true);
  }

  /** Returns the calls to fail in order to learn whether the action needs an excused write. Each is returned only once. */
  takeUntestedSites(run: ActionRun): readonly CallSite[] {
    const difference = this.#differenceOf(run);
    if (difference !== null && this.#noteOf(difference) === null) return [];
    const { missing = [], doubled = [] } = compare(this.#nameless, this.#stackRun(run)) ?? {};
    const differing = [...missing, ...doubled].map(({ write }) => write.kind);
    const leftovers = difference?.code === 'half-done' && !this.#plan.isStrict ? difference.written : [];
    const kinds = [
      ...this.#baseline.writes.filter(
        ({ kind, role, isDeferred }) => role === 'bookkeeping' && !isDeferred && differing.includes(kind),
      ),
      ...leftovers.map(({ write }) => write).filter(mayBeCache),
    ].flatMap(({ kind }) => (this.#testedKinds.has(kind) ? [] : kind));
    for (const kind of kinds) this.#testedKinds.add(kind);
    return this.#profile.sites.filter((site) => kindsAt(site).some((kind) => kinds.includes(kind)));
  }

  /** Call this with the run that has lost the request of such a call. */
  noteLoss(site: CallSite, run: ActionRun): void {
    if (run.outcome === 'succeeded') return;
    this.#baseline = withVital(this.#baseline, kindsAt(site));
    // The scenario has not asked for this fault.
    this.#closed.add(run);
    this.#pending.delete(run);
  }

  /** Call this when a trial has settled. */
  verdictOf(run: ActionRun): AtomicVerdict {
    const difference = this.#differenceOf(run);
    this.#judged.add(run);
    const note = difference && this.#noteOf(difference);
    if (difference === null || note !== null) return { violation: null, note };
    if (!this.#pending.has(run)) {
      this.#closed.add(run);
      this.#reportedKeys.add(this.#keyOf(difference));
    }
    return { violation: this.#violationOf(difference, run), note: null };
  }

  /** Compares all runs once more, because a retry in the background writes later. */
  async conclude(): Promise<CheckReport> {
    const { problem, limits, required } = this.scope;
    const subject = this.#action.plan.name;
    if (problem !== null) return { ...inconclusive('atomic', [problem, ...limits].join('; ')), subject };
    const runs = this.#action.runs.slice(this.#firstRunAt);
    const open = (): readonly (readonly [ActionRun, Difference])[] =>
      [...this.#differencesOf(runs)].filter(
        ([run, difference]) => !this.#closed.has(run) && !this.#reportedKeys.has(this.#keyOf(difference)),
      );
    await this.#poll(() => open().every(([, difference]) => this.#noteOf(difference) !== null));
    const notes = new Set<string>();
    for (const [run, difference] of open()) {
      const note = this.#noteOf(difference);
      if (note === null) return this.#violationOf(difference, run);
      notes.add(`note: ${note}`);
    }
    for (const run of runs) this.#judged.add(run);
    const { questions, defaults } = this.review();
    if (this.#plan.isStrict && questions.length > 0)
      return {
        ...inconclusive('atomic', questions.flatMap((question) => questionLines(question)).join('; ')),
        subject,
      };
    if (defaults.length > 0) notes.add(defaultsLine(defaults));
    const seen = this.#action.runs.filter(({ isFaulted }) => isFaulted).length;
    const advice = 'run the action with under, or while a fault is active';
    return {
      kind: 'atomic',
      subject,
      outcome: 'passed',
      detail: [`all or nothing of: ${required || 'no write'}`, ...notes, ...limits].join('; '),
      coverage: [
        { what: 'runs under a fault', phase: 'run', required: 1, seen, advice },
        { what: 'kinds of writes', phase: 'run', required: 0, seen: requiredOf(this.#baseline).length, advice },
      ],
    };
  }

  /** Compares the runs as they are now, so a stored job that has been done in the meantime raises no question. */
  review(): AtomicReview {
    const { runs, plan } = this.#action;
    const questions = [...this.#differencesOf(runs.slice(this.#firstRunAt))].flatMap(([run, difference]) =>
      difference.doubt === null || !this.#judged.has(run) || this.#closed.has(run)
        ? []
        : { ...questionOf(plan.name, difference, difference.doubt, this.#baseline), runId: run.id },
    );
    const defaults = [...this.#judged].flatMap((run) =>
      defaultsUsed(this.#baseline, this.#nameless, this.#stackRun(run)),
    );
    return { questions: distinctQuestions(questions), defaults: [...new Set(defaults)] };
  }

  hasStoredJob(): boolean {
    const differences = this.#differencesOf(this.#action.runs.slice(this.#firstRunAt));
    return [...differences.values()].some(({ doubt }) => doubt?.answers.comesLater.length);
  }

  input(): AtomicInput {
    const { runs, hidesRequests } = this.#action;
    const recorded = runs.slice(this.#firstRunAt).map((run) => ({ ...this.#stackRun(run), id: run.id }));
    return {
      faultless: this.#faultless,
      idle: this.#profile.idle,
      hidesRequests,
      vital: this.#baseline.writes.flatMap(({ kind, isVital }) => (isVital ? kind : [])),
      runs: reassignLateWrites(this.#baseline, recorded),
    };
  }

  /** Returns null for a violation. */
  #noteOf(difference: Difference): string | null {
    const reason = this.#plan.isStrict ? (difference.doubt?.text ?? null) : noteOf(difference);
    return reason && doubtText(difference, reason);
  }

  /** The runs after a trial may have completed its writes, and the retries of earlier runs may have added to them. */
  #differenceOf(trial: ActionRun): Difference | null {
    const { runs } = this.#action;
    this.#trials.add(trial);
    const isDoubled = compare(this.#baseline, this.#stackRun(trial))?.code === 'done-twice';
    return this.#differencesOf(runs.slice(isDoubled ? this.#firstRunAt : runs.indexOf(trial))).get(trial) ?? null;
  }

  #differencesOf(runs: readonly ActionRun[]): ReadonlyMap<ActionRun, Difference> {
    const recorded = runs.map((run) => ({ ...this.#stackRun(run), run }));
    return new Map(
      reassignLateWrites(this.#baseline, recorded).flatMap((record) => {
        const difference = compare(this.#baseline, record);
        return difference === null ? [] : [[record.run, difference]];
      }),
    );
  }

  #stackRun(run: ActionRun): StackRun {
    return {
      ...this.#action.tracer.journal.recordOf(run.id),
      hasSucceeded: run.outcome === 'succeeded',
      isFaulted: run.isFaulted,
      isTrial: this.#trials.has(run),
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
    return `${comparisonKey(comparisonOf(difference, this.#baseline))} ${difference.doubt?.type}`;
  }

  #violationOf(difference: Difference, { fromMs, toMs, isFaulted }: ActionRun): CheckReport {
    const comparison = comparisonOf(difference, this.#baseline);
    const isLaterRun = !isFaulted && difference.code !== 'done-twice';
    const writes = isLaterRun ? { ...comparison, title: `a later execution is ${comparison.title}` } : comparison;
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
