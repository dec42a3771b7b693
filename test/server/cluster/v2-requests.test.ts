import { expect, it } from 'vitest';
import { v2Request } from '../../../src/etcd/proto/etcdserverpb-v2.ts';
import {
  decodeInternalRequest,
  decodeLoggedRequest,
  encodeBareRequest,
  encodeInternalRequest,
  internalField,
} from '../../../src/etcd/proto/raft-internal.ts';
import { entryType } from '../../../src/etcd/proto/raftpb.ts';
import { firstV2ClientRequest } from '../../../src/server/cluster/v2-requests.ts';

const rawOf = (method: string, path: string) => v2Request.encode(v2Request.create({ method, path, val: '{}' }));

it.each([
  ['PUT', '/0/version', false],
  ['PUT', '/0/members/8211f1d0f64f3269/attributes', false],
  ['PUT', '/1/version', true],
  ['DELETE', '/0/version', true],
  ['POST', '/1/queue', true],
  ['SYNC', '', true],
  ['QGET', '', false],
])('%s %s is of a v2 client: %s', (method, path, expected) => {
  const raw = rawOf(method, path);
  for (const data of [encodeBareRequest(7n, raw), encodeInternalRequest(7n, internalField.v2, raw)])
    expect(firstV2ClientRequest([{ type: entryType.normal, term: 1, index: 1, data }]) !== null).toBe(expected);
});

it('a bare request is no InternalRaftRequest, which is how 3.7 recognises it, and keeps its id', () => {
  const data = encodeBareRequest(7n, rawOf('PUT', '/0/version'));
  expect(() => decodeInternalRequest(data)).toThrow();
  expect(decodeLoggedRequest(data)).toMatchObject({ id: 7n, body: { type: 'v2', request: { path: '/0/version' } } });
});
