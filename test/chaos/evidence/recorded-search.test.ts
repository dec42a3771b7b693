/**
 * The pages of a recorded search of a web server and a worker on PostgreSQL and Redis. The recording has the `result.json` of each run
 * and trial, without its output and topology.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { reportHtml } from '../../../src/chaos/evidence/report.ts';
import type { ScenarioResult } from '../../../src/chaos/result/result.ts';
import { drawnRows, expectTimelineOf } from './drawn-timeline.ts';

const results = readFileSync(join(import.meta.dirname, '../../testdata/what-to-fix/results.jsonl'), 'utf8')
  .trimEnd()
  .split('\n')
  .map((line): ScenarioResult => JSON.parse(line));
const pageOf = (result: ScenarioResult) =>
  reportHtml({ result, story: null, elections: [], load: null, files: [], isOfSearch: true });

it.each(results)('the timeline of $file agrees with its result', (result) => {
  expectTimelineOf(result, pageOf(result));
  expect(pageOf(result)).not.toMatch(/>[^<]*action action/);
});

it('a trial that kills the worker at a call has its fault, the kill, and one failed execution', () => {
  const killed = results.filter(
    ({ file, exits }) => file.includes('trial-') && exits?.some(({ cause }) => cause === 'fault'),
  );
  expect(killed).not.toEqual([]);
  for (const result of killed) {
    const rows = drawnRows(pageOf(result));
    expect(rows.get('worker')?.map(({ type }) => type)).toEqual(['killed']);
    expect(rows.get('action')?.filter(({ type }) => type !== 'holds')).toHaveLength(1);
  }
});

it('a call has the same number in all trials', () => {
  const calls = results.flatMap(({ calls }) => calls?.calls ?? []).filter(({ label }) => label === 'BLPOP');
  expect(new Set(calls.map(({ number }) => number))).toEqual(new Set([3]));
});
