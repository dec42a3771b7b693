/** What clients experience with each `recovery`. All times are virtual, so they do not depend on the machine. */
import { describe, expect, it } from 'vitest';
import type { MethodPath } from '../../src/etcd/proto/methods.ts';
import { type Recovery, recoveries } from '../../src/etcd/recovery.ts';
import { call, type Request } from './clients/channel.ts';
import { Cluster } from './cluster.ts';
import { addLatency, healthyScenario, whenServing } from './episodes/episode.ts';
import { renewalFaults, renewDuring, slowSyncs } from './episodes/renewals.ts';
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

describe.each(recoveries)('with recovery %s', { timeout: 60_000 }, (recovery) => {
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

  const survivable = Object.entries(renewalFaults).filter(([, fault]) => isFast || !('needsShortcuts' in fault));
  it.each(survivable)('leases on one stream live while %s', async (situation, fault) => {
    const { cluster, machines } = await start(recovery);
    await renewDuring(cluster, machines, situation, fault);
    expect(cluster.checks.violation).toBeNull();
  });
});

it('a session at a follower ends with recovery etcd when the leader is isolated', { timeout: 60_000 }, async () => {
  const { cluster, machines } = await start('etcd');
  const situation = 'the leader is isolated';
  await expect(renewDuring(cluster, machines, situation, renewalFaults[situation])).rejects.toThrow(
    'a session at the follower ends',
  );
});
