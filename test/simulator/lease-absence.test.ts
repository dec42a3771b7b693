/** The check of the answer that a lease does not exist believes leaders that have just ended it, and nobody else. */
import { expect, it } from 'vitest';
import { leaseGrantRequest, leaseRevokeRequest } from '../../src/etcd/proto/etcdserverpb-lease.ts';
import { encodeInternalRequest, internalField } from '../../src/etcd/proto/raft-internal.ts';
import { type Entry, entryType } from '../../src/etcd/proto/raftpb.ts';
import { checkGone } from './clients/lease-absence.ts';
import { StateModel } from './model/state-model.ts';

const entry = (index: number, field: number, request: Uint8Array): Entry => ({
  type: entryType.normal,
  term: 1,
  index,
  data: encodeInternalRequest(BigInt(index), field, request),
});
const revocation = (index: number, id: bigint): Entry =>
  entry(index, internalField.leaseRevoke, leaseRevokeRequest.encode({ id }));

it('a lease is gone once the entry that ends it is committed, applied or not', () => {
  const model = new StateModel();
  model.apply(entry(1, internalField.leaseGrant, leaseGrantRequest.encode({ id: 7n, ttl: 5 })));
  const committed: Entry[] = [];
  const log = { model, raft: { committedAfter: (index: number) => committed.filter((one) => one.index > index) } };
  const early = 'a client is told that there is no lease 7, which has not ended';
  expect(() => checkGone(log, 7n)).toThrow(early);
  committed.push({ type: entryType.normal, term: 1, index: 2, data: null }, revocation(3, 8n));
  expect(() => checkGone(log, 7n)).toThrow(early);
  committed.push(revocation(4, 7n));
  checkGone(log, 7n);
  for (const one of committed) model.apply(one);
  checkGone(log, 7n);
});
