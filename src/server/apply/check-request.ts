/**
 * The checks that a member makes before it does anything with a KV request (etcd server/etcdserver/api/v3rpc/key.go). Each returns the
 * client's error, or null. Only requests that pass may be proposed.
 */

import { sortInSteps } from '../../base/algorithms/sort.ts';
import { finish, type Work } from '../../base/async/work.ts';
import { latin1Of } from '../../base/text/byte-text.ts';
import { type RpcError, rpcErrors } from '../../etcd/grpc/status.ts';
import {
  type DeleteRangeRequest,
  type PutRequest,
  type RangeRequest,
  type RequestOp,
  sortOrder,
  sortTarget,
  type TxnRequest,
} from '../../etcd/proto/etcdserverpb-kv.ts';
import { KeyCover } from './key-cover.ts';

const sortOrders: readonly number[] = Object.values(sortOrder);
const sortTargets: readonly number[] = Object.values(sortTarget);

export function checkRange(request: RangeRequest): RpcError | null {
  if (request.key.length === 0) return rpcErrors.emptyKey;
  if (!sortOrders.includes(request.sortOrder)) return rpcErrors.invalidSortOption;
  if (!sortTargets.includes(request.sortTarget)) return rpcErrors.invalidSortOption;
  return null;
}

export function checkPut(request: PutRequest): RpcError | null {
  if (request.key.length === 0) return rpcErrors.emptyKey;
  if (request.ignoreValue && request.value.length > 0) return rpcErrors.valueProvided;
  if (request.ignoreLease && request.lease !== 0n) return rpcErrors.leaseProvided;
  return null;
}

export function checkDeleteRange(request: DeleteRangeRequest): RpcError | null {
  return request.key.length === 0 ? rpcErrors.emptyKey : null;
}

/**
 * Checks a transaction. `maxOps` is --max-txn-ops. A nested transaction may have as many comparisons and operations as the transactions
 * around it leave.
 */
export function checkTxn(request: TxnRequest, maxOps: number): RpcError | null {
  return finish(checkTxnInSteps(request, maxOps));
}

/** Does the same with a step for each nested transaction. */
export function* checkTxnInSteps(request: TxnRequest, maxOps: number): Work<RpcError | null> {
  const malformed = checkLevel(request, maxOps);
  if (malformed !== null) return malformed;
  for (const ops of [request.success, request.failure]) {
    const hasSeveral = ops.length > 1 || ops[0]?.type === 'txn';
    if (hasSeveral && (yield* hasConflict(ops))) return rpcErrors.duplicateKey;
  }
  return null;
}

function checkLevel(request: TxnRequest, maxOps: number): RpcError | null {
  const ops = Math.max(request.compare.length, request.success.length, request.failure.length);
  if (ops > maxOps) return rpcErrors.tooManyOps;
  for (const compare of request.compare) if (compare.key.length === 0) return rpcErrors.emptyKey;
  for (const branch of [request.success, request.failure]) {
    for (const op of branch) {
      const error = checkOp(op, maxOps - ops);
      if (error !== null) return error;
    }
  }
  return null;
}

function checkOp(op: RequestOp, maxOps: number): RpcError | null {
  switch (op.type) {
    case 'range':
      return checkRange(op.request);
    case 'put':
      return checkPut(op.request);
    case 'deleteRange':
      return checkDeleteRange(op.request);
    case 'txn':
      return checkLevel(op.request, maxOps);
    case 'none':
      return rpcErrors.keyNotFound;
  }
}

/** The keys from `begin` up to but not including `end`. */
interface KeyRange {
  readonly begin: string;
  readonly end: string;
}

/** What a list of operations may write. */
interface Writes {
  readonly deletes: KeyRange[];
  /** The two branches of each nested transaction, the smaller one first. */
  readonly nested: (readonly [Writes, Writes])[];
  readonly puts: KeyRange[];
  /** The number of puts and deletes. This and what follows include nested transactions. */
  count: number;
  /** The greatest key of a put that keeps its value or lease, or ''. */
  lastKept: string;
  /** The smallest start of a delete that is open at its end, or null. */
  openFrom: string | null;
}

/**
 * Returns whether a key is put twice, or both put and deleted. It follows etcd's rule as to which writes of a nested transaction and of those
 * around it are compared, and in which order. As in etcd, a delete that is open at its end ("\0") conflicts with nothing, and operations take
 * effect in their order. There is one additional rule: a put that keeps the value of a key which such a delete covers makes every member of
 * etcd panic, so it must not get into the log.
 */
function* hasConflict(ops: readonly RequestOp[]): Work<boolean> {
  const putKeys: string[] = [];
  const writes = yield* writesOf(ops, putKeys);
  if (writes === null) return true;
  const keyAt = (at: number) => putKeys[at] as string;
  // The cover sorts its keys at once, which is quick if they are in order.
  const order = yield* sortInSteps(putKeys.length, (a, b) => (keyAt(a) < keyAt(b) ? -1 : Number(keyAt(a) > keyAt(b))));
  return yield* overlaps(writes, new KeyCover(Array.from(order, keyAt)));
}

/** Also adds the keys of all puts to `putKeys`. Returns null if the additional rule is broken. */
function* writesOf(ops: readonly RequestOp[], putKeys: string[]): Work<Writes | null> {
  const writes: Writes = { deletes: [], nested: [], puts: [], count: 0, lastKept: '', openFrom: null };
  for (const op of ops) {
    let lastKept = '';
    let openFrom: string | null = null;
    if (op.type === 'put') {
      const key = latin1Of(op.request.key);
      putKeys.push(key);
      writes.puts.push({ begin: key, end: `${key}\0` });
      if (op.request.ignoreValue || op.request.ignoreLease) lastKept = key;
    } else if (op.type === 'deleteRange') {
      const begin = latin1Of(op.request.key);
      const end = latin1Of(op.request.rangeEnd);
      writes.deletes.push({ begin, end: end === '' ? `${begin}\0` : end });
      if (end === '\0') openFrom = begin;
    } else if (op.type === 'txn') {
      const success = yield* writesOf(op.request.success, putKeys);
      const failure = yield* writesOf(op.request.failure, putKeys);
      if (success === null || failure === null) return null;
      writes.nested.push(success.count < failure.count ? [success, failure] : [failure, success]);
      writes.count += success.count + failure.count;
      lastKept = later(success.lastKept, failure.lastKept);
      openFrom = earlier(success.openFrom, failure.openFrom);
      yield;
    }
    if (lastKept !== '' && writes.openFrom !== null && lastKept >= writes.openFrom) return null;
    if (openFrom !== null && writes.lastKept >= openFrom) return null;
    writes.lastKept = later(writes.lastKept, lastKept);
    writes.openFrom = earlier(writes.openFrom, openFrom);
  }
  writes.count += writes.puts.length + writes.deletes.length;
  return writes;
}

function later(a: string, b: string): string {
  return a > b ? a : b;
}

function earlier(a: string | null, b: string | null): string | null {
  return a === null || (b !== null && b < a) ? b : a;
}

/** Adds writes to those that are `written`. Returns true as soon as a put meets an earlier write. */
function* overlaps({ deletes, nested, puts }: Writes, written: KeyCover): Work<boolean> {
  for (const { begin, end } of deletes) written.add(begin, end);
  for (const [smaller, larger] of nested) {
    // Only one branch runs, so the two may conflict. The smaller is set aside: that happens to a write at most log n times, at any depth.
    if (yield* overlaps(smaller, written)) return true;
    yield* addAll(smaller, written, -1);
    if (yield* overlaps(larger, written)) return true;
    yield* addAll(smaller, written, 1);
    yield;
  }
  for (const { begin, end } of puts) {
    if (written.covers(begin)) return true;
    written.add(begin, end);
  }
  return false;
}

function* addAll({ deletes, nested, puts, count }: Writes, written: KeyCover, times: number): Work<void> {
  if (count === 0) return;
  for (const { begin, end } of [...deletes, ...puts]) written.add(begin, end, times);
  for (const branch of nested.flat()) yield* addAll(branch, written, times);
  yield;
}
