import { expect, it } from 'vitest';
import type { ScenarioResult } from '../../../src/chaos/evidence/result.ts';
import { judge } from '../../../src/chaos/runner/judge.ts';
import { confirmCall } from '../../../src/chaos/sweep/confirm.ts';
import type { CallTrial } from '../../../src/chaos/sweep/plan.ts';

const check = judge({ kind: 'command', subject: './audit', outcome: 'failed', code: 'expectation-unmet', detail: '' });
const trials = Array.from({ length: 9 }, (): CallTrial => []);

function stack(hasFailed: boolean) {
  const result: Partial<ScenarioResult> = {
    outcome: hasFailed ? 'failed' : 'passed',
    checks: hasFailed ? [check] : [],
  };
  return { result: result as ScenarioResult, evidence: null };
}

const seen = { ...stack(true), check, trials, runs: 1, failures: 1 };

it.each([8, 2])('blames trial %i, also if its damage shows in a later one', async (culprit) => {
  const failure = await confirmCall(seen, async (chosen) => stack(chosen.some((trial) => trial === trials[culprit])));
  expect([failure.trials.map((trial) => trials.indexOf(trial)), failure.failures, failure.runs]).toEqual([
    [culprit],
    3,
    3,
  ]);
});

it('keeps all trials of a failure that does not repeat', async () => {
  expect(await confirmCall(seen, async () => stack(false))).toMatchObject({ trials, failures: 1, runs: 3 });
});

it('counts no run that could not start', async () => {
  expect(await confirmCall(seen, async () => null)).toMatchObject({ failures: 1, runs: 1 });
});
