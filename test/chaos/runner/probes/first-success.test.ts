/** The wait for the first success of each probe, in virtual time. */
import { expect, it } from 'vitest';
import { pause } from '../../../../src/base/async/pause.ts';
import { Probes } from '../../../../src/chaos/runner/probes/probes.ts';
import { scenarioOf } from '../../phases/faults/shop.ts';
import { SimulatedContext, type SimulatedRun } from '../../verdict/simulated-context.ts';
import { FakeCluster } from '../clusters/fake-cluster.ts';

interface Stack {
  readonly keys?: string;
  /** Until then, the probe's command exits with `exitCode`. */
  readonly worksFromMs: number;
  readonly exitCode?: number;
  readonly isDown?: boolean;
}

async function start({ keys = '', worksFromMs, exitCode = 1, isDown = false }: Stack) {
  const scenario = scenarioOf(`probes: { page: { exec: page 8080, ${keys} } }\nsteps: [{ wait: 1s }]`);
  const { clock, run } = new FakeCluster();
  const never = new AbortController().signal;
  const fromMs = clock.now();
  const supervisor = { processes: [{ spec: { name: 'web', port: 8080, env: {} }, isDown }] };
  const context = new SimulatedContext(
    { ...run, everybody: [], supervisor } as unknown as SimulatedRun,
    { clock, interrupted: never, scenario, failsFast: false },
    async () => {
      await pause(5, never, clock);
      return clock.now() - fromMs < worksFromMs ? exitCode : 0;
    },
  );
  const probes = new Probes(scenario.probes, context, clock.monotonicMs());
  await clock.run(probes.start({ readyWithinMs: 60_000 }));
  const seconds = Math.floor((clock.now() - fromMs) / 1_000);
  const [report] = await clock.run(probes.judgeAnswers());
  return { seconds, isLate: probes.isLate, ...report };
}

it.each<[string, Stack, object]>([
  ['waits for a slow start, which is no outage', { worksFromMs: 30_000 }, { seconds: 30, outcome: 'passed' }],
  ['gives up after readyWithin', { worksFromMs: 61_000 }, { seconds: 60, isLate: true, outcome: 'failed' }],
  ['does not wait for a process that is not started', { worksFromMs: 30_000, isDown: true }, { seconds: 0 }],
  [
    'excuses no wrong answer to an invariant',
    { keys: 'invariant: true', worksFromMs: 30_000 },
    { seconds: 0, code: 'wrong-answer' },
  ],
  [
    'waits for an invariant that is unavailable',
    { keys: 'invariant: true', worksFromMs: 30_000, exitCode: 75 },
    { seconds: 30, outcome: 'passed' },
  ],
])('the start %s', async (_, stack, expected) => {
  expect(await start(stack)).toMatchObject({ isLate: false, ...expected });
});
