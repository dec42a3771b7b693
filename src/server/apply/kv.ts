/**
 * Carries out KV requests on the store (etcd server/etcdserver/txn). Some member has already checked them with check-request.ts. What is
 * checked here depends on the state. Headers contain only the revision; the member that answers fills in the rest.
 */

import { invariant } from '../../base/assert.ts';
import type { Work } from '../../base/async/work.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { latin1Of } from '../../base/text/byte-text.ts';
import { type RpcError, rpcErrors } from '../../etcd/grpc/status.ts';
import {
  type CompactionRequest,
  type CompactionResponse,
  type DeleteRangeRequest,
  type DeleteRangeResponse,
  type PutRequest,
  type PutResponse,
  type RangeRequest,
  type RangeResponse,
  type RequestOp,
  type ResponseOp,
  revisionHeader,
  type TxnRequest,
  type TxnResponse,
} from '../../etcd/proto/etcdserverpb-kv.ts';
import { type EncodedKeyValue, keyValue } from '../../etcd/proto/mvccpb.ts';
import { keyValueTag } from '../../etcd/proto/packed-field.ts';
import { defaultRelease, type Release } from '../../etcd/releases.ts';
import { isOpenEnd } from '../mvcc/key-range.ts';
import type { KvStore } from '../mvcc/store.ts';
import type { ReadMoment } from '../mvcc/store-types.ts';
import type { WriteTxn } from '../mvcc/write-txn.ts';
import { choosePath, type TxnPath } from './compare.ts';
import { CountedReads } from './counted-reads.ts';
import { KeyCover } from './key-cover.ts';
import { packAll, readMany } from './long-range.ts';
import { type RangeSource, readFew, revisionErrors } from './range.ts';

/** Returns whether a lease was granted and has neither been revoked nor expired. */
export type LeaseExists = (id: bigint) => boolean;

/** For reads, which never check a lease. */
const noLease: LeaseExists = () => false;

/** Reads a range. It pauses if there are many keys, but the answer is that of the moment when it began. */
export function* applyRange(
  source: RangeSource,
  request: RangeRequest,
  release = defaultRelease,
): Work<Result<RangeResponse, RpcError>> {
  return readFew(source, request, release) ?? (yield* readMany(source, request, release));
}

export function applyPut(store: KvStore, request: PutRequest, leaseExists: LeaseExists): Result<PutResponse, RpcError> {
  if (request.lease !== 0n && !leaseExists(request.lease)) return err(rpcErrors.leaseNotFound);
  const txn = store.beginWrite();
  const result = put(txn, request);
  txn.end();
  return result;
}

/** Deletes a range. It pauses if there are many keys, but others see either all of the deletion or nothing. */
export function* applyDeleteRange(
  store: KvStore,
  request: DeleteRangeRequest,
): Work<Result<DeleteRangeResponse, RpcError>> {
  const txn = store.beginWrite();
  const response = yield* deleteRange(txn, request);
  txn.end();
  return ok(response);
}

/**
 * Carries out a transaction completely, or refuses it without having written anything. Read-only transactions need not be in the log. It
 * pauses if there are many keys, but others see either all of it or nothing.
 */
export function* applyTxn(
  store: KvStore,
  request: TxnRequest,
  leaseExists: LeaseExists,
  release = defaultRelease,
): Work<Result<TxnResponse, RpcError>> {
  if (isReadOnly(request)) return yield* readTxn(store, request, release);
  const reads = new CountedReads(store, store);
  const path = yield* choosePath(reads, request);
  const refusal = refusalOf(reads, request, leaseExists, path);
  reads.end();
  if (refusal !== null) return err(refusal);
  const txn = store.beginWrite();
  const { succeeded, responses } = yield* runTxn({ source: txn, txn, path, position: 0, release }, request);
  return ok({ header: revisionHeader(txn.end()), succeeded, responses });
}

/** Carries out a transaction without writes. Everything that it reads is from the same moment. */
export function* readTxn(
  store: KvStore,
  request: TxnRequest,
  release = defaultRelease,
): Work<Result<TxnResponse, RpcError>> {
  const view = store.view();
  const reads = new CountedReads(store, view);
  try {
    const path = yield* choosePath(reads, request);
    const refusal = refusalOf(reads, request, noLease, path);
    if (refusal !== null) return err(refusal);
    const response = yield* runTxn({ source: reads, txn: null, path, position: 0, release }, request);
    return ok({ ...response, header: revisionHeader(view.revision) });
  } finally {
    reads.end();
    view.close();
  }
}

export function applyCompaction(store: KvStore, request: CompactionRequest): Result<CompactionResponse, RpcError> {
  const result = store.compact(request.revision);
  if (!result.ok) return err(revisionErrors[result.error]);
  store.totals.ranges++; // etcd reads a key to know the revision
  return ok({ header: revisionHeader(store.revision) });
}

/** Returns whether a transaction only reads, so that it needs no entry. One with a nested transaction counts as writing. */
export function isReadOnly(request: TxnRequest): boolean {
  return everyOp(request, (op) => op.type === 'range');
}

/** Returns whether a transaction may be answered immediately from this member's state. */
export function isSerializable(request: TxnRequest): boolean {
  return everyOp(request, (op) => op.type === 'range' && op.request.serializable);
}

function everyOp(request: TxnRequest, test: (op: RequestOp) => boolean): boolean {
  return request.success.every(test) && request.failure.every(test);
}

function put(txn: WriteTxn, request: PutRequest): Result<PutResponse, RpcError> {
  const { key, ignoreValue, ignoreLease, prevKv } = request;
  if (!ignoreValue && !ignoreLease && !prevKv) {
    return ok({ header: revisionHeader(txn.put(key, request.value, request.lease)), prevKv: null });
  }
  const previous = readKey(txn, key);
  if (previous === null && (ignoreValue || ignoreLease)) return err(rpcErrors.keyNotFound);
  const kept = previous === null ? null : keyValue.decode(previous);
  const value = ignoreValue && kept !== null ? kept.value : request.value;
  const lease = ignoreLease && kept !== null ? kept.lease : request.lease;
  const revision = txn.put(key, value, lease);
  return ok({ header: revisionHeader(revision), prevKv: prevKv ? previous : null });
}

function* deleteRange(txn: WriteTxn, request: DeleteRangeRequest): Work<DeleteRangeResponse> {
  const { key, rangeEnd } = request;
  const previous = request.prevKv ? yield* readPrevious(txn, request) : noPrevious;
  const { deleted, revision } =
    rangeEnd.length === 0 ? txn.deleteRange(key, rangeEnd) : yield* txn.deleteMany(key, rangeEnd);
  return { header: revisionHeader(revision), deleted, ...previous };
}

const noPrevious: Pick<DeleteRangeResponse, 'prevKvs' | 'packed'> = { prevKvs: [] };

/** Reads the key-values that are about to be deleted. */
function* readPrevious(txn: WriteTxn, { key, rangeEnd }: DeleteRangeRequest): Work<typeof noPrevious> {
  const options = { key, rangeEnd, limit: 0, revision: 0, countOnly: false };
  const few = txn.few(options);
  if (few !== null) {
    invariant(few.ok, 'the current revision can be read');
    return { prevKvs: few.value.kvs };
  }
  const scan = txn.scan(options);
  invariant(scan.ok, 'the current revision can be read');
  return { prevKvs: [], packed: yield* packAll(scan.value, keyValueTag.prevKvs) };
}

const noBytes = new Uint8Array(0);

function readKey(source: RangeSource, key: Uint8Array): EncodedKeyValue | null {
  const read = source.range({ key, rangeEnd: noBytes, limit: 0, revision: 0, countOnly: false });
  invariant(read.ok, 'the current revision can be read');
  return read.value.kvs[0] ?? null;
}

/** Checks the operations on the chosen path against the state before the transaction. The first error refuses the whole transaction. */
function refusalOf(
  store: RangeSource & ReadMoment,
  request: TxnRequest,
  leaseExists: LeaseExists,
  path: TxnPath,
): RpcError | null {
  const ops = opsOnPath(request, path, { position: 0 }, []);
  const deleted = keptKeys(ops);
  for (const op of ops) {
    if (op.type === 'deleteRange') deleted?.add(latin1Of(op.request.key), endOf(op.request));
    else if (op.type === 'range') {
      const { revision } = op.request;
      if (revision > store.revision) return rpcErrors.futureRevision;
      if (revision !== 0 && revision < store.compactRevision) return rpcErrors.compacted;
    } else if (op.type === 'put') {
      const { key, lease, ignoreValue, ignoreLease } = op.request;
      if (ignoreValue || ignoreLease) {
        // etcd panics on every member if the transaction itself has deleted the key before.
        const isGone = readKey(store, key) === null || deleted?.covers(latin1Of(key)) === true;
        if (isGone) return rpcErrors.keyNotFound;
      }
      if (lease !== 0n && !leaseExists(lease)) return rpcErrors.leaseNotFound;
    }
  }
  return null;
}

/** Returns the keys of the puts that keep their value or lease, or null if there are none. */
function keptKeys(ops: readonly RequestOp[]): KeyCover | null {
  const keys: string[] = [];
  for (const op of ops)
    if (op.type === 'put' && (op.request.ignoreValue || op.request.ignoreLease)) keys.push(latin1Of(op.request.key));
  return keys.length === 0 ? null : new KeyCover(keys);
}

function endOf({ key, rangeEnd }: DeleteRangeRequest): string | null {
  if (rangeEnd.length === 0) return `${latin1Of(key)}\0`;
  return isOpenEnd(rangeEnd) ? null : latin1Of(rangeEnd);
}

/** Appends the operations that will run to `ops`, and returns that. */
function opsOnPath(request: TxnRequest, path: TxnPath, at: { position: number }, ops: RequestOp[]): RequestOp[] {
  for (const op of path[at.position++] ? request.success : request.failure) {
    if (op.type === 'txn') opsOnPath(op.request, path, at, ops);
    else ops.push(op);
  }
  return ops;
}

interface TxnRun {
  readonly source: RangeSource;
  /** Null for a read-only transaction. */
  readonly txn: WriteTxn | null;
  readonly path: TxnPath;
  readonly release: Release;
  position: number;
}

/** Runs the chosen branch. The header is empty, because only that of the outermost transaction contains the revision. */
function* runTxn(run: TxnRun, request: TxnRequest): Work<TxnResponse> {
  const succeeded = run.path[run.position++] === true;
  const responses: ResponseOp[] = [];
  for (const op of succeeded ? request.success : request.failure) {
    if (op.type === 'range')
      responses.push({
        type: 'range',
        response: expectApplied(yield* applyRange(run.source, op.request, run.release)),
      });
    else if (op.type === 'put')
      responses.push({ type: 'put', response: expectApplied(put(expectWriting(run), op.request)) });
    else if (op.type === 'deleteRange')
      responses.push({ type: 'deleteRange', response: yield* deleteRange(expectWriting(run), op.request) });
    else if (op.type === 'txn') responses.push({ type: 'txn', response: yield* runTxn(run, op.request) });
    if (op.type !== 'put') yield;
  }
  return { header: revisionHeader(0), succeeded, responses };
}

function expectWriting(run: TxnRun): WriteTxn {
  invariant(run.txn !== null, 'only ranges are in a read-only transaction');
  return run.txn;
}

/** Returns the result of an operation. A transaction that was not refused must not fail half-way: members would diverge. */
function expectApplied<T>(result: Result<T, RpcError>): T {
  invariant(result.ok, 'an operation that passed the checks of its transaction succeeds');
  return result.value;
}
