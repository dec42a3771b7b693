/** Works through a plan with several clusters at once, and follows up each failure. Pure: the `Lab` runs the trials. */

import type { Random } from '../../base/ports.ts';
import { causesOf } from '../evidence/causes.ts';
import type { Outcome } from '../evidence/result.ts';
import type { Candidate } from './candidates.ts';
import { confirm, type Failure, type Lab, type Ran, type Sighting } from './confirm.ts';
import { type Plan, sequenceOf } from './plan.ts';
import { causeOf } from './symptom.ts';
import { type CheckCounts, passedCounts } from './totals.ts';
import { expectedMs, recovered, stepsOf, type Trial } from './trial.ts';

/** A trial, and what has become of it. */
export interface Entry {
  readonly trial: Trial;
  readonly phase: 'single' | 'pair' | 'sequence';
  outcome: Outcome | 'not-tried';
  /** Why it has not passed. */
  detail: string;
  evidence: string | null;
  /** What the checks that passed have observed in its run, which it may share with other trials. */
  checks: readonly CheckCounts[];
  /** What its failure is reported as. */
  finding: Failure | null;
}

export const notReached = 'the search ended first';
/** The most trials on one cluster. Each leaves traces, which make a later failure harder to repeat. */
const batchMax = 4;

export class Search {
  readonly entries: Entry[];
  readonly #plan: Plan;
  readonly #lab: Lab;
  readonly #random: Random;
  readonly #onFinding: (finding: Failure) => void;
  readonly #queue: Entry[];
  /** These have had a run without a verdict, and get one more, on a cluster of their own. */
  readonly #retried = new Set<Entry>();
  /** Faults that fail or have no effect by themselves. A longer trial with one of them would tell nothing new. */
  readonly #spent = new Map<Candidate, string>();
  readonly #byCause = new Map<string, Failure>();
  /** The causes that are being confirmed, with the later failures that look the same. */
  readonly #confirming = new Map<string, [Entry, Sighting][]>();

  constructor(plan: Plan, lab: Lab, random: Random, onFinding: (finding: Failure) => void) {
    this.#plan = plan;
    this.#lab = lab;
    this.#random = random;
    this.#onFinding = onFinding;
    this.entries = [
      ...plan.singles.map((one) => newEntry(one, 'single')),
      ...plan.pairs.map((one) => newEntry(one, 'pair')),
    ];
    this.#queue = [...this.entries];
  }

  /** How many failures are being confirmed. */
  get confirming(): number {
    return this.#confirming.size;
  }

  /** Resolves when the time is up or nothing is left to try, and all runs have ended. Rejects only then, too. */
  async run(): Promise<void> {
    const running = new Set<Promise<unknown>>();
    const errors: unknown[] = [];
    while (this.#lab.leftMs() > 0 && errors.length === 0) {
      if (running.size > 0 && !(await this.#lab.hasRoom(running.size))) continue;
      const batch = this.#nextBatch();
      if (batch.length > 0) {
        const job: Promise<unknown> = this.#try(batch)
          .catch((error: unknown) => errors.push(error))
          .finally(() => running.delete(job));
        running.add(job);
      } else if (running.size > 0) await Promise.race(running);
      else break;
    }
    await Promise.all(running);
    if (errors.length > 0) throw errors[0];
  }

  #nextBatch(): readonly Entry[] {
    const batch: Entry[] = [];
    let leftMs = this.#lab.leftMs();
    for (
      let [entry] = this.#queue;
      entry !== undefined && leftMs > 0 && batch.length < batchMax;
      [entry] = this.#queue
    ) {
      if (batch.length > 0 && [...batch, entry].some((one) => this.#runsAlone(one))) break;
      this.#queue.shift();
      const [why] = entry.trial.flatMap(({ candidate }) => this.#spent.get(candidate) ?? []);
      if (why !== undefined) {
        entry.detail = why;
        continue;
      }
      batch.push(entry);
      leftMs -= expectedMs(entry.trial);
    }
    return batch.length > 0 || leftMs <= 0 ? batch : this.#newSequence();
  }

  /** The likeliest faults meet the application as it starts. An earlier trial may have moved a lock or a connection out of their way. */
  #runsAlone(entry: Entry): boolean {
    const isLikely = entry.phase === 'single' && entry.trial.some(({ candidate }) => candidate.rank === 1);
    return !this.#plan.sharesClusters || isLikely || this.#retried.has(entry);
  }

  #newSequence(): readonly Entry[] {
    const survived = this.entries
      .flatMap(({ phase, outcome, trial }) => (phase === 'single' && outcome === 'passed' ? trial : []))
      .flatMap(({ candidate }) => (this.#spent.has(candidate) ? [] : candidate));
    if (survived.length === 0) return [];
    const entry = newEntry(sequenceOf(survived, this.#plan.holdMs, this.#random), 'sequence');
    this.entries.push(entry);
    return [entry];
  }

  async #try(batch: readonly Entry[]): Promise<void> {
    const ran = await this.#lab.run(batch.flatMap(({ trial }) => stepsOf(trial)));
    if (ran === null) return;
    const {
      result,
      evidence,
      symptoms: [symptom],
    } = ran;
    if (symptom !== undefined && result.faults?.length === 0) {
      for (const entry of batch) this.#retry(entry, 'inconclusive', `before any fault: ${symptom.detail}`);
      return this.#followUp(newEntry([], 'single'), { trial: [], history: [], symptom, ran });
    }
    const done = completedIn(ran, batch);
    const begun = batch.slice(0, done + 1);
    const last = begun.at(-1);
    this.#queue.unshift(...batch.slice(begun.length));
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
      else if (entry !== last || miss === undefined) this.#retry(entry, 'inconclusive', detail);
      else if (at === 0) this.#settle(entry, 'not-tried', miss.detail);
      else this.#retry(entry, 'not-tried', miss.detail);
    }
    if (last !== undefined && symptom !== undefined)
      await this.#followUp(last, { trial: last.trial, history: begun.flatMap(({ trial }) => trial), symptom, ran });
  }

  #settle(entry: Entry, outcome: Entry['outcome'], detail: string): void {
    entry.outcome = outcome;
    entry.detail = detail;
    const [fault] = entry.trial;
    if (entry.phase !== 'single' || fault?.ms !== this.#plan.holdMs || outcome === 'passed') return;
    this.#spent.set(
      fault.candidate,
      outcome === 'failed' ? `a shorter trial of ${fault.candidate.words} has failed` : detail,
    );
  }

  #retry(entry: Entry, outcome: Entry['outcome'], detail: string): void {
    entry.outcome = outcome;
    entry.detail = detail;
    if (!this.#retried.has(entry)) this.#queue.unshift(entry);
    this.#retried.add(entry);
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
    const others: Sighting[] = [];
    entry.finding = this.#report(await confirm(sighting, this.#lab, (other) => others.push(other)), known);
    this.#byCause.set(cause, entry.finding);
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
    this.#onFinding(failure);
    return failure;
  }

  /** What also fails while all data stays has nothing to do with the data that a trial takes back. */
  #findingLike({ symptom, trial }: Sighting | Failure): Failure | undefined {
    const alike = [causeOf(symptom, trial, false), causeOf(symptom, trial)].map((cause) => this.#byCause.get(cause));
    return alike.find((one) => one?.isRepeated) ?? alike.at(-1);
  }
}

export function newEntry(trial: Trial, phase: Entry['phase'], detail = notReached): Entry {
  return { trial, phase, outcome: 'not-tried', detail, evidence: null, checks: [], finding: null };
}

/** Returns from how many trials of the batch the run has recovered. */
function completedIn({ result }: Ran, batch: readonly Entry[]): number {
  let waits = result.steps.filter(({ until, outcome }) => until === 'recovered' && outcome === 'passed').length;
  for (const [at, { trial }] of batch.entries()) {
    waits -= stepsOf(trial).filter((step) => step === recovered).length;
    if (waits < 0) return at;
  }
  return batch.length;
}
