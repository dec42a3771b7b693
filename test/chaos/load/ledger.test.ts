import { expect, it } from 'vitest';
import { WriteLedger } from '../../../src/chaos/load/workloads/ledger.ts';
import type { Attempt, WorkloadPlan } from '../../../src/chaos/load/workloads/plan.ts';

it.each([
  ['an old value after the write', 'linearizable', 30, '1', true],
  ['no value after the write', 'linearizable', 30, null, true],
  ['the new value', 'linearizable', 30, '2', false],
  ['an old value during the write', 'linearizable', 15, '1', false],
  ['an old value of a store that may be stale', 'sequential', 30, '1', false],
])('knows whether a read of %s is stale', (_, consistency, call, answer, isStale) => {
  const guarantees = { consistency, allow: [] } as unknown as WorkloadPlan['guarantees'];
  const ledger = new WriteLedger({ workload: 'register', guarantees });
  const attempts = [
    { type: 'write', value: '1', call: 0, return: 5 },
    { type: 'write', value: '2', call: 10, return: 20 },
    { type: 'read', answer, call, return: 40 },
  ].map((one) => ({ key: 'k1', outcome: 'ok', answer: null, ...one }) as Attempt);
  for (const attempt of attempts) {
    ledger.begin(attempt);
    ledger.record(attempt);
  }
  expect(ledger.hasStaleRead).toBe(isStale);
});
