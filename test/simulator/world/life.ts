/**
 * One run of a process on a simulated machine, from its start to its end. When it ends, everything ends at once: its timers never fire, its
 * disk operations never return, and whatever its code still does at that moment has no effect on others.
 */
import type { Clock, Timer } from '../../../src/base/ports.ts';
import type { Runner } from './event-queue.ts';
import type { World } from './world.ts';

/** 2026-01-01, in milliseconds since 1970. The wall clocks of all machines start there. */
const epochMs = 1_767_225_600_000;

export interface LifePorts {
  readonly world: World;
  /** Returns by how many milliseconds the machine's wall clock is ahead. It may jump. */
  wallAheadMs(): number;
  /** Called whenever the process has done something. */
  ran(): void;
}

export class Life implements Runner {
  readonly clock: Clock;
  readonly #ports: LifePorts;
  #ended = false;
  /** Callbacks that arrived while the process was stopped, in order. Null while it is running. */
  #postponed: (() => void)[] | null = null;
  /** Called after each callback of the process. */
  #afterRun: (() => void) | null = null;

  constructor(ports: LifePorts) {
    this.#ports = ports;
    const { world } = ports;
    this.clock = {
      now: () => Math.floor(epochMs + world.nowMs + ports.wallAheadMs()),
      monotonicMs: () => world.nowMs,
      after: (delayMs, callback) => world.after(delayMs, callback, this),
      every: (intervalMs, callback) => this.#every(intervalMs, callback),
    };
  }

  get hasEnded(): boolean {
    return this.#ended;
  }

  get isPaused(): boolean {
    return this.#postponed !== null;
  }

  /**
   * Runs the callback if the process is running. If it is paused, the callback runs when it continues. If it has ended, the callback never
   * runs.
   */
  run(callback: () => void): void {
    if (this.#ended) return;
    if (this.#postponed !== null) {
      this.#postponed.push(callback);
      return;
    }
    try {
      callback();
    } catch (error) {
      // If code fails because its process has ended meanwhile, nobody is told.
      if (!this.#ended) throw error;
    }
    this.#ports.ran();
    this.#afterRun?.();
  }

  /** Stops the process, like SIGSTOP. Time continues meanwhile. */
  pause(): void {
    this.#postponed ??= [];
  }

  resume(): void {
    const postponed = this.#postponed ?? [];
    this.#postponed = null;
    for (const callback of postponed) this.run(callback);
  }

  end(): void {
    this.#ended = true;
    this.#postponed = null;
  }

  soon(callback: () => void): void {
    this.#ports.world.soon(callback, this);
  }

  schedule(callback: () => void): void {
    this.#ports.world.endOfTurn(callback, this);
  }

  /** Resolves at the end of the turn. */
  turn(): Promise<void> {
    return new Promise((done) => this.schedule(done));
  }

  /**
   * Resolves as soon as a callback of the process has made something true, or after `maxMs`. This stands for a timer of a busy process: it
   * fires between two turns that follow from one event, which simulated timers never do.
   */
  betweenTurns(isDue: () => boolean, maxMs: number): Promise<void> {
    return new Promise((done) => {
      this.#afterRun = () => isDue() && done();
      this.clock.after(maxMs, done);
    });
  }

  #every(intervalMs: number, callback: () => void): Timer {
    let next: Timer;
    let isLate = false;
    let isCancelled = false;
    const fire = (): void => {
      isLate = false;
      if (!isCancelled) callback();
    };
    const tick = (): void => {
      if (this.#ended) return;
      next = this.#ports.world.after(intervalMs, tick);
      // If an interval was missed several times, it fires once.
      if (isLate) return;
      isLate = this.isPaused;
      this.run(fire);
    };
    next = this.#ports.world.after(intervalMs, tick);
    return {
      cancel: () => {
        isCancelled = true;
        next.cancel();
      },
    };
  }

  /** Returns the result of something for which the process waits. It never resolves if the process has ended by then. */
  wait<T>(result: Promise<T>): Promise<T> {
    return result.then(this.#passOn, this.#passOnError);
  }

  readonly #passOn = <T>(value: T): T | Promise<T> => {
    if (this.#ended || this.isPaused) return this.#whenRunning().then(() => value);
    this.#ports.ran();
    return value;
  };

  readonly #passOnError = (error: unknown): Promise<never> => {
    if (this.#ended || this.isPaused) return this.#whenRunning().then(() => Promise.reject(error));
    this.#ports.ran();
    throw error;
  };

  #whenRunning(): Promise<void> {
    return new Promise((resolve) => this.run(resolve));
  }
}
