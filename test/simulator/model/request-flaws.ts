/** What is wrong with a request for keys whatever the state is, so that a member must refuse it at once. This is slow and plain. [pure] */
import { type RpcError, rpcErrors } from '../../../src/etcd/grpc/status.ts';
import {
  type DeleteRangeRequest,
  type PutRequest,
  type RequestOp,
  sortOrder,
  sortTarget,
  type TxnRequest,
} from '../../../src/etcd/proto/etcdserverpb-kv.ts';
import { textOf } from './key-history.ts';

/** The members' --max-txn-ops. */
export const txnOpsMax = 6;

export const flawErrors: readonly RpcError[] = [
  rpcErrors.emptyKey,
  rpcErrors.invalidSortOption,
  rpcErrors.valueProvided,
  rpcErrors.leaseProvided,
  rpcErrors.tooManyOps,
  rpcErrors.duplicateKey,
];

/** Returns all errors with which a member may refuse a request. A nested transaction has as many operations as those around it leave. */
export function flawsOf(op: RequestOp, opsLeft = txnOpsMax): RpcError[] {
  if (op.type === 'none') return [];
  if (op.type === 'txn') return flawsOfTxn(op.request, opsLeft);
  const flaws: RpcError[] = op.request.key.length === 0 ? [rpcErrors.emptyKey] : [];
  if (op.type === 'put') {
    const { ignoreValue, value, ignoreLease, lease } = op.request;
    if (ignoreValue && value.length > 0) flaws.push(rpcErrors.valueProvided);
    if (ignoreLease && lease !== 0n) flaws.push(rpcErrors.leaseProvided);
  } else if (op.type === 'range') {
    const { request } = op;
    if (request.sortOrder > sortOrder.descend || request.sortTarget > sortTarget.value)
      flaws.push(rpcErrors.invalidSortOption);
  }
  return flaws;
}

function flawsOfTxn({ compare, success, failure }: TxnRequest, opsLeft: number): RpcError[] {
  const ops = Math.max(compare.length, success.length, failure.length);
  const flaws = [...success, ...failure].flatMap((op) => flawsOf(op, opsLeft - ops));
  if (ops > opsLeft) flaws.push(rpcErrors.tooManyOps);
  if (compare.some(({ key }) => key.length === 0)) flaws.push(rpcErrors.emptyKey);
  if (hasConflict(success) || hasConflict(failure)) flaws.push(rpcErrors.duplicateKey);
  return flaws;
}

/** Returns whether two operations of a branch write the same key in a way that is forbidden. */
function hasConflict(ops: readonly RequestOp[]): boolean {
  return ops.some((one, at) =>
    ops.some((other, otherAt) => {
      if (at === otherAt) return false;
      // etcd overlooks the delete of a nested transaction if an earlier nested transaction has the put.
      const isOverlooked = one.type === 'txn' && other.type === 'txn' && at < otherAt;
      const conflicts = (put: PutRequest, write: RequestOp): boolean =>
        write.type === 'deleteRange'
          ? undermines(write.request, put) || (!isOverlooked && deletes(write.request, put))
          : write.type === 'put' && textOf(write.request.key) === textOf(put.key);
      return leavesOf(one).some(
        (leaf) => leaf.type === 'put' && leavesOf(other).some((write) => conflicts(leaf.request, write)),
      );
    }),
  );
}

/** Returns the operations in all branches. */
export function leavesOf(op: RequestOp): RequestOp[] {
  return op.type === 'txn' ? [...op.request.success, ...op.request.failure].flatMap(leavesOf) : [op];
}

/** A delete without an end does not count here. */
function deletes({ key, rangeEnd }: DeleteRangeRequest, put: PutRequest): boolean {
  const [from, to, written] = [textOf(key), textOf(rangeEnd), textOf(put.key)];
  return to === '' ? written === from : from <= written && written < to;
}

/** Returns whether a delete without an end takes away the value or the lease that a put keeps. */
function undermines({ key, rangeEnd }: DeleteRangeRequest, put: PutRequest): boolean {
  return (put.ignoreValue || put.ignoreLease) && textOf(rangeEnd) === '\0' && textOf(key) <= textOf(put.key);
}
