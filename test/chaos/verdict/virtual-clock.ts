/** A clock that jumps to the next timer whenever all promises have settled, and now and then stands for a stalled machine. */
import { setImmediate } from 'node:timers/promises';
import type { Clock, Timer } from '../../../src/base/ports.ts';
import type { Span } from '../../../src/chaos/result/result.ts';

interface Due {
  atMs: number;
  readonly everyMs: number | null;
  readonly callback: () => void;
}

export class VirtualClock implements Clock {
  #nowMs = 1;
  readonly #timers = new Set<Due>();
  readonly #stalls: readonly Span[];

  /** No timer fires during a stall. */
  constructor(stalls: readonly Span[] = []) {
    this.#stalls = stalls;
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

  /** For speed, promises do not settle between the calls of `callback`. */
  every(everyMs: number, callback: () => void): Timer {
    return this.#add({ atMs: this.#nowMs + everyMs, everyMs, callback });
  }

  /** Lets time pass until `work` settles. */
  async run<T>(work: Promise<T>): Promise<T> {
    let isDone = false;
    const finish = () => (isDone = true);
    work.then(finish, finish);
    for (await setImmediate(); !isDone; await setImmediate()) {
      if (![...this.#timers].some(({ everyMs }) => everyMs === null)) throw new Error('the work waits for no timer');
      while (this.#fire().everyMs !== null);
    }
    return work;
  }

  #fire(): Due {
    const due = [...this.#timers].reduce((first, other) => (other.atMs < first.atMs ? other : first));
    const stall = this.#stalls.find(({ fromMs, toMs }) => fromMs <= due.atMs && due.atMs < toMs);
    this.#nowMs = Math.max(this.#nowMs, stall?.toMs ?? due.atMs);
    if (due.everyMs === null) this.#timers.delete(due);
    else due.atMs = this.#nowMs + due.everyMs;
    due.callback();
    return due;
  }

  #add(due: Due): Timer {
    this.#timers.add(due);
    return { cancel: () => void this.#timers.delete(due) };
  }
}
