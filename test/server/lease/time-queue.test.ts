import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { TimeQueue } from '../../../src/server/lease/time-queue.ts';

/** Null deletes the lease. */
const change = fc.record({ id: fc.bigInt(0n, 30n), atMs: fc.option(fc.nat(50), { freq: 4 }) });

it('the queue of leases gives the earliest, whatever was set, moved, deleted and cleared', async () => {
  await fc.assert(
    fc.property(fc.array(change, { maxLength: 120 }), fc.nat(120), (changes, clearedAt) => {
      const queue = new TimeQueue();
      const model = new Map<bigint, number>();
      for (const [at, { id, atMs }] of changes.entries()) {
        if (at === clearedAt) {
          queue.clear();
          model.clear();
        }
        if (atMs === null) {
          queue.delete(id);
          model.delete(id);
        } else {
          queue.set(id, atMs);
          model.set(id, atMs);
        }
        expect(queue.size).toBe(model.size);
        expect(queue.has(id)).toBe(model.has(id));
        const first = queue.first();
        if (first === null) expect(model.size).toBe(0);
        else {
          expect(first.atMs).toBe(Math.min(...model.values()));
          expect(model.get(first.id)).toBe(first.atMs);
        }
      }
    }),
  );
});
