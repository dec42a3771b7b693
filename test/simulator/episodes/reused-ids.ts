/** A lock's key and a lease are deleted and created again. Work that was meant for the old one must not affect the new one. */
import { LockChecks } from '../checks/lock-checks.ts';
import { grant } from '../clients/checked-calls.ts';
import { LeaseCalls } from '../clients/lease-calls.ts';
import type { Cluster } from '../cluster.ts';
import { Violation } from '../violation.ts';
import type { Machine } from '../world/machine.ts';
import type { Episode } from './episode.ts';
import { send, stepMs } from './send.ts';

/** The leader appends but does not commit for this long before and after the old lease expires. */
const marginMs = 800;

export const reusedIds: Episode = {
  settings: () => ({ unplannedDelayMs: 2 * marginMs }),

  async play(cluster, [leader]) {
    await reuseLockKey(cluster, leader);
    await reuseLeaseId(cluster, leader);
  },
};

/** When the turn of the waiter's first request comes, its key is behind that of the rival. */
async function reuseLockKey(cluster: Cluster, leader: Machine): Promise<void> {
  const name = Buffer.from('door');
  const [holder, waiter, rival] = [1n, 2n, 3n];
  const checks = new LockChecks(cluster.checks.model, name.toString());
  const lock = (lease: bigint) => send(cluster, leader, '/v3lockpb.Lock/Lock', { name, lease });
  const unlock = (lease: bigint) =>
    send(cluster, leader, '/v3lockpb.Lock/Unlock', { key: Buffer.from(checks.keyOf(lease)) });
  for (const id of [holder, waiter, rival])
    await send(cluster, leader, '/etcdserverpb.Lease/LeaseGrant', { id, ttl: 60 });
  await lock(holder);
  const first = await lock(waiter);
  await lock(rival);
  await unlock(waiter);
  const second = await lock(waiter);
  await unlock(holder);
  if (first.reply?.outcome.ok) checks.won(waiter, first.reply.asked);
  await unlock(rival);
  if (!second.reply?.outcome.ok) throw new Violation('locks', 'a waiting request does not get a free lock');
}

/** The old lease expires while its revocation and the new grant wait in the leader's log. */
async function reuseLeaseId(cluster: Cluster, leader: Machine): Promise<void> {
  const lease = { id: 4n, ttl: 5 };
  grant(cluster, leader, lease);
  await cluster.pass(lease.ttl * 1_000 - marginMs);
  leader.losesAppends = true;
  new LeaseCalls(cluster).revoke(leader, lease.id);
  await cluster.pass(stepMs);
  grant(cluster, leader, lease);
  await cluster.pass(2 * marginMs - stepMs);
  leader.losesAppends = false;
  await cluster.pass(marginMs);
}
