/** One draw for each defect of the test store, and two without. test/long/verdicts.deep.test.ts has many more. */
import { expect, it } from 'vitest';
import { type Draw, drawOf, runDraw } from '../../chaos/verdict/draw.ts';

it.concurrent.for<[Draw['observer'], Draw['defect'], string]>([
  ['probe', 'crashes-repeatedly', 'exit 1'],
  ['queue', 'forgets', 'failed +lost values'],
  ['lock', 'forgets', 'failed +one holder'],
  ['register', 'never-recovers', 'failed +load recovery: in the end, no write succeeded on n2 .*database is locked'],
  ['set', 'answers-stale', 'failed +returning elements'],
  ['probe', 'answers-wrongly', 'failed +probe n2'],
  ['queue', 'does-it-twice', 'failed +repeated values'],
  ['lock', 'hangs', 'failed +load recovery'],
  ['queue', null, 'passed +lost values.*queued values: \\d\\d+ during'],
  ['lock', null, 'passed +one holder.*held locks: 1 during'],
])('a %s with the defect %s gets the right verdict', { timeout: 180_000 }, async ([observer, defect, line], test) => {
  const draw: Draw = {
    ...drawOf(1),
    observer,
    defect,
    node: 'n2',
    moment: 'during',
    fault: 'kill n1',
    clients: 3,
    isEventual: false,
  };
  const { text, ...verdict } = await runDraw(test, draw);
  expect(verdict, text).toEqual(
    defect === null ? { truth: 'correct', outcome: 'passed' } : { truth: 'broken', outcome: 'failed' },
  );
  expect(text).toMatch(new RegExp(line));
});
