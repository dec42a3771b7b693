import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { type ApiRange, KeyRanges } from '../../../src/server/auth/key-ranges.ts';

const openEnd = Buffer.of(0);
const oneKey = Buffer.alloc(0);

/** All keys of one to three bytes below 3. Ranges begin and end at the shorter ones, so a gap between two always has one of these keys. */
const keys: Buffer[] = [];
for (const a of [0, 1, 2]) {
  keys.push(Buffer.of(a));
  for (const b of [0, 1, 2]) {
    keys.push(Buffer.of(a, b));
    for (const c of [0, 1, 2]) keys.push(Buffer.of(a, b, c));
  }
}
keys.sort(Buffer.compare);

const bound = fc.constantFrom(...keys.filter((key) => key.length < 3));
const range: fc.Arbitrary<ApiRange> = fc.record({
  key: bound,
  rangeEnd: fc.oneof(fc.constant(oneKey), fc.constant(openEnd), bound),
});

function keysOf({ key, rangeEnd }: ApiRange): readonly Buffer[] {
  if (rangeEnd.length === 0) return keys.filter((one) => one.equals(key));
  const isOpen = openEnd.equals(rangeEnd);
  return keys.filter((one) => Buffer.compare(one, key) >= 0 && (isOpen || Buffer.compare(one, rangeEnd) < 0));
}

describe('the ranges that several roles grant', () => {
  it('cover a request if they have each of its keys', async () => {
    await fc.assert(
      fc.property(fc.array(range, { maxLength: 6 }), range, (granted, { key, rangeEnd }) => {
        const ranges = new KeyRanges(granted);
        const mine = new Set(granted.flatMap(keysOf));
        const asked = keysOf({ key, rangeEnd });
        if (asked.length > 0) expect(ranges.cover(key, rangeEnd)).toBe(asked.every((one) => mine.has(one)));
        else expect(ranges.cover(key, rangeEnd)).toBe(mine.has(key as Buffer));
      }),
      { numRuns: 2_000 },
    );
  });

  it('cover a set of keys if they have all of them, with few questions', async () => {
    const set = fc.subarray(keys);
    await fc.assert(
      fc.property(fc.array(range, { maxLength: 6 }), set, (granted, asked) => {
        const mine = new Set(granted.flatMap(keysOf));
        let questions = 0;
        const next = (from: Uint8Array) => {
          questions++;
          return asked.find((one) => Buffer.compare(one, from) >= 0) ?? null;
        };
        expect(new KeyRanges(granted).coverAll(next)).toBe(asked.every((one) => mine.has(one)));
        expect(questions).toBeLessThanOrEqual(granted.length + 1);
      }),
    );
  });
});
