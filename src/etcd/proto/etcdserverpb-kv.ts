/**
 * The messages of etcdserverpb's KV service in the form that the server uses.
 *
 * Revisions, versions, limits and counts are numbers. Values of a request beyond ±2^53 are clamped to that, which makes no difference in
 * comparisons with real revisions. Leases are signed 64-bit values and therefore bigint. Enums are plain numbers, because a client may send
 * any. The key-values of responses are encoded mvccpb.KeyValue messages, because the store keeps them in that form.
 */
import type { PackedField } from './packed-field.ts';

/** The header of every answer. Zero fields are not written: the headers inside a TxnResponse contain only a revision. */
export interface ResponseHeader {
  readonly clusterId: bigint;
  readonly memberId: bigint;
  readonly revision: number;
  readonly raftTerm: number;
}

/** Returns a header with only a revision, as created when an entry is applied. The service adds the ids and the term. */
export function revisionHeader(revision: number): ResponseHeader {
  return { clusterId: 0n, memberId: 0n, revision, raftTerm: 0 };
}

export const sortOrder = { none: 0, ascend: 1, descend: 2 } as const;
export const sortTarget = { key: 0, version: 1, create: 2, mod: 3, value: 4 } as const;

export interface RangeRequest {
  readonly key: Uint8Array;
  /** Empty means a single key. One zero byte means all keys from `key` on. Otherwise this is the end, exclusive. */
  readonly rangeEnd: Uint8Array;
  /** 0 or less means no limit. */
  readonly limit: number;
  /** 0 or less means the current revision. */
  readonly revision: number;
  readonly sortOrder: number;
  readonly sortTarget: number;
  readonly serializable: boolean;
  readonly keysOnly: boolean;
  readonly countOnly: boolean;
  /** The four bounds are inclusive. 0 means no bound. */
  readonly minModRevision: number;
  readonly maxModRevision: number;
  readonly minCreateRevision: number;
  readonly maxCreateRevision: number;
}

export interface RangeResponse {
  readonly header: ResponseHeader | null;
  /** Encoded mvccpb.KeyValue messages. */
  readonly kvs: readonly Uint8Array[];
  /** Used instead of `kvs` if there are many. */
  readonly packed?: PackedField;
  readonly more: boolean;
  readonly count: number;
}

export interface PutRequest {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
  /** A signed value. 0n means no lease. */
  readonly lease: bigint;
  readonly prevKv: boolean;
  readonly ignoreValue: boolean;
  readonly ignoreLease: boolean;
}

export interface PutResponse {
  readonly header: ResponseHeader | null;
  /** An encoded mvccpb.KeyValue, if it was requested and existed. */
  readonly prevKv: Uint8Array | null;
}

export interface DeleteRangeRequest {
  readonly key: Uint8Array;
  readonly rangeEnd: Uint8Array;
  readonly prevKv: boolean;
}

export interface DeleteRangeResponse {
  readonly header: ResponseHeader | null;
  readonly deleted: number;
  /** Encoded mvccpb.KeyValue messages, if they were requested. */
  readonly prevKvs: readonly Uint8Array[];
  /** Used instead of `prevKvs` if there are many. */
  readonly packed?: PackedField;
}

/** One operation of a transaction. `none` is an operation without content. The check of requests refuses it. */
export type RequestOp =
  | { readonly type: 'none' }
  | { readonly type: 'range'; readonly request: RangeRequest }
  | { readonly type: 'put'; readonly request: PutRequest }
  | { readonly type: 'deleteRange'; readonly request: DeleteRangeRequest }
  | { readonly type: 'txn'; readonly request: TxnRequest };

export type ResponseOp =
  | { readonly type: 'range'; readonly response: RangeResponse }
  | { readonly type: 'put'; readonly response: PutResponse }
  | { readonly type: 'deleteRange'; readonly response: DeleteRangeResponse }
  | { readonly type: 'txn'; readonly response: TxnResponse };

export const compareResult = { equal: 0, greater: 1, less: 2, notEqual: 3 } as const;
export const compareTarget = { version: 0, create: 1, mod: 2, value: 3, lease: 4 } as const;

/** The value to compare with. It is independent of `target`: if they do not match, etcd compares with zero or empty bytes. */
export type CompareOperand =
  | { readonly type: 'none' }
  | { readonly type: 'version'; readonly value: number }
  | { readonly type: 'createRevision'; readonly value: number }
  | { readonly type: 'modRevision'; readonly value: number }
  | { readonly type: 'value'; readonly value: Uint8Array }
  | { readonly type: 'lease'; readonly value: bigint };

export interface Compare {
  readonly result: number;
  readonly target: number;
  readonly key: Uint8Array;
  readonly operand: CompareOperand;
  /** Empty means a single key. Otherwise every key of the range must pass. */
  readonly rangeEnd: Uint8Array;
}

export interface TxnRequest {
  readonly compare: readonly Compare[];
  readonly success: readonly RequestOp[];
  readonly failure: readonly RequestOp[];
}

export interface TxnResponse {
  /** In a nested transaction, the header exists but is empty (all fields are zero). */
  readonly header: ResponseHeader | null;
  readonly succeeded: boolean;
  readonly responses: readonly ResponseOp[];
}

export interface CompactionRequest {
  readonly revision: number;
  /** Whether to answer only when the old revisions are deleted from the database. */
  readonly physical: boolean;
}

export interface CompactionResponse {
  readonly header: ResponseHeader | null;
}
