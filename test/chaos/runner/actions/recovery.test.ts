import { expect, it, vi } from 'vitest';
import { ok } from '../../../../src/base/result.ts';
import type { WriteComparison } from '../../../../src/chaos/result/write-comparison.ts';
import { type ActionContext, ScenarioAction } from '../../../../src/chaos/runner/actions/action.ts';
import { recover } from '../../../../src/chaos/runner/actions/recovery.ts';
import { CallTracer } from '../../../../src/chaos/runner/actions/tracer.ts';
import { Stalls } from '../../../../src/chaos/runner/context/stalls.ts';
import { pause } from '../../../../src/chaos/runner/waits.ts';
import type { ActionPlan } from '../../../../src/chaos/scenario/scenario.ts';
import type { ReadOnlyFacts } from '../../../../src/supervisor/observe/model.ts';
import { ManualClock } from '../../../support/manual-clock.ts';

type Behaviour = 'works' | 'fails' | 'hangs' | 'no writes';

interface Stack {
  /** `count` is the number of the execution, from 0, and `ms` the time since the heal. */
  behave(count: number, ms: number): Behaviour;
  readonly readOnly?: ReadOnlyFacts;
  readonly dropsPackets?: boolean;
  /** The durations of the executions before the fault. */
  readonly earlierMs?: readonly number[];
}

const missing = { title: '', written: [], missing: [], doubled: [] } as unknown as WriteComparison;

/** Runs the step after `silence`, with a `settleWithin` of 10 s. An execution takes 20 ms. */
function recovered({ behave, readOnly, dropsPackets = true, earlierMs = [] }: Stack) {
  const clock = new ManualClock();
  const stalls = new Stalls(clock);
  stalls.start();
  const { signal } = new AbortController();
  const run = {
    faults: { faults: () => [] },
    // The observation lags, and does not have the last refused writes yet.
    observer: { observation: () => ({ calls: [{ readOnly: readOnly && { ...readOnly, stuck: undefined } }] }) },
    relay: { dropsPackets, freshCalls: async () => [{ readOnly }] },
  };
  const timeline = { whyNoProgressIsRequired: () => null, whyCutIsUnverified: () => null };
  // `silence` is over as soon as it has hit the open connections, so it is never among the active faults.
  const periods = [{ type: 'silence', fromMs: 0 }];
  const context = { clock, stalls, run, interrupted: signal, faults: { periods, timeline } };
  const plan = { name: 'save', settleWithinMs: 10_000, timeoutMs: 60_000 } as ActionPlan;
  const tracer = new CallTracer({ participants: [], relay: null, supervisor: { processes: [] } }, clock, false);
  const action = new ScenarioAction(plan, [], context as unknown as ActionContext, tracer);
  const behaviours: Behaviour[] = [];
  const earlier = earlierMs.map(
    (toMs) => ({ id: -1, outcome: 'succeeded', isFaulted: false, fromMs: 0, toMs }) as const,
  );
  Object.defineProperty(action, 'executions', { value: earlier });
  vi.spyOn(action, 'untilListening').mockResolvedValue(ok(undefined));
  vi.spyOn(action, 'run').mockImplementation(async (extraMs = 0) => {
    const fromMs = clock.monotonicMs();
    const behaviour = behave(behaviours.length, fromMs);
    const tookMs = behaviour === 'hangs' ? plan.timeoutMs + extraMs : 20;
    await pause(tookMs, signal, clock);
    const id = behaviours.push(behaviour) - 1;
    const isPassed = behaviour === 'works' || behaviour === 'no writes';
    return {
      execution: { id, outcome: isPassed ? 'succeeded' : 'failed', isFaulted: true, fromMs, toMs: fromMs + tookMs },
      attempt: isPassed ? { type: 'passed', body: '' } : { type: 'unavailable', code: 'status', message: 'status 500' },
      tookMs,
      hang: behaviour === 'hangs' ? action.failure('hangs', '', fromMs) : null,
    };
  });
  return clock.run(
    recover(action, {
      missingWrites: ({ id }) => (behaviours[id] === 'no writes' ? missing : null),
      awaitWrites: ({ id }) => pause(behaviours[id] === 'no writes' ? 2_000 : 0, signal, clock),
    }),
  );
}

const open = { connections: 3, open: 1, error: 'READONLY' };

it.for<[string, Stack, object | null]>([
  ['works at once', { behave: () => 'works' }, null],
  ['works within the limit', { behave: (_, ms) => (ms < 9_000 ? 'fails' : 'works') }, null],
  ['loses only its first job', { behave: (count) => (count === 0 ? 'no writes' : 'works') }, null],
  [
    'fails once on an idle connection after the limit',
    { behave: (count) => (count === 90 ? 'fails' : 'works'), readOnly: open },
    null,
  ],
  [
    'hangs once where no packet is dropped',
    { behave: (count) => (count === 0 ? 'hangs' : 'works'), dropsPackets: false },
    null,
  ],
  ['stays down', { behave: () => 'fails' }, { code: 'not-recovered' }],
  ['works too late', { behave: (_, ms) => (ms < 12_000 ? 'fails' : 'works') }, { code: 'not-recovered' }],
  [
    'succeeds without the writes of its worker',
    { behave: () => 'no writes' },
    { code: 'not-recovered', writes: missing },
  ],
  ['fails every second time', { behave: (count) => (count % 2 ? 'fails' : 'works') }, { code: 'not-recovered' }],
  [
    'fails every tenth time',
    { behave: (count) => (count % 10 === 9 ? 'fails' : 'works') },
    { code: 'not-recovered', detail: expect.stringContaining('(every tenth execution failed)') },
  ],
  [
    'has stray failures after the limit',
    { behave: (count, ms) => (ms < 9_900 || [90, 100, 110].includes(count) ? 'fails' : 'works') },
    null,
  ],
  [
    'works ten times, and then stays down',
    { behave: (count) => (count < 10 ? 'works' : 'fails') },
    { code: 'not-recovered' },
  ],
  [
    'fails every tenth time on a read-only connection',
    {
      behave: (count) => (count % 10 === 9 ? 'fails' : 'works'),
      readOnly: { ...open, stuck: { connections: 1, twiceSinceMs: Number.MAX_VALUE } },
    },
    { code: 'not-recovered', isCertain: true },
  ],
  [
    'hangs once',
    { behave: (count) => (count === 0 ? 'hangs' : 'works') },
    { code: 'hangs', backAfterMs: expect.any(Number) },
  ],
  ['always hangs', { behave: () => 'hangs' }, { code: 'not-recovered' }],
  [
    'always hangs where no packet is dropped',
    { behave: () => 'hangs', dropsPackets: false },
    { outcome: 'inconclusive', detail: expect.stringContaining('no packet is dropped') },
  ],
  ['stays down where no packet is dropped', { behave: () => 'fails', dropsPackets: false }, { code: 'not-recovered' }],
])('judges an action that %s', async ([, stack, failure]) => {
  const { violation } = await recovered(stack);
  expect(violation).toEqual(failure && expect.objectContaining({ outcome: 'failed', ...failure }));
});

it.for([true, false])('marks a hang that it does not judge, if packets are dropped: %s', async (dropsPackets) => {
  const { hasUnjudgedHang = false } = await recovered({
    behave: (count) => (count === 0 ? 'hangs' : 'works'),
    dropsPackets,
  });
  expect(hasUnjudgedHang).toBe(!dropsPackets);
});

it('measures the time until the first of the executions that work in a row', async () => {
  const { downMs } = await recovered({ behave: (count, ms) => (count === 3 || ms > 2_000 ? 'works' : 'fails') });
  expect(Math.round(downMs / 1_000)).toBe(2);
});

it("does not take an execution that has waited for a server's boot for a usual one", async () => {
  const { detail } = await recovered({
    behave: (count) => (count === 0 ? 'hangs' : 'works'),
    earlierMs: [25_000, 100, 100],
  });
  expect(detail).toContain('no response in 10.3 s');
});
