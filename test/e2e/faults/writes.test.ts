/** Writes to a member that is cut off. If the client has given up on a write, it does not come back when the cut is healed. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { TestClient } from '../../support/clients/client.ts';
import { FaultRun } from '../../support/faults/fault-run.ts';

let run: FaultRun;
beforeAll(async () => {
  run = await FaultRun.start({ members: 3 });
});
afterAll(() => run.close());

/** Returns the keys that a follower knows after one more write through it. Nothing that it sent earlier can arrive after that write. */
async function keysAfter(client: TestClient, last: string): Promise<readonly string[]> {
  await run.until('all agree', () => run.agrees());
  expect(await client.put(last, 'x')).toMatchObject({ ok: true });
  const all = { key: Buffer.from([0]), range_end: Buffer.from([0]), keys_only: true };
  const read = await client.call('etcdserverpb.KV/Range', all);
  if (!read.ok) throw new Error(JSON.stringify(read));
  const { kvs } = read.answer as { kvs: readonly { key: Buffer }[] };
  return kvs.map(({ key }) => key.toString());
}

async function isolated(write: (client: TestClient, follower: string) => Promise<unknown>): Promise<readonly string[]> {
  const fault = await run.inject('partition', '--isolate', 'follower');
  const [follower = ''] = fault.targets;
  const client = new TestClient(run.clientUrl(follower));
  try {
    await write(client, follower);
    await run.do('heal', fault.id);
    return await keysAfter(client, `after ${fault.id}`);
  } finally {
    client.close();
  }
}

describe('a write whose client timed out while the follower was cut off never appears', () => {
  it('though the follower still believed in its leader', async () => {
    const keys = await isolated(async (client, follower) => {
      expect((await run.member(follower))?.leader).not.toBe('0');
      expect(await client.put('believed', 'x', 500)).toMatchObject({ ok: false });
    });
    expect(keys).not.toContain('believed');
  });

  it('though the follower waited for a leader', async () => {
    const keys = await isolated(async (client, follower) => {
      await run.until('it has no leader', async () => (await run.member(follower))?.leader === '0');
      expect(await client.put('waited', 'x', 500)).toMatchObject({ ok: false });
    });
    expect(keys).not.toContain('waited');
  });

  it('though it is a change of the membership', async () => {
    const peerURLs = ['http://127.0.0.1:1'];
    await isolated(async (client, follower) => {
      const { memberId } = (await run.member(follower)) ?? { memberId: '0' };
      const update = { ID: BigInt(`0x${memberId}`).toString(), peerURLs };
      const outcome = await client.call('etcdserverpb.Cluster/MemberUpdate', update, { deadlineMs: 500 });
      expect(outcome).toMatchObject({ ok: false, code: 4 });
    });
    const client = new TestClient(run.clientUrl('etcd1'));
    const members = await client.call('etcdserverpb.Cluster/MemberList', { linearizable: true });
    client.close();
    expect(members).toMatchObject({ ok: true });
    expect(JSON.stringify(members)).not.toContain(JSON.stringify(peerURLs));
  });
});
