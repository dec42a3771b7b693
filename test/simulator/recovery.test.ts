/** What clients experience with each `recovery`. All times are virtual, so they do not depend on the machine. */

import { describe, expect, it } from 'vitest';
import { putRequest } from '../../src/etcd/proto/etcdserverpb-kv-tables.ts';
import type { MethodPath } from '../../src/etcd/proto/methods.ts';
import { encodeInternalRequest, internalField } from '../../src/etcd/proto/raft-internal.ts';
import { entryType, messageType, newMessage } from '../../src/etcd/proto/raftpb.ts';
import { type Recovery, recoveries } from '../../src/etcd/recovery.ts';
import { call, type Request } from './clients/channel.ts';
import { Cluster } from './cluster.ts';
import { addLatency, healthyScenario, whenServing } from './episodes/episode.ts';
import { renewalFaults, renewDuring, slowSyncs } from './episodes/renewals.ts';
import { link } from './trials/links.ts';
import type { Machine } from './world/machine.ts';

const key = Buffer.from('key');

async function start(recovery: Recovery) {
  const cluster = await Cluster.found({ ...healthyScenario(1), recovery, unplannedDelayMs: 2_000 });
  const machines = await whenServing(cluster);
  await cluster.pass(1_000);
  const [leader, follower = leader] = machines;
  /** Resolves to `ok` or the error, and the whole seconds that the call took. */
  const ask = async <Path extends MethodPath>(machine: Machine, path: Path, request: Request<Path>) => {
    const askedMs = cluster.world.nowMs;
    let outcome = 'hang';
    call(cluster, machine, path, request, {}, (reply) => {
      outcome = reply?.outcome.ok === true ? 'ok' : String(reply?.outcome.error.message);
    });
    await cluster.run(askedMs + 20_000, () => outcome !== 'hang');
    expect(cluster.checks.violation).toBeNull();
    return `${outcome} after ${Math.floor((cluster.world.nowMs - askedMs) / 1_000)} s`;
  };
  return { cluster, machines, leader, follower, ask };
}

describe.each(recoveries)('with recovery %s', (recovery) => {
  const isFast = recovery === 'fast';
  const atOnceOr = (onEtcd: RegExp) => (isFast ? /^ok after 0 s/ : onEtcd);

  it(`a killed leader is replaced ${isFast ? 'before' : 'after'} the election timeout`, async () => {
    const { cluster, leader } = await start(recovery);
    cluster.kill(leader, false);
    await cluster.pass(800);
    expect(cluster.leader() !== null).toBe(isFast);
    await cluster.pass(5_000);
    expect(cluster.leader()).not.toBeNull();
  });

  it(`a write at a follower ${isFast ? 'succeeds' : 'times out'} just after the leader is killed`, async () => {
    const { cluster, leader, follower, ask } = await start(recovery);
    cluster.kill(leader, false);
    await cluster.pass(5);
    expect(await ask(follower, '/etcdserverpb.KV/Put', { key })).toMatch(atOnceOr(/request timed out.* after 7 s/));
  });

  it(`a write at the leader ${isFast ? 'succeeds' : 'is refused'} during a transfer`, async () => {
    const { cluster, leader, follower, ask } = await start(recovery);
    addLatency(cluster, 20);
    cluster.moveLeader(leader, follower);
    await cluster.pass(5);
    expect(await ask(leader, '/etcdserverpb.KV/Put', { key })).toMatch(atOnceOr(/^raft proposal dropped after 0 s/));
  });

  it.each([
    ['a linearizable read', 'a WAL sync', false, 50],
    ['a serializable read', 'a database commit', true, 2_000],
  ])(`%s ${isFast ? 'does not wait' : 'waits'} for %s`, async (_read, _write, serializable, afterMs) => {
    const { cluster, machines, leader, follower, ask } = await start(recovery);
    for (const machine of machines) slowSyncs(machine, 1_500);
    cluster.put(leader, 'key', 'value');
    await cluster.pass(afterMs);
    expect(await ask(follower, '/etcdserverpb.KV/Range', { key, serializable })).toMatch(atOnceOr(/^ok after [1-5] s/));
  });

  it('a write that is abandoned while it waits for a leader is never applied', async () => {
    const { cluster, machines, leader, follower } = await start(recovery);
    link(
      cluster,
      follower,
      machines.filter((machine) => machine !== follower),
      false,
    );
    await cluster.pass(3_000);
    call(cluster, follower, '/etcdserverpb.KV/Put', { key }, { timeoutMs: 500 }, () => {});
    await cluster.pass(1_000);
    cluster.heal();
    await cluster.pass(3_000);
    expect([follower.member?.leaderId(), leader.member?.store.revision]).toEqual([leader.memberId, 1]);
  });

  it(`a renewal ${isFast ? 'does not wait' : 'waits'} for the database commit of a follower`, async () => {
    const { cluster, leader, follower, ask } = await start(recovery);
    slowSyncs(follower, 1_500);
    await ask(leader, '/etcdserverpb.Lease/LeaseGrant', { id: 1n, ttl: 60 });
    await cluster.pass(2_000);
    expect(await ask(follower, '/etcdserverpb.Lease/LeaseKeepAlive', { id: 1n })).toMatch(
      atOnceOr(/^ok after [1-5] s/),
    );
  });

  it(`a forwarded write that reaches a leader after it stepped down is ${isFast ? 'dropped' : 'applied late'}`, async () => {
    const { cluster, machines, leader, follower } = await start(recovery);
    const data = encodeInternalRequest(1n, internalField.put, putRequest.encode(putRequest.create({ key })));
    const entries = [{ type: entryType.normal, term: 0, index: 0, data }];
    const held = newMessage(messageType.prop, follower.memberId, leader.memberId, { entries });
    link(cluster, leader, machines.slice(1), false);
    await cluster.pass(2_500);
    leader.runMember((member) => member.step(held));
    cluster.network.heal();
    await cluster.pass(2_000);
    expect(follower.member?.store.revision).toBe(isFast ? 1 : 2);
  });

  it(`a renewal at a leader whose log stalls ${isFast ? 'goes to its successor' : 'fails after the sync'}`, async () => {
    const { cluster, leader, ask } = await start(recovery);
    slowSyncs(leader, 5_000);
    cluster.put(leader, 'key', 'value');
    await cluster.pass(2_500);
    expect(await ask(leader, '/etcdserverpb.Lease/LeaseKeepAlive', { id: 1n })).toMatch(
      atOnceOr(/^not a primary lessor after 2 s/),
    );
  });

  const survivable = Object.entries(renewalFaults).filter(([, fault]) => isFast || !('needsShortcuts' in fault));
  it.each(survivable)('leases on one stream live while %s', { tags: 'slow' }, async (situation, fault) => {
    const { cluster, machines } = await start(recovery);
    await renewDuring(cluster, machines, situation, fault);
    expect(cluster.checks.violation).toBeNull();
  });
});

it('a session at a follower ends with recovery etcd when the leader is isolated', async () => {
  const { cluster, machines } = await start('etcd');
  const situation = 'the leader is isolated';
  await expect(renewDuring(cluster, machines, situation, renewalFaults[situation])).rejects.toThrow(
    'a session at the follower ends',
  );
});
