/** Tells a process that is still working on its start from one that waits. Pure. */
import type { Clock } from '../../../base/ports.ts';

const windowMs = 2_000;
/** Even on a crowded machine, a process that wants to run gets this share of a processor. */
const busyShareMin = 0.05;

export class BusyWatch {
  readonly #cpuSeconds: () => number;
  readonly #clock: Clock;
  #sample: { readonly atMs: number; readonly cpuSeconds: number } | null = null;
  #isBusy = true;

  constructor(cpuSeconds: () => number, clock: Clock) {
    this.#cpuSeconds = cpuSeconds;
    this.#clock = clock;
  }

  /** Whether the process was busy in the last whole window. True until the first window has passed. */
  isBusy(): boolean {
    const [last, atMs] = [this.#sample, this.#clock.monotonicMs()];
    if (last !== null && atMs - last.atMs < windowMs) return this.#isBusy;
    const cpuSeconds = this.#cpuSeconds();
    // The sum falls when a child exits, as a compiler does before the program starts.
    if (last !== null)
      this.#isBusy = 1_000 * Math.abs(cpuSeconds - last.cpuSeconds) >= busyShareMin * (atMs - last.atMs);
    this.#sample = { atMs, cpuSeconds };
    return this.#isBusy;
  }
}
