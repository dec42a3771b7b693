/**
 * Tries renewals at moments that last for milliseconds: while the leader has yet to apply the grant, and while a checkpoint of the lease is on
 * its way through the log.
 */

import type { Random } from '../../../src/base/ports.ts';
import type { RequestOp } from '../../../src/etcd/proto/etcdserverpb-kv.ts';
import { rangeRequest } from '../../../src/etcd/proto/etcdserverpb-kv-tables.ts';
import { decodeLoggedRequest } from '../../../src/etcd/proto/raft-internal.ts';
import { type Entry, entryType, type Message, messageType } from '../../../src/etcd/proto/raftpb.ts';
import { encodeTxnRequest } from '../../support/member/kv-requests.ts';
import { write } from '../clients/checked-calls.ts';
import { LeaseCalls } from '../clients/lease-calls.ts';
import type { Cluster } from '../cluster.ts';
import type { Machine } from '../world/machine.ts';

const earlyRenewals = 6;
const ttlSeconds = 4;
/** How long a member may take for an entry that reads all keys several times. */
const slowMs = 1_000;
const readsAtOnce = 5;
const allKeys = Buffer.from([0]);
/** A checkpoint records whole seconds. If a new leader adds that much or more, nobody notices what gets lost. */
const noticedBelowMs = 1_000;
const checkpointTries = 4;
/** The first checkpoint of a lease comes within this time, if there are any. */
const firstCheckpointMs = 2_200;
const renewalMs = 40;
/** After this many election timeouts without a renewal, the leader's confirmation has expired. */
const idleTimeouts = 4;
/** How long the log takes while all is well. */
const momentMs = 10;

/** Lets a follower grant leases and renews them at the leader, which may still be busy with an earlier entry. */
export async function tryEarlyRenewals(cluster: Cluster): Promise<void> {
  const calls = new LeaseCalls(cluster);
  for (let left = earlyRenewals; left > 0 && cluster.checks.violation === null; left--) {
    const leader = cluster.leader();
    const follower = cluster.target('follower');
    if (leader === null || follower === null) return;
    let isGranted = false;
    write(cluster, leader, '/etcdserverpb.KV/Txn', slowTxn());
    await cluster.run(cluster.world.nowMs + momentMs);
    calls.grant(follower, ttlSeconds, (id) => {
      isGranted = true;
      calls.renew(leader, id);
    });
    await cluster.run(cluster.world.nowMs + slowMs, () => isGranted);
    await cluster.run(cluster.world.nowMs + momentMs);
  }
}

/** Renews a lease once at an idle leader, which hands over and gets its confirmation after more than an election timeout. */
export async function tryLateConfirmation(cluster: Cluster, electionMs: number): Promise<void> {
  const calls = new LeaseCalls(cluster);
  await cluster.pass(idleTimeouts * electionMs);
  const leader = cluster.leader();
  const next = cluster.target('follower');
  if (leader === null || next === null || cluster.checks.violation !== null) return;
  const leases: bigint[] = [];
  calls.grant(leader, ttlSeconds, (id) => leases.push(id));
  await cluster.pass(slowMs);
  const delayMs = Math.floor(1.6 * electionMs);
  delayMessagesTo(cluster, leader, delayMs);
  for (const id of leases) calls.renew(leader, id);
  await cluster.pass(momentMs);
  cluster.moveLeader(leader, next);
  await cluster.pass(2 * delayMs);
}

/** Delays by `byMs` what is sent to a member during the next `byMs`. */
export function delayMessagesTo({ machines, network, world }: Cluster, to: Machine, byMs: number): void {
  for (const { number } of machines) {
    if (number === to.number) continue;
    network.slow(number, to.number, byMs);
    world.after(byMs, () => network.slow(number, to.number, 0));
  }
}

/** Changes the leader right after a checkpoint of a lease that is renewed a moment before or after the leader has proposed it. */
export async function tryCheckpoints(cluster: Cluster, random: Random, electionMs: number): Promise<void> {
  for (
    let left = checkpointTries;
    left > 0 && electionMs < noticedBelowMs && cluster.checks.violation === null;
    left--
  ) {
    const leader = cluster.leader();
    const follower = cluster.target('follower');
    if (leader !== null && follower !== null) await renewAtCheckpoint(cluster, leader, follower, random.below(2) === 0);
  }
}

async function renewAtCheckpoint(cluster: Cluster, leader: Machine, next: Machine, isBefore: boolean): Promise<void> {
  const { sent, world } = cluster;
  const { model } = cluster.checks;
  const calls = new LeaseCalls(cluster);
  let lease: bigint | null = null;
  let isProposed = false;
  const renew = (): void => {
    if (lease !== null) calls.renew(leader, lease);
  };
  const sending = (_: Machine, { type, entries }: Message): void => {
    if (isProposed || type !== messageType.app || !entries.some((entry) => isCheckpoint(entry, lease))) return;
    isProposed = true;
    if (!isBefore) world.soon(renew);
  };
  calls.grant(leader, ttlSeconds, (id) => {
    lease = id;
  });
  sent.add(sending);
  const endMs = world.nowMs + firstCheckpointMs;
  while (!isProposed && world.nowMs < endMs && cluster.checks.violation === null) {
    await cluster.run(world.nowMs + renewalMs, () => isProposed);
    if (isBefore && !isProposed) renew();
  }
  sent.delete(sending);
  await cluster.run(world.nowMs + momentMs);
  cluster.moveLeader(leader, next);
  // Another leader would give the lease more time again.
  const isOver = (): boolean => lease === null || !model.leasesAfter(model.appliedIndex).includes(lease);
  await cluster.run(world.nowMs + 2_000 * ttlSeconds, isOver);
}

/** Returns whether an entry records that a lease has less than its full time left. */
function isCheckpoint({ type, data }: Entry, lease: bigint | null): boolean {
  if (type !== entryType.normal || data === null || data.length === 0) return false;
  const { body } = decodeLoggedRequest(data);
  if (body.type !== 'leaseCheckpoint') return false;
  return body.request.checkpoints.some(({ id, remainingTtl }) => id === lease && remainingTtl > 0);
}

/** Returns a transaction that takes a while, because it reads all keys again and again. */
function slowTxn(): Uint8Array {
  const request = rangeRequest.create({ key: allKeys, rangeEnd: allKeys });
  const success = Array.from({ length: readsAtOnce }, (): RequestOp => ({ type: 'range', request }));
  // The branch that is not taken makes it go through the log.
  const failure: RequestOp[] = [{ type: 'deleteRange', request: { key: allKeys, rangeEnd: allKeys, prevKv: false } }];
  return encodeTxnRequest({ compare: [], success, failure });
}
