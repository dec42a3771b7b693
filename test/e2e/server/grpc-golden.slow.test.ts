/** Replays the recorded gRPC calls, also those made while a majority was down, against three processes of the bundled member. */
import type { Cluster } from 'clusterctl';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { TestClient } from '../../support/clients/client.ts';
import { leaderLost } from '../../support/clients/leases.ts';
import { TestWatch } from '../../support/clients/watch.ts';
import { memberOf } from '../../support/clusters/clusters.ts';
import { startWritten } from '../../support/clusters/procfile.ts';
import { replayGoldens } from '../../support/real-etcd/golden-replay.ts';
import { isFull } from '../../support/sweep.ts';

let cluster: Cluster;
beforeAll(async () => {
  cluster = await startWritten(['etcd', 'etcd', 'etcd'], { flags: ['--bcrypt-cost=4'] });
});
afterAll(() => cluster.close());

describe('three bundled members', () => {
  it('answer the recorded calls as etcd 3.6.5 answered them', async () => {
    const addresses = cluster.endpoints.map((url) => new URL(url).host);
    expect(await replayGoldens({ addresses })).toEqual([]);
  });

  it('agree on the checksum of their content', async () => {
    const answers = await Promise.all(
      cluster.endpoints.map(async (endpoint) => {
        const client = new TestClient(endpoint);
        // After a linearizable read, every member has applied what was written.
        await client.get('a');
        const hashed = await client.call('etcdserverpb.Maintenance/HashKV', {});
        client.close();
        return hashed.ok ? hashed.answer['hash'] : hashed.message;
      }),
    );
    expect(new Set(answers).size).toBe(1);
  });
});

describe('one member whose two peers are down', () => {
  let survivor: TestClient;
  let watches: readonly TestWatch[];

  beforeAll(async () => {
    const requirements = [{ hasleader: 'true' }, {}];
    watches = await Promise.all(requirements.map((metadata) => TestWatch.open(memberOf(cluster, 0), 'a', metadata)));
    await Promise.all(['etcd2', 'etcd3'].map((name) => cluster.kill(name)));
    survivor = new TestClient(memberOf(cluster, 0).endpoint);
    await leaderLost(survivor);
  });
  afterAll(() => {
    survivor.close();
    for (const watch of watches) watch.close();
  });

  it('still reads what it has, and says that it has no leader', async () => {
    expect((await survivor.get('a', true)).ok).toBe(true);
    expect(await survivor.call('etcdserverpb.Maintenance/Status', {})).toMatchObject({
      ok: true,
      answer: { leader: '0', errors: ['etcdserver: no leader'] },
    });
  });

  it('refuses at once whoever requires a leader', async () => {
    const metadata = { hasleader: 'true' };
    expect(await survivor.call('etcdserverpb.KV/Range', { key: Buffer.from('a') }, { metadata })).toEqual({
      ok: false,
      code: 14,
      message: 'etcdserver: no leader',
    });
  });

  it('ends the watches of clients that require a leader, and refuses them from then on', async () => {
    const [insists, waits] = watches;
    await insists?.until(() => insists.failure !== null);
    expect([insists?.failure, waits?.failure]).toEqual(['14 etcdserver: no leader', null]);
    const next = await TestWatch.open(memberOf(cluster, 0), 'a', { hasleader: 'true' });
    next.close();
    expect(next.failure).toBe('14 etcdserver: no leader');
  });

  // Tests of these requests with a clock of their own run always.
  it.runIf(isFull)('gives up on what needs a majority after 7 s, as etcd does (with TEST_SWEEPS=full)', async () => {
    const startedMs = performance.now();
    const timed = async (call: Promise<unknown>) => ({ outcome: await call, afterMs: performance.now() - startedMs });
    const [read, write, lease, renewal] = await Promise.all([
      timed(survivor.call('etcdserverpb.KV/Range', { key: Buffer.from('a') }, { deadlineMs: 15_000 })),
      timed(survivor.put('a', 'v', 15_000)),
      timed(survivor.call('etcdserverpb.Lease/LeaseTimeToLive', { ID: '781' }, { deadlineMs: 15_000 })),
      timed(survivor.exchange('etcdserverpb.Lease/LeaseKeepAlive', { ID: '781' }, { deadlineMs: 15_000 })),
    ]);
    expect(read.outcome).toEqual({ ok: false, code: 14, message: 'etcdserver: request timed out' });
    expect(write.outcome).toEqual({ ok: false, code: 4, message: 'context deadline exceeded' });
    for (const { outcome } of [lease, renewal])
      expect(outcome).toEqual({ ok: false, code: 14, message: 'etcdserver: no leader' });
    for (const { afterMs } of [read, write, lease, renewal]) expect(afterMs).toBeGreaterThan(6_500);
  });
});
