import { describe, expect, it } from 'vitest';
import { formatProblem } from '../../../src/base/files/problem.ts';
import { compareKeys, KeyOrder } from '../../../src/chaos/history/etcd/key-range.ts';
import { type HistoryLimits, HistoryParser } from '../../../src/chaos/history/etcd/parse.ts';
import { Texts } from '../../../src/chaos/history/texts.ts';

/** Returns the errors in a history that has these lines after its header. */
function problemsOf(lines: readonly string[], first = '{"version":1}', limits?: HistoryLimits): readonly string[] {
  const parser = new HistoryParser('h', limits);
  for (const line of [first, ...lines]) if (!parser.push(line)) break;
  const history = parser.finish();
  return history.ok ? [] : history.error.map(formatProblem);
}

const done = '"client":1,"call":1,"return":2,"outcome":"ok"';

describe('a history', () => {
  it.each<[string, string]>([
    ['', 'h: contains no operations'],
    ['[]', 'h:2: expected a JSON object'],
    [
      '{"type":"putt"}',
      'h:2: type: unknown type "putt" (expected one of put, get, delete, txn, grant, keepAlive, revoke, lock, unlock, watch, events, progress, waited, canceled, compact, hash, leader, restore)',
    ],
    [
      `{"type":"put",${done},"key":"x","value":"1","modrevision":3}`,
      'h:2: modrevision: unknown field (other valid fields: note, revision, lease)',
    ],
    [`{"type":"put",${done},"key":"x"}`, 'h:2: value: is missing (expected text)'],
    [`{"type":"get",${done},"key":"x","value":7}`, 'h:2: value: expected text, not 7'],
    [
      `{"type":"get",${done},"key":"x","prefix":true,"kvs":[{"key":"x1","value":"1"},{"key":"x2"}]}`,
      'h:2: kvs[1].value: is missing (expected text)',
    ],
    [`{"type":"delete",${done},"key":"x","deleted":-1}`, 'h:2: deleted: expected a whole number, 0 or more, not -1'],
    [
      `{"type":"txn",${done},"compare":[{"key":"x","value":"1","modRevision":2}],"succeeded":true}`,
      'h:2: compare[0].modRevision: needs a separate condition: this one already compares value',
    ],
    ['{"type":"revoke","client":1,"call":5,"return":4,"outcome":"ok","lease":"a"}', 'h:2: return: 4 is before call'],
    [
      '{"type":"revoke","client":1,"call":5,"return":6,"outcome":"maybe","lease":"a"}',
      'h:2: outcome: expected ok, failed or unknown, not "maybe"',
    ],
    [`{"type":"grant",${done},"lease":7587866666,"ttl":5}`, 'h:2: lease: expected text, not 7587866666'],
    ['{"type":"progress","watch":"w","at":1,"revision":2}', 'h:2: watch: no earlier line declares the watch "w"'],
    [
      '{"version":1,"start":"unknown"}',
      'h:2: version: this header differs from the first header of the history: check each history separately',
    ],
  ])('%s: %s', (line, problem) => expect(problemsOf([line])).toEqual([problem]));

  it.each([
    ['{"type":"put"}', 'h:1: a history must begin with the line {"version":1}'],
    ['{"version":2}', 'h:1: version: 2 is not supported (this clusterctl reads version 1)'],
    ['{"version":1,"start":"full"}', 'h:1: start: expected empty or unknown, not "full"'],
  ])('must not begin with %s', (first, problem) => {
    expect(problemsOf([`{"type":"put",${done},"key":"x","value":"1"}`], first)).toEqual([problem]);
  });

  it('may be concatenated from several files, with null for missing fields, and with notes', () => {
    const put =
      '{"type":"put","client":1,"call":1,"return":null,"outcome":"unknown","key":"x","value":"1","revision":0,"note":["?"]}';
    expect(problemsOf([put, '', '{"version":1}', put])).toEqual([]);
  });

  it('has one description of each watch, and deletes with or without a value', () => {
    const watch = '{"type":"watch","watch":"w","client":1,"at":1,"key":"x"}';
    const gone = (value: string) =>
      `{"type":"events","watch":"w","at":2,"events":[{"type":"delete","key":"x","modRevision":3${value}}]}`;
    expect(problemsOf([watch, gone(''), gone(',"value":""'), watch])).toEqual(['h:5: watch: duplicate watch "w"']);
  });

  it('is refused if it is larger than the limits', () => {
    const put = (value: string) => `{"type":"put",${done},"key":"x","value":"${value}"}`;
    const limits = { operations: 2, steps: 2, characters: 3 };
    expect(problemsOf([put('1'), put('2')], undefined, limits)).toEqual([]);
    expect(problemsOf([put('1'), put('1'), put('1'), 'x'], undefined, limits)).toEqual([
      'h:4: the history has more than 2 operations',
    ]);
    expect(problemsOf([put('123')], undefined, limits)).toEqual([
      'h:2: the history has more than 3 characters of keys and values: write hashes of long values',
    ]);
    const kvs = '{"key":"x","value":"1"},'.repeat(3).slice(0, -1);
    expect(problemsOf([`{"type":"get",${done},"key":"x","prefix":true,"kvs":[${kvs}]}`], undefined, limits)).toEqual([
      'h:2: the history has more than 2 keys read, written or watched',
    ]);
  });
});

describe('ranges of keys', () => {
  const keys = ['b', 'a/2', 'a', '\u{1f600}', 'a/1', '\uffee', 'a0'];
  const texts = new Texts();
  for (const key of keys) texts.numberOf(key);
  const order = new KeyOrder(texts);
  const keysIn = ({ first, end }: { first: number; end: number }) =>
    Array.from({ length: end - first }, (_, at) => texts.textOf(order.keyAt(first + at)));

  it('use byte order', () => {
    const byBytes = keys.toSorted((a, b) => Buffer.compare(Buffer.from(a), Buffer.from(b)));
    expect(keys.toSorted(compareKeys)).toEqual(byBytes);
    expect(keysIn({ first: 0, end: keys.length })).toEqual(byBytes);
  });

  it('contain the same keys as in etcd', () => {
    expect(keysIn(order.spanOf({ type: 'key', key: 'a' }))).toEqual(['a']);
    expect(keysIn(order.spanOf({ type: 'key', key: 'aa' }))).toEqual([]);
    expect(keysIn(order.spanOf({ type: 'prefix', prefix: 'a/' }))).toEqual(['a/1', 'a/2']);
    expect(keysIn(order.spanOf({ type: 'prefix', prefix: '' }))).toHaveLength(keys.length);
    expect(keysIn(order.spanOf({ type: 'range', from: 'a/2', to: 'b' }))).toEqual(['a/2', 'a0']);
    expect(keysIn(order.spanOf({ type: 'range', from: 'b', to: 'a' }))).toEqual([]);
    expect(keysIn(order.spanOf({ type: 'range', from: 'b', to: null }))).toEqual(['b', '\uffee', '\u{1f600}']);
  });
});
