/** Shares the time of a search among its phases, and collects what all their runs show. Pure: the `Lab` runs the stacks. */

import { lenientPolicy, type Qualifier, qualifiersOf } from '../../base/qualifier.ts';
import { messageOf } from '../../base/thrown.ts';
import { type Consistency, consistencies } from '../history/workloads/history.ts';
import type { ReportedTopology } from '../topology.ts';
import { BatchDriver } from './batch-driver.ts';
import { type Driver, type DriverOptions, type Tier, tiers } from './driver.ts';
import type { FindingListener } from './findings.ts';
import { Interleaving } from './interleaving.ts';
import type { Drive, Purpose, Ran, Script } from './lab.ts';
import { LiveDriver } from './live-driver.ts';
import type { Entry, Failure, Phase } from './phase.ts';
import { withLaterRun } from './reach.ts';
import type { Finding } from './result.ts';
import { checkSideBySide, type JobLimit, type SideBySide } from './side-by-side.ts';
import { addRun, noTotals } from './totals.ts';
import { type Verdict, verdictOf } from './verdict.ts';

export interface EngineOptions extends Pick<DriverOptions, 'lab' | 'violations' | 'deadline' | 'selection' | 'saved'> {
  /** The lab's limit. Unless it is absent or 1, the engine checks that two stacks work side by side. */
  readonly jobLimit?: JobLimit;
  /** The search ends when so many findings have been confirmed. */
  readonly findingsMax?: number | undefined;
  /** In the order of their turns. */
  readonly phases: readonly Phase[];
  /**
   * Present for a Raft that no application calls. Its phases take no turns, but are interleaved, so all must be batch
   * phases. The function runs the surveys between the first trials, and resolves to the phases that they have planned.
   */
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

export class SearchEngine {
  topology: ReportedTopology;
  readonly #options: EngineOptions;
  readonly #driverOptions: DriverOptions;
  #drivers: readonly (BatchDriver | LiveDriver)[];
  /** Whether `#drivers` is complete. */
  #isSurveyed: boolean;
  readonly #found = new Map<Finding, Failure>();
  readonly #errors: string[] = [];
  #totals = noTotals;
  #active: Driver | undefined;
  #isPlanned = false;
  #consistency: Consistency = 'linearizable';
  /** Undefined until a driver first asks for room. */
  #sideBySide: SideBySide | undefined;

  constructor(options: EngineOptions) {
    const { phases, topology, listener } = options;
    this.#options = options;
    this.topology = topology;
    this.#isSurveyed = options.survey === undefined;
    this.#driverOptions = {
      ...options,
      lab: {
        hasRoom: (mostlyWaits) => this.#hasRoom(mostlyWaits),
        run: (script, purpose, drive) => this.#run(script, purpose, drive),
      },
      onPlan: (lines) => this.#onPlan(lines),
      listener: {
        sighted: (failure, phase) => listener.sighted(failure, phase),
        recall: (failure, phase) => listener.recall?.(failure, phase),
        hasEnough: () => this.#hasEnough,
        found: (failure, phase) => {
          const finding = listener.found(failure, phase);
          this.#found.set(finding, failure);
          if (this.#hasEnough) options.deadline.expire();
          return finding;
        },
      },
    };
    this.#drivers = phases.map((phase) => this.#driverOf(phase));
  }

  #driverOf(phase: Phase): BatchDriver | LiveDriver {
    const options = this.#driverOptions;
    return phase.type === 'batch' ? new BatchDriver(phase, options) : new LiveDriver(phase, options);
  }

  get #hasEnough(): boolean {
    const failing = [...this.#found.keys()].filter(({ isNote, repeated }) => !isNote && repeated);
    return failing.length >= (this.#options.findingsMax ?? Number.POSITIVE_INFINITY);
  }

  status(): string {
    return this.#active?.status() ?? 'planning';
  }

  /** Lets each phase propose its trials, and runs none. */
  async plan(): Promise<void> {
    for (const driver of this.#drivers) await driver.plan(this.topology);
  }

  /**
   * Resolves when the time is up or nothing is left to try. What was found before an error is still reported. `failed` is
   * the run without faults if it has broken a guarantee. Faults are then tried only if a weaker one holds.
   */
  async search(failed?: Ran): Promise<void> {
    try {
      const [symptom] = failed?.symptoms ?? [];
      const driver = this.#drivers.findLast((one) => one instanceof BatchDriver);
      const isHopeless = failed?.symptoms.some(({ stillHolds }) => stillHolds === undefined) === true;
      if (failed !== undefined) this.#weaken(failed);
      if (isHopeless) this.#errors.push('no fault was tried, because the run without faults has failed');
      else await this.#planBatches();
      if (failed !== undefined && symptom !== undefined) driver?.followUpStart(failed, symptom);
      if (!isHopeless) await (this.#options.survey === undefined ? this.#takeTurns() : this.#interleave());
      for (const driver of this.#drivers) if (driver instanceof LiveDriver) driver.reportUnconfirmed();
      await driver?.finish();
    } catch (error) {
      this.#errors.push(messageOf(error));
    }
  }

  /** `qualifiers` are those that the engine cannot know: of the user's file, the stack and its topology. */
  verdict(qualifiers: readonly Qualifier[] = [], policy = lenientPolicy): Verdict {
    const { deadline, selection, violations } = this.#options;
    const findings = [...this.#found.keys()];
    const sideBySide = this.#sideBySide;
    const stops = [
      ...this.#errors,
      ...(deadline.isInterrupted ? ['interrupted'] : []),
      ...(this.#hasEnough ? ['ended by --max-findings'] : []),
    ];
    return verdictOf({
      drivers: this.#drivers,
      found: this.#found,
      totals: this.#totals,
      deadline,
      shard: selection.shard,
      stops,
      policy,
      qualifiers: [
        ...qualifiers,
        ...qualifiersOf('unexplained-failure', [
          ...(sideBySide?.type === 'unexplained' ? [sideBySide.text] : []),
          ...violations.unreported(findings).map((text) => `outside the trials, ${text}`),
        ]),
        ...qualifiersOf('caveat', [
          ...(sideBySide?.type === 'disturbed' ? sideBySide.failedChecks : []),
          ...violations.secondary(findings).map((text) => `beside another check, ${text}`),
        ]),
      ],
    });
  }

  /** Only the active driver, or the interleaving, calls this, and awaits each call. */
  async #hasRoom(mostlyWaits?: boolean): Promise<boolean> {
    const { lab, jobLimit, violations } = this.#options;
    if (this.#sideBySide === undefined && jobLimit !== undefined && jobLimit.jobs !== 1) {
      // These runs bypass `#run`: a stale read that two copies cause each other must not weaken the consistency.
      this.#sideBySide = await checkSideBySide(lab, jobLimit, violations);
      this.#followUp(this.#sideBySide);
    }
    return lab.hasRoom(mostlyWaits);
  }

  #followUp(sideBySide: SideBySide): void {
    const { listener } = this.#options;
    if (sideBySide.type === 'disturbed') listener.note(sideBySide.text);
    if (sideBySide.type === 'unexplained') listener.note(`! ${sideBySide.text}`);
    if (sideBySide.type === 'fails-alone' && this.#active instanceof BatchDriver) {
      this.#weaken(sideBySide.ran);
      this.#active.followUpStart(sideBySide.ran, sideBySide.symptom);
    }
  }

  async #interleave(): Promise<void> {
    const drivers = () => this.#drivers.filter((driver) => driver instanceof BatchDriver);
    const activate = (driver: BatchDriver) => {
      this.#active = driver;
      this.#options.deadline.spendOn(`trials of ${driver.phase.wording.name}, with their repetitions`);
    };
    for (const driver of drivers().slice(-1)) activate(driver);

    await new Interleaving({
      deadline: this.#options.deadline,
      drivers,
      hasRoom: (mostlyWaits) => this.#hasRoom(mostlyWaits),
      survey: () => this.#addSurveyedPhases(),
      onStart: activate,
    }).run();
  }

  async #addSurveyedPhases(): Promise<void> {
    const phases = (await this.#options.survey?.()) ?? [];
    const added = phases.map((phase) => this.#driverOf(phase));
    for (const driver of added) await driver.plan(this.topology);
    this.#drivers = [...added, ...this.#drivers];
    this.#isSurveyed = true;
    this.#onPlan([]);
  }

  async #takeTurns(): Promise<void> {
    for (const tier of tiers) {
      if (tier === 'planned') await this.#importantRound();
      await this.#round(tier, true);
      // A later phase may have left some of its share.
      await this.#round(tier, false);
    }
  }

  async #round(tier: Tier, isShared: boolean): Promise<void> {
    const { deadline } = this.#options;
    for (const [at, driver] of this.#drivers.entries()) {
      if (deadline.leftMs() === 0 || this.#drivers.some(({ isStackBroken }) => isStackBroken)) return;
      if (!driver.hasWork(tier)) continue;
      const rivals = isShared ? this.#drivers.slice(at + 1).filter((other) => other.hasWork(tier)).length : 0;
      const reservedMs = (deadline.leftMs() * rivals) / (rivals + 1);
      // The end of a turn costs a stack, so a phase goes on if no other phase waits.
      const isAlone = this.#drivers.every((other) => other === driver || !other.hasWork('planned'));
      this.#active = driver;
      if (driver instanceof BatchDriver)
        deadline.spendOn(`trials of ${driver.phase.wording.name}, with their repetitions`);
      await driver.work({ tier: isAlone ? 'improvised' : tier, isOver: () => deadline.leftMs() <= reservedMs });
    }
  }

  /** Runs the important trials that are next in their phase before the planned trials of other phases. */
  async #importantRound(): Promise<void> {
    for (const driver of this.#drivers) {
      if (!(driver instanceof BatchDriver)) continue;
      const isNext = (entry: Entry) => entry === driver.ledger.waiting[0] || driver.phase.comesEarly?.(entry);
      const isOver = () => !driver.important.some(isNext);
      if (isOver() || !this.#drivers.some((other) => other !== driver && other.hasWork('planned'))) continue;
      if (this.#drivers.some(({ isStackBroken }) => isStackBroken)) return;
      this.#active = driver;
      this.#options.deadline.spendOn(`trials of ${driver.phase.wording.name}, with their repetitions`);
      await driver.work({ tier: 'planned', isOver });
    }
  }

  async #planBatches(): Promise<void> {
    for (const driver of this.#drivers) if (driver instanceof BatchDriver) await driver.plan(this.topology);
  }

  #onPlan(lines: readonly string[]): void {
    const { listener } = this.#options;
    for (const line of lines) listener.note(line);
    if (this.#isPlanned || !this.#isSurveyed || !this.#drivers.every(({ isPlanned }) => isPlanned)) return;
    this.#isPlanned = true;
    listener.planned();
  }

  #weaken({ symptoms }: Ran): void {
    const [weaker] = symptoms.flatMap(({ stillHolds }) => stillHolds ?? []);
    if (weaker === undefined || consistencies.indexOf(weaker) <= consistencies.indexOf(this.#consistency)) return;
    this.#consistency = weaker;
    this.#options.listener.weakened?.(weaker);
  }

  async #run(script: Script, purpose: Purpose, drive?: Drive): Promise<Ran | null> {
    const ran = await this.#options.lab.run(script, purpose, drive);
    if (ran === null) return null;
    for (const { phase } of this.#drivers) phase.observe?.(ran);
    this.#weaken(ran);
    this.#totals = addRun(this.#totals, ran.result);
    const known = this.topology;
    this.topology = withLaterRun(known, ran.result.topology ?? known);
    if (this.topology !== known) this.#options.listener.learned(this.topology);
    if (this.topology.calls.length > known.calls.length || this.topology.etcdUses !== known.etcdUses)
      await this.#planBatches();
    return ran;
  }
}
