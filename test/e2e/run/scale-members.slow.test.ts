/** `run scale` on a generated cluster. */
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { expect, it, onTestFinished } from 'vitest';
import { startCluster } from '../../support/clusters/lenient-cluster.ts';
import { freeClientPort } from '../../support/machine/ports.ts';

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

it('a start goes on without members that etcdctl has removed, scale replaces them, and the next start promotes its learner', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'clusterctl-members-'));
  const options = {
    cwd: folder,
    env: { XDG_RUNTIME_DIR: folder, XDG_STATE_HOME: folder },
    reject: false,
    all: true,
  } as const;
  const clusterctl = (...args: string[]) => execa(file('bin/clusterctl'), args, options);
  onTestFinished(async () => {
    await clusterctl('stop');
    rmSync(folder, { recursive: true });
  });
  const port = await freeClientPort(3);
  const start = () => clusterctl('start', '--members', '3', '--client-port', `${port}`, '--detach');
  const members = async () => (await clusterctl('etcdctl', 'member', 'list')).stdout.split('\n');
  const learners = async () => (await members()).map((line) => line.split(', ').at(-1)).sort();
  const patience = { timeout: 30_000, interval: 200 };
  await start();
  await clusterctl('etcdctl', 'put', 'key', 'kept');
  for (const name of ['etcd2', 'etcd3']) {
    const [id = ''] = (await members()).find((line) => line.includes(name))?.split(',') ?? [];
    const remove = async () => (await clusterctl('etcdctl', 'member', 'remove', id)).all;
    await expect.poll(remove, patience).toMatch(/removed from|member not found/);
  }
  await expect.poll(async () => (await clusterctl('endpoints')).stdout, patience).toBe(`http://127.0.0.1:${port}`);
  await clusterctl('stop');

  expect(await start()).toMatchObject({
    exitCode: 0,
    stderr: expect.stringContaining('etcd2 has been removed from its cluster: clusterctl scale etcd=3'),
  });
  expect(await clusterctl('scale', 'etcd=3')).toMatchObject({ exitCode: 0 });
  expect(await learners()).toEqual(['false', 'false', 'false']);
  expect(existsSync(join(folder, '.clusterctl/etcd2.removed-1/member'))).toBe(true);

  const replacing = clusterctl('fault', 'replace', 'etcd3', '--learner', '--promote-after', '50m');
  await expect.poll(members, patience).toContainEqual(expect.stringMatching(/started, etcd3, .*true$/));
  await clusterctl('stop');
  expect((await replacing).stderr).toContain('the run was stopped during the fault');
  expect(await start()).toMatchObject({ exitCode: 0 });
  await expect.poll(learners, patience).toEqual(['false', 'false', 'false']);

  // --client-port names the port that this member leaves.
  expect(await clusterctl('fault', 'replace', 'etcd1', '--new-address')).toMatchObject({ exitCode: 0 });
  expect((await clusterctl('endpoints')).stdout).not.toContain(`:${port},`);
  expect((await clusterctl('etcdctl', 'get', 'key')).stdout).toBe('key\nkept');
}, 180_000);
