/** Limits concurrent runs to a fixed number, or else by idle CPU time. */
import { totalmem } from 'node:os';
import { pause } from '../../base/pause.ts';
import { idleShare, sampleCpu } from '../../base/system/cpu.ts';

/** At most one run starts in this time, so that the next sample includes its start. */
const sampleMs = 250;
const idleShareMin = 0.3;
/** The minimum number of concurrent runs, even on a busy machine, and of additional urgent runs. */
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
  readonly #signal: AbortSignal;
  readonly #running = new Set<{ readonly isUrgent: boolean }>();
  #lastUrgent = Promise.resolve();
  #waiting = 0;

  /** Once `signal` aborts, nothing waits any more. */
  constructor(jobs: number | null, signal: AbortSignal) {
    this.jobs = jobs;
    this.#signal = signal;
  }

  get running(): number {
    return this.#running.size;
  }

  /** Waits a moment unless nothing runs, and resolves to whether a run that is not urgent may start. */
  async hasRoom(mostlyWaits = false): Promise<boolean> {
    if (this.running + this.#waiting === 0) return true;
    const isIdle = await this.#sample();
    const isStarting = performance.now() < this.#lastStartMs + this.startupMs;
    const floor = mostlyWaits && !isStarting && this.#hasMemory() ? waitingJobsMin : jobsMin;
    return this.#waiting === 0 && (isIdle || this.running < (this.jobs ?? floor));
  }

  /** An urgent run waits for the next free slot. Any other starts at once, so call `hasRoom` first. */
  async use<T>(isUrgent: boolean, run: () => Promise<T>): Promise<T> {
    const slot = { isUrgent };
    if (isUrgent) {
      this.#waiting++;
      this.#lastUrgent = this.#lastUrgent.then(async () => {
        while (!this.#signal.aborted && !this.#hasUrgentSlot()) if (await this.#sample()) break;
        this.#running.add(slot);
        this.#waiting--;
      });
      await this.#lastUrgent;
    } else this.#running.add(slot);
    this.#lastStartMs = performance.now();
    return run().finally(() => this.#running.delete(slot));
  }

  #hasUrgentSlot(): boolean {
    if (this.jobs !== null) return this.running < this.jobs;
    return [...this.#running].filter(({ isUrgent }) => isUrgent).length < jobsMin;
  }

  /** Resolves to whether idle CPU time allows another run. */
  async #sample(): Promise<boolean> {
    const before = sampleCpu();
    await pause(sampleMs, this.#signal);
    return this.jobs === null && this.#hasMemory() && idleShare(before, sampleCpu()) >= idleShareMin;
  }

  #hasMemory(): boolean {
    const memory = Math.min(totalmem(), process.constrainedMemory() || totalmem());
    return this.running < Math.min(jobsMax, memory / bytesPerJob);
  }
}
