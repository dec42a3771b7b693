import { expect, it } from 'vitest';
import { Pace } from '../../../src/chaos/load/etcd/pace.ts';

function take(pace: Pace<string>, nowMs: number): string[] {
  const taken: string[] = [];
  for (let kind = pace.take(nowMs); kind !== null; kind = pace.take(nowMs)) taken.push(kind);
  return taken;
}

it('spreads operations evenly over each second', () => {
  const pace = new Pace([
    { kind: 'put', perSecond: 4 },
    { kind: 'get', perSecond: 2 },
    { kind: 'delete', perSecond: 0 },
  ]);
  expect(pace.nextMs).toBe(250);
  expect(take(pace, 249)).toEqual([]);
  expect(take(pace, 600)).toEqual(['put', 'put', 'get']);
  expect(take(pace, 1000)).toEqual(['put', 'put', 'get']);
});

it('makes up for a time in which nobody asked, without drifting', () => {
  const pace = new Pace([{ kind: 'put', perSecond: 7 }]);
  expect(take(pace, 3_600_000)).toHaveLength(7 * 3600);
  expect(pace.nextMs).toBeCloseTo(3_600_000 + 1000 / 7);
});

it('never has anything due without rates', () => {
  expect(new Pace([{ kind: 'put', perSecond: 0 }]).nextMs).toBe(Number.POSITIVE_INFINITY);
});
