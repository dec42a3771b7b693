import { expect, it } from 'vitest';
import type { LoadPlan } from '../../../src/chaos/load/etcd/api.ts';
import { Choice, type OperationKind } from '../../../src/chaos/load/etcd/choice.ts';

const plan: LoadPlan = {
  puts: 1,
  gets: 1,
  deletes: 1,
  swaps: 1,
  txns: 1,
  leases: 1,
  locks: 1,
  compactions: 1,
  watchers: 0,
  clients: 3,
  keys: 25,
  valueBytes: 8,
  timeoutMs: 1000,
};
const kinds: readonly OperationKind[] = ['put', 'get', 'delete', 'swap', 'txn', 'lease', 'lock', 'compaction'];

function choose(seed: number): unknown[] {
  const choice = new Choice(plan, seed);
  return Array.from({ length: 800 }, (_, at) => [choice.next(kinds[at % kinds.length] ?? 'put'), choice.client()]);
}

it('chooses the same for the same seed, and something else for another', () => {
  expect(choose(7)).toEqual(choose(7));
  expect(choose(7)).not.toEqual(choose(8));
});

it('never writes a value twice', () => {
  const written = [...JSON.stringify(choose(1)).matchAll(/"(?:value|values)":(\[.*?\]|".*?")/g)].flatMap(
    ([, found = '']) => found.match(/\d+/g) ?? [],
  );
  expect(written.length).toBeGreaterThan(700);
  expect(new Set(written).size).toBe(written.length);
});

it('writes each key at most once in a transaction, as etcd demands', () => {
  const choice = new Choice(plan, 3);
  for (let i = 0; i < 200; i++) {
    const operation = choice.next('txn');
    if (operation.type !== 'txn') throw new Error(`got ${operation.type}`);
    for (const parts of [operation.success, operation.failure]) {
      const keys = parts.filter(({ type }) => type !== 'get').map(({ key }) => key);
      expect(new Set(keys).size).toBe(keys.length);
    }
  }
});
