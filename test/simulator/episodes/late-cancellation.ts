/**
 * Two requests of one lease wait for a lock. The first wins, and the second is cancelled at a member that has not heard of
 * the win yet. That cancellation must not delete the winner's key.
 */
import { LockChecks } from '../checks/lock-checks.ts';
import { Violation } from '../violation.ts';
import type { Episode } from './episode.ts';
import { send, stepMs } from './send.ts';

const name = Buffer.from('door');
const [holder, waiter] = [1n, 2n];

export const lateCancellation: Episode = {
  settings: () => ({}),

  async play(cluster, [leader, lagging = leader]) {
    const checks = new LockChecks(cluster.checks.model, name.toString());
    for (const id of [holder, waiter]) await send(cluster, leader, '/etcdserverpb.Lease/LeaseGrant', { id, ttl: 60 });
    await send(cluster, leader, '/v3lockpb.Lock/Lock', { name, lease: holder });
    const winner = await send(cluster, leader, '/v3lockpb.Lock/Lock', { name, lease: waiter });
    await send(cluster, lagging, '/v3lockpb.Lock/Lock', { name, lease: waiter }, 3 * stepMs);
    cluster.network.slow(leader.number, lagging.number, 5 * stepMs);
    await send(cluster, leader, '/v3lockpb.Lock/Unlock', { key: Buffer.from(checks.keyOf(holder)) });
    if (winner.reply?.outcome.ok !== true) throw new Violation('locks', 'a waiting request does not get a free lock');
    const createRevision = checks.won(waiter, winner.reply.asked);
    await cluster.pass(10 * stepMs);
    checks.held(waiter, createRevision);
  },
};
