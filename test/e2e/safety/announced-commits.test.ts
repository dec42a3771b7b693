/** A leader tells its followers of a commit before it answers the client. Without a quorum, nobody can tell them later. */
import { expect, it, onTestFinished } from 'vitest';
import { EtcdClient } from '../../../src/etcd/client/etcd-client.ts';
import { TestMember } from '../../support/member/member.ts';
import { leaderAmong, put } from '../../support/member/put-calls.ts';

/** Starts two members. No client is connected to the follower, and heartbeats, which carry the commit index too, are rare. */
async function leaderAndFollower() {
  const flags = ['--heartbeat-interval=5000', '--election-timeout=50000', '--strict-reconfig-check=false'];
  const members = await Promise.all([1, 2].map((at) => TestMember.create({ name: `infra${at}`, flags })));
  const clients = members.map(({ endpoint }) => new EtcdClient({ endpoints: [endpoint] }));
  onTestFinished(async () => {
    for (const client of clients) client.close();
    await Promise.all(members.map((member) => member.close()));
  });
  const all = members.map(({ options }) => `${options.name}=${options.peerUrl}`);
  await Promise.all(members.map((member) => member.start([`--initial-cluster=${all}`]).ready));
  const client = await leaderAmong(clients);
  const [leader, follower] = clients[0] === client ? members : members.toReversed();
  if (leader === undefined || follower === undefined) throw new Error('there are two members');
  for (const other of clients) if (other !== client) other.close();
  const connectToFollower = (): EtcdClient => {
    const late = new EtcdClient({ endpoints: [follower.endpoint] });
    clients.push(late);
    return late;
  };
  return { client, leader, follower, connectToFollower };
}

it('an acknowledged write is applied at a follower although the leader dies right after its answer', async () => {
  const { client, leader, connectToFollower } = await leaderAndFollower();
  await put(client, 20);
  leader.process?.kill('SIGKILL');
  const survivor = connectToFollower();
  await expect
    .poll(() => survivor.call('/etcdserverpb.KV/Range', { key: Buffer.from('key19'), serializable: true }))
    .toMatchObject({ ok: true, value: { kvs: [{ version: 1 }] } });
});

it('a follower goes on alone although its leader dies right after it has acknowledged its own removal', {
  tags: 'slow',
}, async () => {
  const { client, leader, follower } = await leaderAndFollower();
  const status = await client.call('/etcdserverpb.Maintenance/Status', {});
  await put(client, 20);
  const removed = follower.waitForLog('removed member');
  const removal = await client.call('/etcdserverpb.Cluster/MemberRemove', { id: status.ok ? status.value.leader : 0n });
  leader.process?.kill('SIGKILL');
  expect(removal.ok).toBe(true);
  await removed;
});
