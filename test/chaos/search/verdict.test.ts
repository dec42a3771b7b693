import { expect, it } from 'vitest';
import { lenientPolicy, qualifier, type WarningPolicy } from '../../../src/base/notices/qualifier.ts';
import type { Entry } from '../../../src/chaos/search/phase.ts';
import type { Finding } from '../../../src/chaos/search/result.ts';
import { blockersOf } from '../../../src/chaos/search/summary.ts';
import { openWorkOf, outcomeOf } from '../../../src/chaos/search/verdict.ts';

const strict: WarningPolicy = { failOnWarnings: true, acceptWarnings: [] };
const accepting: WarningPolicy = { failOnWarnings: true, acceptWarnings: ['relay-error'] };

it.each([
  [[], [], lenientPolicy, 'passed'],
  [[], ['caveat'], strict, 'passed'],
  [[], ['relay-error'], lenientPolicy, 'passed'],
  [[], ['relay-error'], strict, 'inconclusive'],
  [[], ['relay-error'], accepting, 'passed'],
  [[], ['essential-trial'], lenientPolicy, 'inconclusive'],
  [['inconclusive'], [], lenientPolicy, 'inconclusive'],
  [['inconclusive', 'failed'], ['search-stopped'], lenientPolicy, 'failed'],
] as const)('with the findings %j and the qualifiers %j (%j), a search is %s', (findings, codes, policy, outcome) => {
  const qualifiers = codes.map((code) => qualifier(code, ''));
  expect(
    outcomeOf(
      findings.map((one) => ({ outcome: one })),
      qualifiers,
      policy,
    ),
  ).toBe(outcome);
});

function entry(state: Entry['state'], outcome: Entry['outcome'], rest: Partial<Entry> = {}): Entry {
  const unrun = { detail: null, evidence: null, checks: [], isRetried: false };
  return { trial: [], kind: 'single', rank: 0, state, outcome, ...unrun, ...rest };
}

const [passed, waiting, missed] = [entry('done', 'passed'), entry('waiting', 'not-tried'), entry('done', 'not-tried')];
const noted = entry('done', 'failed', { finding: { isNote: true } as Finding }); // only the finding's presence counts

it.each([
  ['one trial of an essential has passed', [passed, waiting], [], []],
  ['an optional trial has not run', [passed], [waiting], []],
  ['an optional trial has led to a note', [passed], [noted], []],
  ['an essential still waits', [missed, waiting], [passed], ['essential-trial']],
  ['the fault of an essential has had no effect', [missed], [passed], ['essential-trial']],
  ['an optional trial is inconclusive', [passed], [entry('done', 'inconclusive')], ['undecided-trial']],
  ['a failed trial has no finding', [passed], [entry('done', 'failed')], ['undecided-trial']],
  ['nothing was planned', [], [], ['undecided-trial']],
])('if %s, the blockers are as expected', (_, ofEssential, others, codes) => {
  const essentials = ofEssential.length === 0 ? [] : [{ name: 'the loss of db', entries: ofEssential }];
  const open = openWorkOf({ entries: [...ofEssential, ...others], essentials, unfinished: [] }, false);
  expect(blockersOf(open, {}).map(({ code }) => code)).toEqual(codes);
});

it('an essential that a finding has made needless is not open', () => {
  const skipped = entry('skipped', 'not-tried');
  const trials = { entries: [skipped], essentials: [{ name: '', entries: [skipped] }], unfinished: [] };
  expect([openWorkOf(trials, true).futile, openWorkOf(trials, false).futile]).toEqual([[], trials.essentials]);
});
