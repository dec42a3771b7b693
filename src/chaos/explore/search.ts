/** Works through a plan with several clusters at once, and follows up each failure. Pure: the `Lab` runs the trials. */

import type { Random } from '../../base/ports.ts';
import { causesOf } from '../evidence/causes.ts';
import { confirm, type Failure, type Lab, lacksEvidence, type Ran, type Sighting } from './confirm.ts';
import { type Plan, sequenceOf } from './plan.ts';
import { type Entry, newEntry, TrialQueue } from './queue.ts';
import { causeOf } from './symptom.ts';
import { passedCounts } from './totals.ts';
import { expectedMs, isPlain, recoveriesOf, stepsOf } from './trial.ts';

export interface SearchListener {
  /** A failure with a new cause has shown, and is about to be confirmed. */
  sighted(sighting: Sighting): void;
  found(failure: Failure): void;
  /** Gets the run of each batch. It may add trials. */
  ran(ran: Ran): Promise<void>;
}

/** The detail of a trial that the search has not reached. */
export const notReached = 'the search ended first';
/** So many sequences are drawn to find one that fits into the remaining time. */
const drawsMax = 20;

export class Search {
  readonly entries: Entry[] = [];
  readonly #holdMs: number;
  readonly #lab: Lab;
  readonly #random: Random;
  readonly #listener: SearchListener;
  readonly #queue: TrialQueue;
  readonly #byCause = new Map<string, Failure>();
  /** The causes that are being confirmed, with the later failures that look the same. */
  readonly #confirming = new Map<string, [Entry, Sighting][]>();
  readonly #tasks = new Set<Promise<unknown>>();
  readonly #errors: unknown[] = [];

  constructor(plan: Plan, lab: Lab, random: Random, listener: SearchListener) {
    this.#holdMs = plan.holdMs;
    this.#lab = lab;
    this.#random = random;
    this.#listener = listener;
    this.#queue = new TrialQueue(plan);
    this.add(plan);
  }

  /** How many failures are being confirmed. */
  get confirming(): number {
    return this.#confirming.size;
  }

  add({ singles, pairs }: Plan): void {
    const entries = [
      ...singles.map((trial) => newEntry(trial, 'single')),
      ...pairs.map((trial) => newEntry(trial, 'pair')),
    ];
    this.entries.push(...entries);
    this.#queue.add(entries);
  }

  /** Resolves when the time is up or nothing is left to try, and all runs have ended. Rejects only then, too. */
  async run(): Promise<void> {
    while (this.#lab.leftMs() > 0 && this.#errors.length === 0) {
      if (!(await this.#lab.hasRoom())) continue;
      const batch = this.#nextBatch();
      if (batch.length > 0) this.#start(this.#try(batch).finally(() => this.#queue.finish(batch)));
      else if (this.#tasks.size > 0) await Promise.race(this.#tasks);
      else break;
    }
    while (this.#tasks.size > 0) await Promise.all(this.#tasks);
    if (this.#errors.length > 0) throw this.#errors[0];
  }

  #start(work: Promise<void>): void {
    const task: Promise<unknown> = work
      .catch((error: unknown) => this.#errors.push(error))
      .finally(() => this.#tasks.delete(task));
    this.#tasks.add(task);
  }

  #nextBatch(): readonly Entry[] {
    const leftMs = this.#lab.leftMs();
    const batch = this.#queue.take(leftMs);
    if (batch.length > 0 || !this.#queue.isEmpty) return batch;
    const survived = this.entries
      .flatMap(({ phase, outcome, trial }) => (phase === 'single' && outcome === 'passed' ? trial : []))
      .filter((fault) => fault.ms === this.#holdMs && isPlain(fault) && !this.#queue.spent.has(fault.candidate))
      .map(({ candidate }) => candidate);
    for (let draws = 0; draws < drawsMax && survived.length > 0; draws++) {
      const entry = newEntry(sequenceOf(survived, this.#holdMs, this.#random), 'sequence');
      if (expectedMs(entry.trial) > leftMs) continue;
      this.entries.push(entry);
      this.#queue.add([entry]);
      break;
    }
    return this.#queue.take(leftMs);
  }

  async #try(batch: readonly Entry[]): Promise<void> {
    const isLong = batch.some(
      (entry) => entry.phase !== 'single' || entry.detail !== null || this.#queue.isLong(entry),
    );
    const ran = await this.#lab.run(
      batch.flatMap(({ trial }) => stepsOf(trial)),
      isLong ? 'long-trial' : 'trial',
    );
    if (ran === null) return;
    this.#record(batch, ran);
    await this.#listener.ran(ran);
  }

  #record(batch: readonly Entry[], ran: Ran): void {
    const {
      result,
      evidence,
      symptoms: [symptom],
    } = ran;
    if (symptom !== undefined && result.faults?.length === 0) {
      for (const entry of batch) this.#retry(entry, 'inconclusive', `before any fault: ${symptom.detail}`);
      this.#start(this.#followUp(newEntry([], 'single'), { trial: [], history: [], symptom, ran }));
      return;
    }
    const done = completedIn(ran, batch);
    const begun = batch.slice(0, done + 1);
    const last = begun.at(-1);
    this.#queue.putBack(batch.slice(begun.length));
    // A check that is undecided, or that fails only in the end, may be about any trial.
    const isClear =
      symptom === undefined ? result.checks.every(({ outcome }) => outcome === 'passed') : done < batch.length;
    const detail = causesOf(result)
      .slice(0, 1)
      .map((cause) => `${cause.name}: ${cause.detail}`)
      .join();
    const miss = result.steps.find(({ action, outcome }) => action === 'fault' && outcome === 'inconclusive');
    for (const [at, entry] of begun.entries()) {
      entry.evidence = evidence;
      entry.checks = passedCounts(result);
      if (entry === last && symptom !== undefined) this.#settle(entry, 'failed', `${symptom.check}: ${symptom.detail}`);
      else if (at < done && isClear) this.#settle(entry, 'passed', '');
      // A rare probe can miss a short fault, which a later trial holds for longer.
      else if (lacksEvidence(ran) && entry.trial.some(({ ms }) => ms < this.#holdMs))
        this.#settle(entry, 'not-tried', detail);
      else if (entry !== last || miss === undefined) this.#retry(entry, 'inconclusive', detail);
      else if (at === 0) this.#settle(entry, 'not-tried', miss.detail);
      else this.#retry(entry, 'not-tried', miss.detail);
    }
    if (last !== undefined && symptom !== undefined)
      this.#start(
        this.#followUp(last, { trial: last.trial, history: begun.flatMap(({ trial }) => trial), symptom, ran }),
      );
  }

  #settle(entry: Entry, outcome: Entry['outcome'], detail: string): void {
    entry.outcome = outcome;
    entry.detail = detail;
    const [fault] = entry.trial;
    if (entry.phase !== 'single' || fault === undefined || fault.ms > this.#holdMs) return;
    // A stale connection says nothing about the longer trials of a held fault.
    if (fault.idleMs !== undefined && fault.candidate.timing === 'held') return;
    const { spent } = this.#queue;
    if (outcome === 'failed') spent.set(fault.candidate, `another trial of ${fault.candidate.words} has failed`);
    // A short fault may have ended before any traffic met it.
    if (outcome === 'not-tried' && fault.ms === this.#holdMs && isPlain(fault)) spent.set(fault.candidate, detail);
  }

  #retry(entry: Entry, outcome: Entry['outcome'], detail: string): void {
    entry.outcome = outcome;
    entry.detail = detail;
    this.#queue.retry(entry);
  }

  async #followUp(entry: Entry, sighting: Sighting): Promise<void> {
    const cause = causeOf(sighting.symptom, sighting.trial);
    const known = this.#findingLike(sighting);
    if (known !== undefined && (known.isRepeated || this.#lab.leftMs() <= 0)) {
      entry.finding = known;
      return;
    }
    const waiting = this.#confirming.get(cause);
    if (waiting !== undefined) return void waiting.push([entry, sighting]);
    const alike: [Entry, Sighting][] = [];
    this.#confirming.set(cause, alike);
    this.#listener.sighted(sighting);
    const others: Sighting[] = [];
    entry.finding = this.#report(await confirm(sighting, this.#lab, (other) => others.push(other)), known);
    // The next failure that looks like a late comeback at first sight may be one that never ends.
    if (!entry.finding.symptom.isLate) this.#byCause.set(cause, entry.finding);
    this.#confirming.delete(cause);
    for (const later of alike) await this.#followUp(...later);
    for (const other of others)
      if (this.#findingLike(other) === undefined) await this.#followUp(newEntry(other.trial, entry.phase), other);
  }

  /** Returns the finding that a failure belongs to. Shrinking may have shown that its cause is known. */
  #report(failure: Failure, alike: Failure | undefined): Failure {
    const cause = causeOf(failure.symptom, failure.trial);
    const known = this.#findingLike(failure) ?? alike;
    if (known !== undefined && (known.isRepeated || !failure.isRepeated)) return known;
    this.#byCause.set(cause, failure);
    this.#listener.found(failure);
    return failure;
  }

  /** A failure that also occurs without data loss is unrelated to the data that a trial discards. */
  #findingLike({ symptom, trial }: Sighting | Failure): Failure | undefined {
    const alike = [causeOf(symptom, trial, false), causeOf(symptom, trial)].map((cause) => this.#byCause.get(cause));
    return alike.find((failure) => failure?.isRepeated) ?? alike.at(-1);
  }
}

/** Returns from how many trials of the batch the run has recovered. */
function completedIn({ result }: Ran, batch: readonly Entry[]): number {
  let waits = result.steps.filter(({ until, outcome }) => until === 'recovered' && outcome === 'passed').length;
  for (const [at, { trial }] of batch.entries()) {
    waits -= recoveriesOf(trial);
    if (waits < 0) return at;
  }
  return batch.length;
}
