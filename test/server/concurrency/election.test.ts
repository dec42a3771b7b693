/** Elections as their candidates and observers see them. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { LeaderKey } from '../../../src/etcd/proto/v3electionpb.ts';
import { campaign, leaderOf, observe, proclaim, resign } from '../../../src/server/concurrency/election.ts';
import type { EtcdApi } from '../../../src/server/concurrency/etcd-api.ts';
import { type LocalEtcd, settled, startLocalEtcd } from '../../support/member/local-etcd.ts';

let etcd: LocalEtcd;
let api: EtcdApi;
beforeAll(async () => {
  etcd = await startLocalEtcd();
  ({ api } = etcd);
});
afterAll(() => etcd.close());

const { signal } = new AbortController();

/** Runs for the election, and resolves to the key of the leadership. */
async function won(name: Uint8Array, value: string, lease: bigint): Promise<LeaderKey> {
  const outcome = await campaign(api, name, lease, Buffer.from(value), signal);
  if (!outcome.ok || outcome.value.leader === null) throw new Error('lost');
  return outcome.value.leader;
}

describe('an election', () => {
  it('shows its observers each leader and what it proclaims', async () => {
    const name = Buffer.from('e');
    const observer = new AbortController();
    const seen: string[] = [];
    const observing = (async () => {
      for await (const { kv } of observe(api, name, observer.signal)) seen.push(Buffer.from(kv.value).toString());
    })();
    await settled();
    const leases = [await etcd.grant(), await etcd.grant(), await etcd.grant()] as const;
    const first = await won(name, 'one', leases[0]);
    const second = won(name, 'two', leases[1]);
    await settled();
    const third = won(name, 'three', leases[2]);
    await settled();
    await proclaim(api, first, Buffer.from('uno'), signal);
    await settled();
    expect(await resign(api, first)).toMatchObject({ ok: true });
    await second;
    await settled();
    await api.call('/etcdserverpb.Lease/LeaseRevoke', { id: leases[1] });
    await third;
    await settled();
    expect(seen).toEqual(['one', 'uno', 'two', 'three']);
    expect(await proclaim(api, first, Buffer.from('late'), signal)).toEqual({
      ok: false,
      error: { code: 2, message: 'election: not leader' },
    });
    observer.abort();
    await observing;
  });

  it('forgets a candidate that leaves, but not the leader', async () => {
    const name = Buffer.from('left');
    await won(name, 'leader', await etcd.grant());
    const leaving = new AbortController();
    const candidate = campaign(api, name, await etcd.grant(), Buffer.from('candidate'), leaving.signal);
    await settled();
    leaving.abort();
    expect((await candidate).ok).toBe(false);
    await settled();
    const left = await api.call('/etcdserverpb.KV/Range', {
      key: Buffer.from('left/'),
      rangeEnd: Buffer.from('left0'),
    });
    expect(left.ok && left.value.kvs.map(({ value }) => Buffer.from(value).toString())).toEqual(['leader']);
    expect(await leaderOf(api, name, signal)).toMatchObject({ ok: true });
  });
});
