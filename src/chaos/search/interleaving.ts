/**
 * Runs the trials of all phases side by side, for a Raft that no application calls. Its sequences take long and need
 * little CPU time, so a phase that waited for the last stack of another would leave the machine idle. Pure.
 *
 * A free slot gets the first of these that can start:
 * 1. an essential trial, beginning with those of the leader;
 * 2. the surveys, which plan further phases;
 * 3. a trial that `comesEarly`: the storm, a sequence, or the first fault of its kind;
 * 4. any other trial, of the phase that has had the least time for those.
 *
 * While a survey or an essential trial runs, 3 and 4 start only if they leave the time to run that work once more.
 * Example: `comeback` runs, is estimated at 40 s, and may miss its state. A sequence of 30 s starts if 70 s are left.
 */
import type { BatchDriver } from './batch-driver.ts';
import type { Deadline } from './deadline.ts';
import type { Entry } from './phase.ts';

export interface InterleavingOptions {
  readonly deadline: Deadline;
  /** Returns the drivers so far. The essential trials of the last one come first. */
  drivers(): readonly BatchDriver[];
  hasRoom(mostlyWaits: boolean): Promise<boolean>;
  /** Runs the surveys, and adds their drivers. Is called exactly once, if need be after the deadline. */
  survey(): Promise<void>;
  /** A stack of this driver has started. */
  onStart(driver: BatchDriver): void;
}

interface Choice {
  readonly driver: BatchDriver;
  readonly batch: readonly Entry[];
}

/** A guess at how long the surveys take, with the essential trials that they plan. */
const surveyedMs = 45_000;

export class Interleaving {
  readonly #options: InterleavingOptions;
  /** The estimated time of the stacks that each driver has started in step 4. */
  readonly #sharedMs = new Map<BatchDriver, number>();
  /** Null until the surveys begin. Resolves to their errors. */
  #survey: Promise<readonly unknown[]> | null = null;
  #isSurveying = false;

  constructor(options: InterleavingOptions) {
    this.#options = options;
  }

  /** Resolves, or rejects with the first error, when all stacks have ended. */
  async run(): Promise<void> {
    const { deadline, drivers, hasRoom } = this.#options;
    while (deadline.leftForStepsMs() > 0 && !drivers().some(({ hasError }) => hasError)) {
      if (!(await hasRoom(drivers().some((driver) => driver.nextMostlyWaits('planned'))))) continue;

      const checking = drivers().find(({ isCheckingStart }) => isCheckingStart);
      if (checking !== undefined) await checking.untilStartChecked();
      else if (!this.#startNext() && !(await this.#untilTaskEnds())) break;
    }

    const surveyErrors = await (this.#survey ?? this.#startSurvey());
    const ends = await Promise.allSettled(drivers().map((driver) => driver.finish()));
    const errors = [...surveyErrors, ...ends.flatMap((end) => (end.status === 'rejected' ? [end.reason] : []))];
    if (errors.length > 0) throw errors[0];
  }

  /** Returns false if nothing can start now. */
  #startNext(): boolean {
    const essential = this.#first((driver) => driver.nextBatch('essential'));
    if (essential !== undefined) return this.#start(essential);
    if (this.#survey === null) {
      this.#survey = this.#startSurvey();
      return true;
    }

    const early = this.#first((driver) =>
      driver.nextBatch('planned', (entry) => driver.phase.comesEarly?.(entry) === true),
    );
    const choice = early ?? this.#nextShared();
    if (choice === undefined || this.#endangersEssentials(choice)) return false;

    const { driver, batch } = choice;
    if (early === undefined) this.#sharedMs.set(driver, this.#sharedMsOf(driver) + stackMsOf(driver, batch));
    return this.#start(choice);
  }

  #nextShared(): Choice | undefined {
    const byShare = this.#working.toSorted((a, b) => this.#sharedMsOf(a) - this.#sharedMsOf(b));
    // An improvised trial joins the plan, so none is drawn unless it can start.
    const isEssentialOpen = this.#essentialMs > 0;
    const hasPassed = ({ ledger }: BatchDriver) => ledger.entries.some(({ outcome }) => outcome === 'passed');
    return this.#first(
      (driver) => driver.nextBatch(hasPassed(driver) && !isEssentialOpen ? 'improvised' : 'planned'),
      byShare,
    );
  }

  #endangersEssentials({ driver, batch }: Choice): boolean {
    const essentialMs = this.#essentialMs;
    return essentialMs > 0 && this.#options.deadline.leftMs() < essentialMs + stackMsOf(driver, batch);
  }

  /** The estimated time of the essential work that is running. */
  get #essentialMs(): number {
    const ofTrials = this.#options.drivers().map((driver) => driver.neededMs(driver.runningEssentials));
    return ofTrials.reduce((sum, ms) => sum + ms, this.#isSurveying ? surveyedMs : 0);
  }

  get #working(): readonly BatchDriver[] {
    return this.#options
      .drivers()
      .filter(({ problem }) => problem === null)
      .reverse();
  }

  #sharedMsOf(driver: BatchDriver): number {
    return this.#sharedMs.get(driver) ?? 0;
  }

  #first(batchOf: (driver: BatchDriver) => readonly Entry[], drivers = this.#working): Choice | undefined {
    for (const driver of drivers) {
      const batch = batchOf(driver);
      if (batch.length > 0) return { driver, batch };
    }
    return undefined;
  }

  #start({ driver, batch }: Choice): boolean {
    this.#options.onStart(driver);
    return driver.start(batch);
  }

  async #startSurvey(): Promise<readonly unknown[]> {
    this.#isSurveying = true;
    try {
      await this.#options.survey();
      return [];
    } catch (error) {
      return [error];
    } finally {
      this.#isSurveying = false;
    }
  }

  /** Resolves to false if nothing runs. */
  async #untilTaskEnds(): Promise<boolean> {
    const drivers = this.#options.drivers();
    // No trial starts now, so no repetition may wait for one.
    for (const driver of drivers) driver.start([]);

    const tasks = [...drivers.flatMap((driver) => driver.tasks), ...(this.#isSurveying ? [this.#survey] : [])];
    if (tasks.length > 0) await Promise.race(tasks);
    return tasks.length > 0;
  }
}

function stackMsOf(driver: BatchDriver, batch: readonly Entry[]): number {
  return driver.stackMs(batch.flatMap(({ trial }) => trial));
}
