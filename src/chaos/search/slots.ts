/** Limits concurrent runs to a fixed number, or else by idle CPU time. */
import { totalmem } from 'node:os';
import { setImmediate, setTimeout } from 'node:timers/promises';
import { idleShare, sampleCpu } from '../../base/system/cpu.ts';
import type { Room } from './lab.ts';

/** At most one run starts in this time, so that the next sample includes its start. */
const sampleMs = 250;
const idleShareMin = 0.3;
/** The minimum number of concurrent runs, even on a busy machine. */
const jobsMin = 2;
/** The same for runs that mostly wait. */
const waitingJobsMin = 5;
const jobsMax = 64;
/** Runs that only wait use no CPU time, so without this they could exhaust the memory. */
const bytesPerJob = 2 ** 29;

export class Slots {
  /** Null leaves the limit to idle CPU time. */
  jobs: number | null;
  /** How long the last run took to start. It needs CPU time for that long, even if it then only waits. */
  startupMs = 0;
  #lastStartMs = Number.NEGATIVE_INFINITY;
  #running = 0;

  constructor(jobs: number | null) {
    this.jobs = jobs;
  }

  get running(): number {
    return this.#running;
  }

  /** How many runs that mostly wait can be expected to run at once. */
  get capacity(): number {
    return this.jobs ?? Math.max(waitingJobsMin, this.#running);
  }

  async room(): Promise<Room> {
    await setImmediate();
    if (this.#running === 0) return 'any';
    const before = sampleCpu();
    await setTimeout(sampleMs);
    if (this.#running < (this.jobs ?? jobsMin)) return 'any';
    if (this.jobs !== null || !this.#hasMemory()) return 'none';
    if (idleShare(before, sampleCpu()) >= idleShareMin) return 'any';
    const isStarting = performance.now() < this.#lastStartMs + this.startupMs;
    return !isStarting && this.#running < waitingJobsMin ? 'mostly-waiting' : 'none';
  }

  /** Starts at once, so call `room` first. */
  use<T>(run: () => Promise<T>): Promise<T> {
    this.#running++;
    this.#lastStartMs = performance.now();
    return run().finally(() => this.#running--);
  }

  #hasMemory(): boolean {
    const memory = Math.min(totalmem(), process.constrainedMemory() || totalmem());
    return this.running < Math.min(jobsMax, memory / bytesPerJob);
  }
}
