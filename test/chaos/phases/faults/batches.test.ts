import { expect, it } from 'vitest';
import { batchOf, type FaultEntry, isLong } from '../../../../src/chaos/phases/faults/batches.ts';
import { expectedMs } from '../../../../src/chaos/phases/faults/trial.ts';
import { ledgerOf } from './shop.ts';

const plan = { holdMs: 6_000, sharesClusters: true };

async function newQueue() {
  const ledger = await ledgerOf(1);
  const running = new Set<readonly FaultEntry[]>();
  return {
    take(leftMs: number) {
      const entries = ledger.entries as readonly FaultEntry[];
      const offered = entries.filter(({ state, kind }) => state === 'waiting' && kind === 'single');
      const batch = batchOf({ entries, offered, running: [...running] }, leftMs, plan);
      for (const entry of batch) ledger.start(entry);
      if (batch.length > 0) running.add(batch);
      return batch;
    },
    finish(batch: readonly FaultEntry[]) {
      running.delete(batch);
      for (const entry of batch) ledger.settle(entry, { outcome: 'passed', detail: '' });
    },
  };
}

it('starts long trials beside short ones, but not before them with one job', async () => {
  const queue = await newQueue();
  for (let count = 0; count < 10; count++) {
    const batch = queue.take(600_000);
    expect(batch.some((entry) => isLong(entry, plan))).toBe(false);
    queue.finish(batch);
  }
  const lengths = Array.from({ length: 6 }, () => queue.take(600_000).some((entry) => isLong(entry, plan)));
  expect(lengths).toEqual([false, false, true, false, false, true]);
});

it('starts a trial that cannot finish in time only when nothing else runs', async () => {
  const queue = await newQueue();
  const first = queue.take(9_000);
  for (let batch = queue.take(9_000); batch.length > 0; batch = queue.take(9_000)) {
    expect(expectedMs(batch.flatMap(({ trial }) => trial))).toBeLessThanOrEqual(9_000);
    queue.finish(batch);
  }
  queue.finish(first);
  expect([0, 1, 1].map((leftMs) => queue.take(leftMs).length)).toEqual([0, 1, 0]);
});
