import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { historyChecks } from '../../../../src/chaos/runner/expect/history-checks.ts';
import { judge } from '../../../../src/chaos/runner/judge.ts';
import type { PromiseName } from '../../../../src/chaos/scenario/scenario.ts';
import { passedCounts } from '../../../../src/chaos/search/totals.ts';
import { inTurn } from '../../history/judge.ts';
import type { Line } from '../../history/model.ts';

interface Expected {
  readonly promises?: Readonly<Partial<Record<PromiseName, boolean>>>;
  readonly writeGapMs?: number;
  readonly isUnfinished?: boolean;
}

function resultsOf(lines: readonly object[], { promises = {}, writeGapMs, isUnfinished = false }: Expected = {}) {
  const folder = mkdtempSync(join(tmpdir(), 'clusterctl-test-'));
  const file = join(folder, 'history.jsonl');
  writeFileSync(file, lines.map((line) => `${JSON.stringify(line)}\n`).join(''));
  const output = new Map(Object.entries(promises) as [PromiseName, boolean][]); // the keys are typed above
  const results = historyChecks(file, { promises: output, writeGapMs: writeGapMs ?? null, isUnfinished }).map(judge);
  rmSync(folder, { recursive: true });
  return results;
}

/** Returns the name and the outcome of each check of a history. */
function outcomesOf(lines: readonly Line[], expected?: Expected) {
  return resultsOf(lines, expected).map(({ name, outcome }) => [name, outcome]);
}

it.each([
  [{}, false],
  [{ writeGapMs: 3000 }, true],
])('a search counts the write gap as checked only with a limit: %j', (expected, isCounted) => {
  const checks = resultsOf([{ version: 1 }, ...inTurn([{ type: 'put', key: 'x', value: '1', revision: 2 }])], expected);
  expect(checks).toContainEqual(expect.objectContaining({ name: 'write gap', outcome: 'passed' }));
  expect(passedCounts({ checks }).some(({ name }) => name === 'write gap')).toBe(isCounted);
});

it('a write gap limit is inconclusive without writers', () => {
  const get = { type: 'get', key: 'x', value: null, revision: 1 };
  expect(outcomesOf([{ version: 1 }, ...inTurn([get])], { writeGapMs: 3000 })).toEqual([
    ['serializability', 'passed'],
    ['write gap', 'inconclusive'],
  ]);
  expect(outcomesOf([{ version: 1 }, ...inTurn([get])])).toEqual([['serializability', 'passed']]);
});

it('a history that lacks the lease grants of its locks is inconclusive, unless the scenario excludes locks', () => {
  const lock = { type: 'lock', name: 'm', client: 'A', lease: 'a', createRevision: 2 };
  const lines = [{ version: 1 }, ...inTurn([lock, { ...lock, client: 'B', lease: 'b', createRevision: 3 }])];
  expect(outcomesOf(lines)).toEqual([['locks', 'inconclusive']]);
  expect(outcomesOf(lines, { promises: { locks: true } })).toEqual([['locks', 'inconclusive']]);
  expect(outcomesOf(lines, { promises: { locks: false } })).toEqual([]);
});

it.each([
  ['a lagging reader', ['c2', '1'], '2', 'sequential'],
  ['a writer that misses its own write', ['c1', '1'], '2', 'eventual'],
  ['a lost write', ['c2', '1'], '1', undefined],
] as const)('a stale read names the strongest consistency that holds: %s', (_, [reader, read], final, stillHolds) => {
  const operations = [
    { client: 'c1', type: 'write', value: '1' },
    { client: 'c1', type: 'write', value: '2' },
    { client: reader, type: 'read', answer: read },
    { client: 'c3', type: 'read', answer: final, phase: 'final' },
  ].map((operation, at) => ({ ...operation, key: 'k', outcome: 'ok', call: 2 * at, return: 2 * at + 1 }));
  const failed = resultsOf([{ version: 1, workload: 'register' }, ...operations]).filter(
    ({ outcome }) => outcome === 'failed',
  );
  const names = stillHolds === undefined ? ['linearizability', 'lost writes'] : ['linearizability'];
  expect(failed.map((check) => [check.name, check.stillHolds])).toEqual(names.map((name) => [name, stillHolds]));
});

it.each([
  ['eventual', false, true],
  ['eventual', true, false],
  ['linearizable', true, true],
])('a stale last read of an %s register, with isUnfinished %s, fails: %s', (consistency, isUnfinished, fails) => {
  const operation = { key: 'k', client: 'c', node: 'a', outcome: 'ok' };
  const lines = [
    { version: 1, workload: 'register', consistency },
    { ...operation, type: 'write', value: 'v', call: 1, return: 2 },
    { ...operation, type: 'read', answer: null, call: 3, return: 4 },
  ];
  expect(resultsOf(lines, { isUnfinished }).some(({ outcome }) => outcome === 'failed')).toBe(fails);
});
