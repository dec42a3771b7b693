/** Uses the client while the leader of a cluster is killed, and checks that nothing is lost or comes twice. */
import type { Cluster } from 'clusterctl';
import { expect } from 'vitest';
import { EtcdClient } from '../../../src/etcd/client/etcd-client.ts';
import { LeaseKeeper } from '../../../src/etcd/client/lease-keeper.ts';
import { Watch } from '../../../src/etcd/client/watch.ts';

const key = Buffer.from('counter');

/** Kills the leader while one client writes, watches and keeps a lease alive. The cluster must have three members. */
export async function surviveLeaderLoss(cluster: Cluster): Promise<void> {
  const client = new EtcdClient({ endpoints: cluster.endpoints });
  try {
    const watch = new Watch(client, { key });
    const updates = watch[Symbol.asyncIterator]();
    expect((await updates.next()).value?.type).toBe('created');

    const lease = await client.call('/etcdserverpb.Lease/LeaseGrant', { ttl: 5 });
    const id = lease.ok ? lease.value.id : 0n;
    const keeper = new LeaseKeeper(client);
    let isLost = false;
    keeper.keep(id, {
      lost: () => {
        isLost = true;
      },
    });

    const written: number[] = [];
    const write = async (): Promise<boolean> => {
      const answer = await client.call('/etcdserverpb.KV/Put', { key, value: Buffer.from('v') }, { timeoutMs: 10_000 });
      if (answer.ok) written.push(answer.value.header?.revision ?? 0);
      return answer.ok;
    };
    for (let i = 0; i < 20; i++) expect(await write()).toBe(true);
    await cluster.kill('leader');
    // A write fails if nobody knows whether it was carried out. The next ones wait for the new leader, or are told that there is none.
    while (!(await write()));
    for (let i = 0; i < 20; i++) expect(await write()).toBe(true);

    const seen: number[] = [];
    while (seen.at(-1) !== written.at(-1)) {
      const { value } = await updates.next();
      if (value === undefined) throw new Error(`the watch has ended: ${watch.failure?.message}`);
      for (const { kv } of value.response.events) seen.push(kv?.modRevision ?? 0);
    }
    expect(seen).toEqual([...new Set(seen)].sort((a, b) => a - b));
    expect(
      written.filter((revision) => !seen.includes(revision)),
      'lost events',
    ).toEqual([]);
    const life = await client.call('/etcdserverpb.Lease/LeaseTimeToLive', { id });
    expect({ isLost, isAlive: life.ok && life.value.ttl > 0 }).toEqual({ isLost: false, isAlive: true });
    keeper.close();
    watch.close();
  } finally {
    client.close();
  }
}
