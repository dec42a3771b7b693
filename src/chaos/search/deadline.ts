/** The time limit of a search, `--for`, and where its time goes. */
import { setMaxListeners } from 'node:events';
import type { Clock, Timer } from '../../base/ports.ts';
import type { Purpose } from './lab.ts';
import type { TimeSpent } from './result.ts';

/** The repetitions of a failure, and the last checks of a live stack, may go on for this long after the deadline. */
const overtimeMs = 10_000;
const timerMaxMs = 2 ** 31 - 1;

export class Deadline {
  readonly clock: Clock;
  readonly forMs: number;
  /** How long the last stack took until its first step. */
  startupMs = 0;
  readonly #startMs: number;
  readonly #spentMs = new Map<string, number>();
  #current = { activity: 'running without faults', sinceMs: 0 };
  readonly #ended = new AbortController();
  readonly #timers: Timer[] = [];
  readonly #signals: Readonly<Record<Purpose, AbortSignal>>;

  constructor(clock: Clock, forMs: number, interrupted: AbortSignal) {
    this.clock = clock;
    this.forMs = forMs;
    this.#startMs = clock.monotonicMs();
    const trial = this.#abortedAfter(forMs, interrupted);
    const repetition = this.#abortedAfter(forMs + overtimeMs, interrupted);
    this.#signals = { baseline: interrupted, trial, 'long-trial': trial, repetition };
  }

  get isInterrupted(): boolean {
    return this.#signals.baseline.aborted;
  }

  /** Returns the signal that ends a run. */
  signalFor(purpose: Purpose, isLive = false): AbortSignal {
    return this.#signals[isLive && purpose !== 'baseline' ? 'repetition' : purpose];
  }

  elapsedMs(): number {
    return this.clock.monotonicMs() - this.#startMs;
  }

  /** Returns 0 after an interruption. */
  leftMs(): number {
    return this.#signals.trial.aborted ? 0 : Math.max(0, this.forMs - this.elapsedMs());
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

  /** Ends all trials and repetitions now. */
  expire(): void {
    this.#ended.abort();
  }

  close(): void {
    for (const timer of this.#timers) timer.cancel();
  }

  #abortedAfter(ms: number, interrupted: AbortSignal): AbortSignal {
    const controller = new AbortController();
    setMaxListeners(0, controller.signal);
    this.#timers.push(this.clock.after(Math.min(ms, timerMaxMs), () => controller.abort()));
    for (const signal of [interrupted, this.#ended.signal]) signal.addEventListener('abort', () => controller.abort());
    return controller.signal;
  }
}
