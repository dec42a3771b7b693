/**
 * Says whether a user may make a request about keys (etcd server/etcdserver/apply/apply_auth.go). Everything in a transaction needs what it
 * would need on its own, as in etcd from 3.6.11 on.
 */

import type { RpcError } from '../../etcd/grpc/status.ts';
import type { DeleteRangeRequest, PutRequest, RequestOp, TxnRequest } from '../../etcd/proto/etcdserverpb-kv.ts';
import type { AuthInfo } from '../../etcd/proto/raft-internal.ts';
import type { Permissions } from './permissions.ts';

/** The keys that are attached to leases. */
export interface LeasedKeys {
  /** Returns the first key of a lease that is not before `from`, or null. Valid until the next change. */
  nextKey(lease: bigint, from: Uint8Array): Uint8Array | null;
  /** Does the same for the keys of all leases together. */
  nextLeasedKey(from: Uint8Array): Uint8Array | null;
}

const oneKey = new Uint8Array(0);

export function refusePut(
  permissions: Permissions,
  leased: LeasedKeys,
  requester: AuthInfo,
  { key, lease, prevKv }: PutRequest,
): RpcError | null {
  return (
    permissions.refuse(requester, 'write', key, oneKey) ??
    refuseLease(permissions, leased, requester, lease) ??
    (prevKv ? permissions.refuse(requester, 'read', key, oneKey) : null)
  );
}

/**
 * Returns why a user may not end a lease, or attach a key to it, or null if that is allowed. The user must be allowed to write all its
 * keys, because they are deleted with it.
 */
export function refuseLease(
  permissions: Permissions,
  leased: LeasedKeys,
  requester: AuthInfo,
  lease: bigint,
): RpcError | null {
  if (lease === 0n) return null;
  return permissions.refuseAny(requester, 'write', (from) => leased.nextKey(lease, from));
}

export function refuseDeleteRange(
  permissions: Permissions,
  requester: AuthInfo,
  { key, rangeEnd, prevKv }: DeleteRangeRequest,
): RpcError | null {
  return (
    permissions.refuse(requester, 'write', key, rangeEnd) ??
    (prevKv ? permissions.refuse(requester, 'read', key, rangeEnd) : null)
  );
}

/** Checks both branches, whichever will run. */
export function refuseTxn(
  permissions: Permissions,
  leased: LeasedKeys,
  requester: AuthInfo,
  { compare, success, failure }: TxnRequest,
): RpcError | null {
  for (const { key, rangeEnd } of compare) {
    const refusal = permissions.refuse(requester, 'read', key, rangeEnd);
    if (refusal !== null) return refusal;
  }
  const refuseOp = (op: RequestOp): RpcError | null => {
    switch (op.type) {
      case 'range':
        return permissions.refuse(requester, 'read', op.request.key, op.request.rangeEnd);
      case 'put':
        return refusePut(permissions, leased, requester, op.request);
      case 'deleteRange':
        return refuseDeleteRange(permissions, requester, op.request);
      case 'txn':
        return refuseTxn(permissions, leased, requester, op.request);
      case 'none':
        return null;
    }
  };
  for (const branch of [success, failure]) {
    for (const op of branch) {
      const refusal = refuseOp(op);
      if (refusal !== null) return refusal;
    }
  }
  return null;
}
