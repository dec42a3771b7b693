import { afterEach, beforeEach, expect, it } from 'vitest';
import { RangeTimer, shortReadsPerSample } from '../../../../src/server/grpc/services/range-timer.ts';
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

it('every Range is observed, also one that fails, but none in a transaction, and none that no quorum confirms', async () => {
  const range = (request: object) => client.call('etcdserverpb.KV/Range', { key, ...request });
  expect(await range({})).toMatchObject({ ok: true });
  expect(await range({ revision: 99, serializable: true })).toMatchObject({ ok: false });
  expect(await client.call('etcdserverpb.KV/Txn', { success: [{ request_range: { key } }] })).toMatchObject({
    ok: true,
  });
  served.member.leader = 0n;
  expect(await range({})).toMatchObject({ ok: false });
  expect(served.ranges).toEqual(['true 0.001', 'false 0.001']);
});

it('a read of many keys is timed on its own', async () => {
  for (const name of ['a', 'b', 'c']) await client.call('etcdserverpb.KV/Put', { key: Buffer.from(name), value: key });
  served.member.store.keysAtOnce = 2;
  expect(
    await client.call('etcdserverpb.KV/Range', { key: Buffer.from('a'), range_end: Buffer.from('z') }),
  ).toMatchObject({
    ok: true,
  });
  expect(served.ranges).toEqual(['true 0.001']);
});

it('of short reads, one in 32 reads the clock and stands for the others', () => {
  const observed: number[] = [];
  let looks = 0;
  const clock = { monotonicMs: () => (++looks) ** 2 };
  const timer = new RangeTimer(clock, (_succeeded, seconds) => observed.push(seconds * 1000));
  for (let reads = 0; reads <= shortReadsPerSample; reads++) {
    timer.beginShort();
    timer.endShort(true);
  }
  expect(looks).toBe(4);
  expect(observed).toEqual([...Array(shortReadsPerSample).fill(3), 7]);
});
