/** Real etcdctl watches a cluster whose leader is killed, bundled members and real ones alike. */
import { spawn } from 'node:child_process';
import type { Cluster } from 'clusterctl';
import { afterEach, describe, expect, it } from 'vitest';
import { TestClient } from '../support/clients/client.ts';
import { startCluster } from '../support/clusters/lenient-cluster.ts';
import { realProgram } from '../support/real-etcd/real-etcd.ts';

const etcdctl = realProgram('etcdctl');
const skipped = etcdctl === null ? ' (skipped: REAL_ETCD_DIR names no folder with etcd)' : '';

const closers: (() => Promise<void> | void)[] = [];
afterEach(async () => {
  for (const close of closers.splice(0).reverse()) await close();
});

/** Starts `etcdctl watch` with all endpoints. Returns what it has printed so far. */
function watch(cluster: Cluster, ...args: readonly string[]): () => string {
  const child = spawn(etcdctl ?? '', [`--endpoints=${cluster.endpoints}`, 'watch', ...args]);
  let printed = '';
  child.stdout.on('data', (chunk) => {
    printed += chunk;
  });
  closers.push(() => void child.kill('SIGKILL'));
  return () => printed;
}

/** Creates keys, each only once even if the first answer is lost. */
async function create(cluster: Cluster, from: number, to: number): Promise<void> {
  const clients = cluster.endpoints.map((endpoint) => new TestClient(endpoint));
  for (let i = from; i < to; i++) {
    const key = Buffer.from(`k${i}`);
    const request = {
      compare: [{ key, target: 'CREATE', result: 'EQUAL', create_revision: 0 }],
      success: [{ request_put: { key, value: Buffer.from(`${i}`) } }],
    };
    await expect
      .poll(
        async () => {
          const outcomes = clients.map((client) => client.call('etcdserverpb.KV/Txn', request, { deadlineMs: 1_000 }));
          return (await Promise.all(outcomes)).some(({ ok }) => ok);
        },
        { timeout: 20_000, interval: 20 },
      )
      .toBe(true);
  }
  for (const client of clients) client.close();
}

describe.skipIf(etcdctl === null).each([
  ['bundled members', 'bundled'],
  ['real members', realProgram('etcd') ?? ''],
])(`etcdctl watch before three %s${skipped}`, (_, etcd) => {
  it('prints every event once and in order while the leader is killed and comes back', async () => {
    const cluster = await startCluster({ etcd, flags: { 'watch-progress-notify-interval': '100ms' } });
    closers.push(() => cluster.close());
    const live = watch(cluster, '--prefix', 'k', '--rev=1');
    const progress = watch(cluster, '--progress-notify', 'quiet');
    await create(cluster, 0, 20);
    const killed = await cluster.kill('leader');
    await create(cluster, 20, 40);
    await killed.heal();
    await create(cluster, 40, 60);
    const past = watch(cluster, '--prefix', 'k', '--rev=1');
    const expected = Array.from({ length: 60 }, (_, i) => `PUT\nk${i}\n${i}\n`).join('');
    for (const printed of [live, past]) await expect.poll(printed, { timeout: 10_000 }).toBe(expected);
    await expect.poll(progress, { timeout: 10_000 }).toMatch(/progress notify: 61\n/);
  });
});
