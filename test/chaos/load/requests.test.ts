import { expect, it } from 'vitest';
import { Requests } from '../../../src/chaos/load/workloads/requests.ts';
import { scenarioOf } from '../phases/faults/shop.ts';

function keysOfSteps(steps: readonly (readonly [count: number, overwrite?: boolean])[]): readonly string[][] {
  const { load } = scenarioOf('load: { workload: register, client: x }');
  const requests = new Requests(load.type === 'workload' ? load.plan : expect.unreachable(), 1);
  return steps.map(([count, overwrite]) => {
    const next = requests.loneWrites(overwrite);
    return [...new Set(Array.from({ length: count }, () => next().key))];
  });
}

it('50 writes with overwrite go to 10 of the 20 keys of the step before, and the next step has new keys', () => {
  const [first = [], overwritten, next = []] = keysOfSteps([[30], [50, true], [30]]);
  expect([first.length, overwritten]).toEqual([20, first.slice(0, 10)]);
  expect(next.filter((key) => first.includes(key))).toEqual([]);
});

it('writes with overwrite go only to keys that were written, also after a step that sent nothing', () => {
  const [first = [], , overwritten] = keysOfSteps([[3], [0], [9, true]]);
  expect(overwritten).toEqual(first.slice(0, 2));
});
