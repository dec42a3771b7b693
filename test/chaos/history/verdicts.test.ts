/** Histories at the border between the verdicts: what shows nothing must not pass, and what etcd may do must not fail. */
import { expect, it } from 'vitest';
import { check, inTurn } from './judge.ts';
import type { Line } from './model.ts';

const put = (value: string, revision?: number): Line => ({ type: 'put', key: 'x', value, revision });
const get = (value: string | null, revision?: number): Line => ({ type: 'get', key: 'x', value, revision });
const unknown = (line: Line): Line => ({ ...line, outcome: 'unknown' });
const at = (call: number, line: Line): Line => ({ ...line, call, return: call + 1 });
const watch: Line = { type: 'watch', watch: 'w', client: 3, at: 0, key: 'x', startRevision: 2 };
const event = (value: string, modRevision: number): Line => ({ type: 'put', key: 'x', value, modRevision });
const told = (...events: readonly Line[]): Line => ({ type: 'events', watch: 'w', at: 50, events });
const canceled: Line = { type: 'canceled', watch: 'w', at: 40 };
const hash = (member: string, compactRevision: number): Line => ({
  type: 'hash',
  member,
  at: 5,
  hash: compactRevision,
  revision: 9,
  compactRevision,
});
const both: Line = {
  type: 'txn',
  success: [put('1'), { ...put('1'), key: 'xy' }].map(({ revision, ...part }) => part),
  succeeded: true,
  revision: 2,
};
const grant: Line = { type: 'grant', lease: 'l', ttl: 60, revision: 1 };
const revoke: Line = { type: 'revoke', lease: 'l', revision: 1 };

/** Returns the code of each failure, and the name of each check that is undecided. */
function complaintsAbout(lines: readonly Line[]): string[] {
  return check(lines[0]?.['version'] ? lines : [{ version: 1 }, ...lines]).flatMap(({ check, verdict }) => {
    if (verdict.type === 'passed') return [];
    return verdict.type === 'failed' ? verdict.code : check;
  });
}

it.each<[string, readonly Line[], readonly string[]]>([
  ['no operation has an answer', inTurn([put('1'), get(null)].map(unknown)), ['history', 'write gap']],
  ['every operation has failed', inTurn([{ ...put('1'), outcome: 'failed' }]), ['history', 'write gap']],
  ['no write is acknowledged', inTurn([unknown(put('1')), get(null, 1)]), ['write gap']],
  ['no checker looks at the operations', inTurn([{ type: 'unlock', name: 'm', createRevision: 2 }]), ['history']],
  ['one member has another compact revision', [hash('a', 5), hash('b', 5), hash('c', 4)], ['hashes']],
  ['members agree only in pairs', [hash('a', 5), hash('b', 5), hash('c', 4), hash('d', 4)], ['hashes']],
  ['a member agrees only with itself', [hash('a', 5), hash('a', 5)], ['history']],
  ['a watch is told nothing', [watch, ...inTurn([put('1', 2)])], ['watches']],
  ['every watch is cancelled at once', [watch, canceled, ...inTurn([put('1', 2)])], ['watches']],
  [
    'the only watch goes silent',
    [watch, told(event('1', 2)), ...inTurn([put('1', 2), at(60, put('2', 3)), at(5000, get('2', 3))])],
    ['watches'],
  ],
])('a history is undecided if %s', (_, lines, checks) => {
  expect(complaintsAbout(lines)).toEqual(checks);
});

it.each<[string, readonly Line[], string]>([
  [
    'a watch gets a value that nobody wrote, and no operation has an answer',
    [...inTurn([unknown(put('1'))]), watch, told(event('never written', 2))],
    'unwritten-value',
  ],
  [
    'a read misses an event that had arrived before',
    [...inTurn([put('1', 2), unknown(put('2')), at(5000, get('1', 2))]), watch, told(event('1', 2), event('2', 3))],
    'stale-answer',
  ],
  [
    'an event arrives before its write is sent',
    [...inTurn([at(60, put('1', 2))]), watch, told(event('1', 2))],
    'stale-answer',
  ],
  [
    'the same write has no answer',
    [...inTurn([at(60, unknown(put('1')))]), watch, told(event('1', 2))],
    'unwritten-value',
  ],
  [
    'half of a transaction is missing in the middle of a message',
    [...inTurn([both, put('2', 3)]), { ...watch, prefix: true }, told(event('1', 2), event('2', 3))],
    'watch-skipped-start',
  ],
  [
    'only the previous value in an event shows that the watch has missed another',
    [
      ...inTurn([unknown(put('1')), put('2', 3)]),
      { ...watch, prevKv: true },
      told({ ...event('2', 3), prevValue: '1' }),
    ],
    'watch-wrong-previous',
  ],
  [
    'a transaction without an answer writes although its condition is false',
    inTurn([
      put('0', 2),
      unknown({ ...both, compare: [{ key: 'x', value: 'other' }] }),
      { ...get('1', 3), modRevision: 3 },
    ]),
    'wrong-answer',
  ],
  [
    'a watch misses the end of a lease, which only a read shows',
    [
      ...inTurn([{ ...grant, ttl: 1 }, { ...put('1', 2), lease: 'l' }, at(2000, get(null, 3))]),
      watch,
      told(event('1', 2)),
      { type: 'waited', watch: 'w', at: 9000, revision: 3 },
    ],
    'watch-missing-event',
  ],
  [
    'a wrong event follows a cancellation',
    [...inTurn([put('1', 2)]), watch, canceled, told(event('2', 2))],
    'watch-wrong-event',
  ],
  [
    'a compaction cancels a watch that it does not concern',
    [watch, { ...canceled, compactRevision: 2 }],
    'watch-wrong-cancel',
  ],
  [
    'a read returns one key in place of another',
    inTurn([
      both,
      { type: 'get', key: 'x', prefix: true, kvs: [1, 2].map(() => ({ key: 'x', value: '1' })), revision: 2 },
    ]),
    'wrong-answer',
  ],
  [
    'a key from before the history appears after a read that lacked it',
    [
      { version: 1, start: 'unknown' },
      ...inTurn([{ type: 'get', key: 'x', prefix: true, kvs: [], revision: 7 }, get('1', 7)]),
    ],
    'unwritten-value',
  ],
  [
    'a key is newer than the answer that has it',
    [{ version: 1, start: 'unknown' }, ...inTurn([{ ...get('1', 7), modRevision: 8 }, unknown(put('1'))])],
    'wrong-answer',
  ],
  [
    'a transaction with a serializable read writes in the past',
    inTurn([
      put('2', 3),
      {
        ...both,
        success: [
          { type: 'get', key: 'x', value: null, serializable: true },
          { type: 'put', key: 'x', value: '1' },
        ],
      },
    ]),
    'stale-answer',
  ],
  [
    'a serializable read without a revision returns a value too early',
    inTurn([{ ...get('1'), serializable: true }, put('1')]),
    'unwritten-value',
  ],
  [
    'a key is old in the end, in a range that was once deleted',
    inTurn([{ type: 'delete', key: 'x', prefix: true, deleted: 0 }, put('1'), put('2'), get('1')]),
    'write-lost',
  ],
  [
    'a put succeeds with a lease that was revoked',
    inTurn([grant, revoke, { ...put('1', 2), lease: 'l' }]),
    'lease-ended-late',
  ],
])('a history fails if %s', (_, lines, code) => {
  expect(complaintsAbout(lines)).toContain(code);
});

it.each<[string, readonly Line[]]>([
  ['it has nothing but hashes that agree', [hash('a', 5), hash('b', 5), hash('b', 4), hash('c', 4)]],
  ['a serializable read without a revision is old', inTurn([put('1'), put('2'), { ...get('1'), serializable: true }])],
  [
    'a serializable read misses an event that had arrived before',
    [...inTurn([put('1', 2), at(60, { ...get(null, 1), serializable: true })]), watch, told(event('1', 2))],
  ],
  [
    'a watch gets the event of the revision at which it was created',
    [...inTurn([put('1', 2)]), { ...watch, startRevision: 0, revision: 2 }, told(event('1', 2))],
  ],
  [
    'it ends before the last event has arrived',
    [watch, told(event('1', 2)), ...inTurn([put('1', 2), at(60, put('2', 3)), at(70, get('2', 3))])],
  ],
  [
    'a put uses a revoked lease that may have been granted again',
    inTurn([grant, revoke, unknown(grant), { ...put('1', 2), lease: 'l' }]),
  ],
  ['a put uses a revoked lease that was granted again', inTurn([grant, revoke, grant, { ...put('1', 2), lease: 'l' }])],
])('a history passes if %s', (_, lines) => {
  expect(complaintsAbout(lines)).toEqual([]);
});

it.each<[Line, boolean]>([
  [{ version: 1 }, true],
  [{ version: 1, start: 'empty' }, false],
])('suggests "start":"unknown" for an unwritten value after the header %j: %s', (header, isSuggested) => {
  const results = check([header, ...inTurn([put('1', 2), get('never written', 2)]), watch, told(event('other', 2))]);
  expect(JSON.stringify(results)).toContain('nobody wrote');
  expect(JSON.stringify(results).includes('if the key existed before')).toBe(isSuggested);
});
