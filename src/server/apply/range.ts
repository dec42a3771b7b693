/** The Range request: reading, filtering, sorting and limiting (etcd server/etcdserver/txn/txn.go, executeRange). */

import { ok, type Result } from '../../base/result.ts';
import { type RpcError, rpcErrors } from '../../etcd/grpc/status.ts';
import {
  type RangeRequest,
  type RangeResponse,
  revisionHeader,
  sortOrder,
  sortTarget,
} from '../../etcd/proto/etcdserverpb-kv.ts';
import {
  type EncodedKeyValue,
  type KeyValue,
  keyValue,
  withoutValue,
  withoutValueAndLease,
} from '../../etcd/proto/mvccpb.ts';
import { defaultRelease, type Release } from '../../etcd/releases.ts';
import { compareKeys } from '../mvcc/key-range.ts';
import type { Scan } from '../mvcc/scan.ts';
import type { RangeOptions, RangeResult, RevisionError } from '../mvcc/store-types.ts';

/** The source of a read: the store, or a write transaction with its own writes. */
export interface RangeSource {
  range(options: RangeOptions): Result<RangeResult, RevisionError>;
  few(options: RangeOptions): Result<RangeResult, RevisionError> | null;
  scan(options: RangeOptions): Result<Scan, RevisionError>;
}

export const revisionErrors: Readonly<Record<RevisionError, RpcError>> = {
  compacted: rpcErrors.compacted,
  future: rpcErrors.futureRevision,
};

/** Reads a range at once, or returns null if that would take long. */
export function readFew(
  source: RangeSource,
  request: RangeRequest,
  release = defaultRelease,
): Result<RangeResponse, RpcError> | null {
  const result = source.few(toOptions(request));
  return result === null ? null : toResponse(result, request, release);
}

/** Filters, sorts and limits what the store has read. */
export function toResponse(
  result: Result<RangeResult, RevisionError>,
  request: RangeRequest,
  release: Release,
): Result<RangeResponse, RpcError> {
  if (!result.ok) return { ok: false, error: revisionErrors[result.error] };
  const { count, revision } = result.value;
  let kvs: readonly EncodedKeyValue[] = sort(filter(result.value.kvs, request), request);
  const more = request.limit > 0 && kvs.length > request.limit;
  if (more) kvs = kvs.slice(0, request.limit);
  if (request.keysOnly) kvs = kvs.map(shapeOf(request, release));
  return ok({ header: revisionHeader(revision), kvs, more, count });
}

/** Returns what turns a stored key-value into the one that answers a request. */
export function shapeOf(request: RangeRequest, release: Release): (kv: EncodedKeyValue) => EncodedKeyValue {
  if (!request.keysOnly) return unchanged;
  return release.keysOnlyHasLeases || request.sortTarget === sortTarget.value ? withoutValue : withoutValueAndLease;
}

export function unchanged(kv: EncodedKeyValue): EncodedKeyValue {
  return kv;
}

export function toOptions(request: RangeRequest): RangeOptions {
  const { key, rangeEnd, revision, countOnly } = request;
  // If the result is filtered or sorted, everything must be read. Otherwise one key more than the limit is read, to know whether there are
  // more.
  const readsAll = request.sortOrder !== sortOrder.none || hasFilter(request);
  const limit = readsAll || request.limit <= 0 ? 0 : request.limit + 1;
  return { key, rangeEnd, limit, revision, countOnly };
}

export function hasFilter(request: RangeRequest): boolean {
  return (
    request.minModRevision !== 0 ||
    request.maxModRevision !== 0 ||
    request.minCreateRevision !== 0 ||
    request.maxCreateRevision !== 0
  );
}

function filter(kvs: EncodedKeyValue[], request: RangeRequest): EncodedKeyValue[] {
  if (!hasFilter(request)) return kvs;
  return kvs.filter((encoded) => passesFilter(request, keyValue.decode(encoded)));
}

export function passesFilter(
  { minModRevision, maxModRevision, minCreateRevision, maxCreateRevision }: RangeRequest,
  { modRevision, createRevision }: Pick<KeyValue, 'modRevision' | 'createRevision'>,
): boolean {
  return (
    (maxModRevision === 0 || modRevision <= maxModRevision) &&
    (minModRevision === 0 || modRevision >= minModRevision) &&
    (maxCreateRevision === 0 || createRevision <= maxCreateRevision) &&
    (minCreateRevision === 0 || createRevision >= minCreateRevision)
  );
}

/**
 * Sorts key-values, which arrive in key order. Without a sort order, any target except the key sorts ascending. Equal elements stay in key
 * order.
 */
function sort(kvs: EncodedKeyValue[], request: RangeRequest): EncodedKeyValue[] {
  const descends = request.sortOrder === sortOrder.descend;
  const order = orders[request.sortTarget];
  if (order === undefined) return descends ? kvs.reverse() : kvs;
  const sign = descends ? -1 : 1;
  return kvs
    .map((encoded) => ({ encoded, decoded: keyValue.decode(encoded) }))
    .sort((a, b) => sign * order(a.decoded, b.decoded))
    .map(({ encoded }) => encoded);
}

const orders: Readonly<Record<number, (a: KeyValue, b: KeyValue) => number>> = {
  [sortTarget.version]: (a, b) => a.version - b.version,
  [sortTarget.create]: (a, b) => a.createRevision - b.createRevision,
  [sortTarget.mod]: (a, b) => a.modRevision - b.modRevision,
  [sortTarget.value]: (a, b) => compareKeys(a.value, b.value),
};
