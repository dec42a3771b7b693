import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { finish } from '../../../src/base/async/work.ts';
import { LeaseKeys } from '../../../src/server/lease/lease-keys.ts';

/** Makes keys with common prefixes, keys that are kept outside the pages, and keys with all kinds of bytes. */
const key = fc.oneof(
  fc.uint8Array({ minLength: 1, maxLength: 3 }),
  fc.integer({ min: 0, max: 300 }).map((i) => Buffer.from(`key/${i}`)),
  fc.integer({ min: 0, max: 20 }).map((i) => Buffer.alloc(290 + i, 'long')),
);
const lease = fc.integer({ min: 0, max: 3 });
const change = fc.oneof(
  { weight: 20, arbitrary: fc.record({ key, lease: fc.option(lease) }) },
  { weight: 1, arbitrary: fc.record({ ended: lease }) },
);

function read(keys: LeaseKeys, lease: number): string[] {
  const found: string[] = [];
  finish(keys.read(lease, (one) => found.push(Buffer.from(one).toString('hex'))));
  return found;
}

/** Returns what `next` finds one after the other: the first key that is not before the given one. */
function walk(next: (from: Uint8Array) => Uint8Array | null): string[] {
  const found: string[] = [];
  for (let from = Buffer.alloc(0); ; from = Buffer.concat([Buffer.from(found.at(-1) ?? '', 'hex'), Buffer.of(0)])) {
    const key = next(from);
    if (key === null) return found;
    found.push(Buffer.from(key).toString('hex'));
  }
}

describe('the keys of leases', () => {
  it('are those that a map would hold, in the order of their bytes', async () => {
    await fc.assert(
      fc.property(fc.array(change, { maxLength: 600 }), (changes) => {
        const keys = new LeaseKeys();
        const numbers = Array.from({ length: 4 }, () => keys.open());
        const model = new Map<string, number>();
        for (const made of changes) {
          if ('ended' in made) {
            keys.close(numbers[made.ended] ?? -1);
            numbers[made.ended] = keys.open();
            for (const [name, number] of model) if (number === made.ended) model.delete(name);
            continue;
          }
          const bytes = Buffer.from(made.key);
          keys.set(bytes, made.lease === null ? null : (numbers[made.lease] ?? -1));
          // The caller may reuse the memory of the key.
          bytes.fill(0);
          const name = Buffer.from(made.key).toString('hex');
          if (made.lease === null) model.delete(name);
          else model.set(name, made.lease);
        }
        expect(keys.size).toBe(model.size);
        for (const [at, number] of numbers.entries()) {
          const expected = [...model].filter(([, of]) => of === at).map(([name]) => name);
          const visited: string[] = [];
          finish(keys.visit(number, (visit) => visited.push(Buffer.from(visit).toString('hex'))));
          expect(visited).toEqual(expected.sort());
          expect(read(keys, number).sort()).toEqual(visited);
          expect(walk((from) => keys.next(number, from))).toEqual(visited);
        }
        expect(walk((from) => keys.nextOfAny(from))).toEqual([...model.keys()].sort());
      }),
    );
  });

  it('are read as they are when that begins, whatever becomes of them meanwhile', async () => {
    const named = fc.integer({ min: 100, max: 399 });
    const changed = fc.record({ key: named, lease: fc.option(fc.integer({ min: 0, max: 1 })) });
    await fc.assert(
      fc.property(fc.array(changed, { maxLength: 100 }), (changes) => {
        const keys = new LeaseKeys();
        const numbers = [keys.open(), keys.open()];
        for (let i = 100; i < 400; i += 2) keys.set(Buffer.from(`${i}`), 0);
        const before = read(keys, 0).sort();
        const found: string[] = [];
        const reading = keys.read(0, (one) => found.push(Buffer.from(one).toString('hex')));
        for (let step = reading.next(), at = 0; step.done !== true; step = reading.next(), at += 25) {
          for (const { key: name, lease } of changes.slice(at, at + 25)) {
            keys.set(Buffer.from(`${name}`), lease === null ? null : (numbers[lease] ?? null));
          }
        }
        expect(found.sort()).toEqual(before);
      }),
    );
  });

  it('may leave their lease while they are visited', () => {
    const keys = new LeaseKeys();
    const leases = [keys.open(), keys.open()] as const;
    for (let i = 0; i < 1000; i++) keys.set(Buffer.from(`${10_000 + i}`), leases[i % 2] as number);
    let visited = 0;
    const leave = (one: Uint8Array): void => {
      visited++;
      keys.set(one, null);
    };
    finish(keys.visit(leases[0], leave));
    expect([visited, keys.size, read(keys, leases[0]).length]).toEqual([500, 500, 0]);
  });
});
