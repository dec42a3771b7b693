/** Which exits get the warning `crash` at the end of a test, in virtual time. */
import { expect, it } from 'vitest';
import { TestJudge } from '../../../../src/chaos/runner/test-judge.ts';
import type { Exit } from '../../../../src/supervisor/process/machine.ts';
import type { SupervisedProcess } from '../../../../src/supervisor/process/process.ts';
import { FakeCluster } from '../clusters/fake-cluster.ts';

interface Test {
  /** When the application exits, in seconds. */
  readonly exits: readonly number[];
  /** The member a is down from 1 s to 3 s. */
  readonly hasFault: boolean;
  readonly restarts?: boolean;
  readonly code?: number;
  readonly awaitsRestarts: boolean;
}

/** Resolves to the warnings of a test that ends after 5 s, and to how many seconds the test's judge has waited. */
async function judged({ exits, hasFault, restarts = true, code = 1, awaitsRestarts }: Test) {
  const cluster = new FakeCluster();
  const { clock } = cluster;
  const app = {
    spec: {
      name: 'app',
      endpoint: null,
      ready: { type: code === 0 && restarts ? 'port' : 'started' },
      restart: { when: 'always' },
    },
    state: { type: 'running' } as object,
    starts: 1,
    startedAt: new Date(0),
    settled: true,
    isDown: false,
    async until(isMet: () => boolean) {
      Object.assign(app, restarts ? { state: { type: 'waiting', for: 'delay' } } : { isDown: true });
      isMet();
      if (restarts) Object.assign(app, { state: { type: 'running' }, startedAt: new Date(clock.now()) });
    },
  };
  const process = app as unknown as SupervisedProcess;
  let onExit = (_process: SupervisedProcess, _exit: Exit) => {};
  const run = {
    ...cluster.run,
    supervisor: { processes: [process] },
    relay: null,
    application: undefined,
    listen() {},
    onExit(listener: typeof onExit) {
      onExit = listener;
      return () => {};
    },
  };
  const judge = new TestJudge(run, clock, 'see the log');
  for (const seconds of exits)
    clock.after(1_000 * seconds, () => {
      onExit(process, { code, signal: null });
      app.isDown = !restarts;
    });
  if (hasFault) {
    clock.after(1_000, () => cluster.inject('kill a'));
    clock.after(3_000, () => cluster.heal());
  }

  await clock.advance(5_000);
  const warnings = await clock.run(judge.judge({ type: 'ended', awaitsRestarts }));
  return [warnings.map(({ level, text }) => `${level}: ${text.split(':')[0]}`), Math.round(clock.now() / 1_000) - 5];
}

const everySecond = (from: number, to: number) => Array.from({ length: to - from }, (_, at) => from + at + 0.1);
const loop = ['warning: app keeps crashing without a fault'];

it.each<[string, Test, readonly string[], number]>([
  ['exits under a fault, and is restarted', { exits: [1.5, 2.5], hasFault: true, awaitsRestarts: true }, [], 0],
  ['exits for some seconds after the heal', { exits: everySecond(1, 10), hasFault: true, awaitsRestarts: true }, [], 9],
  ['exits once without a fault, and is restarted', { exits: [2], hasFault: false, awaitsRestarts: true }, [], 2],
  ['keeps crashing after the heal', { exits: everySecond(1, 99), hasFault: true, awaitsRestarts: true }, loop, 28],
  ['keeps crashing without any fault', { exits: everySecond(1, 99), hasFault: false, awaitsRestarts: true }, loop, 0],
  ['keeps crashing in a lenient test', { exits: everySecond(1, 99), hasFault: false, awaitsRestarts: false }, loop, 0],
  ['may yet recover in a lenient test', { exits: everySecond(1, 10), hasFault: true, awaitsRestarts: false }, [], 0],
  [
    'exits under a fault, and is not restarted',
    { exits: [2], hasFault: true, restarts: false, awaitsRestarts: true },
    ['warning: app exited with code 1 before the end (see the log)'],
    0,
  ],
  [
    'exits with 0 before the first fault',
    { exits: [0.5], code: 0, hasFault: true, restarts: false, awaitsRestarts: true },
    ['hint: app exited with code 0 before any fault'],
    0,
  ],
  [
    'exits with 0 under a fault',
    { exits: [2], code: 0, hasFault: true, restarts: false, awaitsRestarts: true },
    [expect.stringMatching(/^warning: app exited with code 0 /)],
    0,
  ],
  ['is a periodic job', { exits: everySecond(0, 99), code: 0, hasFault: true, awaitsRestarts: true }, [], 0],
])('an application that %s', async (_, test, warnings, waitedSeconds) => {
  expect(await judged(test)).toEqual([warnings, waitedSeconds]);
});
