import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { minimalPart } from '../../../src/chaos/history/minimal.ts';
import { anyState, anything, never, type OperationOnKey, searchOrder } from '../../../src/chaos/history/search.ts';
import { ExactSituations, HashedSituations, type Visited } from '../../../src/chaos/history/visited.ts';
import { sweep } from '../../support/sweep.ts';

const value = fc.integer({ min: 0, max: 2 });

const operation = fc.record({
  from: fc.integer({ min: 0, max: 30 }),
  length: fc.integer({ min: 0, max: 12 }),
  expects: fc.oneof(value, fc.constant(anything)),
  isOther: fc.boolean(),
  writes: fc.oneof(value, fc.constant(anything)),
  isCertain: fc.boolean(),
});

/** Up to seven operations on one key, at random times, with random answers. */
const histories = fc.array(operation, { maxLength: 7 }).map((all): OperationOnKey[] =>
  all
    .filter(({ writes, expects, isCertain }) => writes !== anything || (isCertain && expects !== anything))
    .map(({ from, length, isCertain, ...rest }, place) => {
      // No two moments are equal.
      const returnAt = isCertain ? (from + length) * 20 + place + 10 : never;
      return {
        ...rest,
        isOther: rest.isOther && rest.expects !== anything,
        operation: place,
        callAt: from * 20 + place,
        returnAt,
      };
    })
    .sort((a, b) => a.callAt - b.callAt),
);

/** Tries every order, and every choice of the writes that may not have happened. */
function hasOrder(left: readonly OperationOnKey[], state: number): boolean {
  if (left.every(({ returnAt }) => returnAt === never)) return true;
  const firstReturn = Math.min(...left.map(({ returnAt }) => returnAt));
  return left.some((one) => {
    const fits = one.expects === anything || (one.expects === state) !== one.isOther;
    if (one.callAt > firstReturn || !fits) return false;
    return hasOrder(
      left.filter((other) => other !== one),
      one.writes === anything ? state : one.writes,
    );
  });
}

describe('the search for an order', () => {
  it.each<[string, () => Visited]>([
    ['hashes', () => new HashedSituations()],
    ['everything', () => new ExactSituations()],
  ])('finds one exactly when there is one, while it remembers %s', async (_, remember) => {
    await fc.assert(
      fc.property(histories, (operations) => {
        const result = searchOrder(operations, 0, remember(), 1e6);
        expect(result.type).toBe(hasOrder(operations, 0) ? 'found' : 'impossible');
      }),
      { numRuns: sweep(2000) },
    );
  });

  it('does so when nobody knows the first value, but may miss what only a different value excludes', async () => {
    await fc.assert(
      fc.property(histories, (operations) => {
        const result = searchOrder(operations, anyState, new HashedSituations(), 1e6);
        const isPossible = [0, 1, 2, 3].some((first) => hasOrder(operations, first));
        if (isPossible || !operations.some(({ isOther }) => isOther))
          expect(result.type).toBe(isPossible ? 'found' : 'impossible');
      }),
      { numRuns: sweep(2000) },
    );
  });

  it('names an operation whose return no order gets past', async () => {
    await fc.assert(
      fc.property(histories, (operations) => {
        const result = searchOrder(operations, 0, new HashedSituations(), 1e6);
        if (result.type !== 'impossible') return;
        const { returnAt } = result.blocked;
        const until = operations.filter(({ callAt }) => callAt < returnAt);
        const isStuck = until.map((one) => (one.returnAt <= returnAt ? one : { ...one, returnAt: never }));
        expect(
          hasOrder(
            isStuck.filter((one) => one.returnAt !== never || one.writes !== anything),
            0,
          ),
        ).toBe(false);
      }),
      { numRuns: sweep(1000) },
    );
  });

  it('gives up after its number of steps', () => {
    const write = { operation: 0, callAt: 0, returnAt: 9, expects: anything, isOther: false, writes: 1 };
    expect(searchOrder([write], 0, new HashedSituations(), 1).type).toBe('exhausted');
    expect(searchOrder([write], 0, new HashedSituations(), 2).type).toBe('found');
  });
});

it('a minimal part has the property, and loses it without any of its items', async () => {
  const needed = fc.uniqueArray(fc.integer({ min: 0, max: 99 }), { maxLength: 5 });
  const all = Array.from({ length: 100 }, (_, item) => item);
  await fc.assert(
    fc.property(needed, (wanted) => {
      const part = minimalPart(all, (some) => wanted.every((item) => some.includes(item)));
      expect([...part].sort()).toEqual([...wanted].sort());
    }),
  );
});
