/**
 * Runs the trials of a live phase, one stack at a time. A search passes only when each stack has also passed the checks
 * for late damage, so `live-scheduler.ts` stops the trials early enough for those checks. Pure: the `Lab` runs the
 * stacks.
 *
 * A new stack starts after a violation, and after other phases have had their share. A violation of `atomic` is repeated
 * on the same stack, which goes on while the action works.
 *
 * After a difference, several trials share one wait of `settleWithin` without faults. If a repair comes, it may belong to
 * any of those trials. So they run again, and each trial from then on waits by itself. Otherwise later trials report the
 * same difference after only a short wait.
 */
import { invariant } from '../../base/assert.ts';
import { SerialQueue } from '../../base/async/serial-queue.ts';
import type { Span } from '../result/result.ts';
import { runsWanted } from './confirm.ts';
import type { RunnableJob, Share } from './dispatcher.ts';
import { causeText, type Driver, type DriverOptions } from './driver.ts';
import { Findings } from './findings.ts';
import { type LiveStack, type Purpose, precedesFaults, type Ran, type Snapshot } from './lab.ts';
import { isTried, TrialLedger } from './ledger.ts';
import { nextStep, type SearchState, type Tier } from './live-scheduler.ts';
import type { Entry, LivePhase, Performed } from './phase.ts';
import { sightedSymptoms } from './sighted-symptoms.ts';
import type { Symptom } from './symptom.ts';
import { passedCounts } from './totals.ts';

/** A stall of the machine can spoil the start of one stack. */
const failedStartsMax = 2;
/** A guess at the time for the essential trials of a phase that has not planned any yet. */
const unplannedMs = 30_000;

/** What has happened on one stack. */
interface Journal {
  /** How many trials have ended, in any way. */
  performed: number;
  /** The time of the trials that were not essential. */
  optionalMs: number;
  readonly survived: Attempt[];
  /** These trials get their second try on another stack. */
  readonly missed: Set<Entry>;
  /** The trial during which the stack has ended. */
  current: Entry | null;
  /** The trials that share the next wait for repairs, or whose wait the end of the stack has prevented. */
  readonly pending: Attempt[];
}

interface Attempt extends Span, Performed<unknown> {
  readonly entry: Entry;
  /** The attempt's violation as a run of its own, or null. */
  readonly failed: Ran | null;
}

/** What the stacks of one job may do. */
interface Allowance {
  readonly tier: Tier;
  /**
   * When the job's share of the time is used, counted from the start of the search. Running trials may still finish.
   */
  readonly endMs: number;
}

type RepeatInPlace = (trial: readonly unknown[]) => Promise<Ran | null>;

export class LiveDriver implements Driver {
  readonly phase: LivePhase;
  readonly ledger: TrialLedger;
  isPlanned = false;
  isStackBroken = false;
  readonly #options: DriverOptions;
  readonly #findings: Findings;
  /** The failed runs whose trials wait to be run again. */
  readonly #unconfirmed = new Map<Entry, Ran>();
  #startProblem: string | null = null;
  #failedStarts = 0;
  /** A sweep has one stack at a time. */
  #isWorking = false;
  #hasWatched: boolean;
  /** Is false once a repair has come late. */
  #sharesWaits = true;
  /** How long the last stack took until it could run a trial. */
  #openingMs = 0;
  #activity = '';
  /** Is set while a failure is repeated on the stack that has shown the failure. */
  #repeatInPlace: RepeatInPlace | null = null;

  constructor(phase: LivePhase, options: DriverOptions) {
    const { lab, deadline, selection, list, causes, violations } = options;
    this.phase = phase;
    this.#hasWatched = phase.watch === undefined;
    this.#options = options;
    this.ledger = new TrialLedger(phase, selection);
    // Nothing may have shown yet that two stacks work side by side.
    const queue = new SerialQueue();
    const repeat = (trial: readonly unknown[]) =>
      queue.run(async () => {
        if (this.#repeatInPlace !== null) return this.#repeatInPlace(trial);
        const ran = this.problem === null ? await lab.run(phase.scriptOf(trial), 'repetition') : null;
        return ran?.result.outcome === 'inconclusive' && !this.#hasStarted(ran) ? null : ran;
      });
    const hasTime = () => deadline.leftForShrinkingMs() > 0;
    this.#findings = new Findings({ phase, repeat, hasTime, ledger: this.ledger, list, causes, violations });
  }

  get problem(): string | null {
    return this.#startProblem ?? this.#findings.problem;
  }

  /** Learns the trials without running any, and without a deadline. */
  async plan(): Promise<void> {
    while (!this.isPlanned && this.problem === null && !this.#options.deadline.isInterrupted)
      await this.#runStack(null, 'baseline');
  }

  nextJob(): RunnableJob | null {
    if (this.#isWorking || !this.#fitsStack('planned')) return null;
    const priority = this.#hasWork('essential') ? 'essential' : 'planned';
    const run = (share: Share) => {
      this.#isWorking = true;
      return this.#work(priority, share).finally(() => (this.#isWorking = false));
    };
    const isExclusive = !this.#options.worksSideBySide();
    return {
      phase: this.phase,
      priority,
      expectedMs: this.neededMs(),
      isExclusive,
      run,
      activity: () => this.#activity,
    };
  }

  #hasWork(tier: Tier): boolean {
    const trials = tier === 'essential' ? this.ledger.urgent : this.ledger.waiting;
    return this.problem === null && (trials.length > 0 || this.unfinished().length > 0);
  }

  #fitsStack(tier: Tier): boolean {
    // An essential trial is worth starting even without the time to pass, because the trial can still fail.
    const [next] = this.#hasWork('essential') ? [] : this.ledger.waiting;
    const neededMs = next === undefined ? 0 : this.phase.expectedMs(next.trial) + this.phase.closingMs(next.trial);
    return this.#hasWork(tier) && this.#options.deadline.leftMs() > this.#openingMs + neededMs;
  }

  async #work(tier: Tier, { ms, isAlone }: Share): Promise<void> {
    const { deadline } = this.#options;
    // Another job would cost another stack, so this job goes on if nothing else waits.
    const allowance: Allowance = { tier: isAlone ? 'planned' : tier, endMs: deadline.elapsedMs() + ms };
    do await this.#runStack(allowance, 'trial');
    while (this.#fitsStack(allowance.tier) && deadline.elapsedMs() < allowance.endMs);
  }

  reportUnconfirmed(): void {
    for (const [entry, ran] of this.#unconfirmed) {
      const [{ trial, outcome }, [symptom]] = [entry, ran.symptoms];
      if (outcome === 'inconclusive' && symptom !== undefined)
        this.#findings.reportUnconfirmed({ trial, history: trial, symptom, ran, isDelayed: false }, entry);
    }
  }

  unfinished(): readonly string[] {
    if (this.problem !== null || this.ledger.entries.some(({ finding }) => finding !== undefined)) return [];
    if (!this.isPlanned) return [this.phase.wording.name];
    return this.#hasWatched ? [] : [this.phase.watchName];
  }

  neededMs(): number {
    if (!this.#hasWork('essential')) return 0;
    const { phase } = this;
    const moves = this.ledger.urgent.flatMap(({ trial }) => trial);
    const trialsMs = this.isPlanned
      ? this.#openingMs + phase.expectedMs(moves)
      : this.#options.deadline.startupMs + unplannedMs;
    return trialsMs + Math.max(phase.closingMs(moves), this.#hasWatched ? 0 : phase.watchMs);
  }

  /** An empty `activity` stands for the trials themselves. `trial` is what the activity is about. */
  #begin(activity: string, trial: Entry['trial'] = []): void {
    const { wording } = this.phase;
    const subject = trial.length === 0 ? '' : wording.describe(trial).description;
    this.#activity = [activity, subject].filter((text) => text !== '').join(': ');
    this.#options.deadline.spendOn(activity || `trials of ${wording.name}`);
  }

  async #runStack(allowance: Allowance | null, purpose: Purpose): Promise<void> {
    const { phase, ledger } = this;
    const { lab, deadline } = this.#options;
    const journal: Journal = {
      performed: 0,
      optionalMs: 0,
      survived: [],
      missed: new Set(),
      current: null,
      pending: [],
    };
    const startMs = deadline.elapsedMs();
    this.#begin('starting a stack');
    const ran = await lab.run(phase.scriptOf([]), purpose, async (stack, snapshot) => {
      this.#begin('learning the calls');
      await this.#learn(stack);
      this.#openingMs = deadline.elapsedMs() - startMs;
      if (allowance !== null) await this.#drive(stack, snapshot, allowance, journal);
      this.#begin('watching for late damage');
      return phase.scriptOf(historyOf(journal));
    });
    if (ran === null || !this.#hasStarted(ran)) return ledger.putBack(begunIn(journal));
    const [symptom] = ran.symptoms;
    if (symptom !== undefined) return this.#recordFailure(journal, ran, symptom);
    if (ran.result.outcome === 'passed' && journal.current === null) return this.#pass(journal.survived, ran);
    // A stall of the machine may have hidden a violation, and the earlier trials were not checked for late damage.
    const begun = begunIn(journal);
    ledger.putBack(begun);
    for (const entry of journal.current === null ? begun : [journal.current])
      ledger.retry(entry, { outcome: 'inconclusive', detail: causeText(ran), evidence: ran.evidence });
  }

  async #learn(stack: LiveStack): Promise<void> {
    const added = this.ledger.add(await this.phase.learn(stack));
    if (this.isPlanned || stack.hasEnded) return;
    this.isPlanned = true;
    this.#options.onPlan(this.phase.wording.announce(added));
  }

  async #drive(stack: LiveStack, snapshot: Snapshot, allowance: Allowance, journal: Journal): Promise<void> {
    const { deadline } = this.#options;
    const startMs = deadline.elapsedMs();
    while (!stack.hasEnded && deadline.leftMs() > 0) {
      const step = nextStep(this.#stateOf(allowance, journal, deadline.elapsedMs() - startMs), this.phase);
      if (step.type === 'close') return;
      if (step.type === 'wait') await this.#waitForPending(stack, snapshot, journal);
      else if (step.type === 'watch') await this.#watch(stack);
      else await this.#perform(stack, snapshot, step.entry, journal);
    }
    if (journal.pending.length > 0) await this.#waitForPending(stack, snapshot, journal);
  }

  #stateOf(allowance: Allowance, journal: Journal, drivenMs: number): SearchState {
    const { deadline } = this.#options;
    const { performed, optionalMs, missed } = journal;
    const [pending] = journal.pending;
    return {
      leftMs: deadline.leftMs(),
      tier: allowance.tier,
      isShareUsed: deadline.elapsedMs() >= allowance.endMs,
      urgent: this.ledger.urgent,
      waiting: this.ledger.waiting,
      hasWatched: this.#hasWatched,
      stack: {
        openingMs: this.#openingMs,
        drivenMs,
        optionalMs,
        performed,
        missed,
        history: historyOf(journal),
        pendingMs: pending === undefined ? null : deadline.clock.monotonicMs() - pending.toMs,
        isNeeded: this.phase.needsStack?.() === true,
      },
    };
  }

  async #watch(stack: LiveStack): Promise<void> {
    this.#begin(`watching for ${this.phase.watchName}`);
    const added = this.ledger.add((await this.phase.watch?.(stack)) ?? []);
    this.#hasWatched = !stack.hasEnded;
    if (added.length > 0) this.#options.onPlan(this.phase.wording.announce(added));
  }

  async #perform(stack: LiveStack, snapshot: Snapshot, entry: Entry, journal: Journal): Promise<void> {
    const { ledger } = this;
    const { clock } = this.#options.deadline;
    this.#begin('', entry.trial);
    const isOptional = !ledger.urgent.includes(entry);
    ledger.start(entry);
    journal.current = entry;
    const fromMs = clock.monotonicMs();
    const performed = await this.phase.perform(
      stack,
      entry.trial,
      this.#sharesWaits && this.phase.canShareWait?.(entry.trial),
    );
    if (stack.hasEnded) return;
    const failed =
      performed.violation === undefined ? null : snapshot(performed.violation, this.phase.scriptOf(entry.trial));
    const attempt = { ...performed, entry, failed, fromMs, toMs: clock.monotonicMs() };
    if (isOptional) journal.optionalMs += attempt.toMs - fromMs;
    if (attempt.isPending) journal.pending.push(attempt);
    else await this.#record(attempt, journal, (trial) => this.#repeat(stack, snapshot, trial, false));
    if (stack.hasEnded) return;
    journal.current = null;
    journal.performed++;
  }

  /** Repeats each new failure, and then waits once without faults. If anything has changed, each trial gets its own wait. */
  async #waitForPending(stack: LiveStack, snapshot: Snapshot, journal: Journal): Promise<void> {
    const attempts = journal.pending.splice(0);
    const repetitions = new Map<Attempt, (Ran | null)[]>();
    const keyOf = (ran: Ran | null) => ran?.symptoms[0]?.key;
    this.#begin('repeating a failure');
    for (const [key, [first]] of Map.groupBy(attempts, ({ failed }) => keyOf(failed))) {
      if (key === undefined || first === undefined || stack.hasEnded) continue;
      const runs: (Ran | null)[] = [];
      while (1 + runs.length < runsWanted) runs.push(await this.#repeat(stack, snapshot, first.entry.trial, true));
      repetitions.set(first, runs);
      if (stack.hasEnded) journal.current = first.entry;
    }
    const isRepeatable = [...repetitions].every(([{ failed }, runs]) =>
      runs.every((ran) => keyOf(ran) === keyOf(failed)),
    );
    this.#begin('waiting for repairs');
    this.#sharesWaits = !stack.hasEnded && (await this.phase.settle?.(stack, isRepeatable)) === true && !stack.hasEnded;
    for (const attempt of attempts) {
      const { entry, violation, failed } = attempt;
      if (this.#sharesWaits)
        await this.#record(
          attempt,
          journal,
          async (trial) => repetitions.get(attempt)?.shift() ?? this.#repeat(stack, snapshot, trial, false),
        );
      else {
        // Without the time for another run, an unconfirmed violation must still prevent a pass.
        if (violation)
          this.ledger.settle(entry, { outcome: 'inconclusive', detail: `not confirmed: ${violation.detail}` });
        if (failed !== null) this.#unconfirmed.set(entry, failed);
        else if (!attempt.hasMissed) this.ledger.noteSurvival(entry);
        this.ledger.putBack([entry]);
        if (stack.hasEnded && entry !== journal.current) journal.pending.push(attempt);
      }
    }
  }

  async #repeat(stack: LiveStack, snapshot: Snapshot, trial: Entry['trial'], sharesWait: boolean): Promise<Ran | null> {
    const performed = stack.hasEnded ? null : await this.phase.perform(stack, trial, sharesWait);
    return performed === null || performed.hasMissed || stack.hasEnded
      ? null
      : snapshot(performed.violation ?? null, this.phase.scriptOf(trial));
  }

  async #record(attempt: Attempt, journal: Journal, repeat: RepeatInPlace): Promise<void> {
    const { ledger } = this;
    const { entry, failed, followUps, hasMissed, detail } = attempt;
    this.#unconfirmed.delete(entry);
    if (failed !== null) return this.#confirmInPlace(entry, failed, repeat);
    ledger.add(followUps);
    if (!hasMissed) {
      ledger.noteSurvival(entry);
      return void journal.survived.push(attempt);
    }
    journal.missed.add(entry);
    if (entry.mayMiss) ledger.settle(entry, { outcome: 'not-tried', detail, hasMissed });
    else ledger.retry(entry, { outcome: entry.isRetried ? 'inconclusive' : 'not-tried', detail, hasMissed });
  }

  async #confirmInPlace(entry: Entry, ran: Ran, repeat: RepeatInPlace): Promise<void> {
    const [symptom] = ran.symptoms;
    invariant(symptom !== undefined, 'a violation is a failed check');
    this.#begin('repeating a failure', entry.trial);
    this.#repeatInPlace = repeat;
    try {
      await this.#findings.followUp(
        { trial: entry.trial, history: entry.trial, symptom, ran, isDelayed: false },
        entry,
      );
    } finally {
      this.#repeatInPlace = null;
    }
  }

  #pass(survived: Journal['survived'], { result, evidence }: Ran): void {
    const checks = passedCounts(result);
    for (const { entry, detail } of survived)
      this.ledger.settle(entry, { outcome: 'passed', detail, evidence, checks });
  }

  async #recordFailure(journal: Journal, ran: Ran, symptom: Symptom): Promise<void> {
    const { survived, current } = journal;
    const [begun, history] = [begunIn(journal), historyOf(journal)];
    // A check for late damage has the time of the run whose data is wrong.
    const damagedMs = symptom.when?.fromMs ?? Number.NaN;
    const damagedAt = survived.findIndex(({ fromMs, toMs }) => fromMs <= damagedMs && damagedMs < toMs);
    const suspect = current ?? survived[damagedAt]?.entry;
    const cleared = current === null ? Math.max(0, damagedAt) : survived.length;
    this.#pass(survived.slice(0, cleared), ran);
    // A violation ends a stack before the checks for late damage, so the violation could hide a second bug in the
    // earlier trials.
    this.ledger.putBack(current === null ? begun.slice(cleared) : begun);
    this.#begin('repeating a failure on a fresh stack', suspect?.trial);
    const sighting = { trial: suspect?.trial ?? history, history, ran, isDelayed: current === null };
    await Promise.all(
      sightedSymptoms(ran.symptoms).map((sighted) =>
        this.#findings.followUp({ ...sighting, symptom: sighted }, suspect ?? begun.at(-1), begun),
      ),
    );
  }

  /**
   * Returns false if the stack has not passed although the stack has had no fault. Two such stacks in a row end the
   * phase.
   */
  #hasStarted(ran: Ran): boolean {
    const hasStarted = ran.result.outcome === 'passed' || !precedesFaults(ran);
    this.#failedStarts = hasStarted ? 0 : this.#failedStarts + 1;
    if (this.#failedStarts < failedStartsMax && (hasStarted || ran.result.outcome !== 'failed')) return hasStarted;
    this.isStackBroken = this.ledger.entries.some(isTried);
    const what = this.isStackBroken
      ? 'stopped, because a fresh stack is still broken'
      : `${this.phase.wording.name} were not swept`;
    this.#startProblem = `${what}: ${causeText(ran)} (${ran.evidence})`;
    this.#options.violations.markReported(ran);
    return false;
  }
}

function begunIn({ survived, pending, current }: Journal): readonly Entry[] {
  return [...[...survived, ...pending].map(({ entry }) => entry), ...(current === null ? [] : [current])];
}

function historyOf(journal: Journal): readonly unknown[] {
  return begunIn(journal).flatMap(({ trial }) => trial);
}
