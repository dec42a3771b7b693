/**
 * Runs the trials of a live phase, one stack at a time. A search passes only when each stack has also passed the checks for
 * late damage, so the trials stop early enough for those. Pure: the `Lab` runs the stacks.
 */
import { invariant } from '../../base/assert.ts';
import { Turns } from '../../base/turns.ts';
import type { Span } from '../result/result.ts';
import { causeText, type Driver, type DriverOptions, type Tier, type Turn } from './driver.ts';
import { Findings } from './findings.ts';
import { hadNoFault, type LiveStack, type Purpose, type Ran, type Snapshot } from './lab.ts';
import { isTried, Ledger } from './ledger.ts';
import type { Entry, LivePhase } from './phase.ts';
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
  readonly survived: (Span & { readonly entry: Entry; readonly detail: string })[];
  /** These get their second try on another stack. */
  readonly missed: Set<Entry>;
  /** The trial during which the stack has ended. */
  current: Entry | null;
}

export class LiveDriver implements Driver {
  readonly phase: LivePhase;
  readonly ledger: Ledger;
  isPlanned = false;
  isStackBroken = false;
  readonly #options: DriverOptions;
  readonly #findings: Findings;
  #startProblem: string | null = null;
  #failedStarts = 0;
  #hasWatched = false;
  /** How long the last stack took until it could run a trial. */
  #openingMs = 0;
  #activity = '';
  /** Is set while a failure is repeated on the stack that has shown it. */
  #repeatInPlace: ((trial: readonly unknown[]) => Promise<Ran | null>) | null = null;

  constructor(phase: LivePhase, options: DriverOptions) {
    const { lab, deadline, selection, listener } = options;
    this.phase = phase;
    this.#options = options;
    this.ledger = new Ledger(phase, selection);
    // Nothing has shown yet that two stacks work side by side.
    const turns = new Turns();
    const repeat = (trial: readonly unknown[]) =>
      turns.take(async () => {
        if (this.#repeatInPlace !== null) return this.#repeatInPlace(trial);
        const ran = this.problem === null ? await lab.run(phase.scriptOf(trial), 'repetition') : null;
        return ran?.result.outcome === 'inconclusive' && !this.#hasStarted(ran) ? null : ran;
      });
    this.#findings = new Findings({ phase, repeat, hasTime: () => deadline.leftMs() > 0 }, this.ledger, listener);
  }

  get problem(): string | null {
    return this.#startProblem ?? this.#findings.problem;
  }

  /** Learns the trials without running any, and without a deadline. */
  async plan(): Promise<void> {
    while (!this.isPlanned && this.problem === null && !this.#options.deadline.isInterrupted)
      await this.#runStack(null, 'baseline');
  }

  hasWork(tier: Tier): boolean {
    const trials = tier === 'essential' ? this.ledger.urgent : this.ledger.waiting;
    return this.problem === null && (trials.length > 0 || this.unfinished().length > 0);
  }

  async work(turn: Turn): Promise<void> {
    const { deadline } = this.#options;
    while (this.hasWork(turn.tier) && !turn.isOver()) {
      // An essential trial is worth starting even without the time to pass, because it can still fail.
      const [next] = this.hasWork('essential') ? [] : this.ledger.waiting;
      const neededMs = next === undefined ? 0 : this.phase.expectedMs(next.trial) + this.phase.closingMs(next.trial);
      if (deadline.leftMs() <= this.#openingMs + neededMs) return;
      await this.#runStack(turn, 'trial');
    }
  }

  unfinished(): readonly string[] {
    if (this.problem !== null || this.ledger.entries.some(({ finding }) => finding !== undefined)) return [];
    if (!this.isPlanned) return [this.phase.wording.name];
    return this.#hasWatched ? [] : [this.phase.watchName];
  }

  neededMs(): number {
    if (!this.hasWork('essential')) return 0;
    const { phase } = this;
    const moves = this.ledger.urgent.flatMap(({ trial }) => trial);
    const trialsMs = this.isPlanned
      ? this.#openingMs + phase.expectedMs(moves)
      : this.#options.deadline.startupMs + unplannedMs;
    return trialsMs + Math.max(phase.closingMs(moves), this.#hasWatched ? 0 : phase.watchMs);
  }

  status(): string {
    return [this.phase.wording.progress(this.ledger.entries), this.#activity].filter((text) => text !== '').join('; ');
  }

  async #runStack(turn: Turn | null, purpose: Purpose): Promise<void> {
    const { phase, ledger } = this;
    const { lab, deadline } = this.#options;
    const journal: Journal = { performed: 0, survived: [], missed: new Set(), current: null };
    const startMs = deadline.elapsedMs();
    this.#activity = 'starting a stack';
    const ran = await lab.run(phase.scriptOf([]), purpose, async (stack, snapshot) => {
      await this.#learn(stack);
      this.#openingMs = deadline.elapsedMs() - startMs;
      if (turn !== null) await this.#drive(stack, snapshot, turn, journal);
      this.#activity = 'watching for late damage';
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

  async #drive(stack: LiveStack, snapshot: Snapshot, turn: Turn, journal: Journal): Promise<void> {
    const { deadline } = this.#options;
    const { watchMs } = this.phase;
    const startMs = deadline.elapsedMs();
    while (!stack.hasEnded && deadline.leftMs() > 0) {
      const entry = this.#next(turn, journal);
      // After the last trial, the watch overlaps with the wait for late damage. A long plan must not crowd it out.
      const isWatchDue =
        entry === undefined || deadline.elapsedMs() - startMs > watchMs || deadline.leftMs() < 3 * watchMs;
      if (!this.#hasWatched && isWatchDue && this.ledger.urgent.length === 0) await this.#watch(stack);
      else if (entry === undefined) return;
      else await this.#perform(stack, snapshot, entry, journal);
    }
  }

  #next(turn: Turn, journal: Journal): Entry | undefined {
    const { phase, ledger } = this;
    const { urgent } = ledger;
    const offered = urgent.length > 0 || turn.tier === 'essential' ? urgent : ledger.waiting;
    const entry = offered.find((other) => !journal.missed.has(other));
    // The start of a stack is not to be wasted.
    if (entry === undefined || journal.performed === 0) return entry;
    const leftMs = this.#options.deadline.leftMs();
    const closingMs = phase.closingMs([...historyOf(journal), ...entry.trial]);
    const fits = urgent.length > 0 || phase.expectedMs(entry.trial) + closingMs <= leftMs;
    return fits && !turn.isOver() ? entry : undefined;
  }

  async #watch(stack: LiveStack): Promise<void> {
    this.#activity = `watching for ${this.phase.watchName}`;
    const added = this.ledger.add(await this.phase.watch(stack));
    this.#hasWatched = !stack.hasEnded;
    if (added.length > 0) this.#options.onPlan(this.phase.wording.announce(added));
  }

  async #perform(stack: LiveStack, snapshot: Snapshot, entry: Entry, journal: Journal): Promise<void> {
    const { ledger } = this;
    const { clock } = this.#options.deadline;
    this.#activity = '';
    ledger.start(entry);
    journal.current = entry;
    const fromMs = clock.monotonicMs();
    const { hasMissed, detail, followUps, violation } = await this.phase.perform(stack, entry.trial);
    if (violation !== undefined && !stack.hasEnded)
      await this.#confirmInPlace(stack, snapshot, entry, snapshot(violation));
    if (stack.hasEnded) return;
    journal.current = null;
    journal.performed++;
    if (violation !== undefined) return;
    ledger.add(followUps);
    if (!hasMissed) return void journal.survived.push({ entry, detail, fromMs, toMs: clock.monotonicMs() });
    journal.missed.add(entry);
    if (entry.mayMiss) ledger.settle(entry, { outcome: 'not-tried', detail, hasMissed });
    else ledger.retry(entry, { outcome: entry.isRetried ? 'inconclusive' : 'not-tried', detail, hasMissed });
  }

  async #confirmInPlace(stack: LiveStack, snapshot: Snapshot, entry: Entry, ran: Ran): Promise<void> {
    const [symptom] = ran.symptoms;
    invariant(symptom !== undefined, 'a violation is a failed check');
    this.#activity = 'repeating a failure';
    this.#repeatInPlace = async (trial) => {
      const performed = stack.hasEnded ? null : await this.phase.perform(stack, trial);
      return performed === null || performed.hasMissed || stack.hasEnded ? null : snapshot(performed.violation ?? null);
    };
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
    // A violation ends a stack before the checks for late damage, so it could hide a second bug in the earlier trials.
    this.ledger.putBack(current === null ? begun.slice(cleared) : begun);
    this.#activity = 'repeating a failure on a fresh stack';
    const sighting = { trial: suspect?.trial ?? history, history, symptom, ran, isDelayed: current === null };
    await this.#findings.followUp(sighting, suspect ?? begun.at(-1), begun);
  }

  /** Returns false if the stack has not passed although it has had no fault. Twice in a row, that ends the phase. */
  #hasStarted(ran: Ran): boolean {
    const hasStarted = ran.result.outcome === 'passed' || !hadNoFault(ran);
    this.#failedStarts = hasStarted ? 0 : this.#failedStarts + 1;
    if (this.#failedStarts < failedStartsMax && (hasStarted || ran.result.outcome !== 'failed')) return hasStarted;
    this.isStackBroken = this.ledger.entries.some(isTried);
    const what = this.isStackBroken
      ? 'stopped, because a fresh stack is still broken'
      : `${this.phase.wording.name} were not swept`;
    this.#startProblem = `${what}: ${causeText(ran)} (${ran.evidence})`;
    return false;
  }
}

function begunIn({ survived, current }: Journal): readonly Entry[] {
  return [...survived.map(({ entry }) => entry), ...(current === null ? [] : [current])];
}

function historyOf(journal: Journal): readonly unknown[] {
  return begunIn(journal).flatMap(({ trial }) => trial);
}
