/** Members that are objects of one process fail one by one, as processes do. */
import { rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import type { Cluster, Member } from 'clusterctl';
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { messageOf } from '../../../src/base/thrown.ts';
import { historyChecks } from '../../../src/chaos/runner/expect/history-checks.ts';
import { judge } from '../../../src/chaos/runner/judge.ts';
import { controlFolder } from '../../../src/supervisor/control/path.ts';
import { askMember } from '../../../src/supervisor/etcd/admin-client.ts';
import { TestClient } from '../../support/clients/client.ts';
import {
  clientOf,
  exitCodeOf,
  memberOf,
  scratchFolder,
  statusOf,
  untilLogged,
} from '../../support/clusters/clusters.ts';
import { startCluster } from '../../support/clusters/lenient-cluster.ts';
import { measuredHost, probeOptions } from '../../support/clusters/measured-host.ts';

/** All members share one thread, which a busy machine gives no more time than one process. */
const patiently = { within: '60s' };

async function restartsOf(cluster: Cluster): Promise<readonly string[]> {
  return (await statusOf(cluster)).processes.map(({ state, restarts }) => `${state} ${restarts}`);
}

describe('a member that is an object', () => {
  let cluster: Cluster;
  let others: readonly string[];
  beforeAll(async () => {
    cluster = await startCluster({ processes: false, links: true, env: { CLUSTERCTL_NODE_OPTIONS: probeOptions } });
  });
  beforeEach(async () => {
    await cluster.reset();
    await cluster.moveLeader('etcd3');
    others = (await restartsOf(cluster)).slice(1);
  });
  afterAll(() => cluster.close());

  async function expectOthersUntouched(): Promise<void> {
    expect(await clientOf(memberOf(cluster, 1)).put('colour', 'green')).toMatchObject({ ok: true });
    expect((await restartsOf(cluster)).slice(1)).toEqual(others);
  }

  /**
   * A leader counts a TTL from when it applies the grant, which is seconds late if the shared thread is starved. So this waits
   * for all leases to expire, in place of the checker's limit on lateness. The simulator tests that limit in virtual time.
   */
  async function expectPromisesKept(history: string): Promise<void> {
    const late = /^lease \w+ still lived \d+ ms after/;
    await cluster
      .check(patiently)
      .catch((error: unknown) => expect(messageOf(error).replace(/^leases: /, '')).toMatch(late));
    const checks = historyChecks(history, { promises: new Map(), writeGapMs: null }).map(judge);
    expect(checks.map(({ name }) => name)).toEqual(expect.arrayContaining(['hashes', 'leases']));
    expect(checks.filter(({ outcome, detail }) => outcome !== 'passed' && !late.test(detail))).toEqual([]);
    vi.useRealTimers();
    const client = clientOf(memberOf(cluster, 1));
    await expect
      .poll(() => client.call('etcdserverpb.Lease/LeaseLeases', {}), { timeout: 60_000 })
      .toMatchObject({ answer: { leases: [] } });
  }

  it.each(['crash-at-once', 'crash-in-a-timer', 'crash-in-a-promise'])('ends alone after a %s', async (bug) => {
    await clientOf(memberOf(cluster, 0)).get(bug, true);
    expect(await exitCodeOf(cluster, 'etcd1')).toBe(2);
    expect((await cluster.log('etcd1')).trimEnd().split('\n').at(-1)).toMatch(/"fatal".*"crashed: .*a planted bug/);
    await expectOthersUntouched();
  });

  it.each([{ fail: 'EIO' }, { full: true } as const])(
    'ends alone if its disk has %j, and comes back',
    async (trouble) => {
      const fault = await cluster.disk('etcd1', trouble);
      await clientOf(memberOf(cluster, 1)).put('before', 'x');
      expect(await exitCodeOf(cluster, 'etcd1')).toBe(1);
      await expectOthersUntouched();
      await fault.heal();
      await expect.poll(() => clientOf(memberOf(cluster, 0)).get('colour')).toMatchObject({ answer: { count: '1' } });
    },
  );

  it('has a clock of its own', async () => {
    await cluster.clock('etcd1', { jump: '1h' });
    const sockets = controlFolder();
    const folder = join(sockets.ok ? sockets.value : '', `${(await statusOf(cluster)).pid}.admin`);
    const hoursAhead = async ({ name }: Member) => {
      const reply = await askMember(join(folder, `${name}.sock`), { op: 'status', everyMs: 0 }, 10_000);
      const status = reply.type === 'answer' && reply.answer.ok ? reply.answer.status : undefined;
      return Math.abs(Math.round(((status?.clockMs ?? Number.NaN) - Date.now()) / 3_600_000));
    };
    expect(await Promise.all(cluster.members.map(hoursAhead))).toEqual([1, 0, 0]);
  });

  it('can be cut off from one client', async () => {
    const [endpoint = ''] = await cluster.endpointsOf('client');
    const client = clientOf({ endpoint });
    expect(await client.put('colour', 'blue')).toMatchObject({ ok: true });
    await cluster.partition({ isolate: 'client' }, { mode: 'reset' });
    expect(await client.put('colour', 'red', 300)).toMatchObject({ ok: false });
    await expectOthersUntouched();
  });

  it('keeps the promises of etcd under faults and changes, also while the test has fake timers', async () => {
    vi.useFakeTimers();
    onTestFinished(() => void vi.useRealTimers());
    const history = join(scratchFolder(), 'history.jsonl');
    await cluster.load({ puts: 30, gets: 30, locks: 3, leases: 3, watchers: 2, history });
    await cluster.during(cluster.stop('leader'), () => cluster.newLeader(patiently));
    await cluster.caughtUp(patiently);
    await cluster.during(cluster.partition({ isolate: 'leader' }), () => cluster.newLeader(patiently));
    await cluster.during(cluster.disk('follower', { slow: '20ms' }), () => cluster.caughtUp(patiently));
    await cluster.during(cluster.delay('10ms'), () => cluster.caughtUp(patiently));
    await cluster.restart('etcd2', { etcdVersion: '3.7' });
    await cluster.caughtUp(patiently);
    await cluster.change({ defrag: 'etcd2' });
    await cluster.change({ replace: 'etcd1' });
    await expectPromisesKept(history);
    expect(await cluster.log('etcd2')).toContain('"etcd-version":"3.7');
    expect(await cluster.log('etcd3')).not.toContain('"etcd-version":"3.7');
  }, 240_000);

  it('is restored from a snapshot with all the others', async () => {
    await cluster.restart('etcd2', { etcdVersion: '3.6' });
    await cluster.change('snapshot');
    await clientOf(memberOf(cluster, 2)).put('later', 'x');
    await cluster.change('restore');
    await expect.poll(() => clientOf(memberOf(cluster, 2)).get('later')).toMatchObject({ answer: { count: '0' } });
  });
});

it('members that are objects serve TLS, with the version and the flags that were asked for', async () => {
  const flags = { 'host-whitelist': "it's here", 'max-txn-ops': 7 };
  await using cluster = await startCluster({ processes: false, tls: true, etcdVersion: '3.7', flags });
  await cluster.restart('etcd3');
  const client = new TestClient(memberOf(cluster, 0).endpoint, cluster.tls);
  onTestFinished(() => client.close());
  expect(await client.put('colour', 'green')).toMatchObject({ ok: true });
  expect(await cluster.log('etcd1')).toMatch(/"--host-whitelist=it's here".*"etcd-version":"3\.7/s);
  await cluster.reset();
  expect(await client.get('colour')).toMatchObject({ answer: { count: '0' } });
}, 240_000);

it('a member that is an object says what is wrong with its flags', async () => {
  await expect(startCluster({ processes: false, flags: { 'no-such': 1 } })).rejects.toMatchObject({
    code: 'not-ready',
    message: expect.stringContaining('flag provided but not defined: -no-such'),
  });
});

it('a member that is an object can be stopped while it waits for the other founders, and fails alone if its port is taken', async () => {
  await using cluster = await startCluster({ processes: false, fsync: false });
  await cluster.stop('all');
  rmSync(join(memberOf(cluster, 0).dataDir ?? '', 'member'), { recursive: true });
  await cluster.restart('etcd1');
  await untilLogged(cluster, 'etcd1', 'waiting for other founders');
  await cluster.stop('etcd1');
  await expect
    .poll(async () => (await statusOf(cluster)).processes[0])
    .toMatchObject({ state: 'stopped', exit: { signal: 'SIGTERM' } });

  const taken = createServer().listen(Number(new URL(memberOf(cluster, 1).endpoint).port), '127.0.0.1');
  onTestFinished(() => void taken.close());
  await cluster.restart('etcd2').catch(() => {});
  await expect.poll(async () => (await statusOf(cluster)).processes[1]?.state).toBe('stopped');
  await expect(cluster.restart('etcd3')).resolves.toBeUndefined();
});

it('members that are objects refuse settings for a process', async () => {
  const folder = scratchFolder();
  writeFileSync(join(folder, 'clusterctl.yaml'), 'processes:\n  etcd:\n    tty: true\n');
  const before = process.cwd();
  process.chdir(folder);
  onTestFinished(() => process.chdir(before));
  await expect(startCluster({ processes: false })).rejects.toThrow('etcd1.tty needs a process');
});

it.skipIf(process.platform !== 'linux')(
  'a host keeps no member of the clusters that it has closed (needs /proc)',
  async () => {
    expect((await measuredHost()(1)).counts).toMatchObject({ members: 0 });
  },
  240_000,
);
