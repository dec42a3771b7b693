/** What a detached cluster, its commands and a joined dashboard say about an alarm, diverging logs, and a member that cannot start. */
import { expect, it, onTestFinished } from 'vitest';
import { TestClient } from '../../support/clients/client.ts';
import { until } from '../../support/until.ts';
import { detachedCluster } from './detached-cluster.ts';

it('starts with an alarm, names it, and says how to disarm it', async () => {
  const { port, clusterctl, start, joinDashboard } = await detachedCluster(1);
  await start('--etcd-flags=--quota-backend-bytes=100000');
  const client = new TestClient(`http://127.0.0.1:${port}`);
  onTestFinished(() => client.close());
  expect(await client.put('key', 'x'.repeat(200_000))).toMatchObject({ ok: false });
  await clusterctl('stop');

  const advice = /alarm NOSPACE: .* clusterctl etcdctl alarm disarm/;
  expect(await start()).toMatchObject({ exitCode: 0, stderr: expect.stringMatching(advice) });
  const terminal = joinDashboard();
  expect((await clusterctl('status', '--cluster')).stdout).toMatch(advice);
  await terminal.shows(/Alarm NOSPACE, 1 of 1 connected: writes fail[\s\S]*disarm/);
  await clusterctl('etcdctl', 'alarm', 'disarm');
  await terminal.shows(/writes work/);
});

it('does not take an alarm behind authentication for a member that does not respond', async () => {
  const { clusterctl, start } = await detachedCluster(1);
  await start('--etcd-flags=--quota-backend-bytes=100000');
  await clusterctl('etcdctl', 'user', 'add', 'root:pw');
  expect(await clusterctl('etcdctl', 'auth', 'enable')).toMatchObject({ exitCode: 0 });
  await clusterctl('etcdctl', '--user=root:pw', 'put', 'key', 'x'.repeat(110_000));
  const { stdout } = await clusterctl('status', '--cluster');
  expect(stdout).toContain('alarm NOSPACE');
  expect(stdout).not.toContain('answers 503');
});

it('warns of --etcd-flags without --members', async () => {
  const { clusterctl } = await detachedCluster(1);
  expect((await clusterctl('start', '--etcd-flags=--debug')).stderr).toContain('has no effect without --members');
});

it('shows how the entries of an isolated leader are replaced, and requests logs only meanwhile', async () => {
  const { clusterctl, start, joinDashboard } = await detachedCluster(3);
  await start();
  const terminal = joinDashboard();
  await terminal.shows(/writes work[\s\S]*routine etcd lines hidden/);
  terminal.type('2w');
  await terminal.shows(/(?:\[\d\]){12}/);
  await clusterctl('fault', 'partition', '--isolate', 'leader');
  await terminal.shows(
    /(?:no leader|pre-candidate), cut off[\s\S]*\]\(\d\).* \d+ uncommitted[\s\S]*after etcd\d +Space replays it/,
  );
  terminal.type('H');
  await terminal.shows(/commit \d+, \d+ replaced/);
  const reportsLogs = async () => (await clusterctl('status', '--cluster', '--json')).stdout.includes('"lastIndex"');
  expect(await reportsLogs()).toBe(true);
  terminal.type('1');
  await until(async () => !(await reportsLogs()));
});

it('gives the cause first when a member cannot start', async () => {
  const { start } = await detachedCluster(1);
  const { stderr } = await start('--etcd-flags=--election-timeout=1');
  expect(stderr).toMatch(/etcd1 exited with code \d.*\n +\w+: .*election-timeout/);
  expect(stderr).not.toContain('{"level"');
});
