/** Runs the trials of a batch phase on several stacks at once. Pure: the `Lab` runs the stacks. */
import { invariant } from '../../base/assert.ts';
import type { ScenarioResult } from '../result/result.ts';
import type { ReportedTopology } from '../topology.ts';
import { batchVerdicts, suspectAt, type TrialVerdict } from './batch-verdicts.ts';
import type { RunnableJob } from './dispatcher.ts';
import { causeText, type Driver, type DriverOptions } from './driver.ts';
import { Findings } from './findings.ts';
import { lacksEvidence, precedesFaults, type Ran } from './lab.ts';
import { TrialLedger } from './ledger.ts';
import type { BatchPhase, Entry, Proposal, Sighting, Suspects } from './phase.ts';
import type { Priority } from './scheduler.ts';
import { sightedSymptoms } from './sighted-symptoms.ts';
import { decidedMs } from './symptom.ts';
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
  /**
   * The failed trials that `goPastCrash` has not seen, and whether each trial has ended in a crash after a power
   * failure.
   */
  readonly #awaitingRerun = new Map<Entry, boolean>();

  constructor(phase: BatchPhase, options: DriverOptions) {
    const { dispatcher, deadline, selection, list, causes, violations } = options;
    this.phase = phase;
    this.#options = options;
    this.ledger = new TrialLedger(phase, selection);
    this.#findings = new Findings({
      phase,
      list,
      causes,
      violations,
      ledger: this.ledger,
      hasTime: () => deadline.leftForShrinkingMs() > deadline.startupMs,
      repeat: (trial, sighting, priority) =>
        dispatcher.repeat(
          { ...phase.scriptOf(trial), consistency: sighting.ran.consistency },
          repetitionJob(priority, this.#repetitionMs(trial, sighting), phase.wording.describe(trial).description),
        ),
      replay: (script, priority) =>
        dispatcher.repeat(script, repetitionJob(priority, deadline.startupMs, 'the scenario of an earlier search')),
    });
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
    this.#includeLaterCallers();
  }

  /** A pass says nothing about a caller that the trial has left out. A running trial is replanned when it has ended. */
  #includeLaterCallers(): void {
    for (const entry of this.ledger.entries) {
      if (entry.state === 'running' || entry.outcome === 'failed' || entry.exclusion !== undefined) continue;
      const trial = this.phase.withLaterCallers?.(entry.trial) ?? null;
      if (trial !== null) this.ledger.replan(entry, trial);
    }
  }

  /** The trial of an earlier finding runs first, and a pass requires that trial. Null for any other trial. */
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

  nextJob(): RunnableJob | null {
    if (!this.#mayStartTrials) return null;
    const { urgent, waiting } = this.ledger;
    const first = waiting.filter(({ priority, isRetried }) => priority === 'first' && !isRetried);
    const early = waiting.filter(({ priority }) => priority === 'first' || priority === 'early');
    return (
      this.#jobOf('first', first) ??
      this.#jobOf('essential', urgent) ??
      this.#jobOf('early', early) ??
      this.#jobOf('planned', waiting)
    );
  }

  improvise(): boolean {
    const { phase, ledger } = this;
    if (!this.#mayStartTrials || !ledger.entries.some(({ outcome }) => outcome === 'passed')) return false;
    const proposal = phase.improvise(ledger.entries, this.#options.deadline.leftForStepsMs());
    return proposal !== null && ledger.add([proposal]).length > 0 && this.nextJob() !== null;
  }

  unfinished(): readonly string[] {
    return [];
  }

  neededMs(entries = this.ledger.urgent): number {
    return entries.reduce((sum, { trial }) => sum + this.#stackMs(trial), 0);
  }

  get unrunSequences(): readonly Entry[] {
    return this.phase.unrunSequences?.(this.ledger.waiting) ?? [];
  }

  /** Estimates the time of a stack for these moves, with its start and its end. */
  #stackMs(trial: readonly unknown[]): number {
    return this.#options.deadline.startupMs + closingMs + this.phase.expectedMs(trial);
  }

  /** Estimates the time until a repetition fails. With all moves of the sighting, this time was observed. */
  #repetitionMs(trial: readonly unknown[], { history, ran: { result } }: Sighting): number {
    const ofSteps = this.#options.deadline.startupMs + this.phase.expectedMs(trial);
    return trial.length === history.length ? result.durationMs : Math.min(result.durationMs, ofSteps);
  }

  /** Follows up the failures that no fault has caused. The dispatcher awaits the follow-up. */
  followUpStart(ran: Ran, symptoms = sightedSymptoms(ran.symptoms)): void {
    for (const symptom of symptoms)
      this.#options.dispatcher.track(
        this.#findings.followUp({ trial: [], history: [], symptom, ran, isDelayed: false }),
      );
  }

  /**
   * Once a power failure has kept a process from starting, this method adds the reruns of the trials that have failed
   * since the last call. Returns whether any trial runs with other moves than were planned.
   */
  goPastCrash(): boolean {
    const { phase, ledger } = this;
    for (const [entry, hasCrashed] of this.#awaitingRerun) {
      const rerun = phase.rerunOf?.(entry, hasCrashed) ?? null;
      if (rerun !== null) ledger.addRerun(rerun);
    }
    this.#awaitingRerun.clear();
    return ledger.entries.some((entry) => (phase.pastCrash?.(entry) ?? entry.trial) !== entry.trial);
  }

  get #mayStartTrials(): boolean {
    return this.problem === null && this.#options.deadline.leftForStepsMs() > 0;
  }

  #jobOf(priority: Priority, offered: readonly Entry[]): RunnableJob | null {
    const { phase, ledger } = this;
    const leftMs = this.#options.deadline.leftForStepsMs();
    const batch = phase.batchOf({ entries: ledger.entries, offered, running: [...this.#running] }, leftMs);
    if (batch.length === 0) return null;

    // A job holds back the jobs behind it, so the job may use the slot of a trial that it has overtaken.
    const candidates =
      priority === 'essential' ? offered : [...offered.slice(0, 1), ...batch].filter((one) => phase.mostlyWaits?.(one));
    return {
      phase,
      priority,
      expectedMs: this.#stackMs(batch.flatMap(({ trial }) => trial)),
      mostlyWaits: candidates.map(({ trial }) => phase.expectedMs(trial)).some((ms) => ms >= waitingMs && ms <= leftMs),
      run: () => this.#try(batch),
      activity: () => batch.map(({ trial }) => phase.wording.describe(trial).description).join('; '),
    };
  }

  async #try(batch: readonly Entry[]): Promise<void> {
    const { phase, ledger } = this;
    this.#options.deadline.spendOn(`trials of ${phase.wording.name}, with their repetitions`);
    const isPastCrash = this.#options.list.unstartable !== undefined;
    for (const entry of batch) ledger.start(entry, isPastCrash ? phase.pastCrash?.(entry) : undefined);
    this.#running.add(batch);
    const isLong = batch.some((entry) => entry.isRetried || phase.isLong(entry));
    const script = phase.scriptOf(batch.flatMap(({ trial }) => trial));
    const onCutOff = (result: ScenarioResult) => {
      for (const entry of batch.slice(0, phase.completedIn({ result }, batch))) ledger.noteSurvival(entry);
    };
    const ran = await this.#options.lab
      .run(script, isLong ? 'long-trial' : 'trial', undefined, onCutOff)
      .finally(() => this.#running.delete(batch));
    if (ran === null) ledger.putBack(batch);
    else this.#record(batch, ran);
    this.#includeLaterCallers();
  }

  #record(batch: readonly Entry[], ran: Ran): void {
    const { phase, ledger } = this;
    const sighted = sightedSymptoms(ran.symptoms);
    const early = sighted.filter((symptom) => precedesFaults(ran, symptom));
    const failures = sighted
      .filter((symptom) => !early.includes(symptom))
      // A history is checked in the end, when later trials have run too.
      .map((symptom) => ({ symptom, after: phase.completedIn(ran, batch, decidedMs(symptom)) }));

    this.followUpStart(ran, early);
    if (early[0] !== undefined && failures.length === 0) {
      const detail = `before any fault: ${early[0].detail}`;
      for (const entry of batch) ledger.retry(entry, { outcome: 'inconclusive', detail });
      return;
    }

    this.#settle(
      batch,
      ran,
      failures.map(({ after }) => after),
    );
    for (const { symptom, after } of failures) {
      const begun = batch.slice(0, suspectAt(after, batch.length) + 1);
      this.#followUp(begun, { symptom, ran }, phase.suspectsIn?.(ran, symptom, batch));
    }
  }

  /** Carries out what `batch-verdicts.ts` decides. */
  #settle(batch: readonly Entry[], ran: Ran, failedAfter: readonly number[]): void {
    const { phase, ledger } = this;
    const { result, evidence } = ran;
    const miss = result.steps.find(
      ({ action, outcome }) => (action === 'fault' || action === 'sequence') && outcome === 'inconclusive',
    );
    const verdicts = batchVerdicts({
      areShort: batch.map((entry) => phase.isShort(entry)),
      recovered: phase.completedIn(ran, batch),
      failedAfter,
      failedChecks: ran.symptoms.length,
      hasUndecidedCheck: result.checks.some(({ outcome }) => outcome === 'inconclusive'),
      lacksEvidence: lacksEvidence(ran),
      hasMissed: miss !== undefined,
    });

    const seen = { evidence, checks: passedCounts(result), detail: causeText(ran) };
    const missed = { ...seen, outcome: 'not-tried', detail: miss?.detail ?? '', hasMissed: true } as const;
    const settlers: Readonly<Record<TrialVerdict, (entry: Entry) => void>> = {
      unrun: (entry) => ledger.putBack([entry]),
      passed: (entry) => ledger.settle(entry, { ...seen, outcome: 'passed', detail: '' }),
      failed: (entry) => ledger.settle(entry, { ...seen, outcome: 'failed' }),
      retry: (entry) => ledger.retry(entry, { ...seen, outcome: phase.isLenient ? 'not-tried' : 'inconclusive' }),
      'too-short': (entry) => ledger.settle(entry, { ...seen, outcome: 'not-tried' }),
      // On a busy machine, the application may have been too slow to meet the fault.
      missed: (entry) =>
        phase.isLenient && entry.essential !== undefined ? ledger.retry(entry, missed) : ledger.settle(entry, missed),
      'retry-miss': (entry) => ledger.retry(entry, missed),
    };
    for (const [at, entry] of batch.entries()) settlers[verdicts[at] ?? 'unrun'](entry);
  }

  /** The last of the `begun` trials is the suspect. */
  #followUp(
    begun: readonly Entry[],
    failure: Pick<Sighting, 'symptom' | 'ran'>,
    narrowed: Suspects<unknown> | null | undefined,
  ): void {
    const suspect = begun.at(-1);
    invariant(suspect !== undefined, 'a batch has a trial');
    const suspects = narrowed ?? { trial: suspect.trial, history: begun.flatMap(({ trial }) => trial) };
    this.#awaitingRerun.set(suspect, this.#awaitingRerun.get(suspect) || failure.symptom.isAfterPowerFailure === true);
    this.#options.dispatcher.track(
      this.#findings.followUp({ ...suspects, ...failure, isDelayed: false }, suspect, begun),
    );
  }
}

/** The outcome must not wait for an idle machine, so only an improvement needs idle CPU time. */
function repetitionJob(priority: Priority, expectedMs: number, description: string): Omit<RunnableJob, 'run'> {
  const activity = () => `repeating a failure: ${description}`;
  return { priority, expectedMs, mostlyWaits: priority !== 'improvement', activity };
}
