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
