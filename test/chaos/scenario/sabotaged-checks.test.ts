/** Runs the sabotaged probes and expectations of an application. The clock is virtual, so no stall can replace their reasons. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import { setImmediate } from 'node:timers/promises';
import { expect, it, onTestFinished, vi } from 'vitest';
import { timers } from '../../../src/base/async/pause.ts';
import type { Timer } from '../../../src/base/ports.ts';
import { Probes } from '../../../src/chaos/runner/probes/probes.ts';
import { StepRunner } from '../../../src/chaos/runner/steps/steps.ts';
import { scheduleOf } from '../../../src/chaos/scenario/schedule.ts';
import { withVariables } from '../../../src/run/addresses/variables.ts';
import { freePorts } from '../../support/machine/ports.ts';
import { scenarioOf } from '../phases/faults/shop.ts';
import { FakeCluster } from '../runner/clusters/fake-cluster.ts';
import { SimulatedContext } from '../verdict/simulated-context.ts';
import { rowsOf } from './sabotages.ts';

it.for(rowsOf('step', 'simulated'))('fails $key for its own reason', async ({ yaml, reason }) => {
  const { scenario, context, complete } = await simulate(`steps: [{ ${yaml} }]`);
  const runner = new StepRunner(context, { begin() {}, end() {}, check() {} });
  await complete(runner.carryOut(scheduleOf(scenario, 1, [])));
  expect(runner.results).toMatchObject([{ outcome: 'failed', detail: expect.stringMatching(reason) }]);
});

it.for(rowsOf('probe', 'simulated'))('fails $key for its own reason', async ({ yaml, reason }) => {
  const { scenario, context, complete } = await simulate(`probes: { a: { ${yaml} } }\nsteps: [{ wait: 1ms }]`);
  const probes = new Probes(scenario.probes, context, 0);
  onTestFinished(() => probes.close());
  await complete(probes.start());
  await complete(new Promise<void>((resolve) => context.clock.after(2_000, resolve)));
  const reports = await complete(probes.judgeAnswers());
  expect(reports).toMatchObject([{ outcome: 'failed', detail: expect.stringMatching(reason) }]);
});

/**
 * Serves the application on loopback, and interprets the commands `exit N`. `complete` advances the clock until its work
 * is done. The clock stands still during a request, unless the application delays the response.
 */
async function simulate(text: string) {
  const { clock, run } = new FakeCluster();
  const requestTimeouts = new Set<Timer>();
  const after = vi.spyOn(timers, 'after').mockImplementation((ms, callback) => {
    const timer = clock.after(ms, callback);
    requestTimeouts.add(timer);
    return {
      cancel() {
        timer.cancel();
        requestTimeouts.delete(timer);
      },
    };
  });
  onTestFinished(() => after.mockRestore());

  let requests = 0;
  const server = createServer(async ({ url }, response) => {
    if (url === '/hang') return requestTimeouts.clear();
    if (url === '/slow') await clock.advance(500);
    if (url === '/flaky' && requests++ % 2 === 1) response.statusCode = 500;
    response.end('{"ok":false}');
  });
  const [port, mutePort] = await freePorts(2);
  await once(server.listen(port, '127.0.0.1'), 'listening');
  onTestFinished(() => server.close().closeAllConnections());

  const scenario = scenarioOf(`run: app\n${text}`);
  const context = new SimulatedContext(
    {
      ...run,
      everybody: [],
      remote: null,
      relay: null,
      changed: async () => {},
      faults: { callsSeenBy: () => undefined, ...run.faults, execute: () => expect.unreachable() },
    },
    { clock, scenario, interrupted: new AbortController().signal },
    async (command) => Number(command.replace('exit ', '')),
  );
  context.expand = (url) => withVariables(url, { PORT: `${port}`, CLUSTERCTL_PORT_MUTE: `${mutePort}` });
  onTestFinished(() => context.close());

  const complete = async <T>(work: Promise<T>): Promise<T> => {
    let isDone = false;
    const finish = (): boolean => (isDone = true);
    work.then(finish, finish);
    for (; !isDone; await setImmediate()) if (requestTimeouts.size === 0) await clock.advance(10);
    return work;
  };
  return { scenario, context, complete };
}
