/** `startCluster({ processes: false })`: what every test gets from members that are objects. in-process-faults.slow.test.ts breaks them. */
import { execFileSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { type Cluster, startCluster } from 'clusterctl';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { clientOf, memberOf, statusOf } from '../../support/clusters/clusters.ts';

const etcdctl = fileURLToPath(new URL('../../../dist/shims/etcdctl', import.meta.url));

describe('a cluster whose members are objects', () => {
  let cluster: Cluster;
  beforeAll(async () => {
    cluster = await startCluster({ processes: false, fsync: false, recovery: 'fast' });
  });
  afterAll(() => cluster.close());

  it('has no process for a member, and a log for each', async () => {
    const { processes } = await statusOf(cluster);
    expect(processes.map(({ state, pid }) => [state, pid])).toEqual(Array(3).fill(['running', null]));
    for (const { name } of cluster.members) {
      const names = (await cluster.log(name)).match(/"ETCD_NAME","variable-value":"\w+"/g);
      expect(names).toEqual([`"ETCD_NAME","variable-value":"${name}"`]);
    }
  });

  it('serves while the test is blocked and has fake timers, and is empty after a reset', async () => {
    const run = (...words: string[]) =>
      execFileSync(etcdctl, ['--endpoints', cluster.endpoints.join(), '--command-timeout=30s', ...words], {
        encoding: 'utf8',
      });
    vi.useFakeTimers();
    onTestFinished(() => void vi.useRealTimers());
    expect(run('put', 'colour', 'green')).toBe('OK\n');
    await cluster.partition({ isolate: 'follower' });
    await expect(cluster.newLeader({ within: 50 })).rejects.toMatchObject({ code: 'timed-out' });
    await cluster.reset();
    vi.useRealTimers();
    expect(await clientOf(memberOf(cluster, 2)).get('colour', true)).toMatchObject({ answer: { count: '0' } });
  });

  it.each([
    ['kill', () => cluster.kill('all')],
    ['pause', () => cluster.pause('leader')],
    ['throttle', () => cluster.starve('etcd1', { cpu: 0.5 })],
    ['limit', () => cluster.starve('etcd1', { files: 0 })],
    ['another etcd', () => cluster.restart('etcd1', { etcd: process.execPath })],
  ])('refuses %s, which needs a process', async (what, act) => {
    const message = `${what} needs a process for each member, but they share one: leave out processes: false`;
    await expect(act()).rejects.toMatchObject({ code: 'refused', message: expect.stringContaining(message) });
  });
});

it.each([
  [{ processes: false, procfile: 'Procfile' }, 'processes: false cannot be used with procfile'],
  [{ processes: false, etcd: 'system' }, 'only the bundled etcd runs without a process'],
  [{ processes: false, etcd: ['bundled', '/opt/etcd'] }, 'only the bundled etcd runs without a process'],
  [{ processes: 'no' as unknown as boolean }, 'processes: expected true or false, not "no"'],
  [{ fsync: 0 as unknown as boolean }, 'fsync: expected true or false, not 0'],
])('the options %j are refused', async (options, message) => {
  await expect(startCluster(options)).rejects.toThrow(message);
});
