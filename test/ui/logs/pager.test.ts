import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { within } from '../../../src/base/async/within.ts';
import { isAlive } from '../../../src/supervisor/process/alive.ts';
import { runPager } from '../../../src/ui/logs/pager.ts';

/** Runs a script as the pager. Resolves when the script has written a process id to `$PID_FILE`. */
async function start(script: string, signal = new AbortController().signal) {
  const folder = mkdtempSync(join(tmpdir(), 'clusterctl-pager-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  const file = join(folder, 'pid');
  const shown = runPager(`sh -c '${script}'; exit`, [], { PATH: process.env['PATH'], PID_FILE: file }, signal);
  const pid = () => (existsSync(file) ? Number(readFileSync(file, 'utf8')) : 0);
  await expect.poll(pid).toBeGreaterThan(0);
  return { shown, pid: pid() };
}

it('ignores an interrupt that arrives after the pager has exited because of it, as less -K does with code 2', async () => {
  const stop = vi.fn();
  process.on('SIGINT', stop);
  onTestFinished(() => void process.off('SIGINT', stop));
  const { shown, pid } = await start('echo $PPID >"$PID_FILE"; kill -INT $PPID; exit 2');
  await expect.poll(() => isAlive(pid)).toBe(false);
  // The interrupt is late.
  await within(shown, 100);
  process.emit('SIGINT', 'SIGINT');
  expect(await shown).toMatchObject({ ok: true });
  expect(stop).not.toHaveBeenCalled();
  expect(process.listeners('SIGINT')).toContain(stop);
});

it('kills a pager that ignores SIGTERM', async () => {
  const closing = new AbortController();
  const { shown, pid } = await start('trap "" TERM; echo $$ >"$PID_FILE"; exec sleep 20', closing.signal);
  closing.abort();
  await shown;
  await expect.poll(() => isAlive(pid), { timeout: 10_000 }).toBe(false);
});
