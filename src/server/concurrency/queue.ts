/**
 * The queue for a lock or an election (etcd client/v3/concurrency): a place in it is a key below the queue's prefix, which lives as long as
 * a lease. The client with the oldest key is first. The others wait until the key before theirs is deleted, so that only one of them wakes
 * when a place is given up.
 *
 * All requests of one lease share its place. A client may give up at one member and win at another, and the first member may hear of that
 * at any later time. So that no request deletes a place which another one has reported as won:
 * - A request deletes the place only if it was the last to write to it, and the place was not first at that write.
 * - A request reports the place as won only if it was the last to write to it, or if the place was first from its creation on.
 */

import { err, ok, type Result } from '../../base/result.ts';
import { statusCode } from '../../etcd/grpc/status.ts';
import {
  compareResult,
  compareTarget,
  type PutRequest,
  type RangeRequest,
  type ResponseHeader,
  sortOrder,
  sortTarget,
} from '../../etcd/proto/etcdserverpb-kv.ts';
import type {
  RequestOpMessage,
  TxnRequestMessage,
  TxnResponseMessage,
} from '../../etcd/proto/etcdserverpb-kv-tables.ts';
import { putRequest, rangeRequest } from '../../etcd/proto/etcdserverpb-kv-tables.ts';
import { eventType, type KeyValue } from '../../etcd/proto/mvccpb.ts';
import type { ApiError, EtcdApi } from './etcd-api.ts';

/** A key in a queue. Its owner may have lost it since. */
export interface Place {
  readonly key: Uint8Array;
  /** Tells it from a later place with the same key. 0 if there is none. */
  readonly createRevision: number;
}

/** A place as one request has written or found it. */
interface EnteredPlace extends Place {
  /** The revision of the last write to it. It tells the requests of one lease apart. */
  readonly modRevision: number;
  readonly isFirst: boolean;
  /** The header of the answer that has told all this. */
  readonly header: ResponseHeader | null;
}

/** What a client asks of a queue. */
export interface Candidacy {
  readonly name: Uint8Array;
  /** 0n asks for a new lease, which lasts a minute. */
  readonly lease: bigint;
  /** The value of the place. Null leaves it as it is, which is empty at first. */
  readonly value: Uint8Array | null;
  /** The error if the place is gone when its turn comes. */
  readonly lost: ApiError;
}

/** The first place in a queue. */
export interface Turn extends Place {
  readonly lease: bigint;
  /** The headers of the request's first answer, and of the one that has confirmed that the place is first. */
  readonly entered: ResponseHeader | null;
  readonly confirmed: ResponseHeader | null;
}

/** The time to live of a lease, in seconds, for those who give none. */
const newLeaseTtl = 60;
const noBytes = new Uint8Array(0);
const cancelled: ApiError = { code: statusCode.canceled, message: 'context canceled' };

export function failure(message: string): ApiError {
  return { code: statusCode.unknown, message };
}

/** Resolves to the lease, or to a new one that lasts a minute if it is 0n. */
export async function leaseOrNew(api: EtcdApi, lease: bigint, signal: AbortSignal): Promise<Result<bigint, ApiError>> {
  if (lease !== 0n) return ok(lease);
  const granted = await api.call('/etcdserverpb.Lease/LeaseGrant', { ttl: newLeaseTtl }, { signal });
  return granted.ok ? ok(granted.value.id) : granted;
}

/** Returns the range of all places in the queue with this name. */
export function placesOf(name: Uint8Array): Pick<RangeRequest, 'key' | 'rangeEnd'> {
  return { key: Buffer.concat([name, Buffer.from('/')]), rangeEnd: Buffer.concat([name, Buffer.from('0')]) };
}

/** Returns the request for the first place of a queue. */
export function firstOf(name: Uint8Array): RangeRequest {
  return rangeRequest.create({
    ...placesOf(name),
    sortOrder: sortOrder.ascend,
    sortTarget: sortTarget.create,
    limit: 1,
  });
}

/** Enters a queue, and resolves when the lease is first in it. If the signal aborts before that, or waiting fails, it leaves the queue. */
export async function takeTurn(api: EtcdApi, asked: Candidacy, signal: AbortSignal): Promise<Result<Turn, ApiError>> {
  const lease = await leaseOrNew(api, asked.lease, signal);
  if (!lease.ok) return lease;
  const candidacy = { ...asked, lease: lease.value };
  const entered = await enter(api, candidacy, signal);
  if (!entered.ok) return entered;
  const { place, header } = entered.value;
  const first = place.isFirst ? ok(place) : await waitOrLeave(api, candidacy, place, signal);
  if (!first.ok) return first;
  if (signal.aborted && asked.lease === 0n) {
    // Nobody else knows a new lease, so nobody else could give its place up.
    await leave(api, place);
    return err(cancelled);
  }
  const { key, createRevision } = place;
  return ok({ key, createRevision, lease: lease.value, entered: header, confirmed: first.value.header });
}

/**
 * Creates the lease's place, or takes over the one that it has. `header` is that of the first answer. Writes are not cancelled: their
 * answers must arrive, so that the place can be given up whatever happens.
 */
async function enter(
  api: EtcdApi,
  candidacy: Candidacy,
  signal: AbortSignal,
): Promise<Result<{ readonly place: EnteredPlace; readonly header: ResponseHeader | null }, ApiError>> {
  const { name, lease, value } = candidacy;
  const key = Buffer.concat([placesOf(name).key, Buffer.from(lease.toString(16))]);
  const first = operation({ requestRange: firstOf(name) });
  for (;;) {
    const answer = await api.call('/etcdserverpb.KV/Txn', {
      ...ifWrittenAt({ key, createRevision: 0 }),
      success: [put({ key, value: value ?? noBytes, lease }), first],
      failure: [operation({ requestRange: rangeRequest.create({ key }) }), first],
    });
    if (!answer.ok) return answer;
    const { header, succeeded } = answer.value;
    const earlier = succeeded ? null : readBy(answer.value, 0);
    const place = placeAfter(answer.value, key, earlier ?? {});
    if (earlier === null) return ok({ place, header });
    // etcd writes nothing if a holder asks again, and neither must this, where that is safe.
    const hasValue = value === null || Buffer.from(earlier.value).equals(value);
    if (hasValue && place.isFirst && (await neverWaited(api, name, place))) return ok({ place, header });
    // The place belongs to another request, on which the client may be waiting.
    if (signal.aborted) return err(cancelled);
    const taken = await takeOver(api, candidacy, place);
    if (!taken.ok) return taken;
    // If the other request has just given the place up, there is room for a new one.
    if (taken.value !== null) return ok({ place: taken.value, header });
  }
}

/** Returns a place after a transaction whose second operation has read the first place. It has made the revisions that are not given. */
function placeAfter(answer: TxnResponseMessage, key: Uint8Array, known: Partial<KeyValue>): EnteredPlace {
  const { header } = answer;
  const revision = header?.revision ?? 0;
  const { createRevision = revision, modRevision = revision } = known;
  return { key, createRevision, modRevision, header, isFirst: readBy(answer, 1)?.createRevision === createRevision };
}

/** Resolves to whether the place was the first when it was created. False if that can no longer be found out. */
async function neverWaited(api: EtcdApi, name: Uint8Array, { createRevision }: Place): Promise<boolean> {
  const before = { ...firstOf(name), revision: createRevision, maxCreateRevision: createRevision - 1 };
  const answer = await api.call('/etcdserverpb.KV/Range', before);
  return answer.ok && answer.value.kvs.length === 0;
}

/** Writes to a place, after which no earlier request can delete it. Resolves to null if it is gone. */
async function takeOver(
  api: EtcdApi,
  { name, lease, value }: Candidacy,
  { key, createRevision }: Place,
): Promise<Result<EnteredPlace | null, ApiError>> {
  const answer = await api.call('/etcdserverpb.KV/Txn', {
    ...ifWrittenAt({ key, createRevision }),
    success: [
      put({ key, lease, value: value ?? noBytes, ignoreValue: value === null }),
      operation({ requestRange: firstOf(name) }),
    ],
  });
  if (!answer.ok) return answer;
  return ok(answer.value.succeeded ? placeAfter(answer.value, key, { createRevision }) : null);
}

/**
 * Waits for the turn of a place, and gives the place up if that fails. After an abort that happens in the same turn of the event loop, so
 * that the client's next request at this member finds it given up.
 */
async function waitOrLeave(
  api: EtcdApi,
  candidacy: Candidacy,
  place: EnteredPlace,
  signal: AbortSignal,
): Promise<Result<EnteredPlace, ApiError>> {
  let left: Promise<unknown> | null = null;
  const giveUp = (): void => {
    left ??= leave(api, place);
  };
  if (signal.aborted) giveUp();
  else signal.addEventListener('abort', giveUp);
  const first = await waitForTurn(api, candidacy, place, signal);
  signal.removeEventListener('abort', giveUp);
  if (first.ok && left === null) return first;
  giveUp();
  await left;
  return first.ok ? err(cancelled) : first;
}

/** Resolves once a quorum has confirmed that no older place exists, and after that, that this very one still does. */
async function waitForTurn(
  api: EtcdApi,
  candidacy: Candidacy,
  place: EnteredPlace,
  signal: AbortSignal,
): Promise<Result<EnteredPlace, ApiError>> {
  const failed = await waitForOlder(api, candidacy.name, place, signal);
  if (failed !== null) return err(failed);
  const answer = await api.call('/etcdserverpb.KV/Range', { key: place.key }, { signal });
  if (!answer.ok) return answer;
  const [found] = answer.value.kvs;
  if (found?.createRevision !== place.createRevision) return err(candidacy.lost);
  if (found.modRevision === place.modRevision) return ok({ ...place, isFirst: true, header: answer.value.header });
  const taken = await takeOver(api, candidacy, place);
  if (!taken.ok) return taken;
  return taken.value === null ? err(candidacy.lost) : ok(taken.value);
}

/** Resolves to null once all older places are gone, or to the reason why that cannot be found out. */
async function waitForOlder(
  api: EtcdApi,
  name: Uint8Array,
  { createRevision }: Place,
  signal: AbortSignal,
): Promise<ApiError | null> {
  const maxCreateRevision = createRevision - 1;
  const last = { ...firstOf(name), sortOrder: sortOrder.descend, maxCreateRevision };
  for (;;) {
    const answer = await api.call('/etcdserverpb.KV/Range', last, { signal });
    if (!answer.ok) return answer.error;
    const before = answer.value.kvs[0];
    if (before === undefined) return null;
    const failed = await waitForDeletion(api, before.key, answer.value.header?.revision ?? 0, signal);
    if (failed !== null) return failed;
  }
}

async function waitForDeletion(
  api: EtcdApi,
  key: Uint8Array,
  startRevision: number,
  signal: AbortSignal,
): Promise<ApiError | null> {
  const watch = api.watch({ key, startRevision }, signal);
  for await (const { response } of watch) {
    if (response.events.some(({ type }) => type === eventType.delete)) return null;
  }
  return watch.failure ?? failure('lost watcher waiting for delete');
}

/** Writes to a place. Resolves to the header of the answer, or to null if the place is lost. */
export async function write(
  api: EtcdApi,
  place: Place,
  fields: Pick<PutRequest, 'value' | 'lease'>,
  signal: AbortSignal,
): Promise<Result<ResponseHeader | null, ApiError>> {
  const success = [put({ key: place.key, ...fields })];
  const condition = ifWrittenAt({ key: place.key, createRevision: place.createRevision });
  const answer = await api.call('/etcdserverpb.KV/Txn', { ...condition, success }, { signal });
  return answer.ok ? ok(answer.value.succeeded ? answer.value.header : null) : answer;
}

/**
 * Gives up a place, unless another request has taken it over, which can be said only with a `modRevision`. Resolves to the header of the
 * answer. It is not an error if the place is lost already.
 */
export async function leave(
  api: EtcdApi,
  place: Place & { readonly modRevision?: number },
): Promise<Result<ResponseHeader | null, ApiError>> {
  const requestDeleteRange = { key: place.key, rangeEnd: noBytes, prevKv: false };
  const success = [operation({ requestDeleteRange })];
  const answer = await api.call('/etcdserverpb.KV/Txn', { ...ifWrittenAt(place), success });
  return answer.ok ? ok(answer.value.header) : answer;
}

/** Returns the condition that a place is the one with these revisions. */
function ifWrittenAt({
  key,
  createRevision,
  modRevision = null,
}: Place & { readonly modRevision?: number | null }): Pick<TxnRequestMessage, 'compare'> {
  const { equal: result } = compareResult;
  const nothing = { key, rangeEnd: noBytes, result, version: null, createRevision: null, modRevision: null };
  const others = { value: null, lease: null };
  const created = { ...nothing, ...others, target: compareTarget.create, createRevision };
  if (modRevision === null) return { compare: [created] };
  return { compare: [created, { ...nothing, ...others, target: compareTarget.mod, modRevision }] };
}

function put(fields: Partial<PutRequest>): RequestOpMessage {
  return operation({ requestPut: putRequest.create(fields) });
}

function operation(given: Partial<RequestOpMessage>): RequestOpMessage {
  return { requestRange: null, requestPut: null, requestDeleteRange: null, requestTxn: null, ...given };
}

/** Returns the key-value that an operation has read, or null if there is none. */
function readBy({ responses }: TxnResponseMessage, index: number): KeyValue | null {
  return responses[index]?.responseRange?.kvs[0] ?? null;
}
