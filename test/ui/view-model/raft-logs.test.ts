import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { logTerms } from '../../../src/server/admin/log-terms.ts';
import type { Member, MemberFacts } from '../../../src/supervisor/observe/model.ts';
import { logAfter, termAt } from '../../../src/supervisor/observe/raft-log.ts';
import { raftLogLines } from '../../../src/ui/view-model/raft-logs.ts';
import { facts, member } from '../observations.ts';

/** The report of a log whose entries have these digits as their terms. */
function logOf(terms: string, firstIndex = 1) {
  return logTerms({ firstIndex, lastIndex: terms.length, termAt: (index) => Number(terms[index - 1]) });
}

function rows(width: number, ...reports: readonly Partial<MemberFacts>[]): readonly string[] {
  const members = reports.map((report, index): Member => ({ ...facts(index), member: member(index, report) }));
  return raftLogLines(members, { width, height: 9 }).map((line) => line.map(({ text }) => text).join(''));
}

it('reports the term of each entry that is in memory, and of no other', async () => {
  await fc.assert(
    fc.property(fc.array(fc.integer({ min: 1, max: 9 })), fc.integer({ min: 1, max: 5 }), (drawn, firstIndex) => {
      const terms = drawn.toSorted();
      const log = logOf(terms.join(''), firstIndex);
      for (let index = 0; index <= terms.length + 1; index++)
        expect(termAt(log, index)).toBe(index < firstIndex ? null : (terms[index - 1] ?? null));
    }),
  );
});

it('aligns the entries, and shows only the commit index of a real member', () => {
  expect(
    rows(
      80,
      { log: logOf('12222'), raftIndex: 2 },
      { log: logOf('1233'), raftIndex: 4 },
      { source: 'poll', raftIndex: 3 },
    ),
  ).toEqual([
    'index  1  2  3  4  5',
    'etcd1 [1][2](2)(2)(2) commit 2, 3 uncommitted',
    'etcd2 [1][2][3][3]    commit 4',
    'etcd3 [?][?][?]       commit 3, log unreported',
  ]);
});

it('keeps uncommitted entries in view while the majority runs ahead', () => {
  expect(
    rows(60, { log: logOf('1222'), raftIndex: 2 }, { log: logOf('12'.padEnd(900, '3')), raftIndex: 900 }).slice(1),
  ).toEqual(['etcd1 [2](2)(2)                commit 2, 2 uncommitted', 'etcd2 [2][3][3][3] … [3][3][3] commit 900']);
});

it('counts as replaced only the entries that are gone', () => {
  const replacedBy = (terms: string, firstIndex = 1) =>
    logAfter({ log: logOf('12222'), raftIndex: 2 }, { log: logOf(terms, firstIndex), term: 3 })?.replaced;
  expect(replacedBy('1223')).toMatchObject({ from: 4, to: 5 });
  expect(replacedBy('122223')).toBeUndefined();
  expect(replacedBy('1222233', 7)).toBeUndefined();
});

it('never draws a follower ahead of its leader in the current term', () => {
  const leader = { role: 'leader', term: 3, log: logOf('13'), raftIndex: 1, updatedMs: 1 } as const;
  const beside = (terms: string, raftIndex: number) =>
    rows(80, leader, { role: 'follower', term: 3, log: logOf(terms), raftIndex, updatedMs: 2 })[1];
  expect(beside('1333', 3)).toBe('etcd1 [1][3][3](3) commit 3, 1 uncommitted');
  expect(beside('1222', 1)).toBe('etcd1 [1](3)       commit 1, 1 uncommitted');
});

it('colours an entry by its term, whether it is committed or not', () => {
  const one: Member = { ...facts(0), member: member(0, { log: logOf('223'), raftIndex: 1 }) };
  const cells = raftLogLines([one], { width: 80, height: 1 })[0]?.slice(1, 4);
  expect(cells).toEqual([
    { text: '[2]', style: 'process-2' },
    { text: '(2)', style: 'process-2' },
    { text: '(3)', style: 'process-3' },
  ]);
});
