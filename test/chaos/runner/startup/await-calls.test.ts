import { expect, it } from 'vitest';
import type { StepContext } from '../../../../src/chaos/runner/context/step-context.ts';
import { callWaiter } from '../../../../src/chaos/runner/startup/await-calls.ts';
import { pollUntil } from '../../../../src/chaos/runner/waits.ts';
import { ManualClock } from '../../../support/manual-clock.ts';
import { scenarioOf } from '../../phases/faults/shop.ts';

const never = Number.POSITIVE_INFINITY;

it.each<[string, string, number, number, number, readonly string[]]>([
  ['calls at once', 'true', 0, 0, 0, []],
  ['is idle, and never calls', 'true', 1, never, 10, []],
  ['is busy for 20 s, and then calls', 'true', 20, 20, 20, []],
  ['is busy for 20 s, and never calls', 'true', 20, never, 22, []],
  ['is always busy', 'true', never, never, 60, ['silent-process']],
  ['is known to call, and sleeps for 20 s first', '[worker]', 0, 20, 20, []],
  ['is known to call, but never does', '[worker]', 0, never, 60, ['silent-process']],
])('waits for a worker that %s', async (_, names, busySeconds, callSeconds, waitSeconds, hints) => {
  const clock = new ManualClock();
  const startMs = clock.monotonicMs();
  const seconds = () => (clock.monotonicMs() - startMs) / 1_000;
  const observation = () => ({
    calls: seconds() < callSeconds ? [] : [{ caller: 'worker', server: 'db', connections: 1 }],
  });
  const spec = { name: 'worker', ready: { type: 'started' } };
  const processes = [{ spec, starts: 1, isDown: false, startedAt: new Date(clock.now()) }];
  const codes: string[] = [];
  const context = {
    clock,
    interrupted: new AbortController().signal,
    run: { supervisor: { processes }, faults: { faults: () => [] }, observer: { observation } },
    until: (timeoutMs: number, problemOf: (seen: object) => string | null) =>
      pollUntil(() => problemOf(observation()) === null, { timeoutMs, clock }),
    qualify: (code: string) => codes.push(code),
  } as unknown as StepContext; // the wait reads no more

  // A crowded machine gives the worker a fifth of a processor.
  const cpuSeconds = () => Math.min(seconds(), busySeconds) / 5;
  await clock.run(callWaiter(scenarioOf(`fair: true\nawaitCalls: ${names}\nload: false`), context, cpuSeconds)());
  expect([Math.floor(seconds()), codes]).toEqual([waitSeconds, hints]);
});
