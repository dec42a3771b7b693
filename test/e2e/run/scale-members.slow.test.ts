/** `run scale` on a generated cluster. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { startCluster } from 'clusterctl';
import { execa } from 'execa';
import { expect, it } from 'vitest';

const file = (path: string) => fileURLToPath(new URL(`../../../${path}`, import.meta.url));

it('grows a cluster by learners and shrinks it again, leader included, without losing a write', async () => {
  await using cluster = await startCluster({ members: 1 });
  const clusterctl = (...args: string[]) => execa(file('bin/clusterctl'), args, { env: cluster.env, reject: false });
  const etcdctl = async (...args: string[]) =>
    (await execa(file('dist/shims/etcdctl'), ['--endpoints', cluster.endpoints.join(), ...args])).stdout;
  const members = async () =>
    (await etcdctl('member', 'list'))
      .split('\n')
      .map((line) => line.replace(/^\w+, (\w+, \w+), .* /, '$1, '))
      .sort();
  await etcdctl('put', 'before', 'kept');

  expect(await clusterctl('run', 'scale', 'etcd=3')).toMatchObject({ stderr: '', exitCode: 0 });
  expect(await members()).toEqual(['started, etcd1, false', 'started, etcd2, false', 'started, etcd3, false']);
  expect((await clusterctl('logs', 'etcd3')).stdout).toMatch(/joining as a learner[\s\S]*promoted: it has caught up/);
  const data = join(cluster.env['CLUSTERCTL_RUN'] ?? '', 'etcd3');
  expect(existsSync(data)).toBe(true);
  await clusterctl('run', 'reload');
  expect((await clusterctl('fault', 'move-leader', 'etcd3')).exitCode).toBe(0);
  await etcdctl('put', 'between', 'kept');

  expect(await clusterctl('run', 'scale', 'etcd=1')).toMatchObject({ stderr: '', exitCode: 0 });
  expect(await members()).toEqual(['started, etcd1, false']);
  expect(await etcdctl('get', '--prefix', 'be')).toBe('before\nkept\nbetween\nkept');
  expect(existsSync(data)).toBe(false);
  expect(JSON.parse((await clusterctl('status', '--json')).stdout).processes).toMatchObject([{ restarts: 0 }]);
  expect((await clusterctl('run', 'scale', 'etcd=0')).stderr).toContain('a cluster has 1 to 9 members');
}, 120_000);
