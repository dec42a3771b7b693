import { expect, it } from 'vitest';
import type { ProcessHandle } from '../../../src/faults/model/processes.ts';
import { success } from '../../../src/faults/model/tools.ts';
import { stepsOf, undo } from './steps-of.ts';

/** A process that stands still only when it has been looked at a few times, as on a machine where threads wait for their turn. */
function slowToStop(signals: string[], looks: number): ProcessHandle {
  let seen = 0;
  return {
    name: 'app',
    state: 'running',
    ready: true,
    paused: false,
    isWanted: true,
    wasEndedByFault: false,
    starts: 1,
    endpoint: null,
    cluster: () => ({ token: '', peers: new Set() }),
    adminSocket: null,
    generated: null,
    isSuspended: () => ++seen > looks,
    isPartlySuspended: () => true,
    signal: (signal) => void signals.push(signal),
    pids: () => [],
    needs: () => new Set(),
  };
}

it('waits until the process stands still', async () => {
  const signals: string[] = [];
  const processes = { all: () => [slowToStop(signals, 2)] };
  const over = new AbortController();
  const throttling = stepsOf({ type: 'throttle', target: 'app', share: 0.5 }, { processes });
  expect(await throttling.begin(over.signal)).toEqual(success);
  over.abort();
  await undo(throttling);
  expect(signals.at(-1)).toBe('SIGCONT');
});

it('lets a process go on that was told to end while it stood still', async () => {
  const signals: string[] = [];
  let app = slowToStop(signals, 0);
  const processes = { all: () => [app] };
  const over = new AbortController();
  const throttling = stepsOf({ type: 'throttle', target: 'app', share: 0.1 }, { processes });
  expect(await throttling.begin(over.signal)).toEqual(success);
  expect(signals.at(-1)).toBe('SIGSTOP');
  app = { ...app, state: 'changing' };
  over.abort();
  await undo(throttling);
  expect(signals.at(-1)).toBe('SIGCONT');
});
