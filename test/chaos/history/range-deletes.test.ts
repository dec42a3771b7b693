import { expect, it } from 'vitest';
import { complaintsOf, inTurn } from './judge.ts';
import type { Line } from './model.ts';

it('deletes of many ranges are checked in time, although every fifth has no answer', () => {
  const operations: Line[] = [];
  let revision = 1;
  for (let job = 0; job < 8000; job++) {
    const key = `jobs/${job}/`;
    for (const part of ['a', 'b']) operations.push({ type: 'put', key: key + part, value: '1', revision: ++revision });
    const deleted = job % 5 === 4 ? { outcome: 'unknown' } : { deleted: 2, revision: revision + 1 };
    operations.push({ type: 'delete', key, prefix: true, ...deleted });
    revision++;
  }
  expect(complaintsOf([{ version: 1 }, ...inTurn(operations)])).toEqual([]);
});

it('a delete of a range without an answer explains events of a watch that belong together', () => {
  const lines = inTurn([
    { type: 'put', key: 'a/1', value: '1', revision: 2 },
    { type: 'put', key: 'a/2', value: '1', revision: 3 },
    { type: 'delete', key: 'a/', prefix: true, outcome: 'unknown' },
  ]);
  const events = ['a/1', 'a/2'].map((key) => ({ type: 'delete', key, modRevision: 4 }));
  const watch = [
    { type: 'watch', watch: 'w', client: 9, at: 0, key: 'a/', prefix: true, startRevision: 4 },
    { type: 'events', watch: 'w', at: 9, events },
  ];
  expect(complaintsOf([{ version: 1 }, ...lines, ...watch])).toEqual([]);
});
