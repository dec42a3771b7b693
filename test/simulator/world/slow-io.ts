/** Makes the reads, writes and syncs of a disk slow, or lets them hang. A blocking call stops the whole process. */
import type { World } from './world.ts';

export type IoCall = 'read' | 'write' | 'sync';

export interface IoDelay {
  readonly calls: readonly IoCall[];
  /** The duration of each call. With Infinity, calls hang until the delay is lifted. */
  readonly delayMs: number;
  /** Whether the log is on another disk (--wal-dir), which is fast. */
  readonly sparesLog: boolean;
  /** Whether all syncs are left to another thread, as under the product's own disk faults. */
  readonly syncsInBackground?: boolean;
}

interface Process {
  pause(): void;
  resume(): void;
}

export class SlowIo {
  readonly #world: World;
  readonly #process: Process;
  #delays: IoDelay[] = [];
  /** Each function completes a delayed call. */
  readonly #pending = new Set<() => void>();
  #blockedUntilMs = 0;

  constructor(world: World, process: Process) {
    this.#world = world;
    this.#process = process;
  }

  get hangs(): boolean {
    return this.#delays.some(({ delayMs }) => !Number.isFinite(delayMs));
  }

  get delaysLog(): boolean {
    return this.#delayMs('sync', true) > 0;
  }

  get syncsInBackground(): boolean {
    return this.#delays.some((delay) => delay.syncsInBackground);
  }

  add(delay: IoDelay): void {
    this.#delays.push(delay);
  }

  /** Removes all delays, and completes the pending calls. */
  lift(): void {
    this.#delays = [];
    this.#blockedUntilMs = 0;
    for (const complete of this.#pending) complete();
  }

  /** Runs an asynchronous call after its delay. */
  delayed<T>(call: IoCall, isLog: boolean, action: () => Promise<T>): Promise<T> {
    const delayMs = this.#delayMs(call, isLog);
    return delayMs === 0 ? action() : new Promise<void>((resolve) => this.#after(delayMs, resolve)).then(action);
  }

  /**
   * Accounts for a blocking call, and returns its duration. Virtual time cannot pass while code runs, so the call
   * returns at once, and the process is paused when the current callback ends.
   */
  block(call: IoCall, isLog: boolean): number {
    const delayMs = this.#delayMs(call, isLog);
    if (delayMs === 0) return 0;
    const untilMs = Math.max(this.#blockedUntilMs, this.#world.nowMs) + delayMs;
    this.#blockedUntilMs = untilMs;
    this.#process.pause();
    this.#after(untilMs - this.#world.nowMs, () => {
      if (this.#blockedUntilMs <= untilMs) this.#process.resume();
    });
    return delayMs;
  }

  #delayMs(call: IoCall, isLog: boolean): number {
    let longestMs = 0;
    for (const { calls, delayMs, sparesLog } of this.#delays)
      if (calls.includes(call) && !(isLog && sparesLog)) longestMs = Math.max(longestMs, delayMs);
    return longestMs;
  }

  #after(delayMs: number, callback: () => void): void {
    const complete = (): void => {
      if (this.#pending.delete(complete)) callback();
    };
    this.#pending.add(complete);
    if (Number.isFinite(delayMs)) this.#world.after(delayMs, complete);
  }
}
