/**
 * Joins the phases of a search to its dispatcher, and collects what all the phases' runs show. Pure: the `Lab` runs the
 * stacks.
 */

import { lenientPolicy, type Qualifier, qualifiersOf } from '../../base/notices/qualifier.ts';
import { messageOf } from '../../base/thrown.ts';
import { type Consistency, consistencies } from '../history/workloads/history.ts';
import type { ReportedTopology } from '../topology.ts';
import { BatchDriver } from './batch-driver.ts';
import { Causes } from './causes.ts';
import { Dispatcher, type RunnableJob } from './dispatcher.ts';
import type { Driver, DriverOptions } from './driver.ts';
import { FindingList, type FindingListener } from './finding-list.ts';
import type { Lab, Ran } from './lab.ts';
import { LiveDriver } from './live-driver.ts';
import type { Phase } from './phase.ts';
import type { SearchProgress, Standing } from './progress.ts';
import { withLaterRun } from './reach.ts';
import { type ResultFields, resultFieldsOf, standingOf } from './result-fields.ts';
import { checkSideBySide, type JobLimit, type SideBySide } from './side-by-side.ts';
import { crowdedText } from './time-advice.ts';
import { addRun, noTotals } from './totals.ts';

export interface EngineOptions extends Pick<DriverOptions, 'lab' | 'violations' | 'deadline' | 'selection' | 'saved'> {
  /** The search is about a Raft, and no application calls any of its clusters. */
  readonly testsOnlyRaft?: boolean;
  /** The lab's limit. Unless the limit is absent or 1, the engine checks that two stacks work side by side. */
  readonly jobLimit?: JobLimit;
  /** No trial starts once there are so many findings. */
  readonly findingsMax?: number | undefined;
  /** The order of the phases decides among jobs of equal priority and time. */
  readonly phases: readonly Phase[];
  /** Runs the surveys between the first trials, and resolves to the batch phases that the surveys have planned. */
  readonly survey?: (() => Promise<readonly Phase[]>) | undefined;
  /** What the run without faults has shown. */
  readonly topology: ReportedTopology;
  readonly listener: EngineListener;
}

export interface EngineListener extends FindingListener {
  note(text: string): void;
  /** Each phase has proposed its first trials. */
  planned(): void;
  /** A run has shown another link or server. */
  learned(topology: ReportedTopology): void;
  /** A workload's store has served stale reads. Each further trial is to be judged by this consistency. */
  weakened?(consistency: Consistency): void;
}

/** A guess at how long the surveys take, with the essential trials that the surveys plan. */
const surveyedMs = 45_000;
/** If the run without faults has taken this long, two more such runs cost more than half of a trial. */
const slowFirstRunMs = 15_000;

export class SearchEngine {
  topology: ReportedTopology;
  readonly #options: EngineOptions;
  readonly #driverOptions: DriverOptions;
  #drivers: readonly Driver[];
  /** `#drivers` is complete once the survey is `done`. */
  #survey: 'waiting' | 'running' | 'done';
  readonly #list: FindingList;
  readonly #dispatcher: Dispatcher;
  readonly #errors: string[] = [];
  readonly #isSlowToStart: boolean;
  #totals = noTotals;
  #hasBegunTrials = false;
  #isPlanned = false;
  #hasAdvisedOnTime = false;
  #hasAnnouncedKills = false;
  #consistency: Consistency = 'linearizable';
  /** Undefined until the first job that could run beside another. */
  #sideBySide: SideBySide | undefined;

  constructor(options: EngineOptions) {
    const { phases, topology, listener, deadline } = options;
    this.#options = options;
    this.topology = topology;
    this.#isSlowToStart = deadline.elapsedMs() >= slowFirstRunMs;
    this.#survey = options.survey === undefined ? 'done' : 'waiting';
    if (options.testsOnlyRaft) deadline.dropOvertime();
    const lab: Lab = {
      room: () => options.lab.room(),
      run: (...args) => this.#run(...args),
    };
    this.#list = new FindingList(listener, deadline, options.findingsMax);
    this.#dispatcher = new Dispatcher(lab, deadline);
    this.#driverOptions = {
      ...options,
      lab,
      list: this.#list,
      causes: new Causes(),
      dispatcher: this.#dispatcher,
      onPlan: (lines) => this.#onPlan(lines),
      worksSideBySide: () => this.#sideBySide?.type === 'independent' && options.jobLimit?.jobs !== 1,
    };
    this.#drivers = phases.map((phase) => this.#driverOf(phase));
  }

  #driverOf(phase: Phase): Driver {
    const options = this.#driverOptions;
    return phase.type === 'batch' ? new BatchDriver(phase, options) : new LiveDriver(phase, options);
  }

  get #batchDrivers(): readonly BatchDriver[] {
    return this.#drivers.filter((driver) => driver instanceof BatchDriver);
  }

  /** Returns what the result would have now, and what runs. */
  progress(): Pick<SearchProgress, keyof Standing | 'running'> {
    return { ...standingOf(this.#drivers, this.#list.records), running: this.#dispatcher.activities };
  }

  /** Lets each phase propose its trials, and runs no trial. */
  async plan(): Promise<void> {
    for (const driver of this.#drivers) await driver.plan(this.topology);
  }

  /**
   * Resolves when the time is up or nothing is left to try. What was found before an error is still reported. `failed`
   * is the run without faults if that run has broken a guarantee. Faults are then tried only if a weaker guarantee
   * holds.
   */
  async search(failed?: Ran): Promise<void> {
    try {
      const isHopeless = failed?.symptoms.some(({ stillHolds }) => stillHolds === undefined) === true;
      if (failed !== undefined) this.#weaken(failed);
      if (isHopeless) this.#errors.push('no fault was tried, because the run without faults has failed');
      else await this.#planBatches();
      if (failed !== undefined) this.#batchDrivers.at(-1)?.followUpStart(failed);
      const triesFaults = () => !isHopeless && !this.#drivers.some(({ isStackBroken }) => isStackBroken);
      await this.#dispatcher.run({
        jobs: () => (triesFaults() ? this.#jobs() : []),
        improvise: () => triesFaults() && this.#drivers.some((driver) => driver.improvise?.()),
      });
      for (const driver of this.#drivers) driver.reportUnconfirmed?.();
    } catch (error) {
      this.#errors.push(messageOf(error));
    }
  }

  /** `qualifiers` are the qualifiers that the engine cannot know: of the user's file, the stack and its topology. */
  verdict(qualifiers: readonly Qualifier[] = [], policy = lenientPolicy): ResultFields {
    const { deadline, selection, violations } = this.#options;
    const findings = this.#list.records.map(({ finding }) => finding);
    const sideBySide = this.#sideBySide;
    const stops = [
      ...this.#errors,
      ...(deadline.isInterrupted ? ['interrupted'] : []),
      ...(this.#list.hasEnough ? ['ended by --max-findings'] : []),
    ];
    return resultFieldsOf({
      drivers: this.#drivers,
      found: this.#list.records,
      totals: this.#totals,
      deadline,
      shard: selection.shard,
      stops,
      policy,
      qualifiers: [
        ...qualifiers,
        ...qualifiersOf('unexplained-failure', [
          ...(sideBySide?.type === 'unexplained' ? [sideBySide.text] : []),
          ...this.#failuresOutsideTrials(),
        ]),
        ...qualifiersOf('secondary-failure', [
          ...(sideBySide?.type === 'disturbed' ? sideBySide.failedChecks : []),
          ...violations.secondary(findings).map((text) => `beside another check, ${text}`),
        ]),
      ],
    });
  }

  /** Returns what the phases themselves report about the limits of their trials. */
  phaseQualifiers(): readonly Qualifier[] {
    return this.#drivers.flatMap(({ phase, ledger }) => phase.limits?.(ledger.entries).qualifiers ?? []);
  }

  #failuresOutsideTrials(): readonly string[] {
    const findings = this.#list.records.map(({ finding }) => finding);
    return this.#options.violations.unreported(findings).map((text) => `outside the trials, ${text}`);
  }

  #jobs(): readonly RunnableJob[] {
    this.#goPastCrash();
    // The survey also runs after the deadline, because its phases then say what a pass lacks.
    const survey: RunnableJob = {
      priority: 'survey',
      expectedMs: surveyedMs,
      run: () => this.#addSurveyedPhases(),
      activity: () => 'a run that lists the file calls',
    };
    const ofDrivers = this.#drivers.flatMap((driver) => this.#jobOf(driver) ?? []);
    return [...ofDrivers, ...(this.#survey === 'waiting' ? [survey] : [])].map((job) => this.#afterSideBySide(job));
  }

  #jobOf(driver: Driver): RunnableJob | null {
    const job = driver.nextJob();
    if (job === null) return null;
    return {
      ...job,
      run: (share) => {
        this.#hasBegunTrials = true;
        this.#adviseOnTime();
        return job.run(share);
      },
    };
  }

  /**
   * The first job that could run beside another job gives its place to the check that two stacks work side by side. If
   * stacks start slowly, they would delay the first answer by minutes, so the first fault of a database runs before, alone.
   */
  #afterSideBySide(job: RunnableJob): RunnableJob {
    const { jobLimit, deadline } = this.#options;
    const isKnown = this.#sideBySide !== undefined || jobLimit === undefined || jobLimit.jobs === 1;
    if (isKnown || job.isExclusive || deadline.leftForStepsMs() === 0) return job;
    if (job.priority === 'first' && this.#isSlowToStart && !this.#hasBegunTrials) return { ...job, isExclusive: true };
    const activity = () => 'two runs without faults, side by side';
    return { ...job, isExclusive: true, run: () => this.#checkSideBySide(jobLimit), activity };
  }

  async #checkSideBySide(jobLimit: JobLimit): Promise<void> {
    const { lab, violations, listener } = this.#options;
    // These runs bypass `#run`: a stale read that two copies cause each other must not weaken the consistency.
    const sideBySide = await checkSideBySide(lab, jobLimit, violations);
    this.#sideBySide = sideBySide;
    if (sideBySide.type === 'disturbed') listener.note(sideBySide.text);
    if (sideBySide.type === 'unexplained') listener.note(`! ${sideBySide.text}`);
    if (sideBySide.type === 'fails-alone') {
      this.#weaken(sideBySide.ran);
      this.#batchDrivers.at(-1)?.followUpStart(sideBySide.ran);
    }
  }

  async #addSurveyedPhases(): Promise<void> {
    this.#survey = 'running';
    const phases = (await this.#options.survey?.()) ?? [];
    for (const text of this.#failuresOutsideTrials()) this.#options.listener.note(`! ${text}`);
    const added = phases.map((phase) => this.#driverOf(phase));
    for (const driver of added) await driver.plan(this.topology);
    this.#drivers = [...added, ...this.#drivers];
    this.#survey = 'done';
    this.#onPlan([]);
  }

  async #planBatches(): Promise<void> {
    for (const driver of this.#batchDrivers) await driver.plan(this.topology);
  }

  #onPlan(lines: readonly string[]): void {
    const { listener } = this.#options;
    for (const line of lines) listener.note(line);
    if (this.#isPlanned || this.#survey !== 'done' || !this.#drivers.every(({ isPlanned }) => isPlanned)) return;
    this.#isPlanned = true;
    listener.planned();
  }

  #adviseOnTime(): void {
    const { testsOnlyRaft, deadline, jobLimit, listener } = this.#options;
    if (!testsOnlyRaft || this.#hasAdvisedOnTime) return;
    const text = crowdedText(this.#drivers, deadline, jobLimit?.capacity ?? 1);
    if (text === null) return;
    this.#hasAdvisedOnTime = true;
    listener.note(text);
  }

  /** Every further power failure might end in the same crash, and so hide the other bugs. */
  #goPastCrash(): void {
    const { unstartable, hasEnough } = this.#list;
    if (unstartable === undefined || hasEnough) return;
    const changed = this.#batchDrivers.filter((driver) => driver.goPastCrash());
    if (changed.length === 0 || this.#hasAnnouncedKills) return;
    this.#hasAnnouncedKills = true;
    this.#options.listener.note(
      `${unstartable} has not started after a power failure, so later sequences and storms restart members by a kill`,
    );
  }

  #weaken({ symptoms }: Ran): void {
    const [weaker] = symptoms.flatMap(({ stillHolds }) => stillHolds ?? []);
    if (weaker === undefined || consistencies.indexOf(weaker) <= consistencies.indexOf(this.#consistency)) return;
    this.#consistency = weaker;
    this.#options.listener.weakened?.(weaker);
  }

  async #run(...args: Parameters<Lab['run']>): Promise<Ran | null> {
    const ran = await this.#options.lab.run(...args);
    if (ran === null) return null;
    for (const { phase } of this.#drivers) phase.observe?.(ran, args[0]);
    if (!args[0].isLenient) this.#weaken(ran);
    this.#totals = addRun(this.#totals, ran.result);
    const known = this.topology;
    this.topology = withLaterRun(known, ran.result.topology ?? known);
    if (this.topology !== known) this.#options.listener.learned(this.topology);
    if (this.topology.calls.length > known.calls.length || this.topology.etcdUses !== known.etcdUses)
      await this.#planBatches();
    this.#adviseOnTime();
    return ran;
  }
}
