/** How the lines of an Antithesis SDK become checks. */
import { expect, it } from 'vitest';
import { AssertionTally } from '../../../../src/chaos/runner/assertions/assertion-tally.ts';

function line(type: string, condition: boolean, more = {}): string {
  const report = { assert_type: type, condition, message: 'm', hit: true, must_hit: true };
  return JSON.stringify({ antithesis_assert: { ...report, location: { file: 'a.go', begin_line: 3 }, ...more } });
}

const unreached = 'passed: 0 held; 1 not reached: "m" at a.go:3';

it.each([
  ['no SDK', [], undefined],
  [
    'the advice of an SDK about its build',
    [line('always', false, { message: 'Go application under test compiled with CGO enabled' })],
    'passed: 0 held',
  ],
  ['other lines of an SDK', ['{"antithesis_sdk":{}}'], 'passed: 0 held'],
  [
    'an always that is false once',
    [line('always', false, { details: { n: 1 } }), line('always', true)],
    'failed: web found it false at a.go:3: {"n":1}',
  ],
  ['an always without a place', [line('always', false, { location: undefined })], 'failed: web found it false'],
  ['an always that is only declared', [line('always', false, { hit: false })], unreached],
  ['a sometimes that never holds', [line('sometimes', false)], unreached],
  ['a sometimes that holds once', [line('sometimes', true), line('sometimes', false)], 'passed: 1 held'],
  [
    'an unreachable that is only declared',
    [line('reachability', false, { hit: false, must_hit: false })],
    'passed: 0 held',
  ],
  [
    'an unreachable that is reached',
    [line('reachability', true, { must_hit: false })],
    'failed: web reached what should be unreachable at a.go:3',
  ],
  ['a damaged line', ['{"anti'], 'inconclusive: web wrote a line that is not an assertion: {"anti'],
])('judges %s', (_, lines, expected) => {
  const tally = new AssertionTally();
  for (const one of lines) tally.add('web', one, 0);
  expect(tally.checks().map(({ outcome, detail }) => `${outcome}: ${detail}`)[0]).toBe(expected);
});
