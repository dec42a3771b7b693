import { expect, it } from 'vitest';
import { nodeClock } from '../../../../src/base/node-ports.ts';
import { MemberEvents } from '../../../../src/chaos/runner/clusters/member-events.ts';
import type { Run } from '../../../../src/run/run.ts';
import type { RunEvent } from '../../../../src/supervisor/observe/model.ts';

it('two starts, a leader that is reported twice and a log line give one leader, one restart and one snapshot', () => {
  const leads = { type: 'leader-changed', cluster: 'kv', to: 'n1', term: 2, downtimeMs: 0 } as const;
  const events: RunEvent[] = [
    { type: 'member-started', atMs: 1, name: 'n1', pid: 1 },
    { ...leads, atMs: 2, from: null },
    { ...leads, atMs: 3, from: 'n1' },
    { type: 'member-exited', atMs: 4, name: 'n1', code: 0, signal: null },
    { type: 'member-started', atMs: 5, name: 'n1', pid: 2 },
  ];
  const listen: Run['listen'] = (onOutput) => {
    for (const line of ['took a snapshot\n', 'installed a snapshot\n']) onOutput('n1', Buffer.from(line));
  };
  const participants = [{ name: 'n1', declared: { installedPattern: 'installed' } }];
  const run = { participants, listen, observer: { observation: () => ({ events }) } } as unknown as Run;

  const clock = { ...nodeClock, now: () => 9, monotonicMs: () => 9 };
  expect(new MemberEvents(run, clock).all).toEqual([
    { atMs: 2, member: 'n1', type: 'leader', term: 2 },
    { atMs: 5, member: 'n1', type: 'restart' },
    { atMs: 9, member: 'n1', type: 'snapshot' },
  ]);
});
