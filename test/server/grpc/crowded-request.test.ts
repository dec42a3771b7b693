import { describe, expect, it } from 'vitest';
import { rpcErrors } from '../../../src/etcd/grpc/status.ts';
import { type TxnRequestMessage, txnRequest } from '../../../src/etcd/proto/etcdserverpb-kv-tables.ts';
import { watchCreateRequest, watchRequest } from '../../../src/etcd/proto/etcdserverpb-watch.ts';
import { defaultElementsMax, elementsMaxFor, refuseCrowded } from '../../../src/server/grpc/crowded-request.ts';

const put = '/etcdserverpb.KV/Put';
const txn = '/etcdserverpb.KV/Txn';
const watch = '/etcdserverpb.Watch/Watch';

const repeated = (hex: string, count: number) => Buffer.from(hex.repeat(count), 'hex');
const filters = (count: number) =>
  watchRequest.encode(
    watchRequest.create({ createRequest: watchCreateRequest.create({ filters: Array(count).fill(1) }) }),
  );
const within = (requestTxn: TxnRequestMessage) => ({
  requestRange: null,
  requestPut: null,
  requestDeleteRange: null,
  requestTxn,
});

describe('the elements of a request', () => {
  it.for([
    ['operations', txn, (count: number) => repeated('1200', count), rpcErrors.tooManyOps],
    ['unknown fields', put, (count: number) => repeated('7800', count), rpcErrors.requestTooLarge],
    ['repetitions of a field', put, (count: number) => repeated('0a0161', 1 + count), rpcErrors.requestTooLarge],
    [
      'fields of a oneof',
      watch,
      (count: number) => Buffer.concat([repeated('0a00', count), repeated('1200', 1)]),
      rpcErrors.requestTooLarge,
    ],
    ['packed numbers', watch, filters, rpcErrors.requestTooLarge],
  ] as const)('include %s', ([, method, request, error]) => {
    expect(refuseCrowded(method, request(100), 100)).toBeNull();
    expect(refuseCrowded(method, request(101), 100)).toBe(error);
  });

  it('are counted at any depth', () => {
    let request = txnRequest.create();
    for (let level = 0; level < 101; level++) request = txnRequest.create({ failure: [within(request)] });
    expect(refuseCrowded(txn, txnRequest.encode(request), 101)).toBeNull();
    expect(refuseCrowded(txn, txnRequest.encode(request), 100)).toBe(rpcErrors.tooManyOps);
  });

  it('are not counted beyond what is malformed, so that the decoder says what is wrong', () => {
    expect(refuseCrowded(put, repeated('ff', 200), 100)).toBeNull();
  });

  it('may be as many as a transaction with one level of nesting has', () => {
    for (const maxOps of [1, 128, 1000]) {
      const inner = (outer: number) => outer + 2 * outer * (1 + 3 * (maxOps - outer));
      const most = Math.max(...Array.from({ length: maxOps }, (_, at) => inner(1 + at)));
      expect(elementsMaxFor(maxOps)).toBeGreaterThanOrEqual(most);
    }
    expect(elementsMaxFor(128)).toBe(defaultElementsMax);
  });
});
