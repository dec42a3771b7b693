import { expect, it, vi } from 'vitest';
import { Slots } from '../../../src/chaos/search/slots.ts';

vi.mock('../../../src/base/system/cpu.ts', () => ({ sampleCpu() {}, idleShare: () => 0 }));

it('has no room beside a run with one job', async () => {
  const slots = new Slots(1);
  const trial = Promise.withResolvers<void>();
  const running = slots.use(() => trial.promise);
  expect(await slots.room()).toBe('none');
  trial.resolve();
  await running;
  expect(await slots.room()).toBe('any');
});

it('has room on a busy machine for a run that mostly waits, once the others have started', async () => {
  const slots = new Slots(null);
  const trial = Promise.withResolvers<void>();
  const running = [1, 2].map(() => slots.use(() => trial.promise));
  expect(await slots.room()).toBe('mostly-waiting');
  slots.startupMs = 3_600_000;
  expect(await slots.room()).toBe('none');
  trial.resolve();
  await Promise.all(running);
});
