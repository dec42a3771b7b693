import { expect, it } from 'vitest';
import type { FaultRecord } from '../../../../src/chaos/runner/faults/timeline.ts';
import { checkPools } from '../../../../src/chaos/runner/probes/pool-check.ts';
import { ManualClock } from '../../../support/manual-clock.ts';
import { scenarioOf } from '../../phases/faults/shop.ts';

const never = Number.POSITIVE_INFINITY;

it.each<[string, readonly number[], number, readonly string[], number]>([
  ['keeps writing', [1_000, 5_000, 6_100, 6_300], never, ['worker'], 6_400],
  ['writes only every few seconds', [1_000, 5_000, 9_000, 13_000], never, ['worker'], 13_000],
  ['is idle', [-1_000], never, [], 8_000],
  ['writes once after the limit', [-1_000, 7_000], never, [], 8_000],
  ['drops the connection within the limit', [-1_000, 1_000, 2_000], 3_000, [], 3_000],
  ['has had no write refused', [], never, [], 0],
])(
  'with a limit of 6 s, a worker with a read-only connection that %s',
  async (_, refusalsMs, closeMs, failed, tookMs) => {
    const clock = new ManualClock();
    const [healMs, healUnixMs] = [clock.monotonicMs(), clock.now()];
    const freshCalls = async () => {
      const sinceHealMs = clock.monotonicMs() - healMs;
      const refused = refusalsMs.filter((ms) => ms <= sinceHealMs || ms === refusalsMs[0]).map((ms) => healUnixMs + ms);
      const isStuck = refused.length > 0 && sinceHealMs < closeMs;
      const stuck = isStuck ? { connections: 1, twiceSinceMs: refused.at(-2) ?? 0 } : undefined;
      return [
        { caller: 'worker', server: 'db', connections: 1, readOnly: { connections: 1, open: 1, error: '', stuck } },
      ];
    };
    const reports = await clock.run(
      checkPools(scenarioOf('probes: { order: { exec: order, outage: 6s } }'), {
        clock,
        interrupted: new AbortController().signal,
        faults: { timeline: { records: [{ heal: { backOffEndMs: healMs } } as FaultRecord] } }, // no other field is read
        run: { relay: { freshCalls } },
      }),
    );
    expect(reports).toMatchObject(failed.map((subject) => ({ subject, outcome: 'failed', isCertain: true })));
    expect(clock.monotonicMs() - healMs).toBe(tookMs);
  },
);
