import { describe, expect, it } from 'vitest';
import { check, codesOf, complaintsOf, inTurn } from './judge.ts';

const start = { version: 1 };

describe('a field that a program writes although it has nothing to say', () => {
  it.each(['', '0', '0000000000000000'])('is no lease, so that a lost write is found: %j', (lease) => {
    const lines = inTurn([
      { type: 'put', key: 'x', value: '1', lease },
      { type: 'get', key: 'x', value: null },
    ]);
    expect(codesOf(check([start, ...lines]))).toEqual(['not-linearizable', 'write-lost']);
  });

  it('is a previous value, because keys can be empty, but the failure tells what to write for none', () => {
    const lines = inTurn([{ type: 'put', key: 'x', value: '1', revision: 2 }]);
    const events = [{ type: 'put', key: 'x', value: '1', modRevision: 2, prevValue: '' }];
    const watch = [
      { type: 'watch', watch: 'w', client: 9, at: 0, key: 'x', startRevision: 1, prevKv: true },
      { type: 'events', watch: 'w', at: 9, events },
    ];
    expect(complaintsOf([start, ...lines, ...watch])).toMatchObject([
      {
        verdict: { code: 'watch-wrong-previous', text: expect.stringContaining('leave out prevValue, or write null') },
      },
    ]);
  });

  it('is no range end, so that the request is about one key', () => {
    const lines = inTurn([
      { type: 'put', key: 'x', value: '1', revision: 2 },
      { type: 'put', key: 'y', value: '1', revision: 3 },
      { type: 'get', key: 'x', rangeEnd: '', value: '1', modRevision: 2, revision: 3 },
      { type: 'delete', key: 'x', rangeEnd: '', deleted: 1, revision: 4 },
    ]);
    const watch = [
      { type: 'watch', watch: 'w', client: 9, at: 0, key: 'x', rangeEnd: '', startRevision: 1 },
      { type: 'events', watch: 'w', at: 9, events: [{ type: 'put', key: 'x', value: '1', modRevision: 2 }] },
    ];
    expect(complaintsOf([start, ...lines, ...watch])).toEqual([]);
  });
});
