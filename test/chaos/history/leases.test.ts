import { describe, expect, it } from 'vitest';
import { checkHistory } from '../../../src/chaos/history/etcd/check.ts';
import { HistoryParser } from '../../../src/chaos/history/etcd/parse.ts';
import { check, codesOf, complaintsOf, inTurn } from './judge.ts';

const start = { version: 1, electionTimeoutMs: 1000 };
const at = (call: number) => ({ call, return: call + 1 });

describe('a lease id that a client grants again', () => {
  const again = [
    { type: 'grant', lease: '7', ttl: 5, revision: 1 },
    { type: 'put', key: 'x', value: '1', lease: '7', revision: 2 },
    { type: 'keepAlive', lease: '7', ttl: 0, ...at(10_000) },
    { type: 'grant', lease: '7', ttl: 5, revision: 3, ...at(10_010) },
  ];
  const watch = { type: 'watch', watch: 'w', client: 9, at: 1, key: 'x', startRevision: 1, filters: ['noput'] };
  const told = { type: 'events', watch: 'w', at: 10_050, events: [{ type: 'delete', key: 'x', modRevision: 3 }] };

  it('may have ended before, as a client hears only later', () => {
    expect(complaintsOf([start, ...inTurn(again), watch, told])).toEqual([]);
  });

  it('must not end before its new time', () => {
    const put = { type: 'put', key: 'x', value: '2', lease: '7', revision: 4, ...at(10_020) };
    const get = { type: 'get', key: 'x', value: null, revision: 5, ...at(10_030) };
    expect(codesOf(check([start, ...inTurn([...again, put, get])]))).toEqual(['lease-ended-early']);
  });
});

describe('a lease that lives longer than its time', () => {
  const put = { type: 'put', key: 'x', value: '1', revision: 2 };
  const late = (revision: number) => [
    { type: 'put', key: 'y', value: '1', revision, ...at(9000) },
    { type: 'get', key: 'x', value: '1', modRevision: 2, revision, ...at(9500) },
  ];
  const grant = { type: 'grant', lease: 'l', ttl: 1, revision: 1 };

  it('has to wait if thousands end together', () => {
    const others = Array.from({ length: 8000 }, (_, lease) => ({ ...grant, lease: `${lease}`, ...at(1) }));
    const lines = [grant, { ...put, lease: 'l' }, ...late(3)];
    expect(codesOf(check([start, ...inTurn(lines)]))).toEqual(['lease-ended-late']);
    expect(
      complaintsOf([start, ...inTurn([...others, ...lines.map((line, time) => ({ ...at(2 * time + 1), ...line }))])]),
    ).toEqual([]);
  });

  it('is tried again only after a while if its end was refused, as during an alarm', () => {
    const again = { type: 'put', key: 'y', value: '1' };
    const sight = (ms: number) => [
      { ...again, revision: 3, ...at(ms - 10) },
      { type: 'get', key: 'x', value: '1', modRevision: 2, revision: 3, ...at(ms) },
    ];
    const refused = { ...again, outcome: 'failed', ...at(5000) };
    const judged = (ms: number) =>
      codesOf(check([start, ...inTurn([grant, { ...put, lease: 'l' }, refused, ...sight(ms)])]));
    // Members try again 7 s after a refusal, and have 3 s for it.
    expect(judged(14_900)).toEqual([]);
    expect(judged(15_100)).toEqual(['lease-ended-late']);
  });

  it('is undecided without the election time-out, which only matters then', () => {
    const lines = inTurn([grant, { ...put, lease: 'l' }, ...late(3)]);
    const verdict = { type: 'undecided', text: expect.stringContaining('add electionTimeoutMs'), isIncomplete: true };
    expect(complaintsOf([{ version: 1 }, ...lines])).toEqual([{ check: 'leases', verdict }]);
    expect(complaintsOf([{ version: 1 }, ...lines.with(0, { ...lines[0], ttl: 60 })])).toEqual([]);
  });

  it('may have lost its key to a write of the same value without an answer', () => {
    const lines = inTurn([grant, { ...put, lease: 'l' }, { ...put, outcome: 'unknown' }, ...late(4)]);
    const withoutModRevision = lines.map(({ modRevision, ...line }) => line);
    expect(complaintsOf([start, ...withoutModRevision])).toEqual([]);
  });

  it('may have been renewed more than a hundred thousand times', { tags: 'slow' }, () => {
    const parser = new HistoryParser('history');
    const get = { type: 'get', key: 'x', value: '1', modRevision: 2, revision: 2 };
    const lines = [start, ...inTurn([{ ...grant, ttl: 60 }, { ...put, lease: 'l' }, get])];
    for (const line of lines) parser.push(JSON.stringify(line));
    const renewal = JSON.stringify(inTurn([{ type: 'keepAlive', lease: 'l', ttl: 60 }])[0]);
    for (let count = 0; count < 130_000; count++) parser.push(renewal);
    const history = parser.finish();
    const findings = history.ok ? checkHistory(history.value, { writeGapMs: null }) : [];
    expect(findings).toContainEqual({ check: 'leases', verdict: { type: 'passed', text: '1 lease' } });
  });
});
