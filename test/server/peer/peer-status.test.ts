import { expect, it } from 'vitest';
import { PeerStatus } from '../../../src/server/peer/peer-status.ts';
import { silentLogger } from '../../simulator/world/silent-logger.ts';
import { ManualClock } from '../../support/manual-clock.ts';

it('a peer is active since its first success after a failure, and only changes are reported', async () => {
  const clock = new ManualClock();
  const reports: unknown[] = [];
  const note = (message: string) => void reports.push(message);
  const metrics = {
    peerActive: (_local: string, _remote: string, isActive: boolean) => note(`active: ${isActive}`),
    peerDisconnected: () => note('disconnected'),
  };
  const status = new PeerStatus(
    { clock, logger: { ...silentLogger, info: note, warn: note }, metrics, localId: 1n },
    2n,
  );
  const seen = () => [status.activeSince(), status.isOnlyUndialable(), ...reports.splice(0)];
  expect(seen()).toEqual([null, false]);
  status.deactivate('dial', 'stream', 'refused');
  expect(seen()).toEqual([null, true]);

  const firstMs = clock.monotonicMs();
  status.activate();
  await clock.advance(10);
  status.activate();
  expect(seen()).toEqual([firstMs, false, 'active: true', 'peer became active']);

  status.deactivate('dial', 'stream', 'refused');
  status.deactivate('read', 'stream', 'reset');
  expect(seen()).toEqual([
    null,
    false,
    'active: false',
    'disconnected',
    'peer became inactive (message send to peer failed)',
  ]);
  status.activate();
  expect(status.activeSince()).toBe(firstMs + 10);
});
