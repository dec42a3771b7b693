/** The fake clock of all tests. It advances only when a test calls one of its methods. */
import type { Clock, Timer } from '../../src/base/ports.ts';
import type { Span } from '../../src/chaos/result/result.ts';

interface Due {
  atMs: number;
  /** Null for a timer that fires once. */
  readonly everyMs: number | null;
  readonly callback: () => void;
}

export interface ManualClockOptions {
  /** The default is 0. */
  readonly startMs?: number;
  /** Imitates a stalled machine: `advance` and `run` fire a timer that is due during a stall at the end of the stall. */
  readonly stalls?: readonly Span[];
}

const settlePromises = (): Promise<void> => new Promise((done) => setImmediate(done));

export class ManualClock implements Clock {
  #nowMs: number;
  readonly #stalls: readonly Span[];
  readonly #timers = new Set<Due>();

  constructor({ startMs = 0, stalls = [] }: ManualClockOptions = {}) {
    this.#nowMs = startMs;
    this.#stalls = stalls;
  }

  /** The number of timers that can still fire. */
  get timerCount(): number {
    return this.#timers.size;
  }

  now(): number {
    return this.#nowMs;
  }

  monotonicMs(): number {
    return this.#nowMs;
  }

  after(delayMs: number, callback: () => void): Timer {
    return this.#add({ atMs: this.#nowMs + delayMs, everyMs: null, callback });
  }

  every(everyMs: number, callback: () => void): Timer {
    return this.#add({ atMs: this.#nowMs + everyMs, everyMs, callback });
  }

  /** Fires the timers that are due within `ms`, in order of time. The promises that one resolves are settled before the next one fires. */
  async advance(ms: number): Promise<void> {
    const untilMs = this.#nowMs + ms;
    for (let due = this.#next(); due !== undefined && due.atMs <= untilMs; due = this.#next()) {
      this.#advanceTo(due);
      await settlePromises();
    }
    this.#nowMs = Math.max(this.#nowMs, untilMs);
  }

  /** Advances until `work` settles. Throws if only intervals are left. For speed, promises do not settle between the calls of an interval. */
  async run<T>(work: Promise<T>): Promise<T> {
    let isDone = false;
    const finish = (): boolean => (isDone = true);
    work.then(finish, finish);
    for (await settlePromises(); !isDone; await settlePromises()) {
      if (![...this.#timers].some(({ everyMs }) => everyMs === null)) throw new Error('the work waits for no timer');
      for (let due = this.#next(); due !== undefined; due = this.#next()) {
        this.#advanceTo(due);
        if (due.everyMs === null) break;
      }
    }
    return work;
  }

  /** Adds `ms` to the time, and then fires each overdue timer once, as an event loop does after it was blocked. */
  jump(ms: number): void {
    this.skip(ms);
    for (const due of [...this.#timers]) if (this.#timers.has(due) && due.atMs <= this.#nowMs) this.#fire(due);
  }

  /** Adds `ms` to the time, and fires no timer. */
  skip(ms: number): void {
    this.#nowMs += ms;
  }

  /** Fires the intervals of this length once, and leaves the time unchanged. */
  fireIntervals(everyMs: number): void {
    for (const due of this.#timers) if (due.everyMs === everyMs) this.#fire(due);
  }

  #next(): Due | undefined {
    let first: Due | undefined;
    for (const due of this.#timers) if (first === undefined || due.atMs < first.atMs) first = due;
    return first;
  }

  #advanceTo(due: Due): void {
    const stall = this.#stalls.find(({ fromMs, toMs }) => fromMs <= due.atMs && due.atMs < toMs);
    this.#nowMs = Math.max(this.#nowMs, stall?.toMs ?? due.atMs);
    this.#fire(due);
  }

  #fire(due: Due): void {
    if (due.everyMs === null) this.#timers.delete(due);
    else due.atMs = this.#nowMs + due.everyMs;
    due.callback();
  }

  #add(due: Due): Timer {
    this.#timers.add(due);
    return { cancel: () => void this.#timers.delete(due) };
  }
}
