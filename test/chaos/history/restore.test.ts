/** Histories of a cluster that was restored from a snapshot. */
import { expect, it } from 'vitest';
import { check, codesOf } from './judge.ts';

const done = (call: number, operation: object) => ({ client: 1, call, return: call + 1, outcome: 'ok', ...operation });
const put = (call: number, value: string, revision: number) => done(call, { type: 'put', key: 'x', value, revision });
const get = (call: number, value: string, revision: number) =>
  done(call, { type: 'get', key: 'x', value, modRevision: revision, revision });

const before = [{ version: 1 }, put(1, 'a', 2), put(3, 'b', 3), get(5, 'b', 3)];
const restore = { type: 'restore', at: 500 };
const after = [get(501, 'a', 2), put(503, 'c', 3), get(505, 'c', 3)];

it('does not accuse a cluster of what a restore has taken back, and says that it has checked two parts', () => {
  const findings = check([...before, restore, ...after]);
  expect(findings.map(({ verdict }) => verdict.type)).toEqual(['passed', 'passed', 'passed']);
  expect(findings[1]?.verdict.text).toMatch(/^before the restore: the last writes .*; after the restore: the last/);
});

it('fails revisions that go back without a restore', () => {
  expect(codesOf(check([...before, ...after]))).not.toEqual([]);
});

it.each([
  ['before the restore', [...before, get(7, 'a', 2), restore, ...after]],
  ['after the restore', [...before, restore, ...after, get(507, 'a', 2)]],
  ['after restore 2', [...before, restore, restore, ...after, get(507, 'a', 2)]],
])('finds a stale read %s', (when, lines) => {
  const [first] = check(lines);
  expect(first?.verdict).toMatchObject({ type: 'failed', text: expect.stringMatching(`^${when}: `) });
});

it.each([
  ['that a write ends', after],
  ['after which nobody writes', []],
])('counts a restore %s as a gap between writes', (_, rest) => {
  expect(codesOf(check([...before, restore, ...rest], { writeGapMs: 400 }))).toEqual(['write-gap']);
});
