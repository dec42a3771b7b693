import { expect, it } from 'vitest';
import type { FaultRecord } from '../../../../src/chaos/runner/faults/timeline.ts';
import type { ProbeReport } from '../../../../src/chaos/runner/probes/polled-probe.ts';
import { stuckPoolOf, withStuckPool } from '../../../../src/chaos/runner/probes/stuck-pool.ts';

const stuck = { connections: 3, open: 1, error: 'READONLY', stuck: { connections: 1, twiceSinceMs: 0 } };

it.each([
  ['a request fails after the limit', [4_000, 9_500], stuck, [3_000], 'failed'],
  ['an outage begins within the limit, and ends after it', [8_950], stuck, [3_000], 'failed'],
  ['requests fail only within the limit', [4_000, 8_500], stuck, [3_000], 'passed'],
  ['the read-only connections have closed', [9_500], { ...stuck, open: 0, stuck: undefined }, [3_000], 'passed'],
  ['the open connection has only read', [9_500], { ...stuck, stuck: undefined }, [3_000], 'passed'],
  ['a later fault explains the failure', [9_500], stuck, [3_000, 9_000], 'passed'],
])('with a limit of 6 s, if %s', (_, failuresMs, readOnly, healsMs, outcome) => {
  // No other field is read.
  const records = healsMs.map((backOffEndMs) => ({ heal: { backOffEndMs } }) as FaultRecord);
  const bad = failuresMs.map((fromMs) => ({ fromMs, toMs: fromMs + 100 }));
  const report = { result: { bad }, verdict: { outcome: 'passed', detail: '' } } as unknown as ProbeReport;

  const pool = stuckPoolOf(records, [{ caller: 'web', server: 'db', connections: 5, readOnly }]);
  expect(withStuckPool(report, 6_000, pool).verdict.outcome).toBe(outcome);
});
