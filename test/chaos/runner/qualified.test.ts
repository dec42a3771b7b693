import { expect, it } from 'vitest';
import { lenientPolicy, qualifier, type WarningPolicy } from '../../../src/base/notices/qualifier.ts';
import { junitXml } from '../../../src/chaos/evidence/junit.ts';
import { summaryMarkdown } from '../../../src/chaos/evidence/summary.ts';
import type { Outcome, ScenarioResult } from '../../../src/chaos/result/result.ts';
import { qualified } from '../../../src/chaos/runner/judge.ts';
import { parseScenario } from '../../../src/chaos/scenario/parse.ts';

const strict: WarningPolicy = { failOnWarnings: true, acceptWarnings: [] };
const noEffect = qualifier('no-effect', 'nothing was hit', 's.yaml:3');

function resultWith(outcome: Outcome): ScenarioResult {
  const times = { startedAt: '2026-01-01T00:00:00Z', startMs: 0, durationMs: 1 };
  const etcd = { program: 'bundled', version: '3.6' };
  return {
    version: 1,
    name: 's',
    file: 's.yaml',
    seed: 1,
    outcome,
    ...times,
    etcd,
    members: [],
    steps: [],
    checks: [],
  };
}

it.each([
  ['a warning', noEffect, lenientPolicy, 'passed'],
  ['a warning and failOnWarnings', noEffect, strict, 'inconclusive'],
  ['an accepted warning', noEffect, { ...strict, acceptWarnings: ['no-effect'] }, 'passed'],
  ['another accepted code', noEffect, { ...strict, acceptWarnings: ['crash'] }, 'inconclusive'],
  ['a hint and failOnWarnings', qualifier('slow-start', ''), strict, 'passed'],
  ['a blocker', qualifier('not-covered', ''), lenientPolicy, 'inconclusive'],
] as const)('a pass with %s', (_, item, policy, outcome) => {
  const result = qualified(resultWith('passed'), [item], policy);
  expect(result.outcome).toBe(outcome);
  expect(result.checks.map(({ name }) => name)).toEqual(outcome === 'passed' ? [] : [`${item.level} ${item.code}`]);
});

it('a failure stays one', () => {
  expect(qualified(resultWith('failed'), [noEffect], strict)).toMatchObject({ outcome: 'failed', checks: [] });
});

it('the field warnings has the warnings, and no hint', () => {
  const items = [noEffect, qualifier('slow-start', 'slower'), qualifier('caveat', 'new')];
  expect(qualified(resultWith('passed'), items, strict).warnings).toEqual(['s.yaml:3: nothing was hit']);
});

it('reports show an accepted warning with its code', () => {
  const result = qualified(resultWith('passed'), [noEffect], { ...strict, acceptWarnings: ['no-effect'] });
  expect(junitXml([result])).toContain('warning: s.yaml:3: nothing was hit [no-effect, accepted]');
  expect(summaryMarkdown(result, null)).toContain('**Warning:** s.yaml:3: nothing was hit \\[no-effect, accepted\\]');
});

it('a stored scenario may accept any word, and fails on warnings by default', () => {
  const parsed = parseScenario('s.yaml', 'acceptWarnings: [stack, gap-ended-by-heal]\nsteps: [{ wait: 1s }]');
  expect(parsed).toMatchObject({ ok: true, value: { policy: { failOnWarnings: true } } });
});
