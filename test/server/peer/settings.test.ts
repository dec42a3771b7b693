/** What a member's flags change about its connections to peers. */
import { once } from 'node:events';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { afterEach, expect, it, onTestFinished } from 'vitest';
import { nodeClock } from '../../../src/base/node-ports.ts';
import type { Clock } from '../../../src/base/ports.ts';
import { closeAll, connect, connected, startMember } from './harness.ts';

afterEach(closeAll);

it.runIf(process.platform === 'linux')('connections come from the local address (needs 127.0.0.2)', async () => {
  const peer = createServer().listen(0, '127.0.0.1');
  onTestFinished(() => void peer.close());
  await once(peer, 'listening');
  const member = await startMember(1n, { dialling: { localAddress: '127.0.0.2', serverName: null } });
  member.transport.addPeer(2n, [`http://127.0.0.1:${(peer.address() as AddressInfo).port}`]);
  const [socket] = (await once(peer, 'connection')) as [Socket];
  expect(socket.remoteAddress).toBe('127.0.0.2');
  socket.destroy();
});

it('streams get three heartbeats within the read timeout', async () => {
  const intervals = new Set<number>();
  const clock: Clock = { ...nodeClock, every: (ms, callback) => intervals.add(ms) && nodeClock.every(ms, callback) };
  const members = [
    await startMember(1n, { clock, timeouts: { readMs: 21_000, writeMs: 5_000 } }),
    await startMember(2n),
  ];
  connect(...members);
  await connected(...members);
  expect(intervals).toContain(7_000);
});
