/** The clock of scenarios, and translations from the other clocks of a machine. */
import { nodeClock } from '../base/node-ports.ts';
import type { Clock } from '../base/ports.ts';

/**
 * Returns what to add to a time of `process.hrtime` for the clock of recordings and loads (`clockMs`), in milliseconds. On Linux, `hrtime` is
 * CLOCK_MONOTONIC, which other languages have too.
 */
export function hrtimeOriginMs(): number {
  return performance.timeOrigin + performance.now() - Number(process.hrtime.bigint()) / 1e6;
}

/**
 * Returns a function that puts a moment of a history on the clock of the run, which began at `startMs`. Programs of users may write times of
 * either clock. These are decades apart, so the one that puts the moment nearer to the run is right.
 */
export function runClock(startMs: number, originMs = hrtimeOriginMs()): (ms: number) => number {
  const distance = (ms: number) => Math.abs(ms - startMs);
  return (ms) => (distance(ms + originMs) < distance(ms) ? ms + originMs : ms);
}

/** Puts a Unix time, as events have it, on the clock of the run. The two drift apart when the system sets its clock or sleeps. */
export function fromUnixMs(ms: number, clock: Clock): number {
  return ms + clock.monotonicMs() - clock.now();
}

/** Puts a time of `performance.now()`, as the samples of roles have it, on the clock of the run. */
export function fromUptimeMs(ms: number): number {
  return performance.timeOrigin + ms;
}

/** Its monotonic time is that of histories, recordings and results. */
export const historyClock: Clock = { ...nodeClock, monotonicMs: () => fromUptimeMs(performance.now()) };
