/** What becomes of requests to end a process. */
import { afterEach, expect, it, vi } from 'vitest';
import { firstRequest } from '../../../../src/cli/etcd-tools/cobra/process-host.ts';

afterEach(() => {
  vi.useRealTimers();
});

it('a request that is sent twice does not end a process that tidies up, but a later one does', () => {
  vi.useFakeTimers();
  const others = process.listenerCount('SIGTERM');
  const request = firstRequest();
  expect(request.aborted).toBe(false);
  process.emit('SIGTERM');
  expect(request.aborted).toBe(true);
  vi.advanceTimersByTime(999);
  process.emit('SIGTERM');
  // Without a listener, the signal ends the process.
  expect(process.listenerCount('SIGTERM')).toBe(others + 1);
  vi.advanceTimersByTime(1);
  expect(process.listenerCount('SIGTERM')).toBe(others);
});
