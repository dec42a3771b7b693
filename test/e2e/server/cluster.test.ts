/** The bundled member as users meet it: its processes, signals, and a client that shares no code with it. */
import type { Cluster, Member } from 'clusterctl';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { TestWatch } from '../../support/clients/watch.ts';
import { hashesOf } from '../../support/clients/write-load.ts';
import { clientOf, memberOf, scratchFolder, untilLogged } from '../../support/clusters/clusters.ts';
import { startCluster } from '../../support/clusters/lenient-cluster.ts';
import { writeProcfile } from '../../support/clusters/procfile.ts';
import { TestMember } from '../../support/member/member.ts';

/** The default timeout of 10 s is too short for a busy machine. */
const patiently = { within: '60s' } as const;

/** One after the other, the tests use the same cluster. Each leaves all members running. */
let cluster: Cluster;
beforeAll(async () => {
  cluster = await startCluster({ recovery: 'fast' });
});
afterAll(() => cluster.close());

async function roles(): Promise<{ readonly leader: Member; readonly followers: readonly Member[] }> {
  const leader = await cluster.leader();
  return { leader, followers: cluster.members.filter(({ name }) => name !== leader.name) };
}

describe('a cluster of bundled members', () => {
  it('serves what one member wrote at another', async () => {
    expect((await clientOf(memberOf(cluster, 0)).put('foo', 'bar')).ok).toBe(true);
    const read = await clientOf(memberOf(cluster, 2)).get('foo');
    expect(read.ok && (read.answer['kvs'] as { value: Buffer }[])[0]?.value.toString()).toBe('bar');
  });

  it('lets watches of clients that require a leader begin while the next one is elected', async () => {
    const { leader, followers } = await roles();
    const killed = await cluster.kill(leader.name);
    const failures = new Set<string | null>();
    for (let left = 20; left > 0; left--) {
      const opened = followers.map((member) => TestWatch.open(member, 'any', { hasleader: 'true' }));
      for (const watch of await Promise.all(opened)) {
        failures.add(watch.failure);
        watch.close();
      }
    }
    expect([...failures]).toEqual([null]);
    await killed.heal();
    await cluster.caughtUp(patiently);
  });

  it('answers every write that it has when the leader gets SIGTERM', async () => {
    const { leader } = await roles();
    const client = clientOf(leader);
    const write = async (key: string): Promise<string> => {
      const written = await client.put(key, 'x');
      return written.ok ? write(key) : written.message;
    };
    const writers = Array.from({ length: 8 }, (_, writer) => write(`writer-${writer}`));
    await client.put('any', 'x');
    const stopped = await cluster.stop(leader.name);
    // The client fails by itself once there is nobody to write to.
    for (const failure of await Promise.all(writers)) expect(failure).not.toContain('etcdserver:');
    await stopped.heal();
    await cluster.caughtUp(patiently);
  });

  it('hands leadership over when the leader gets SIGTERM, and writes nothing but JSON log lines', async () => {
    const { leader, followers } = await roles();
    const before = (await cluster.log(leader.name)).length;
    const stopped = await cluster.stop(leader.name);
    expect(await clientOf(followers[0] ?? leader).put('after', 'transfer', 2_000)).toMatchObject({ ok: true });
    await untilLogged(cluster, leader.name, 'leadership transfer finished', before);
    for (const line of (await cluster.log(leader.name)).trimEnd().split('\n')) {
      const keys = Object.keys(JSON.parse(line) as object);
      expect(keys).toEqual(expect.arrayContaining(['level', 'ts', 'caller', 'msg']));
    }
    await stopped.heal();
    await cluster.caughtUp(patiently);
  });
});

it('members find each other over sockets that are files, and again after one was killed', {
  tags: 'slow',
}, async () => {
  const procfile = await writeProcfile(scratchFolder(), ['etcd', 'etcd', 'etcd'], { peerScheme: 'unix' });
  await using run = await startCluster({ procfile, recovery: 'fast' });
  expect((await clientOf(memberOf(run, 0)).put('foo', 'bar')).ok).toBe(true);
  await (await run.kill('etcd2')).heal();
  await run.caughtUp(patiently);
  expect((await clientOf(memberOf(run, 1)).get('foo')).ok).toBe(true);
  expect(new Set(await hashesOf(run.endpoints)).size).toBe(1);
  await untilLogged(run, 'etcd1', '"msg":"set initial cluster version"');
  // The leader sets the cluster version to the members' lowest one, once it has asked all of them at their sockets.
  await untilLogged(run, 'etcd1', '"cluster-version":"3.6');
});

it('a member dies of SIGTERM', async () => {
  await using member = await TestMember.create();
  await member.start().ready;
  expect(await member.kill('SIGTERM')).toEqual({ code: null, signal: 'SIGTERM' });
});
