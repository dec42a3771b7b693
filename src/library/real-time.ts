/**
 * Timers and a clock that go on when a test fakes them. Test runners replace the global ones, and those of `node:timers` too, so these are
 * taken when the library is loaded. The global timers of jsdom would also return numbers.
 */
import { performance } from 'node:perf_hooks';
import timers from 'node:timers';

export const { setTimeout, clearTimeout } = timers;

/** The time between two polls of the cluster. */
const pollMs = 20;

export function monotonicMs(): number {
  return performance.now();
}

export function nextPoll(): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, pollMs));
}
