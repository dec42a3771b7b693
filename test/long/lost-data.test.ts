/** A member whose data directory was removed. It must not return under its old identity, and it says what to do instead. */
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Cluster } from 'clusterctl';
import { describe, expect, it, onTestFinished } from 'vitest';
import { Run, workplace } from '../e2e/supervisor-harness.ts';
import { membersOf } from '../support/clients/calls.ts';
import type { TestClient } from '../support/clients/client.ts';
import { clientOf, memberOf } from '../support/clusters/clusters.ts';
import { startWritten } from '../support/clusters/procfile.ts';
import { freePorts } from '../support/machine/ports.ts';
import { bundledEtcd, TestMember } from '../support/member/member.ts';

const place = workplace();

/** Returns a cluster that has written data, and the member in it that has lost everything. */
async function clusterWithLoss(): Promise<{ cluster: Cluster; wiped: TestMember; client: TestClient }> {
  const ports = await freePorts(6);
  const cluster = await startWritten(['etcd', 'etcd', 'etcd'], { ports });
  onTestFinished(() => cluster.close());
  const client = clientOf(memberOf(cluster, 0));
  expect((await client.put('foo', 'bar')).ok).toBe(true);
  await cluster.kill('etcd3');
  const joins = `infra1=http://127.0.0.1:${ports[1]},infra2=http://127.0.0.1:${ports[3]}`;
  const wiped = await TestMember.create({ name: 'infra3', ports: ports.slice(4), joins });
  onTestFinished(() => wiped.close());
  return { cluster, wiped, client };
}

/** Starts a member that ends by itself, and returns its exit code. */
async function refused(member: TestMember, state: 'new' | 'existing' = 'new'): Promise<number | null> {
  member.log = '';
  member.start([`--initial-cluster-state=${state}`]);
  return new Promise((done) => member.process?.once('close', done));
}

/** Returns the id of infra3. */
async function idOfThird(cluster: Cluster): Promise<unknown> {
  return (await membersOf(memberOf(cluster, 0))).find(({ name }) => name === 'infra3')?.['ID'];
}

/** Stops the two that still have data. Returns what starts them again. */
async function stopOthers(cluster: Cluster): Promise<() => Promise<unknown>> {
  const stopped = await Promise.all(['etcd1', 'etcd2'].map((name) => cluster.stop(name)));
  return () => Promise.all(stopped.map((fault) => fault.heal()));
}

describe('a member that lost its data', () => {
  it('is refused as a founder and as a joiner, and joins anew by the commands that it names', async () => {
    const { cluster, wiped, client } = await clusterWithLoss();
    const oldId = String(await idOfThird(cluster));
    expect(await refused(wiped, 'existing')).toBe(1);
    const id = BigInt(oldId).toString(16);
    expect(wiped.log).toContain(`member ${id} has already been bootstrapped`);
    expect(await refused(wiped)).toBe(1);

    const endpoints = cluster.endpoints.slice(0, 2).sort();
    const commands =
      /etcdctl --endpoints=(\S+) member remove (\S+) .*etcdctl --endpoints=\S+ member add infra3 --peer-urls=(\S+) .*(--initial-cluster-state=existing)/.exec(
        wiped.log,
      );
    expect(commands?.[1]?.split(',').sort()).toEqual(endpoints);
    expect(commands?.slice(2)).toEqual([id, wiped.options.peerUrl, '--initial-cluster-state=existing']);
    const [, , removed = '', peerUrl = '', flag = ''] = commands ?? [];
    const removal = await client.call('etcdserverpb.Cluster/MemberRemove', { ID: BigInt(`0x${removed}`).toString() });
    expect(removal).toMatchObject({ ok: true });
    // Starting the member before it was added again is refused with an explanation.
    // As in etcd, the members of a new cluster must have been connected for 5 s before one can be added.
    expect(await refused(wiped)).toBe(1);
    expect(wiped.log).toContain(`member add infra3 --peer-urls=${peerUrl} and start this member again`);
    const add = () => client.call('etcdserverpb.Cluster/MemberAdd', { peerURLs: [peerUrl] });
    await expect.poll(add, { timeout: 15_000, interval: 200 }).toMatchObject({ ok: true });

    await wiped.start([flag]).ready;
    const newId = () => idOfThird(cluster);
    // The member is ready when it has applied its own name. The others may do so a moment later.
    await expect.poll(newId, { timeout: 15_000 }).toMatch(/^\d+$/);
    expect(await newId()).not.toBe(oldId);
    expect(await clientOf(wiped).get('foo')).toMatchObject({ ok: true });
  });

  it('is refused when the whole cluster starts at once', async () => {
    const { cluster, wiped } = await clusterWithLoss();
    const startOthers = await stopOthers(cluster);
    const end = refused(wiped);
    const ready = startOthers();
    expect(await end).toBe(1);
    await ready;
    await cluster.caughtUp();
  });

  it('is refused when it starts long before the others', async () => {
    const { cluster, wiped } = await clusterWithLoss();
    const startOthers = await stopOthers(cluster);
    const end = refused(wiped);
    await wiped.waitForLog('waiting for other founders of the cluster');
    const ready = startOthers();
    expect(await end).toBe(1);
    expect(wiped.log).toContain('has already been bootstrapped');
    await ready;
    await cluster.caughtUp();
  });

  it('of a generated cluster is given up by its restart policy, and joins once it is replaced', async () => {
    const settings = 'defaults: { restart: { when: on-failure, initial: 10ms, max: 10ms, maxRestarts: 1 } }\n';
    writeFileSync(join(place.cwd, 'clusterctl.yaml'), settings);
    const command = async (...args: string[]) => {
      const run = new Run(place.installation, { cwd: place.cwd, args });
      return { code: (await run.ended).code, text: `${run.stdout}${run.stderr}` };
    };
    const start = () => place.run(['start', '--members', '3', '--etcd', bundledEtcd]);
    const first = start();
    expect(await command('wait', '--members', '3', '--timeout=30s')).toMatchObject({ code: 0 });
    await first.endBy('SIGTERM');
    rmSync(join(place.cwd, '.clusterctl/etcd3'), { recursive: true });

    const run = start();
    await run.seen(/etcd3 \| given up: it ended 2 times/);
    const output = /--endpoints=(\S+?),\S+ member remove (\S+) .* member add etcd3 --peer-urls=(\S+)/.exec(
      run.stdout.toString(),
    );
    const [, endpoint = '', id = '', peerUrl = ''] = output ?? [];
    const client = clientOf({ endpoint });
    const removal = () => client.call('etcdserverpb.Cluster/MemberRemove', { ID: BigInt(`0x${id}`).toString() });
    await expect.poll(removal, { timeout: 15_000, interval: 200 }).toMatchObject({ ok: true });
    const add = () => client.call('etcdserverpb.Cluster/MemberAdd', { peerURLs: [peerUrl] });
    await expect.poll(add, { timeout: 15_000, interval: 200 }).toMatchObject({ ok: true });
    expect(await command('run', 'start', 'etcd3')).toMatchObject({ code: 0 });
    expect(await command('wait', '--members', '3', '--timeout=30s')).toMatchObject({ code: 0 });
  });
});
