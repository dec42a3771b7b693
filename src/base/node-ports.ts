/** Implements the clock and the random numbers of base/ports.ts with Node. */
import { randomInt } from 'node:crypto';
import type { Clock, Random, Timer } from './ports.ts';

export const nodeClock: Clock = {
  now: () => Date.now(),
  monotonicMs: () => performance.now(),
  after: (delayMs, callback) => timer(setTimeout(callback, delayMs), clearTimeout),
  every: (intervalMs, callback) => timer(setInterval(callback, intervalMs), clearInterval),
};

function timer(handle: NodeJS.Timeout, clear: (handle: NodeJS.Timeout) => void): Timer {
  return { cancel: () => clear(handle) };
}

const settled = Promise.resolve();

/**
 * Calls back as soon as the running code has returned. V8 does that by itself, whereas `process.nextTick` and `queueMicrotask` take some
 * twenty calls in Node. If the callback throws, that is an unhandled rejection.
 */
export function microtask(callback: () => void): void {
  void settled.then(callback);
}

/** Uses the operating system's randomness, because members that start at the same instant must get different election timeouts. */
export const nodeRandom: Random = { below: (bound) => randomInt(bound) };
