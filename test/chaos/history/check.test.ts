import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { Failed } from '../../../src/chaos/history/verdict.ts';
import { sweep } from '../../support/sweep.ts';
import { check, codesOf, complaintsOf, inTurn } from './judge.ts';
import { correctHistory, type Line, type ModelOptions } from './model.ts';
import { planted } from './planted.ts';

const seeds = fc.integer({ min: 0, max: 2 ** 31 });

describe('what a correct cluster does', () => {
  it.each<ModelOptions>([
    { lostPercent: 0, hasRevisions: true },
    { lostPercent: 10, hasRevisions: true },
    { lostPercent: 50, hasRevisions: true, values: 3 },
    { lostPercent: 10, hasRevisions: true, values: 3, unseenSteps: 30 },
    { lostPercent: 10, hasRevisions: false },
    { lostPercent: 50, hasRevisions: false, values: 3, unseenSteps: 30 },
  ])('passes: %j', async (options) => {
    await fc.assert(
      fc.property(seeds, (seed) => {
        expect(complaintsOf(correctHistory(seed, 200, options))).toEqual([]);
      }),
      { numRuns: sweep(20) },
    );
  });
});

describe('a change that several operations can explain', () => {
  const start = { version: 1, start: 'empty' };
  const writeBoth = (...success: readonly Line[]): Line => ({ type: 'txn', success, succeeded: true });
  const put = (key: string, value: string): Line => ({ type: 'put', key, value });
  const watch = (name: string, key: string, events: readonly Line[], revision: number): readonly Line[] => [
    { type: 'watch', watch: name, client: 9, at: 0, key, startRevision: 1 },
    { type: 'events', watch: name, at: 90, events },
    { type: 'progress', watch: name, at: 91, revision },
  ];
  const told = (modRevision: number, key: string, value?: string): Line =>
    value === undefined ? { type: 'delete', key, modRevision } : { ...put(key, value), modRevision };
  const lock = { type: 'lock', name: 'm', lease: 'l', key: 'm/l', createRevision: 2, revision: 3 };

  it.each<[string, readonly Line[]]>([
    [
      'the delete of a range removes what the history never names',
      [
        { ...start, start: 'unknown' },
        ...inTurn([{ type: 'delete', key: 'a', prefix: true, deleted: 1, revision: 7 }]),
      ],
    ],
    [
      'one of them deleted nothing',
      [
        start,
        ...inTurn([
          writeBoth({ type: 'delete', key: 'a', deleted: 0 }, put('b', '1')),
          ...[put('b', '2'), put('a', '1'), { type: 'delete', key: 'a', prefix: true, deleted: 1 }],
        ]),
        ...watch('a', 'a', [told(4, 'a', '1'), told(5, 'a')], 5),
        ...watch('b', 'b', [told(2, 'b', '1'), told(3, 'b', '2')], 5),
      ],
    ],
    [
      'one of them deleted a range',
      [
        start,
        ...inTurn([
          ...[put('a', '1'), writeBoth({ type: 'delete', key: 'a', deleted: 1 }, put('b', '1'))],
          ...[put('b', '2'), put('a', '2'), { type: 'delete', key: 'a', prefix: true, deleted: 1 }],
        ]),
        ...watch('a', 'a', [told(2, 'a', '1'), told(3, 'a'), told(5, 'a', '2'), told(6, 'a')], 6),
        ...watch('b', 'b', [told(3, 'b', '1'), told(4, 'b', '2')], 6),
      ],
    ],
    [
      'the lease of a key has ended that nobody saw',
      [
        start,
        ...inTurn([
          { type: 'grant', lease: 'l', ttl: 1, revision: 1 },
          { ...writeBoth({ ...put('a', '1'), lease: 'l' }, put('b', '1')), outcome: 'unknown' },
          { ...put('b', '2'), revision: 3 },
          { type: 'get', key: 'b', value: '2', modRevision: 3, revision: 4, call: 3000, return: 3001 },
        ]),
        { type: 'watch', watch: 'a', client: 9, at: 0, key: 'a', startRevision: 1, filters: ['noput'] },
        { type: 'events', watch: 'a', at: 2000, events: [told(4, 'a')] },
      ],
    ],
    [
      'a client asks again for a lock whose answer was lost, and once more',
      [
        start,
        ...inTurn([
          { type: 'grant', lease: 'l', ttl: 60, revision: 1 },
          { ...lock, outcome: 'unknown' },
          { ...put('b', '1'), revision: 3 },
          ...[lock, lock],
          { type: 'unlock', name: 'm', key: 'm/l', createRevision: 2, revision: 4 },
          { ...lock, createRevision: 5, revision: 5 },
        ]),
      ],
    ],
    [
      'the same, with the lines in another order',
      [
        start,
        ...inTurn([
          { type: 'grant', lease: 'l', ttl: 60, revision: 1 },
          { ...lock, outcome: 'unknown' },
          { ...put('b', '1'), revision: 3 },
          ...[lock, lock],
        ]).toReversed(),
      ],
    ],
  ])('is no failure: %s', (_, lines) => {
    expect(complaintsOf(lines)).toEqual([]);
  });
});

describe('what a deletion has undone', () => {
  const lock = { type: 'lock', name: 'm', lease: 'l', key: 'm/l', createRevision: 2, revision: 2 };

  it.each([
    [
      'a lock that its client has given up',
      'lock-fencing',
      [
        { version: 1, start: 'empty' },
        ...inTurn([
          { type: 'grant', lease: 'l', ttl: 60, revision: 1 },
          lock,
          { type: 'unlock', name: 'm', key: 'm/l', createRevision: 2, revision: 3 },
          { ...lock, revision: 3 },
        ]),
      ],
    ],
    [
      'a key in a range that was emptied',
      'wrong-answer',
      [
        { version: 1, start: 'unknown' },
        ...inTurn([
          { type: 'delete', key: 'a/', prefix: true, deleted: 5, revision: 9 },
          { type: 'put', key: 'a/1', value: '1', revision: 10 },
          { type: 'delete', key: 'a/', prefix: true, deleted: 1, revision: 11 },
          { type: 'delete', key: 'a/', prefix: true, deleted: 1, revision: 12 },
        ]),
      ],
    ],
  ])('must not come back: %s', (_, code, lines) => {
    expect(codesOf(check(lines))).toContain(code);
  });
});

describe('a single wrong answer', () => {
  const changes: [string, (line: Line) => Line | null][] = [
    [
      'an old value',
      (line) => (line['type'] === 'get' && line['value'] ? { ...line, value: 'v1', modRevision: 2 } : null),
    ],
    ['no value', (line) => (line['type'] === 'get' && line['value'] ? { ...line, value: null } : null)],
    ['success', (line) => (hasOtherValue(line) && !line['succeeded'] ? { ...line, succeeded: true } : null)],
    ['a key less', (line) => (isFull(line['kvs']) ? { ...line, kvs: line['kvs'].slice(1) } : null)],
  ];

  it.each(changes)('is found: %s', async (_, change) => {
    await fc.assert(
      fc.property(seeds, fc.nat(), (seed, choice) => {
        const lines = correctHistory(seed, 200, { lostPercent: 0, hasRevisions: true });
        const changed = lines.flatMap((line, at) => {
          const other = change(line);
          return other === null || (other['value'] === line['value'] && 'value' in line) ? [] : [{ at, other }];
        });
        const chosen = changed[choice % changed.length];
        fc.pre(chosen !== undefined);
        const findings = check(lines.with(chosen?.at ?? 0, chosen?.other ?? {}));
        expect(codesOf(findings).length).toBeGreaterThan(0);
      }),
      // One in some thousand can be explained by a lease that ended unseen, so the histories are always the same.
      { numRuns: 20, seed: 7 },
    );
  });
});

/** Whether a transaction compares a key with a value that it never had. */
function hasOtherValue(line: Line): boolean {
  return JSON.stringify(line['compare'] ?? '').includes('"other"');
}

function isFull(list: unknown): list is readonly unknown[] {
  return Array.isArray(list) && list.length > 0;
}

describe('a broken promise', () => {
  /** Returns the failures of a history that ends with a broken promise. */
  function failuresAfter(before: readonly Line[], plant: (typeof planted)[number][2]): readonly Failed[] {
    const last = (name: string) => before.reduce((max, line) => Math.max(max, Number(line[name] ?? 0)), 0);
    const end = { ms: last('return') + 1000, revision: last('revision') };
    return check([...before, ...plant(end)]).flatMap(({ verdict }) => (verdict.type === 'failed' ? [verdict] : []));
  }

  it.each(planted)('is found and named: %s, when %s', async (code, _, plant) => {
    await fc.assert(
      fc.property(seeds, (seed) => {
        const before = correctHistory(seed, 60, { lostPercent: 10, hasRevisions: true });
        expect(failuresAfter(before, plant).map((failed) => failed.code)).toContain(code);
      }),
      { numRuns: sweep(8) },
    );
  });

  it('is found after a long history, too, with its lines', { tags: 'slow' }, () => {
    const before = correctHistory(1, 2000, { lostPercent: 0, hasRevisions: true });
    // Each checker has tables of its own, but not each promise.
    for (const [code, what, plant] of planted.filter((_, at) => at % 3 === 0)) {
      const found = failuresAfter(before, plant).find((failed) => failed.code === code);
      if (!found?.witness.some(({ line }) => line > before.length)) expect.fail(`${code}, when ${what}`);
    }
  });
});
