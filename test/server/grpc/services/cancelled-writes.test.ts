import { connect as connectHttp2 } from 'node:http2';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { TestClient } from '../../../support/clients/client.ts';
import { type ServedMember, serveFakeMember } from '../../../support/member/served-member.ts';

let served: ServedMember;
beforeEach(async () => {
  served = await serveFakeMember();
  served.member.stuck = true;
});
afterEach(() => served.close());

const key = Buffer.from('k');
const peerURLs = ['http://127.0.0.1:1'];
const writes = {
  'etcdserverpb.KV/Put': { key, value: key },
  'etcdserverpb.KV/DeleteRange': { key },
  'etcdserverpb.KV/Txn': { success: [{ request_put: { key, value: key } }] },
  'etcdserverpb.KV/Compact': { revision: 1 },
  'etcdserverpb.Lease/LeaseGrant': { TTL: 60 },
  'etcdserverpb.Lease/LeaseRevoke': { ID: 1 },
  'etcdserverpb.Maintenance/Alarm': { action: 'ACTIVATE', alarm: 'CORRUPT' },
  'etcdserverpb.Maintenance/Downgrade': { action: 'ENABLE', version: '3.5' },
  'etcdserverpb.Cluster/MemberAdd': { peerURLs },
  'etcdserverpb.Cluster/MemberRemove': { ID: 1 },
  'etcdserverpb.Cluster/MemberUpdate': { ID: 1, peerURLs },
  'etcdserverpb.Cluster/MemberPromote': { ID: 1 },
};

it.each(Object.entries(writes))('the member hears that the client of %s gave up', async (method, request) => {
  const { member, address } = served;
  const client = new TestClient(`http://${address}`);
  const abort = new AbortController();
  const outcome = client.call(method, request, { signal: abort.signal });
  await expect.poll(() => member.asked).toBe(1);
  expect(member.givenUp).toBe(0);
  abort.abort();
  expect(await outcome).toMatchObject({ ok: false, code: 1 });
  await expect.poll(() => member.givenUp).toBe(1);
  client.close();
});

it('the member hears that the connection of a client is gone', async () => {
  const client = connectHttp2(`http://${served.address}`);
  const call = client.request({
    ':method': 'POST',
    ':path': '/etcdserverpb.KV/Put',
    'content-type': 'application/grpc',
  });
  call.on('error', () => {});
  client.on('error', () => {});
  call.end(Buffer.from('00000000060a016b120176', 'hex'));
  await expect.poll(() => served.member.asked).toBe(1);
  expect(served.member.givenUp).toBe(0);
  client.destroy();
  await expect.poll(() => served.member.givenUp).toBe(1);
});
