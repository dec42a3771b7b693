import { text } from 'node:stream/consumers';
import { setImmediate } from 'node:timers/promises';
import { expect, it, onTestFinished, vi } from 'vitest';
import { system } from '../../../src/base/system/system.ts';
import { isAlive } from '../../../src/supervisor/process/alive.ts';
import { loadTerminals, startOnTerminal, usualSize } from '../../../src/supervisor/process/on-terminal.ts';
import { until } from '../../support/until.ts';

it('terminals are refused with musl, where their library would crash', async () => {
  const libc = vi.spyOn(system, 'hasUsualLibc').mockReturnValue(false);
  onTestFinished(() => libc.mockRestore());
  expect(await loadTerminals()).toEqual({ ok: false, error: expect.stringMatching(/musl: leave out tty$/) });
});

it('a terminal refuses input as soon as its process has exited', async () => {
  await loadTerminals();
  const leader = startOnTerminal({ command: 'read line', cwd: '/' }, {}, usualSize);
  const reported = new Promise((resolve) => leader.once('exit', resolve));
  expect(leader.type('\r')).toBe(true);
  await until(() => !isAlive(leader.pid));
  expect(leader.type('late')).toBe(false);
  await reported;
});

it('a terminal loses no output when the supervisor stalls at the exit', async () => {
  await loadTerminals();
  const leader = startOnTerminal({ command: 'seq 1 3000; printf END', cwd: '/' }, process.env, usualSize);
  let hasExited = false;
  leader.once('exit', () => {
    hasExited = true;
  });
  const output = text(leader.stdout);
  // Each turn of the event loop reads at most 4 KiB of a terminal, and takes longer than the library waits after the exit.
  for (const sleeper = new Int32Array(new SharedArrayBuffer(4)); !hasExited; await setImmediate())
    Atomics.wait(sleeper, 0, 0, 250);
  expect((await output).split('\n')).toEqual([...Array.from({ length: 3000 }, (_, at) => String(at + 1)), 'END']);
});

it('a terminal under backpressure loses no output at the exit', async () => {
  await loadTerminals();
  // A little more than waits for a slow reader, so that the rest stays in the paused terminal.
  const bytes = 256 * 1024 + 512;
  const leader = startOnTerminal({ command: `printf %${bytes}s END`, cwd: '/' }, process.env, usualSize);
  await new Promise((resolve) => leader.once('exit', resolve));
  expect(await text(leader.stdout)).toBe('END'.padStart(bytes));
});
