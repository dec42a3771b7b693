import { expect, it, onTestFinished } from 'vitest';
import type { LogChannel } from '../../src/supervisor/output/log-mux.ts';
import { Hints } from '../../src/supervisor/process/hints.ts';
import type { ProcessSpec } from '../../src/supervisor/process/spec.ts';
import { until } from '../support/until.ts';
import { PretendRun } from './pretend-run.ts';

class WrappedRun extends PretendRun {
  override specs() {
    return super.specs().map((spec) => ({ ...spec, wrapperHint: 'the tracer refuses io_setup' }));
  }
}

it.each([
  { code: 1, wasReady: false, restarts: false, hint: 'the tracer refuses io_setup' },
  { code: 1, wasReady: false, restarts: true, hint: 'the tracer refuses io_setup' },
  { code: 1, wasReady: true, restarts: false, hint: null },
  { code: 0, wasReady: false, restarts: false, hint: null },
])("only a failed first start gets the wrapper's hint: %j", async ({ code, wasReady, restarts, hint }) => {
  const run = new WrappedRun([{ name: 'db', ready: 'log', restarts, dependsOn: [], count: 1, version: 1 }]);
  const process = run.set.all[0] ?? expect.fail('no process');
  onTestFinished(() => process.killNow());
  process.start();
  await until(() => run.alive.size === 1);
  if (wasReady) for (const program of run.alive) program.becomeReady();
  await until(() => process.ready === wasReady);

  for (const program of run.alive) program.exit(code);
  await until(() => (restarts ? process.starts === 2 : process.exit !== null));
  expect(process.hint).toBe(hint);
});

it.each([
  ['SIGABRT', ['hint: traced']],
  ['SIGKILL', []],
] as const)('a first start that ends with %s logs %j', (signal, expected) => {
  const notes: string[] = [];
  const log: Partial<LogChannel> = { note: (text) => notes.push(text) };
  const spec = { wrapperHint: 'traced', endpoint: null } as ProcessSpec; // only what is read
  new Hints(log as LogChannel).noteEarlyExit(spec, { code: null, signal });
  expect(notes).toEqual(expected);
});
