/** The time limit of a search, `--for`, and where its time goes. */
import { setMaxListeners } from 'node:events';
import type { Clock, Timer } from '../../base/ports.ts';
import type { Purpose } from './lab.ts';
import type { TimeSpent } from './result.ts';

/** For an application, the repetitions of a failure and the last checks of a live stack may go on for this long after the deadline. */
const overtimeMs = 10_000;
/** Without overtime, all runs are ended this long before the deadline, to check their histories and to stop. */
const stoppingMs = 5_000;
/** How long the repetitions may go on once the search has enough findings. */
const improvingMs = 30_000;
const timerMaxMs = 2 ** 31 - 1;

/** When one kind of run ends, counted from the start of the search. */
interface Limit {
  readonly controller: AbortController;
  endMs: number;
}

export class Deadline {
  readonly clock: Clock;
  readonly forMs: number;
  /** How long the last stack took until its first step. */
  startupMs = 0;
  readonly #startMs: number;
  readonly #spentMs = new Map<string, number>();
  #current = { activity: 'running without faults', sinceMs: 0 };
  readonly #interrupted: AbortSignal;
  readonly #timers: Timer[] = [];
  readonly #trials = newLimit();
  readonly #repetitions = newLimit();

  constructor(clock: Clock, forMs: number, interrupted: AbortSignal) {
    this.clock = clock;
    this.forMs = forMs;
    this.#startMs = clock.monotonicMs();
    this.#interrupted = interrupted;
    this.#shorten(this.#trials, forMs);
    this.#shorten(this.#repetitions, forMs + overtimeMs);
    interrupted.addEventListener('abort', () => this.expire());
  }

  get isInterrupted(): boolean {
    return this.#interrupted.aborted;
  }

  /** Returns the signal that ends a run. */
  signalFor(purpose: Purpose, isLive = false): AbortSignal {
    if (purpose === 'baseline') return this.#interrupted;
    return (isLive || purpose === 'repetition' ? this.#repetitions : this.#trials).controller.signal;
  }

  elapsedMs(): number {
    return this.clock.monotonicMs() - this.#startMs;
  }

  /** Returns the time for trials, which is 0 after an interruption. */
  leftMs(): number {
    return this.#leftOf(this.#trials);
  }

  leftForRepetitionsMs(): number {
    return this.#leftOf(this.#repetitions);
  }

  /** Returns the time for further variants of a failure. The overtime is only for those that have begun. */
  leftForShrinkingMs(): number {
    return Math.min(this.leftForRepetitionsMs(), Math.max(0, this.forMs - this.elapsedMs()));
  }

  /** Returns the time that is left for the steps of a stack that starts now. */
  leftForStepsMs(): number {
    return Math.max(0, this.leftMs() - this.startupMs);
  }

  /** Counts the time from now on towards this activity. */
  spendOn(activity: string): void {
    const [last, nowMs] = [this.#current, this.elapsedMs()];
    this.#spentMs.set(last.activity, (this.#spentMs.get(last.activity) ?? 0) + nowMs - last.sinceMs);
    this.#current = { activity, sinceMs: nowMs };
  }

  /** Returns the time of each activity so far, the longest first. */
  timeSpent(): readonly TimeSpent[] {
    this.spendOn(this.#current.activity);
    return [...this.#spentMs].map(([activity, ms]) => ({ activity, ms: Math.round(ms) })).sort((a, b) => b.ms - a.ms);
  }

  /** Makes the search end within `forMs`. A short search gives at most a tenth of its time to that. */
  dropOvertime(): void {
    const endMs = this.forMs - Math.min(stoppingMs, this.forMs / 10);
    this.#shorten(this.#trials, endMs);
    this.#shorten(this.#repetitions, endMs);
  }

  /** Ends all trials now, and the repetitions after `improvingMs`. */
  endTrials(): void {
    this.#trials.controller.abort();
    this.#shorten(this.#repetitions, this.elapsedMs() + improvingMs);
  }

  /** Ends all trials and repetitions now. */
  expire(): void {
    this.#trials.controller.abort();
    this.#repetitions.controller.abort();
  }

  close(): void {
    for (const timer of this.#timers) timer.cancel();
  }

  #leftOf({ controller, endMs }: Limit): number {
    return controller.signal.aborted ? 0 : Math.max(0, endMs - this.elapsedMs());
  }

  #shorten(limit: Limit, endMs: number): void {
    if (endMs >= limit.endMs) return;
    limit.endMs = endMs;
    this.#timers.push(this.clock.after(Math.min(this.#leftOf(limit), timerMaxMs), () => limit.controller.abort()));
  }
}

function newLimit(): Limit {
  const controller = new AbortController();
  setMaxListeners(0, controller.signal);
  return { controller, endMs: Number.POSITIVE_INFINITY };
}
