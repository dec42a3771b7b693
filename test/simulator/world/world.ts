/**
 * Virtual time, and the order of everything that happens in it. One event runs at a time, followed by everything that it causes in the same
 * turn, as in Node: callbacks for `soon`, promises, and callbacks for the end of the turn. Nothing here depends on the real clock, so the
 * same calls always give the same run.
 */
import { nextTick } from 'node:process';
import type { Timer } from '../../../src/base/ports.ts';
import { EventQueue, type Runner } from './event-queue.ts';

/** The most turns that one event may cause. More means an endless loop. */
const turnsMax = 100_000;
const settled = Promise.resolve();

export class World {
  /** Milliseconds since the start. */
  nowMs = 0;
  /** The number of events so far. */
  events = 0;
  readonly #ahead = new EventQueue();
  readonly #soonTasks = new TaskList();
  readonly #turnTasks = new TaskList();

  /** Runs the callback after `delayMs` of virtual time. A `runner` gets the callback instead, here and below. */
  after(delayMs: number, callback: () => void, runner: Runner | null = null): Timer {
    return this.#ahead.add(this.nowMs + Math.max(0, delayMs), callback, runner);
  }

  /** Runs the callback as soon as the current code has returned. */
  soon(callback: () => void, runner: Runner | null = null): void {
    this.#soonTasks.add(callback, runner);
  }

  /** Runs the callback at the end of the turn. */
  endOfTurn(callback: () => void, runner: Runner | null = null): void {
    this.#turnTasks.add(callback, runner);
  }

  /**
   * Runs all events up to `endMs`, or until `isOver` returns true after one. Afterwards that is the current time. `observe` is called between
   * events, and also before the first, for what the caller has just caused.
   */
  runUntil(endMs: number, isOver: () => boolean, observe: () => void): Promise<void> {
    return new Promise((done, failed) => {
      let turns = 0;
      let isFirst = true;
      // Hot path: this is called a few times for each event, always after all settled promises have been handled.
      const goOn = (): void => {
        try {
          if (this.#runTurn()) {
            if (++turns > turnsMax)
              throw new Error(`at ${this.nowMs} ms, one event leads to more than ${turnsMax} turns`);
          } else {
            observe();
            if ((!isFirst && isOver()) || !this.#runNext(endMs)) {
              done();
              return;
            }
            turns = 0;
            isFirst = false;
          }
          void settled.then(whenSettled);
        } catch (error) {
          failed(error);
        }
      };
      // Node runs its ticks only after all promises.
      const whenSettled = (): void => nextTick(goOn);
      void settled.then(whenSettled);
    });
  }

  /** Runs what follows immediately from the current event, as far as it is known. Returns false if there is nothing. */
  #runTurn(): boolean {
    if (this.#runSoon()) return true;
    const first = this.#turnTasks.take();
    for (let task = first; task !== null; task = task.next) {
      run(task.callback, task.runner);
      this.#runSoon();
    }
    return first !== null;
  }

  /** Runs the next event. Returns false if there is none up to `endMs`. */
  #runNext(endMs: number): boolean {
    for (let event = this.#ahead.takeUpTo(endMs); event !== null; event = this.#ahead.takeUpTo(endMs)) {
      if (event.callback === null) continue;
      this.nowMs = event.atMs;
      this.events++;
      run(event.callback, event.runner);
      this.#runSoon();
      return true;
    }
    this.nowMs = Math.max(this.nowMs, endMs);
    return false;
  }

  /** Runs the callbacks for `soon`, including those that they add. Returns false if there are none. */
  #runSoon(): boolean {
    const first = this.#soonTasks.take();
    for (let task = first; task !== null; task = task.next ?? this.#soonTasks.take()) run(task.callback, task.runner);
    return first !== null;
  }
}

function run(callback: () => void, runner: Runner | null): void {
  if (runner === null) callback();
  else runner.run(callback);
}

interface Task {
  readonly callback: () => void;
  readonly runner: Runner | null;
  next: Task | null;
}

/** A linked list, because most hold one task or none, for which a new array would cost more than the task. */
class TaskList {
  #first: Task | null = null;
  #last: Task | null = null;

  add(callback: () => void, runner: Runner | null): void {
    const task = { callback, runner, next: null };
    if (this.#last === null) this.#first = task;
    else this.#last.next = task;
    this.#last = task;
  }

  /** Empties the list, and returns its first task. */
  take(): Task | null {
    const first = this.#first;
    this.#first = null;
    this.#last = null;
    return first;
  }
}
