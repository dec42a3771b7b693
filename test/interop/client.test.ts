/** The v3 client with real etcd: what it has to cope with there, and a check that the bundled member does not just answer what it expects. */
import type { Cluster, ClusterOptions } from 'clusterctl';
import { afterEach, describe, expect, it } from 'vitest';
import { errorText } from '../../src/etcd/client/call-failure.ts';
import { EtcdClient } from '../../src/etcd/client/etcd-client.ts';
import { ServerStream } from '../../src/etcd/client/server-stream.ts';
import { Watch } from '../../src/etcd/client/watch.ts';
import type { MethodPath, RequestOf } from '../../src/etcd/proto/methods.ts';
import { surviveLeaderLoss } from '../support/clients/client-under-loss.ts';
import { startCluster } from '../support/clusters/lenient-cluster.ts';
import { realProgram } from '../support/real-etcd/real-etcd.ts';

const realEtcd = realProgram('etcd');
const closers: (() => Promise<void> | void)[] = [];
afterEach(async () => {
  for (const close of closers.splice(0).reverse()) await close();
});

async function start(options: ClusterOptions): Promise<Cluster> {
  const cluster = await startCluster(options);
  closers.push(() => cluster.close());
  return cluster;
}

function clientOf(cluster: Cluster, password: string | null = null): EtcdClient {
  const client = new EtcdClient({
    endpoints: cluster.endpoints,
    user: password === null ? null : { name: 'root', password },
  });
  closers.push(() => client.close());
  return client;
}

const key = Buffer.from('key');

describe.skipIf(realEtcd === null)('the client', () => {
  it('outlives the leader of a real cluster', async () => {
    await surviveLeaderLoss(await start({ etcd: realEtcd ?? '' }));
  });

  it.each([
    ['real', realEtcd ?? ''],
    ['bundled', 'bundled'],
  ])('logs in to a %s member, and again when its token has run out', async (_, etcd) => {
    const cluster = await start({ members: 1, etcd, flags: { 'auth-token-ttl': 1 } });
    const admin = clientOf(cluster);
    const must = async <Path extends MethodPath>(path: Path, request: Partial<RequestOf<Path>>): Promise<void> => {
      const answer = await admin.call(path, request);
      if (!answer.ok) throw new Error(errorText(answer.error));
    };
    await must('/etcdserverpb.Auth/UserAdd', { name: 'root', password: 'secret' });
    await must('/etcdserverpb.Auth/UserGrantRole', { user: 'root', role: 'root' });
    await must('/etcdserverpb.Auth/AuthEnable', {});

    const client = clientOf(cluster, 'secret');
    const watch = new Watch(client, { key });
    const updates = watch[Symbol.asyncIterator]();
    await updates.next();
    for (let i = 0; i < 2; i++) {
      expect(await client.call('/etcdserverpb.KV/Put', { key })).toMatchObject({ ok: true });
      expect((await updates.next()).value?.type).toBe('events');
      // A token's end is the point of this test. No call can ask for it, because each would renew the token. Members look once a second.
      await new Promise((done) => setTimeout(done, 2_000));
    }
    const refused = await clientOf(cluster, 'wrong').call('/etcdserverpb.KV/Put', { key });
    expect(refused.ok ? '' : errorText(refused.error)).toBe(
      'etcdserver: authentication failed, invalid user ID or password',
    );
    const nobody = await admin.call('/etcdserverpb.KV/Put', { key });
    expect(nobody.ok ? '' : errorText(nobody.error)).toBe('etcdserver: user name is empty');
  });

  it('reads large answers and whole snapshots', async () => {
    const cluster = await start({ members: 1, etcd: realEtcd ?? '' });
    const client = clientOf(cluster);
    const value = Buffer.alloc(1_000_000, 'x');
    for (let i = 0; i < 8; i++) await client.call('/etcdserverpb.KV/Put', { key: Buffer.from(`k${i}`), value });
    const all = await client.call('/etcdserverpb.KV/Range', { key: Buffer.from('k'), rangeEnd: Buffer.from('l') });
    expect(all.ok && all.value.kvs.map((kv) => kv.value.length)).toEqual(Array(8).fill(value.length));
    const snapshot = new ServerStream(client, '/etcdserverpb.Maintenance/Snapshot', {});
    let bytes = 0;
    let remaining = -1;
    for await (const { blob, remainingBytes } of snapshot) {
      bytes += blob.length;
      remaining = remainingBytes;
    }
    expect(snapshot.failure).toBeNull();
    expect(bytes).toBeGreaterThan(8 * value.length);
    expect(remaining).toBe(0);
  });
});
