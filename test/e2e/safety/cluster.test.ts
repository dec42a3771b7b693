/** Bundled members keep what they have acknowledged when their processes are killed. */
import type { Cluster, Member } from 'clusterctl';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { hashesOf, WriteLoad } from '../../support/clients/write-load.ts';
import { clientOf } from '../../support/clusters/clusters.ts';
import { startCluster } from '../../support/clusters/lenient-cluster.ts';
import { sweep } from '../../support/sweep.ts';

/** The default timeout of 10 s is too short for a busy machine. */
const patiently = { within: '60s' } as const;

/** One after the other, the tests use the same cluster. Each leaves all members running. */
let cluster: Cluster;
beforeAll(async () => {
  cluster = await startCluster({ recovery: 'fast' });
});
afterAll(() => cluster.close());

function newLoad(): WriteLoad {
  const load = new WriteLoad(cluster.endpoints, 8);
  onTestFinished(() => load.close());
  return load;
}

async function expectNothingLost(load: WriteLoad): Promise<void> {
  const { endpoints } = cluster;
  await load.stop();
  for (const endpoint of endpoints) expect(await load.violations(endpoint)).toEqual([]);
  expect(new Set(await hashesOf(endpoints)).size).toBe(1);
}

async function roles(): Promise<{ readonly leader: Member; readonly followers: readonly Member[] }> {
  const leader = await cluster.leader();
  return { leader, followers: cluster.members.filter(({ name }) => name !== leader.name) };
}

describe('a cluster of bundled members', () => {
  it('has one object for each member, so that a test can pick the others with !==', () => {
    const [first] = cluster.members;
    expect(cluster.members.filter((member) => member !== first)).toHaveLength(cluster.members.length - 1);
  });

  it('goes on without a killed leader, loses nothing, and takes the old one back', async () => {
    const load = newLoad();
    await load.acknowledges(50);
    const killed = await cluster.kill('leader');
    await load.acknowledges(50);
    await killed.heal();
    await load.acknowledges(20);
    await cluster.caughtUp(patiently);
    await expectNothingLost(load);
  });

  it('keeps every acknowledged write when all members are killed at once', async () => {
    const load = newLoad();
    for (let crash = 0; crash < sweep(3); crash++) {
      await load.acknowledges(40);
      await Promise.all(cluster.members.map(({ name }) => cluster.kill(name)));
      await cluster.heal();
    }
    await load.acknowledges(10);
    await cluster.caughtUp(patiently);
    await expectNothingLost(load);
  });

  it('loses no write that comes after the death of the leader, though its followers do not know of it yet', async () => {
    for (let death = 0; death < sweep(2); death++) {
      const { leader, followers } = await roles();
      const clients = followers.map(clientOf);
      for (const client of clients) expect(await client.put('before', 'x')).toMatchObject({ ok: true });
      const killed = await cluster.kill(leader.name);
      // A write that was sent to the dead leader would be answered after 7 s, with an error.
      const writes = await Promise.all(clients.map((client) => client.put('after', 'x', 6_000)));
      expect(writes).toMatchObject([{ ok: true }, { ok: true }]);
      await killed.heal();
      await cluster.caughtUp(patiently);
    }
  });
});
