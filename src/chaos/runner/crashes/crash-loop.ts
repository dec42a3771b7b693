/** Decides when a process that has crashed and was restarted counts as recovered, and when as looping. Pure. */
import type { Span } from '../../result/result.ts';

/** A process may crash for this long after the last heal, as while it waits for a lock to expire. */
export const crashGraceMs = 30_000;
const loopCrashesMin = 3;
export const uptimeMinMs = 5_000;
/** How long restarted processes are watched: enough for three crashes, each after the longest uptime that is required. */
export const stabilityTimeoutMs = 120_000;
export const stabilityPollMs = 200;

/**
 * Returns how long a process must stay up after the last heal: twice as long as it has lately taken to crash without a
 * fault. `lives` are the process's instances that have crashed, from their start to their exit.
 */
export function requiredUptimeMs(lives: readonly Span[], faults: readonly Span[]): number {
  const undisturbed = lives.slice(-loopCrashesMin).map(({ fromMs, toMs }) => {
    const earlier = faults.filter((fault) => fault.fromMs <= toMs);
    return toMs - lastHealMs(earlier, fromMs);
  });
  return Math.min(crashGraceMs, Math.max(uptimeMinMs, 2 * Math.max(...undisturbed)));
}

/** Whether a process has crashed repeatedly since `healMs`, last beyond the grace period and after the steps have ended. */
export function isCrashLoop(
  lives: readonly Span[],
  healMs: number,
  stepsEndMs: number,
  graceMs = crashGraceMs,
): boolean {
  const late = lives.filter(({ toMs }) => toMs > healMs);
  return late.length >= loopCrashesMin && late.some(({ toMs }) => toMs > Math.max(healMs + graceMs, stepsEndMs));
}

/** Returns the end of the last fault, or `earliestMs` if that is later. */
export function lastHealMs(faults: readonly Span[], earliestMs: number): number {
  return faults.reduce((ms, { toMs }) => Math.max(ms, toMs), earliestMs);
}
