/**
 * Gives memory back to the system when a member has nothing more to do. V8 collects garbage only when something is allocated, so that an idle
 * process would keep what its last load has left.
 */
import { getHeapStatistics, setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import type { Clock } from '../base/ports.ts';

const pollMs = 10_000;

/** A member that used more of a processor since the last poll is busy. Heartbeats and a few requests take less. */
const busyShare = 0.05;

/** V8 gives the pages of a collection back in the next one. */
const collectionsAfterLoad = 2;

/** With more than this in use, a collection would stop the member for too long. */
const heapBytesMax = 256 * 1024 * 1024;

/** Decides when to collect. */
export class IdleMemory {
  #cpuMs = 0;
  #collectionsLeft = 0;

  /** Must be called every `pollMs`, with the processor time that the process has used so far. Returns whether to collect garbage now. */
  poll(cpuMs: number, heapBytes: number): boolean {
    const isBusy = cpuMs - this.#cpuMs > busyShare * pollMs;
    this.#cpuMs = cpuMs;
    if (isBusy) this.#collectionsLeft = collectionsAfterLoad;
    if (isBusy || this.#collectionsLeft === 0 || heapBytes > heapBytesMax) return false;
    this.#collectionsLeft--;
    return true;
  }
}

/** Collects garbage whenever this process has become idle, as long as it runs. */
export function collectWhenIdle(clock: Clock): void {
  const memory = new IdleMemory();
  clock.every(pollMs, () => {
    const { user, system } = process.cpuUsage();
    // process.memoryUsage() would need a descriptor, and throws if there is none to spare.
    if (memory.poll((user + system) / 1000, getHeapStatistics().used_heap_size)) collectGarbage();
  });
}

export function collectGarbage(): void {
  // Only a context that is made while the flag is set has the function. Code from V8's cache is valid only with the usual flags.
  setFlagsFromString('--expose-gc');
  const collect: unknown = runInNewContext('gc');
  setFlagsFromString('--no-expose-gc');
  if (typeof collect === 'function') collect();
}
