import { describe, expect, it } from 'vitest';
import { check, codesOf, complaintsOf, inTurn } from './judge.ts';

const start = { version: 1 };

describe('a key that was deleted unseen and created again', () => {
  const put = { type: 'put', key: 'x', value: '1', lease: 'l', revision: 2 };
  const swap = (createRevision: number) => ({
    ...{ type: 'txn', compare: [{ key: 'x', createRevision }], success: [{ type: 'put', key: 'x', value: '3' }] },
    ...{ call: 5010, return: 5011, succeeded: true },
  });

  it.each([true, false])('has a create revision that nobody knows after its lease may have ended: %s', (isNew) => {
    const lines = inTurn([
      { type: 'grant', lease: 'l', ttl: 1, revision: 1 },
      put,
      { type: 'put', key: 'x', value: '2', revision: 4, call: 5000, return: 5001 },
      isNew ? { ...swap(4), revision: 5 } : { ...swap(2), succeeded: false, revision: 4 },
    ]);
    expect(complaintsOf([start, ...lines])).toEqual([]);
  });

  it('keeps its create revision if there was no revision at which the lease could end', () => {
    const lines = inTurn([
      { type: 'grant', lease: 'l', ttl: 1, revision: 1 },
      put,
      { type: 'put', key: 'x', value: '2', revision: 3, call: 5000, return: 5001 },
      { ...swap(3), revision: 4 },
    ]);
    expect(codesOf(check([start, ...lines]))).toEqual(['wrong-answer']);
  });

  const lock = { type: 'lock', name: 'm', client: 'A', lease: 'a', key: 'm/a' };
  const other = { ...lock, client: 'B', lease: 'b', key: 'm/b' };
  const unlock = { type: 'unlock', name: 'm', client: 'A', key: 'm/a', createRevision: 2 };
  const beforeUnlock = [
    { type: 'grant', client: 'A', lease: 'a', ttl: 60, revision: 1 },
    { type: 'grant', client: 'B', lease: 'b', ttl: 60, revision: 1 },
    { ...lock, createRevision: 2, revision: 2 },
  ];

  it('is a new place in the queue for a lock, if the unlock before it had no answer', () => {
    const lines = inTurn([
      ...beforeUnlock,
      { ...other, createRevision: 3, revision: 5, call: 7, return: 20 },
      { ...unlock, outcome: 'unknown', call: 8, return: 10 },
      { ...lock, createRevision: 5, revision: 6, call: 11, return: 30 },
      { ...unlock, client: 'B', key: 'm/b', createRevision: 3, revision: 6, call: 21, return: 22 },
    ]);
    expect(complaintsOf([start, ...lines])).toEqual([]);
  });

  it('is still the old place if it has the same create revision', () => {
    const lines = inTurn([
      ...beforeUnlock,
      { ...other, createRevision: 3, revision: 3, call: 7, return: 20 },
      { type: 'get', key: 'm/a', value: '', modRevision: 2, revision: 3, call: 30, return: 31 },
    ]);
    expect(codesOf(check([start, ...lines]))).toContain('lock-shared');
  });
});
