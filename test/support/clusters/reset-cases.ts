/** What `cluster.reset()` promises, whichever etcd runs. */
import type { Cluster, ClusterOptions } from 'clusterctl';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import type { Outcome, TestClient } from '../clients/client.ts';
import { TestWatch } from '../clients/watch.ts';
import { clientOf, clusterctlIn, memberOf, statusOf } from './clusters.ts';
import { startCluster } from './lenient-cluster.ts';

const allKeys = { key: Buffer.of(0), range_end: Buffer.of(0) };
const quotaBytes = 2 * 1024 * 1024;

async function answerOf(outcome: Promise<Outcome>): Promise<Record<string, unknown>> {
  const done = await outcome;
  if (!done.ok) throw new Error(JSON.stringify(done));
  return done.answer;
}

async function revisionAt(client: TestClient): Promise<number> {
  const { header } = await answerOf(client.get('any'));
  return Number((header as { readonly revision: string }).revision);
}

function statusAt(client: TestClient): Promise<Record<string, unknown>> {
  return answerOf(client.call('etcdserverpb.Maintenance/Status', {}));
}

/** Defines the tests, which share one cluster. */
export function resetCases(options: ClusterOptions): void {
  let cluster: Cluster;
  beforeAll(async () => {
    cluster = await startCluster({ ...options, flags: { 'bcrypt-cost': 4, 'quota-backend-bytes': quotaBytes } });
  });
  afterAll(() => cluster.close());
  const client = (at = 0) => clientOf(memberOf(cluster, at));
  const ask = (method: string, request: object = {}) => answerOf(client().call(`etcdserverpb.${method}`, request));

  async function clusterVersion(at: number): Promise<unknown> {
    const response = await fetch(`${memberOf(cluster, at).endpoint}/version`);
    return ((await response.json()) as { readonly etcdcluster: string }).etcdcluster;
  }

  /** Asks each member for what it has itself, without waiting for the others. */
  async function expectEmpty(): Promise<void> {
    for (const one of cluster.members.map((member) => clientOf(member))) {
      const range = one.call('etcdserverpb.KV/Range', { ...allKeys, serializable: true });
      expect(await answerOf(range)).toMatchObject({ count: '0' });
      expect(await answerOf(one.call('etcdserverpb.Lease/LeaseLeases', {}))).toMatchObject({ leases: [] });
    }
    expect(await ask('Auth/AuthStatus')).toMatchObject({ enabled: false });
    expect(await ask('Auth/UserList')).toMatchObject({ users: [] });
    expect(await ask('Auth/RoleList')).toMatchObject({ roles: [] });
    expect(await ask('Maintenance/Alarm')).toMatchObject({ alarms: [] });
    expect((await statusOf(cluster)).faults).toEqual([]);
  }

  it('leaves a new cluster as it is', async () => {
    await Promise.all([cluster.reset(), cluster.reset()]);
    expect(await revisionAt(client())).toBe(1);
  });

  it('removes keys and their history, while a watch sees each deletion and goes on', async () => {
    const watch = await TestWatch.open(memberOf(cluster, 2), '\0');
    onTestFinished(() => watch.close());
    for (const key of ['\0', 'a', '\xff']) await client().put(key, 'x');
    const revision = await revisionAt(client());
    await cluster.reset();
    await expectEmpty();
    expect(await revisionAt(client())).toBe(revision + 1);
    const old = await client(1).call('etcdserverpb.KV/Range', { ...allKeys, revision, serializable: true });
    expect(JSON.stringify(old)).toContain('has been compacted');
    await client().put('a', 'again');
    await watch.until(() => watch.keys.length === 7);
    expect(watch.keys).toEqual(['\0', 'a', '\xff', '-\0', '-a', '-\xff', 'a']);
    expect(await answerOf(client().get('a'))).toMatchObject({ kvs: [{ version: '1' }] });
  });

  it('frees a lock only by ending the lease of its holder', async () => {
    await cluster.reset();
    const watch = await TestWatch.open(memberOf(cluster, 1), '\0');
    onTestFinished(() => watch.close());
    await client().put('a', 'x');
    await Promise.all(Array.from({ length: 3 }, () => ask('Lease/LeaseGrant', { TTL: 3600 })));
    const { ID: lease } = await ask('Lease/LeaseGrant', { TTL: 3600 });
    const { key } = await answerOf(client().call('v3lockpb.Lock/Lock', { name: Buffer.from('lock'), lease }));
    await cluster.reset();
    await expectEmpty();
    await watch.until(() => watch.keys.length === 4);
    // One deletion of all keys would have reported them in their order.
    expect(watch.keys.slice(2)).toEqual([`-${key}`, '-a']);
  });

  it('turns authentication off if it knows the password, even under an alarm that only root can disarm', async () => {
    await cluster.change({ alarm: 'corrupt', of: 'etcd2' });
    await ask('Auth/UserAdd', { name: 'root', password: 'secret' });
    await ask('Auth/UserAdd', { name: 'ann', password: 'other' });
    await ask('Auth/RoleAdd', { name: 'root' });
    await ask('Auth/UserGrantRole', { user: 'root', role: 'root' });
    await ask('Auth/AuthEnable');
    await expect(cluster.reset()).rejects.toMatchObject({
      code: 'refused',
      message: 'cannot reset the cluster: authentication is on: give rootPassword (--root-password in a shell)',
    });
    await expect(cluster.reset({ rootPassword: 'wrong' })).rejects.toThrow('check rootPassword');
    await cluster.reset({ rootPassword: 'secret' });
    await expectEmpty();
  });

  it('makes room in a database that is full', async () => {
    const [writer, value] = [client(), 'x'.repeat(quotaBytes / 8)];
    await expect
      .poll(async () => JSON.stringify(await writer.put('big', value)), { timeout: 30_000 })
      .toContain('space exceeded');
    await cluster.reset();
    await expectEmpty();
    for (const at of [0, 1, 2]) expect(await client(at).put('big', value)).toMatchObject({ ok: true });
  });

  it('heals faults, starts members, and forgets the load and the saved snapshot', async () => {
    await cluster.load({ puts: 50 });
    await cluster.change('snapshot');
    await cluster.partition({ isolate: 'leader' });
    await cluster.stop('follower');
    await cluster.reset();
    await clusterctlIn(cluster, 'run', 'stop', 'etcd1');
    await cluster.reset();
    await expectEmpty();
    await expect(cluster.check()).rejects.toThrow('there is nothing to check');
    await expect(cluster.change('restore')).rejects.toThrow('there is no snapshot yet');
    const load = await cluster.load({ puts: 50, gets: 50, watchers: 1 });
    await expect.poll(() => load.tally.ok).toBeGreaterThan(10);
    await cluster.check();
  });

  it('removes what calls add that are not committed yet when it begins', async () => {
    const { name } = await cluster.leader();
    const leader = client(cluster.members.findIndex((member) => member.name === name));
    // Healing does not shorten a sync that has begun, so the entries are still not committed when the reset looks.
    for (const other of cluster.members.filter((member) => member.name !== name))
      await (options.etcd === undefined ? cluster.disk(other.name, { slow: '500ms' }) : cluster.pause(other.name));
    const calls = [
      leader.call('etcdserverpb.Lease/LeaseGrant', { TTL: 3600 }),
      leader.call('etcdserverpb.Auth/RoleAdd', { name: 'late' }),
    ];
    await statusAt(leader); // on the same connection, so the calls have arrived
    await cluster.reset();
    await Promise.all(calls);
    await expectEmpty();
  });

  it('heals a fault that is still being injected, and the next one that a test goes on to', async () => {
    const abandoned = cluster.partition({ isolate: 'leader' }).then(() => cluster.stop('etcd2'));
    await cluster.reset();
    await abandoned;
    await expectEmpty();
  });

  it('waits for a change that takes several steps', async () => {
    let isDone = false;
    const abandoned = cluster.change('snapshot').then(async () => {
      await cluster.restart('etcd1');
      isDone = true;
    });
    await cluster.reset();
    expect(isDone).toBe(true);
    await abandoned;
    await expect(cluster.change('restore')).rejects.toThrow('there is no snapshot yet');
  });

  it('takes back a changed peer URL, and a downgrade', async () => {
    const { members } = await ask('Cluster/MemberList');
    const [{ ID }] = members as [{ readonly ID: string }];
    await ask('Cluster/MemberUpdate', { ID, peerURLs: [memberOf(cluster, 0).endpoint] });
    await ask('Maintenance/Downgrade', { action: 'ENABLE', version: '3.5' });
    await expect.poll(() => clusterVersion(0), { timeout: 30_000 }).toBe('3.5.0');
    await cluster.reset();
    expect(await ask('Cluster/MemberList')).toMatchObject({ members });
    for (const at of [0, 1, 2]) expect(await clusterVersion(at)).toBe('3.6.0');
    expect(await statusAt(client())).toMatchObject({ downgradeInfo: { enabled: false } });
  });

  it('scales the cluster back, and knows the address of the new member', async () => {
    await clusterctlIn(cluster, 'run', 'scale', 'etcd=2');
    await cluster.reset();
    expect(await ask('Cluster/MemberList')).toMatchObject({ members: { length: 3 } });
    await expectEmpty();
  });

  it('refuses a cluster with a member that does not run here, and deletes nothing', async () => {
    await client().put('a', 'x');
    const learner = { peerURLs: [memberOf(cluster, 0).endpoint], isLearner: true };
    const add = () => client().call('etcdserverpb.Cluster/MemberAdd', learner);
    await expect.poll(add, { timeout: 30_000, interval: 200 }).toMatchObject({ ok: true });
    await expect(cluster.reset()).rejects.toThrow(
      /its member \w+ \(http:.*\) does not run here: remove that member first/,
    );
    expect(await answerOf(client().get('a'))).toMatchObject({ count: '1' });
  });

  it('gives up in time, and ends with the cluster', async () => {
    await expect(cluster.reset({ within: 0 })).rejects.toMatchObject({ code: 'timed-out' });
    await cluster.stop('all');
    const reset = cluster.reset().catch((error: unknown) => error);
    await new Promise(setImmediate);
    await cluster.close();
    expect(await reset).toMatchObject({ code: 'closed' });
    await expect(cluster.reset()).rejects.toMatchObject({ code: 'closed' });
  });
}
