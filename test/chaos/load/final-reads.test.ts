/** How many keys the final reads ask for at once, and which reads come last. */
import { setImmediate } from 'node:timers/promises';
import { describe, expect, it } from 'vitest';
import { KeyReader, type Lane } from '../../../src/chaos/load/workloads/key-reader.ts';
import { furtherLanes, placeClients } from '../../../src/chaos/load/workloads/placement.ts';
import type { Attempt, StoreNode, WorkloadPlan } from '../../../src/chaos/load/workloads/plan.ts';

const keys = ['k1', 'k2', 'k3', 'k4', 'k5', 'k6'];

/** Reads two rounds at n1 and n2, with three lanes. `open` counts the open reads of the node. Each takes 10 ms. */
async function read(outcomeOf: (node: string, open: number) => Attempt['outcome']) {
  const openAt = new Map<string, number>();
  const asked: { node: string; key: string; open: number; outcome: Attempt['outcome'] }[] = [];
  const closed: number[] = [];
  const laneOf = (number: number): Lane =>
    ['n1', 'n2'].map((node) => {
      let isBusy = false;
      return {
        async ask({ key }) {
          expect(isBusy, 'a client has two open operations').toBe(false);
          isBusy = true;
          const open = (openAt.get(node) ?? 0) + 1;
          openAt.set(node, open);
          const attempt = { node, key, open, outcome: outcomeOf(node, open) };
          asked.push(attempt);
          await setImmediate();
          openAt.set(node, (openAt.get(node) ?? 0) - 1);
          isBusy = false;
          return attempt as unknown as Attempt;
        },
        close: async () => void closed.push(number),
      };
    });
  const reader = new KeyReader([laneOf(0), laneOf(1), laneOf(2)], () => 10 * asked.length);
  const yielded: [key: string, isComplete: boolean][] = [];
  for (const _ of [1, 2]) for await (const { key, isComplete } of reader.read(keys)) yielded.push([key, isComplete]);
  const at = (wanted: string) => asked.filter(({ node }) => node === wanted);
  return { at, yielded, closed, lostMs: reader.lostMs };
}

const allComplete = [...keys, ...keys].map((key) => [key, true]);

it('reads the first key of each round alone, and then one in each lane, although a follower refuses', async () => {
  const { at, yielded, lostMs } = await read((node) => (node === 'n1' ? 'ok' : 'failed'));
  expect(at('n1').map(({ open }) => open)).toEqual([1, 1, 2, 3, 1, 2, 1, 1, 2, 3, 1, 2]);
  expect([yielded, lostMs]).toEqual([allComplete, 0]);
});

it.each(['unknown', 'failed'] as const)('reads again, one key at a time, after a concurrent %s read', async (bad) => {
  const { at, yielded, closed, lostMs } = await read((node, open) => (node === 'n2' && open > 1 ? bad : 'ok'));
  const later = at('n2').slice(4);
  expect(later.map(({ key, outcome }) => [key, outcome])).toEqual(
    [...keys.slice(1), ...keys].map((key) => [key, 'ok']),
  );
  expect([yielded, closed, lostMs]).toEqual([allComplete, [1, 1, 2, 2], 60]);
});

it('asks a silent node once in each round, and the others for one key at a time', async () => {
  const { at, yielded } = await read((node) => (node === 'n2' ? 'unknown' : 'ok'));
  expect([at('n2').length, at('n1').map(({ open }) => open)]).toEqual([2, Array(12).fill(1)]);
  expect(yielded.filter(([, isComplete]) => isComplete)).toEqual([]);
});

describe('the further lanes at two nodes', () => {
  it.each<[Partial<WorkloadPlan>, number[][]]>([
    [{ clients: null }, [[2, 3]]],
    [{ clients: 1 }, []],
    [{ clients: 2 }, []],
    [{ clients: 3 }, []],
    [
      { clients: 50 },
      [
        [2, 3],
        [4, 5],
        [6, 7],
      ],
    ],
    [{ clients: 8, from: 'both' }, [[4, 5]]],
    [{ clients: 8, guarantees: { consistency: 'sequential', allow: [] } }, []],
  ])('with %j have the clients %j', (settings, expected) => {
    const guarantees = { consistency: 'linearizable', allow: [] };
    const plan = { guarantees, operations: ['read', 'write'], from: 'outside', ...settings } as WorkloadPlan;
    const nodes = [{ name: 'n1' }, { name: 'n2' }] as StoreNode[];
    expect(furtherLanes(plan, nodes, new Map(placeClients(plan, nodes).entries()))).toEqual(expected);
  });
});
