import { expect, it, vi } from 'vitest';
import { ok } from '../../../../src/base/result.ts';
import { type ActionContext, ScenarioAction } from '../../../../src/chaos/runner/actions/action.ts';
import { CallTracer } from '../../../../src/chaos/runner/actions/tracer.ts';
import { Stalls } from '../../../../src/chaos/runner/context/stalls.ts';
import { pause } from '../../../../src/chaos/runner/waits.ts';
import type { ActionPlan } from '../../../../src/chaos/scenario/scenario.ts';
import { ManualClock } from '../../../support/manual-clock.ts';

/** Repeats an action whose `settleWithin` is 500 ms. `works` gets the number of the execution, from 0. */
async function repeated(clock: ManualClock, works: (count: number) => boolean, isReadOnly = false) {
  const stalls = new Stalls(clock);
  stalls.start();
  const { signal } = new AbortController();
  /** When the kept connection has refused its writes. */
  const refusalsMs: number[] = [];
  const freshCalls = async () => (isReadOnly ? [{ readOnly: { stuck: { twiceSinceMs: refusalsMs.at(-2) } } }] : []);
  const run = { faults: { faults: () => [] }, relay: { freshCalls } } as unknown as ActionContext['run'];
  const context: Partial<ActionContext> = { clock, stalls, interrupted: signal, run };
  const action = new ScenarioAction(
    { name: 'save', settleWithinMs: 500 } as ActionPlan,
    [],
    context as ActionContext,
    new CallTracer({ participants: [], relay: null, supervisor: { processes: [] } }, clock, false),
  );
  vi.spyOn(action, 'untilListening').mockResolvedValue(ok(undefined));
  const execution = { id: 1, outcome: 'failed', isFaulted: false, fromMs: 0, toMs: 0 } as const;
  let executions = 0;
  vi.spyOn(action, 'run').mockImplementation(async () => {
    if (isReadOnly) await pause(1, signal, clock).then(() => refusalsMs.push(clock.now()));
    if (!works(executions++))
      return {
        execution,
        attempt: { type: 'unavailable', code: 'status', message: 'status 500' },
        tookMs: 0,
        hang: null,
      };
    await pause(20, signal, clock);
    return { execution, attempt: { type: 'passed', body: '' }, tookMs: 20, hang: null };
  });
  const failure = await clock.run(action.runUntilSuccess());
  return { failure, executions };
}

it('repeats an action for all of settleWithin after a stall, and then fails it', async () => {
  const clock = new ManualClock({ stalls: [{ fromMs: 0, toMs: 2_000 }] });
  expect((await repeated(clock, () => false)).failure).toMatchObject({ outcome: 'failed', code: 'not-recovered' });
  expect(clock.monotonicMs()).toBe(2_500);
});

it('needs one success of an action, and a steady stretch after a failure', async () => {
  expect(await repeated(new ManualClock(), () => true)).toEqual({ failure: null, executions: 1 });
  expect(await repeated(new ManualClock(), (count) => count > 1)).toEqual({ failure: null, executions: 32 });
  expect((await repeated(new ManualClock(), (count) => count % 3 > 0)).failure?.detail).toContain(
    'every third execution failed',
  );
});

it('is certain of a failure only if a read-only connection refuses writes after the limit', async () => {
  const failures = await Promise.all([true, false].map((is) => repeated(new ManualClock(), () => false, is)));
  expect(failures.map(({ failure }) => failure?.isCertain)).toEqual([true, undefined]);
});
