/**
 * Fails a process that keeps writing on a read-only connection after `stale-primary`, although no probe or action
 * depends on those writes. The limit is the longest `outage` or `settleWithin`, and counts from the last heal.
 *
 * Example: the fault heals at 3 s, and the limit is 10 s.
 *
 *   refused writes on a connection that is still open   verdict
 *   2 s                                                  none: the connection is idle
 *   4 s, 14 s                                            none: the process may drop it at its next error
 *   4 s, 9 s, 14 s, 19 s                                 failed
 */
import type { Relay } from '../../../faults/links/relay.ts';
import { durationText } from '../../../supervisor/observe/event-text.ts';
import type { CheckReport } from '../../result/result.ts';
import type { Scenario } from '../../scenario/scenario.ts';
import type { StepContext } from '../context/step-context.ts';
import { pause } from '../waits.ts';
import { comebackMs } from './probe-tally.ts';
import { isStuckSince, stuckPoolOf, stuckWatchMs } from './stuck-pool.ts';

export interface PoolContext extends Pick<StepContext, 'clock' | 'interrupted'> {
  readonly faults: { readonly timeline: Pick<StepContext['faults']['timeline'], 'records'> };
  readonly run: { readonly relay: Pick<Relay, 'freshCalls'> | null };
}

const pollMs = 200;

/** Waits only while a connection that has refused a write is open. Resolves to the failed checks. */
export async function checkPools(
  scenario: Pick<Scenario, 'probes' | 'actions'>,
  { clock, interrupted, faults, run }: PoolContext,
): Promise<readonly CheckReport[]> {
  const limitMs = poolLimitMs(scenario);
  while (!interrupted.aborted) {
    const calls = (await run.relay?.freshCalls()) ?? [];
    const pool = stuckPoolOf(faults.timeline.records, calls);
    if (pool === null) break;

    const nowMs = clock.monotonicMs();
    const healUnixMs = clock.now() - (nowMs - pool.healMs);
    const stuck = calls.filter((call) => isStuckSince([call], healUnixMs + limitMs));
    if (stuck.length > 0)
      return stuck.map(({ caller, server }) => ({
        kind: 'pool',
        subject: caller,
        outcome: 'failed',
        code: 'not-recovered',
        isCertain: true,
        detail: `${caller} has kept a read-only connection to ${server}, which still refuses its writes more than ${durationText(limitMs)} after the heal`,
        when: { fromMs: pool.healMs, toMs: nowMs },
      }));
    // A process that has written twice since the heal gets as long again for two more writes.
    const watchMs = isStuckSince(calls, healUnixMs) ? limitMs + stuckWatchMs : stuckWatchMs;
    if (nowMs >= pool.healMs + limitMs + watchMs) break;
    await pause(pollMs, interrupted, clock);
  }
  return [];
}

export function poolLimitMs({ probes, actions }: Pick<Scenario, 'probes' | 'actions'>): number {
  const limits = [
    ...probes.flatMap((probe) => (probe.type === 'polled' ? (probe.limits.outageMs ?? comebackMs) : [])),
    ...actions.map(({ settleWithinMs }) => settleWithinMs),
  ];
  return limits.length === 0 ? comebackMs : Math.max(...limits);
}
