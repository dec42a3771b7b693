/** The Election service where it does more than `src/server/concurrency`. */
import { Client, credentials } from '@grpc/grpc-js';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { leaderRequest, leaderResponse } from '../../../../src/etcd/proto/v3electionpb.ts';
import { TestClient } from '../../../support/clients/client.ts';
import { type ServedMember, serveFakeMember } from '../../../support/member/served-member.ts';

let served: ServedMember;
let raw: Client;
beforeAll(async () => {
  served = await serveFakeMember();
  raw = new Client(served.address, credentials.createInsecure());
});
afterAll(async () => {
  raw.close();
  await served.close();
});

it('an observer goes on if its client sends more than the request, and ends with its client', async () => {
  const client = new TestClient(`http://${served.address}`);
  await client.put('e/1', 'leader');
  client.close();
  const same = (bytes: Buffer) => bytes;
  const observer = raw.makeBidiStreamRequest('/v3electionpb.Election/Observe', same, same);
  observer.write(Buffer.from(leaderRequest.encode({ name: Buffer.from('e') })));
  observer.write(Buffer.from([0xff]));
  const leader = await new Promise<Buffer>((done, fail) => observer.on('data', done).on('error', fail));
  expect(String(leaderResponse.decode(leader).kv?.value)).toBe('leader');
  const { watchable } = served.member;
  while (watchable.streams === 0) await new Promise(setImmediate);
  observer.cancel();
  while (watchable.streams > 0) await new Promise(setImmediate);
});

it.each([
  ['v3lockpb.Lock/Lock', { name: Buffer.from('l') }],
  ['v3electionpb.Election/Campaign', { name: Buffer.from('c') }],
])('a %s that waits for its turn gives up its place when the member stops', async (method, request) => {
  const client = new TestClient(`http://${served.address}`);
  const { watchable } = served.member;
  expect(await client.call(method, request)).toMatchObject({ ok: true });
  const second = client.call(method, request);
  while (watchable.streams === 0) await new Promise(setImmediate);
  served.local.leaveLines();
  expect(await second).toMatchObject({ ok: false, message: 'etcdserver: server stopped' });
  expect(served.grpc.isAnswering).toBe(false);
  const places = { key: request.name, range_end: Buffer.from([(request.name[0] ?? 0) + 1]), count_only: true };
  expect(await client.call('etcdserverpb.KV/Range', places)).toMatchObject({ answer: { count: '1' } });
  client.close();
});
