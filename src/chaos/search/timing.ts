/** How long and how often a search injects its faults, and when their damage can show. Pure. */
import type { Scenario } from '../scenario/scenario.ts';

/** TCP retransmits after about 3, 6, 13 and 25 s, so connections resume soon after a cut of 6 s or a multiple. */
const holdMinMs = 6_000;
const marginMs = 500;
/** Leases and retries have limits that no file names, so the likeliest faults are also held this many times as long. */
export const longFactor = 4;
/** A leak of one connection for each fault exhausts a pool of 10, the most common default. */
export const leakRepetitions = 12;

/** Returns a time in which each limit of the scenario can be broken. */
export function holdOf({ probes, expect, explore }: Scenario): number {
  const ofProbes = probes.flatMap((probe) =>
    probe.type === 'polled'
      ? probe.everyMs + (probe.limits.outageMs ?? probe.limits.latency?.ms ?? probe.timeoutMs)
      : [],
  );
  const longest = Math.max(expect.writeGapMs ?? 0, ...expect.leaderless.map(({ limitMs }) => limitMs), ...ofProbes);
  return explore.holdMs ?? holdMinMs * 2 ** Math.max(0, Math.ceil(Math.log2((longest + marginMs) / holdMinMs)));
}

export function judgesInTheEnd({ probes, load, expect }: Scenario): boolean {
  const hasShare = probes.some(
    (probe) =>
      probe.type === 'polled' && (probe.limits.goodPercent !== null || (probe.limits.latency?.percentile ?? 100) < 100),
  );
  const hasOwnLoad = load.type === 'plan' ? !load.isDefault : load.type !== 'none';
  const { checks, leaderless, oneLeader, writeGapMs } = expect;
  return hasShare || hasOwnLoad || checks.length + leaderless.length > 0 || (oneLeader ?? writeGapMs) !== null;
}

/** Returns how long a run without faults waits, so that a load or an assertion can collect its evidence. */
export function idleRunMs(scenario: Scenario): number {
  return Math.max(2_000, Math.min(holdOf(scenario), 12_000));
}
