import { expect, it, onTestFinished, vi } from 'vitest';
import { system } from '../../../src/base/system/system.ts';
import { loadTerminals } from '../../../src/supervisor/process/on-terminal.ts';

it('terminals are refused with musl, where their library would crash', async () => {
  const libc = vi.spyOn(system, 'hasUsualLibc').mockReturnValue(false);
  onTestFinished(() => libc.mockRestore());
  expect(await loadTerminals()).toEqual({ ok: false, error: expect.stringMatching(/musl: leave out tty$/) });
});
