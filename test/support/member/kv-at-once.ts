/** Carries out clients' requests to the store in one go, without pauses. */

import { finish } from '../../../src/base/async/work.ts';
import type { Result } from '../../../src/base/result.ts';
import type { RpcError } from '../../../src/etcd/grpc/status.ts';
import type {
  DeleteRangeRequest,
  DeleteRangeResponse,
  RangeRequest,
  RangeResponse,
  TxnRequest,
  TxnResponse,
} from '../../../src/etcd/proto/etcdserverpb-kv.ts';
import * as kv from '../../../src/server/apply/kv.ts';
import type { KvStore } from '../../../src/server/mvcc/store.ts';

export function applyRange(store: KvStore, request: RangeRequest): Result<RangeResponse, RpcError> {
  return finish(kv.applyRange(store, request));
}

export function applyDeleteRange(store: KvStore, request: DeleteRangeRequest): Result<DeleteRangeResponse, RpcError> {
  return finish(kv.applyDeleteRange(store, request));
}

export function applyTxn(
  store: KvStore,
  request: TxnRequest,
  leaseExists: kv.LeaseExists,
): Result<TxnResponse, RpcError> {
  return finish(kv.applyTxn(store, request, leaseExists));
}
