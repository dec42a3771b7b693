import { expect, it, onTestFinished, vi } from 'vitest';
import { ScenarioAction } from '../../../src/chaos/runner/actions/action.ts';
import { Stalls } from '../../../src/chaos/runner/stalls.ts';
import type { StepContext } from '../../../src/chaos/runner/step-context.ts';
import type { ActionPlan } from '../../../src/chaos/scenario/scenario.ts';

it('repeats an action for all of settleWithin after a stall, and then fails it', async () => {
  let nowMs = 0;
  const clock = vi.spyOn(performance, 'now').mockImplementation(() => nowMs);
  const stalls = new Stalls();
  onTestFinished(() => {
    stalls.close();
    clock.mockRestore();
  });
  stalls.start();
  const context = { stalls, interrupted: new AbortController().signal } as StepContext;
  const action = new ScenarioAction({ name: 'save', settleWithinMs: 50 } as ActionPlan, [], context);
  const run = vi.spyOn(action, 'run').mockImplementation(async () => {
    const tookMs = nowMs === 0 ? 2_000 : 40;
    nowMs += tookMs;
    return { attempt: { type: 'unavailable', code: 'status', message: 'status 500' }, tookMs, hang: null };
  });
  expect(await action.runUntilSuccess()).toMatchObject({ outcome: 'failed', code: 'not-recovered' });
  expect(run).toHaveBeenCalledTimes(2);
});
