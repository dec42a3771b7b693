/** Decides which trials run next, and which of them share a cluster. Pure. */
import type { Outcome } from '../evidence/result.ts';
import type { Candidate } from './candidates.ts';
import type { Failure } from './confirm.ts';
import type { Plan } from './plan.ts';
import type { CheckCounts } from './totals.ts';
import { expectedMs, isPermanent, isPlain, type Trial } from './trial.ts';

/** A trial and its outcome. */
export interface Entry {
  readonly trial: Trial;
  readonly phase: 'single' | 'pair' | 'sequence';
  outcome: Outcome | 'not-tried';
  /** Why it has not passed. Null until the search has reached it. */
  detail: string | null;
  evidence: string | null;
  /** What the checks that passed have observed in its run, which it may share with other trials. */
  checks: readonly CheckCounts[];
  /** What its failure is reported as. */
  finding: Failure | null;
}

export function newEntry(trial: Trial, phase: Entry['phase'], detail: string | null = null): Entry {
  return { trial, phase, outcome: 'not-tried', detail, evidence: null, checks: [], finding: null };
}

/** The most trials on one cluster. Each leaves traces, which make a later failure harder to repeat. */
const batchMax = 4;

export class TrialQueue {
  readonly #plan: Pick<Plan, 'holdMs' | 'sharesClusters'>;
  readonly #running = new Set<readonly Entry[]>();
  /** These have had a run without a verdict, and get one more, on a cluster of their own. */
  readonly #retried = new Set<Entry>();
  /** The first trial of each fault. The others wait for its outcome. */
  readonly #firstTrials = new Map<Candidate, Entry>();
  /** Why a fault gets no more trials: it has failed by itself, or has had no effect. */
  readonly spent = new Map<Candidate, string>();
  #waiting: Entry[] = [];

  constructor(plan: Pick<Plan, 'holdMs' | 'sharesClusters'>) {
    this.#plan = plan;
  }

  get isEmpty(): boolean {
    return this.#waiting.length === 0;
  }

  /** Single faults go to the front, and other trials to the end. */
  add(entries: readonly Entry[]): void {
    const singles = entries.filter(({ phase }) => phase === 'single');
    for (const entry of singles)
      for (const { candidate } of entry.trial)
        if (!this.#firstTrials.has(candidate)) this.#firstTrials.set(candidate, entry);
    this.#waiting = [...singles, ...this.#waiting, ...entries.filter(({ phase }) => phase !== 'single')];
  }

  /** Returns trials that their run did not reach. */
  putBack(entries: readonly Entry[]): void {
    this.#waiting.unshift(...entries);
  }

  /** Queues a trial again, but only once. */
  retry(entry: Entry): void {
    if (!this.#retried.has(entry)) this.putBack([entry]);
    this.#retried.add(entry);
  }

  /** Returns the trials for one cluster. Pass them to `finish` when their run has ended. */
  take(leftMs: number): readonly Entry[] {
    this.#prune(leftMs);
    const unfinished = new Set([...this.#waiting, ...[...this.#running].flat()]);
    const unblocked = this.#waiting.filter((entry) =>
      entry.trial.every(({ candidate }) => {
        const first = this.#firstTrials.get(candidate) ?? entry;
        return first === entry || !unfinished.has(first);
      }),
    );
    const fitting = unblocked.filter(({ trial }) => expectedMs(trial) <= leftMs);
    // The last seconds go to a trial that cannot finish, because it can still fail.
    const ready = fitting.length > 0 || this.#running.size > 0 || leftMs <= 0 ? fitting : unblocked;
    // Long trials get every third cluster, so that they neither delay the short ones nor wait for them.
    const longRuns = [...this.#running].filter((batch) => batch.some((entry) => this.isLong(entry))).length;
    const long = 3 * longRuns + 1 < this.#running.size ? ready.find((entry) => this.isLong(entry)) : undefined;
    const batch = long === undefined ? this.#batchOf(ready, leftMs) : [long];
    this.#waiting = this.#waiting.filter((entry) => !batch.includes(entry));
    if (batch.length > 0) this.#running.add(batch);
    return batch;
  }

  finish(batch: readonly Entry[]): void {
    this.#running.delete(batch);
  }

  isLong({ trial }: Entry): boolean {
    return trial.some(({ ms, times }) => ms > this.#plan.holdMs || times !== undefined);
  }

  #prune(leftMs: number): void {
    this.#waiting = this.#waiting.filter((entry) => {
      const [reason] = entry.trial.flatMap(({ candidate }) => this.spent.get(candidate) ?? []);
      entry.detail ??= reason ?? null;
      return reason === undefined && (entry.phase === 'single' || expectedMs(entry.trial) <= leftMs);
    });
  }

  #batchOf(ready: readonly Entry[], leftMs: number): readonly Entry[] {
    const batch: Entry[] = [];
    for (const entry of ready.slice(0, batchMax)) {
      const larger = [...batch, entry];
      const fits = expectedMs(larger.flatMap(({ trial }) => trial)) <= leftMs;
      if (batch.length > 0 && (!fits || larger.some((member) => this.#runsAlone(member)))) break;
      batch.push(entry);
    }
    return batch;
  }

  /** The likeliest faults get a fresh cluster: an earlier trial may have moved a lock or a connection. */
  #runsAlone(entry: Entry): boolean {
    const { phase, trial } = entry;
    if (!this.#plan.sharesClusters || this.#retried.has(entry) || phase === 'sequence') return true;
    return trial.some(
      (fault) =>
        isPermanent(fault) ||
        (phase === 'single' && (fault.candidate.rank === 1 || !isPlain(fault) || fault.ms !== this.#plan.holdMs)),
    );
  }
}
