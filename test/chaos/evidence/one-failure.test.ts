/** How a failed probe is reported, after which the wait for a recovery has failed too. */
import { afterEach, expect, it, vi } from 'vitest';
import { Redactor } from '../../../src/base/notices/redactor.ts';
import { annotationLines } from '../../../src/chaos/evidence/annotations.ts';
import { failureStory } from '../../../src/chaos/evidence/failure-story.ts';
import { junitXml } from '../../../src/chaos/evidence/junit.ts';
import { summaryMarkdown } from '../../../src/chaos/evidence/summary.ts';
import type { CheckResult, ScenarioResult, StepResult } from '../../../src/chaos/result/result.ts';
import { ChaosScreen } from '../../../src/cli/chaos/chaos-screen.ts';
import { scenarioOf } from '../phases/faults/shop.ts';

afterEach(() => vi.restoreAllMocks());

const scenario = scenarioOf('load: false\nprobes:\n  page: { exec: page }\nsteps: [{ wait: 1s }]');
const probe: CheckResult = {
  name: 'probe page',
  kind: 'probe',
  subject: 'page',
  outcome: 'failed',
  code: 'outage',
  detail: '100% down\n::warning::text of the application',
  coverage: [],
  witness: [],
};
const step = { startMs: 0, endMs: 1, detail: '' };
const steps: StepResult[] = [
  { ...step, text: 'fault kill a', name: 'fault kill a', line: 7, action: 'fault', outcome: 'passed' },
  { ...step, text: 'wait recovered', name: 'wait recovered', line: 8, until: 'recovered', outcome: 'failed' },
];
const result: ScenarioResult = {
  version: 1,
  name: 's',
  file: 's.yaml',
  seed: 7,
  outcome: 'failed',
  startMs: 0,
  startedAt: '',
  durationMs: 1_000,
  members: [],
  etcd: { program: 'bundled', version: '' },
  steps,
  checks: [probe],
};

it('is one failure in each report', () => {
  expect(junitXml([result])).toContain('failures="1"');
  expect(summaryMarkdown(result, null)).not.toContain('wait recovered');
  expect(failureStory(result)?.others).toEqual([]);
});

it('is an annotation at the line of the probe, in which the text of the application stays text', () => {
  expect(annotationLines(result, scenario, 'a,b/s.yaml')).toEqual([
    '::error file=a%2Cb/s.yaml,line=3,title=probe page%3A failed::100%25 down%0A::warning::text of the application',
  ]);
});

it('a failed step is an annotation at its line, and another check at the line of the last fault', () => {
  const checks = [{ ...probe, kind: 'history', name: 'lost writes' } as const];
  expect(annotationLines({ ...result, checks }, scenario, 's.yaml').map((line) => /line=\d+/.exec(line)?.[0])).toEqual([
    'line=8',
    'line=7',
  ]);
});

it('the screen has one line for the passing checks of the built-in load, and shows one that fails', () => {
  const write = vi.spyOn(process.stdout, 'write').mockReturnValue(true);
  const screen = new ChaosScreen('never', false);
  screen.startClock();
  for (const [name, outcome] of [
    ['watches', 'passed'],
    ['hashes', 'passed'],
    ['lost writes', 'failed'],
  ] as const)
    screen.check(new Redactor([]).redact({ ...probe, kind: 'history', name, outcome, detail: '' }), true);
  expect(write.mock.calls.map(([text]) => String(text).replace(/^.* s {2}/, ''))).toEqual([
    'passed        etcd itself, under the built-in load: watches, hashes\n',
    'failed        lost writes\n',
  ]);
});
