import { afterEach, beforeEach, expect, it } from 'vitest';
import { rpcErrors } from '../../../../src/etcd/grpc/status.ts';
import { SlowReads } from '../../../../src/server/grpc/services/slow-reads.ts';
import { TestClient } from '../../../support/clients/client.ts';
import { type ServedMember, serveFakeMember } from '../../../support/member/served-member.ts';

let served: ServedMember;
let client: TestClient;
beforeEach(async () => {
  served = await serveFakeMember();
  client = new TestClient(`http://${served.address}`);
});
afterEach(async () => {
  client.close();
  await served.close();
});

const key = Buffer.from('k');

it('reads that wait long for a quorum are reported, also if it never confirms them', async () => {
  await client.call('etcdserverpb.KV/Range', { key, serializable: true });
  expect(served.slowReads).toEqual([]);
  await client.call('etcdserverpb.KV/Range', { key });
  served.member.leader = 0n;
  await client.call('etcdserverpb.KV/Range', { key });
  expect(served.slowReads).toEqual(['range 1', 'range 1 etcdserver: request timed out']);
});

it('reads of very many keys are reported, in a transaction too', async () => {
  for (const name of ['a', 'b', 'c']) await client.call('etcdserverpb.KV/Put', { key: Buffer.from(name), value: key });
  served.member.store.keysAtOnce = 1;
  const read = served.member.read.bind(served.member);
  served.member.read = (begin, caller, done) => read(begin, caller, (outcome) => setImmediate(done, outcome));
  const all = { key: Buffer.from('a'), range_end: Buffer.from('z'), serializable: true };
  await client.call('etcdserverpb.KV/Range', all);
  await client.call('etcdserverpb.KV/Txn', { success: [{ request_range: all }] });
  expect(served.slowReads).toEqual(['range 1', 'txn 1']);
});

it('the clock is read once per turn, however many reads there are', () => {
  const turns: (() => void)[] = [];
  const reported: string[] = [];
  let looks = 0;
  const slow = new SlowReads(100, {
    clock: { monotonicMs: () => 101 * looks++ },
    schedule: (callback) => turns.push(callback),
    report: (type, tookMs, error) => reported.push(`${type} ${tookMs} ${error?.message}`),
  });
  const begun = [slow.begin(), slow.begin()];
  for (const begunMs of begun) slow.end('range', begunMs, null);
  expect([looks, reported]).toEqual([1, []]);
  for (const end of turns.splice(0)) end();
  for (const begunMs of begun) slow.end('range', begunMs, rpcErrors.timeout);
  expect([looks, reported]).toEqual([2, Array(2).fill('range 101 etcdserver: request timed out')]);
});
