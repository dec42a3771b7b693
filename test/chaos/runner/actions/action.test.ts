import { expect, it, vi } from 'vitest';
import { ok } from '../../../../src/base/result.ts';
import { type ActionContext, ScenarioAction } from '../../../../src/chaos/runner/actions/action.ts';
import { CallTracer } from '../../../../src/chaos/runner/actions/tracer.ts';
import { Stalls } from '../../../../src/chaos/runner/context/stalls.ts';
import type { ActionPlan } from '../../../../src/chaos/scenario/scenario.ts';
import { ManualClock } from '../../../support/manual-clock.ts';

it('repeats an action for all of settleWithin after a stall, and then fails it', async () => {
  const clock = new ManualClock({ stalls: [{ fromMs: 0, toMs: 2_000 }] });
  const stalls = new Stalls(clock);
  stalls.start();
  const context: Partial<ActionContext> = { clock, stalls, interrupted: new AbortController().signal };
  const action = new ScenarioAction(
    { name: 'save', settleWithinMs: 500 } as ActionPlan,
    [],
    context as ActionContext,
    new CallTracer({ participants: [], relay: null, supervisor: { processes: [] } }, clock, false),
  );
  vi.spyOn(action, 'untilListening').mockResolvedValue(ok(undefined));
  const execution = { id: 1, outcome: 'failed', isFaulted: false, fromMs: 0, toMs: 0 } as const;
  const attempt = { type: 'unavailable', code: 'status', message: 'status 500' } as const;
  vi.spyOn(action, 'run').mockResolvedValue({ execution, attempt, tookMs: 0, hang: null });
  expect(await clock.run(action.runUntilSuccess())).toMatchObject({ outcome: 'failed', code: 'not-recovered' });
  expect(clock.monotonicMs()).toBe(2_500);
});
