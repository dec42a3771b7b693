/** Members whose disks hang without an error, in a simulated cluster. */
import { expect, it } from 'vitest';
import { Cluster } from '../../../simulator/cluster.ts';
import { healthyScenario, whenServing } from '../../../simulator/episodes/episode.ts';
import { link } from '../../../simulator/trials/links.ts';
import type { Machine } from '../../../simulator/world/machine.ts';

/** Founds a cluster in which a client writes to the first follower ten times a second. */
async function busyCluster(members: number) {
  const cluster = await Cluster.found({
    ...healthyScenario(1, members),
    flags: ['--backend-batch-interval=10s'],
    hasQuickSyncs: false,
    unplannedDelayMs: 2_000,
  });
  const [leader, ...followers] = await whenServing(cluster);
  let acknowledged = 0;
  const write = (): void => {
    cluster.put(followers[0] ?? leader, 'key', 'value', () => acknowledged++);
    cluster.world.after(100, write);
  };
  write();
  /** Resolves to the number of writes that are acknowledged in this time. */
  const writesWithin = async (durationMs: number): Promise<number> => {
    acknowledged = 0;
    await cluster.pass(durationMs);
    expect(cluster.checks.violation).toBeNull();
    return acknowledged;
  };
  return { cluster, leader, followers, writesWithin };
}

function delaySyncs(machines: readonly Machine[], delayMs = Number.POSITIVE_INFINITY): void {
  for (const { slowIo } of machines) slowIo.add({ calls: ['sync'], delayMs, sparesLog: false });
}

it.each([
  [0, 1_400],
  [1, 1_400],
])('a stalled leader with %i cut links is replaced within %i ms', async (cuts, withinMs) => {
  const { cluster, leader, followers, writesWithin } = await busyCluster(3);
  link(cluster, leader, followers.slice(1, 1 + cuts), false);
  delaySyncs([leader]);
  expect(await writesWithin(withinMs)).toBeGreaterThan(0);
  expect(followers).toContain(cluster.leader());
  expect(leader.member?.isLogStalled()).toBe(true);
  expect([1_000, 5_000].map((forMs) => leader.member?.isLogStalled(forMs))).toEqual([true, false]);
  leader.slowIo.lift();
  await writesWithin(100);
  expect(leader.member?.isLogStalled()).toBe(false);
});

it('a slow leader that the quorum needs keeps leading', async () => {
  const { cluster, leader, followers, writesWithin } = await busyCluster(3);
  const term = leader.member?.raftTerm();
  for (const lost of followers.slice(1)) link(cluster, lost, [leader, ...followers.slice(0, 1)], false);
  delaySyncs([leader], 3_000);
  await cluster.pass(6_000);
  expect(await writesWithin(10_000)).toBeGreaterThan(0);
  expect([cluster.leader()?.name, leader.member?.raftTerm()]).toEqual([leader.name, term]);
});

it.each([1_200, 2_200])(
  'a leader whose syncs take %i ms keeps leading followers that are cut apart',
  async (delayMs) => {
    const { cluster, leader, followers, writesWithin } = await busyCluster(3);
    const term = leader.member?.raftTerm();
    for (const follower of followers.slice(1)) link(cluster, follower, followers.slice(0, 1), false);
    delaySyncs([leader], delayMs);
    expect(await writesWithin(10_000)).toBeGreaterThan(70);
    expect([cluster.leader()?.name, leader.member?.raftTerm()]).toEqual([leader.name, term]);
  },
);

it('a stalled leader that cannot release its followers is replaced by their timers', async () => {
  const { cluster, leader, followers, writesWithin } = await busyCluster(3);
  delaySyncs([leader]);
  await cluster.pass(900);
  for (const { number } of followers) cluster.network.cut(leader.number, number);
  await writesWithin(2_500);
  expect(followers).toContain(cluster.leader());
});

it('a stalled follower does not keep a leader in office that cannot commit', async () => {
  const { cluster, leader, followers, writesWithin } = await busyCluster(5);
  link(cluster, leader, followers.slice(2), false);
  delaySyncs(followers.slice(1, 2));
  expect(await writesWithin(6_000)).toBeGreaterThan(0);
});

it.each([
  [3, 700],
  [3, 4_000],
  [1, 4_000],
])('%i members whose syncs all take %i ms keep their leader', async (members, delayMs) => {
  const { cluster, leader, writesWithin } = await busyCluster(members);
  const term = leader.member?.raftTerm();
  delaySyncs(cluster.founders(), delayMs);
  expect(await writesWithin(13_000)).toBeGreaterThan(0);
  expect([cluster.leader()?.name, leader.member?.raftTerm()]).toEqual([leader.name, term]);
});
