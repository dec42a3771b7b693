/**
 * Tries a lease checkpoint that is committed long after its proposal has failed. In the meantime a client renews the lease, so a leader that
 * finds the checkpoint in its log must not give the lease less time.
 */
import type { Random } from '../../../src/base/ports.ts';
import { LeaseCalls } from '../clients/lease-calls.ts';
import type { Cluster } from '../cluster.ts';
import { oneOf } from '../one-of.ts';
import { recover, recoveryMs } from './recovery.ts';

const ttlSeconds = 60;
/** The second lease has its first checkpoint when that of the first one has been proposed, so it has to wait for the end of that. */
const apartMs = 700;
/** How long the log takes while all is well. */
const momentMs = 30;
/** How long a new leader takes at most until it looks after leases. */
const promotionMs = 200;
/** Two proposals fail within this time, in addition to four election time-outs. */
const failuresMs = 13_000;

export async function tryLateCheckpoint(cluster: Cluster, random: Random, electionMs: number): Promise<void> {
  const leader = cluster.leader();
  if (leader === null) return;
  const calls = new LeaseCalls(cluster);
  const leases: bigint[] = [];
  for (let left = 2; left > 0; left--) {
    calls.grant(leader, ttlSeconds, (id) => leases.push(id));
    await cluster.pass(apartMs);
  }
  const lossMs = failuresMs + 4 * electionMs;
  for (const machine of cluster.memberMachines())
    machine.strainedUntilMs = Math.max(machine.strainedUntilMs, cluster.world.nowMs + lossMs + recoveryMs);
  leader.losesAppends = true;
  await cluster.pass(lossMs);
  for (const id of leases) calls.renew(leader, id);
  await cluster.pass(momentMs);
  leader.losesAppends = false;
  const hasCommitted = (): boolean => leader.member?.appliedIndex() === leader.member?.raftView().lastIndex;
  await cluster.run(cluster.world.nowMs + recoveryMs, hasCommitted);
  const next = oneOf(
    cluster.voters().filter((machine) => machine !== leader),
    random,
  );
  if (next === undefined) return;
  cluster.moveLeader(leader, next);
  await recover(cluster);
  await cluster.pass(promotionMs);
  for (const id of leases) calls.askLeader(next, id);
  await cluster.pass(momentMs);
  // Nobody waits until they end.
  for (const id of leases) calls.revoke(next, id);
  await recover(cluster);
}
