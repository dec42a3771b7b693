/** Runs the trials of a batch phase on several stacks at once. Pure: the `Lab` runs the stacks. */
import type { ReportedTopology } from '../topology.ts';
import { causeText, type Driver, type DriverOptions, type Tier, type Turn } from './driver.ts';
import { Findings } from './findings.ts';
import { lacksEvidence, precedesFaults, type Ran } from './lab.ts';
import { TrialLedger } from './ledger.ts';
import type { BatchPhase, Entry, Proposal } from './phase.ts';
import { RepetitionBudget } from './repetition-budget.ts';
import { decidedMs, type Symptom } from './symptom.ts';
import { passedCounts } from './totals.ts';

/** A guess at how long a stack takes after its last trial. */
const closingMs = 6_000;
/** From this duration on, a trial spends most of its time waiting, and not in the start of its stack. */
const waitingMs = 8_000;

export class BatchDriver implements Driver {
  readonly phase: BatchPhase;
  readonly ledger: TrialLedger;
  readonly isStackBroken = false;
  isPlanned = false;
  readonly #options: DriverOptions;
  readonly #findings: Findings;
  readonly #running = new Set<readonly Entry[]>();
  readonly #tasks = new Set<Promise<unknown>>();
  /** The repetitions of failures before any fault. No trial starts meanwhile, because its start may cause such a failure. */
  readonly #startChecks = new Set<Promise<unknown>>();
  readonly #errors: unknown[] = [];
  readonly #budget: RepetitionBudget;
  /** False while no trial can start, so that a repetition would wait for one in vain. */
  #startsTrials = true;

  constructor(phase: BatchPhase, options: DriverOptions) {
    const { lab, deadline, selection, listener, violations } = options;
    this.phase = phase;
    this.#options = options;
    this.ledger = new TrialLedger(phase, selection);
    this.#budget = new RepetitionBudget(
      () => deadline.leftMs(),
      () => this.#startsTrials && this.#startChecks.size === 0 && this.ledger.urgent.length + this.important.length > 0,
    );
    const repeat = (trial: readonly unknown[], { consistency, result }: Ran) =>
      this.#budget.spend(
        // A failure may take long to show, as when a recovery is awaited in vain.
        Math.max(this.stackMs(trial), result.durationMs),
        // A failure without faults needs no shrinking, so its repetitions only measure its rate.
        trial.length === 0 ? this.neededMs() : 0,
        () => lab.run({ ...phase.scriptOf(trial), consistency }, 'repetition'),
        (ran) => ran?.result.durationMs ?? 0,
      );
    this.#findings = new Findings(
      { phase, repeat, hasTime: () => deadline.leftForStepsMs() > 0 },
      this.ledger,
      listener,
      violations,
    );
  }

  get problem(): string | null {
    return this.#findings.problem;
  }

  async plan(topology: ReportedTopology): Promise<void> {
    const proposals = await this.phase.propose(topology);
    const promoted = proposals.map((proposal) => this.#promoted(proposal) ?? proposal);
    const added = this.ledger.add([...promoted, ...this.#savedVariations(proposals)]);
    this.isPlanned = true;
    this.#options.onPlan(this.phase.wording.announce(added));
  }

  /** The trial of an earlier finding runs first, and a pass requires it. Null for any other trial. */
  #promoted(proposal: Proposal): Proposal | null {
    const file = this.#options.saved?.fileWith(this.phase.scriptOf(proposal.trial));
    if (file === undefined) return null;
    return { ...proposal, rank: Number.MIN_SAFE_INTEGER, essential: proposal.essential ?? `the trial of ${file}` };
  }

  /** Returns the trials of earlier findings that are variations of these proposals, but with other seeds. */
  #savedVariations(proposals: readonly Proposal[]): readonly Proposal[] {
    const keyOf = ({ trial }: Proposal) => JSON.stringify(this.phase.scriptOf(trial));
    const variations = (this.#options.saved?.seeds ?? []).flatMap((seed) =>
      proposals.flatMap((proposal) => {
        const trial = this.phase.withSeed?.(proposal.trial, seed) ?? null;
        return trial === null ? [] : (this.#promoted({ ...proposal, trial }) ?? []);
      }),
    );
    const byScript = new Map(variations.map((variation) => [keyOf(variation), variation]));
    for (const proposal of byScript.size === 0 ? [] : proposals) byScript.delete(keyOf(proposal));
    return [...byScript.values()];
  }

  hasWork(tier: Tier): boolean {
    const { ledger } = this;
    if (tier === 'improvised' && ledger.entries.some(({ outcome }) => outcome === 'passed')) return true;
    return this.#tasks.size > 0 || (tier === 'essential' ? ledger.urgent : ledger.waiting).length > 0;
  }

  async work(turn: Turn): Promise<void> {
    const { lab, deadline } = this.#options;
    while (!turn.isOver() && deadline.leftForStepsMs() > 0 && !this.hasError && this.problem === null) {
      if (!(await lab.hasRoom(this.nextMostlyWaits(turn.tier)))) continue;
      if (this.isCheckingStart) await this.untilStartChecked();
      else if (this.start(this.nextBatch(turn.tier))) continue;
      else if (this.#tasks.size === 0) break;
      else await Promise.race(this.#tasks);
    }
    await this.finish();
  }

  /** Whether a run has thrown. `finish` rejects with that error. */
  get hasError(): boolean {
    return this.#errors.length > 0;
  }

  /** Its running stacks, and the follow-ups of their failures. None of these promises rejects. */
  get tasks(): readonly Promise<unknown>[] {
    return [...this.#tasks];
  }

  /** The essential trials on its running stacks. */
  get runningEssentials(): readonly Entry[] {
    return [...this.#running].flat().filter(({ essential }) => essential !== undefined);
  }

  /** Whether a failure before any fault is being repeated. No trial may start meanwhile. */
  get isCheckingStart(): boolean {
    return this.#startChecks.size > 0;
  }

  async untilStartChecked(): Promise<void> {
    this.#budget.review();
    await Promise.all(this.#startChecks);
  }

  /** Starts a stack for a result of `nextBatch`. Returns false if that is empty. */
  start(batch: readonly Entry[]): boolean {
    if (batch.length > 0) this.#track(this.#try(batch));
    this.#startsTrials = this.#running.size > 0;
    this.#budget.review();
    return batch.length > 0;
  }

  /** Resolves when no stack of the phase runs, and each failure is reported. */
  async finish(): Promise<void> {
    this.#startsTrials = false;
    this.#budget.review();
    while (this.#tasks.size > 0) await Promise.all(this.#tasks);
    if (this.#errors.length > 0) throw this.#errors[0];
  }

  unfinished(): readonly string[] {
    return [];
  }

  neededMs(entries = this.ledger.urgent): number {
    return entries.reduce((sum, { trial }) => sum + this.stackMs(trial), 0);
  }

  get important(): readonly Entry[] {
    return this.ledger.waiting.filter((entry) => this.phase.isImportant?.(entry));
  }

  /** Estimates the time of a stack for these moves, with its start and its end. */
  stackMs(trial: readonly unknown[]): number {
    return this.#options.deadline.startupMs + closingMs + this.phase.expectedMs(trial);
  }

  /** Follows up a failure that no fault has caused. `finish` awaits that. */
  followUpStart(ran: Ran, symptom: Symptom): void {
    const sighting = { trial: [], history: [], symptom, ran, isDelayed: false };
    // The trials go on by a weaker guarantee, so they need not wait.
    this.#track(this.#findings.followUp(sighting), symptom.stillHolds === undefined);
  }

  status(): string {
    const { confirming } = this.#findings;
    return `${this.phase.wording.progress(this.ledger.entries)}; ${this.#running.size} running${confirming === 0 ? '' : `, ${confirming} to confirm`}`;
  }

  /** Whether the next trial needs no idle CPU time. */
  nextMostlyWaits(tier: Tier): boolean {
    const { phase, ledger } = this;
    const leftMs = this.#options.deadline.leftForStepsMs();
    // The start of a further stack must not take CPU time from an essential trial or a repetition.
    const isUrgentRunning = this.#findings.confirming > 0 || this.runningEssentials.length > 0;
    const early =
      tier === 'essential' || isUrgentRunning ? [] : ledger.waiting.filter((entry) => phase.mostlyWaits?.(entry));
    const times = [...ledger.urgent, ...early].map(({ trial }) => phase.expectedMs(trial));
    return times.some((ms) => ms >= waitingMs && ms <= leftMs);
  }

  #track(work: Promise<void>, isStartCheck = false): void {
    const task: Promise<unknown> = work
      .catch((error: unknown) => this.#errors.push(error))
      .finally(() => {
        this.#tasks.delete(task);
        this.#startChecks.delete(task);
      });
    this.#tasks.add(task);
    if (isStartCheck) this.#startChecks.add(task);
  }

  /** Returns the trials for the next stack. Of those that are planned but not essential, only the `accepted` count. */
  nextBatch(tier: Tier, accepts = (_: Entry) => true): readonly Entry[] {
    const { phase, ledger } = this;
    const leftMs = this.#options.deadline.leftForStepsMs();
    const batchOf = (offered: readonly Entry[]) =>
      phase.batchOf({ entries: ledger.entries, offered, running: [...this.#running] }, leftMs);
    const urgent = batchOf(ledger.urgent);
    if (urgent.length > 0 || tier === 'essential') return urgent;
    const planned = batchOf(ledger.waiting.filter(accepts));
    if (planned.length > 0 || tier === 'planned') return planned;
    const improvised = phase.improvise(ledger.entries, leftMs);
    return improvised === null ? [] : batchOf(ledger.add([improvised]));
  }

  async #try(batch: readonly Entry[]): Promise<void> {
    const { phase, ledger } = this;
    for (const entry of batch) ledger.start(entry);
    this.#running.add(batch);
    const isLong = batch.some((entry) => entry.isRetried || phase.isLong(entry));
    const script = phase.scriptOf(batch.flatMap(({ trial }) => trial));
    const ran = await this.#options.lab
      .run(script, isLong ? 'long-trial' : 'trial')
      .finally(() => this.#running.delete(batch));
    if (ran === null) ledger.putBack(batch);
    else this.#record(batch, ran);
  }

  #record(batch: readonly Entry[], ran: Ran): void {
    const { phase, ledger } = this;
    const { result, evidence } = ran;
    const [symptom] = ran.symptoms;
    if (symptom !== undefined && precedesFaults(ran, symptom)) {
      for (const entry of batch)
        ledger.retry(entry, { outcome: 'inconclusive', detail: `before any fault: ${symptom.detail}` });
      this.followUpStart(ran, symptom);
      return;
    }
    const completed = phase.completedIn(ran, batch);
    // A history is checked in the end, when later trials have run too.
    const done = phase.completedIn(ran, batch, decidedMs(symptom));
    const begun = batch.slice(0, done + 1);
    const last = begun.at(-1);
    ledger.putBack(batch.slice(begun.length));
    // A check that is undecided, or that fails only in the end, may be about any trial.
    const isClear =
      symptom === undefined
        ? result.checks.every(({ outcome }) => outcome === 'passed')
        : done < batch.length && (done === completed || ran.symptoms.length === 1);
    const seen = { evidence, checks: passedCounts(result), detail: causeText(ran) };
    const miss = result.steps.find(
      ({ action, outcome }) => (action === 'fault' || action === 'sequence') && outcome === 'inconclusive',
    );
    for (const [at, entry] of begun.entries()) {
      if (entry === last && symptom !== undefined) ledger.settle(entry, { ...seen, outcome: 'failed' });
      else if (at < done && isClear) ledger.settle(entry, { ...seen, outcome: 'passed', detail: '' });
      // A rare probe can miss a short fault, which a later trial holds for longer.
      else if (lacksEvidence(ran) && phase.isShort(entry)) ledger.settle(entry, { ...seen, outcome: 'not-tried' });
      else if (entry !== last || miss === undefined) ledger.retry(entry, { ...seen, outcome: 'inconclusive' });
      else if (at === 0) ledger.settle(entry, { ...seen, outcome: 'not-tried', detail: miss.detail, hasMissed: true });
      else ledger.retry(entry, { ...seen, outcome: 'not-tried', detail: miss.detail, hasMissed: true });
    }
    if (last === undefined || symptom === undefined) return;
    const history = begun.flatMap(({ trial }) => trial);
    const suspects = phase.suspectsIn?.(ran, batch) ?? { trial: last.trial, history };
    this.#track(this.#findings.followUp({ ...suspects, symptom, ran, isDelayed: false }, last, begun));
  }
}
