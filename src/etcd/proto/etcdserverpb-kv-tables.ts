/**
 * The tables of the KV service. The server encodes responses with `etcdserverpb-kv-responses.ts`, which copies key-values as they are
 * stored. The two forms of a message differ where the server's is made for speed: here, KeyValues are decoded, and each member of a
 * oneof is a property.
 */
import { headerField } from './etcdserverpb-header.ts';
import type {
  CompactionRequest,
  DeleteRangeRequest,
  PutRequest,
  RangeRequest,
  ResponseHeader,
} from './etcdserverpb-kv.ts';
import { keyValue } from './mvccpb.ts';
import {
  bool,
  bytes,
  enumOf,
  int53,
  int64,
  type MessageCodec,
  type MessageOf,
  message,
  nested,
  nestedLater,
  oneof,
  optional,
  repeated,
  single,
} from './table.ts';

export const rangeRequest = message<RangeRequest>('RangeRequest', {
  key: single(1, 'key', bytes),
  rangeEnd: single(2, 'range_end', bytes),
  limit: single(3, 'limit', int53),
  revision: single(4, 'revision', int53),
  sortOrder: single(5, 'sort_order', enumOf('NONE', 'ASCEND', 'DESCEND')),
  sortTarget: single(6, 'sort_target', enumOf('KEY', 'VERSION', 'CREATE', 'MOD', 'VALUE')),
  serializable: single(7, 'serializable', bool),
  keysOnly: single(8, 'keys_only', bool),
  countOnly: single(9, 'count_only', bool),
  minModRevision: single(10, 'min_mod_revision', int53),
  maxModRevision: single(11, 'max_mod_revision', int53),
  minCreateRevision: single(12, 'min_create_revision', int53),
  maxCreateRevision: single(13, 'max_create_revision', int53),
});

export const rangeResponse = message('RangeResponse', {
  header: headerField,
  kvs: repeated(2, 'kvs', nested(keyValue)),
  more: single(3, 'more', bool),
  count: single(4, 'count', int53),
});

export const rangeStreamResponse = message('RangeStreamResponse', {
  rangeResponse: optional(1, 'range_response', nested(rangeResponse)),
});

export const putRequest = message<PutRequest>('PutRequest', {
  key: single(1, 'key', bytes),
  value: single(2, 'value', bytes),
  lease: single(3, 'lease', int64),
  prevKv: single(4, 'prev_kv', bool),
  ignoreValue: single(5, 'ignore_value', bool),
  ignoreLease: single(6, 'ignore_lease', bool),
});

export const putResponse = message('PutResponse', {
  header: headerField,
  prevKv: optional(2, 'prev_kv', nested(keyValue)),
});

export const deleteRangeRequest = message<DeleteRangeRequest>('DeleteRangeRequest', {
  key: single(1, 'key', bytes),
  rangeEnd: single(2, 'range_end', bytes),
  prevKv: single(3, 'prev_kv', bool),
});

export const deleteRangeResponse = message('DeleteRangeResponse', {
  header: headerField,
  deleted: single(2, 'deleted', int53),
  prevKvs: repeated(3, 'prev_kvs', nested(keyValue)),
});

const compareMessage = message('Compare', {
  result: single(1, 'result', enumOf('EQUAL', 'GREATER', 'LESS', 'NOT_EQUAL')),
  target: single(2, 'target', enumOf('VERSION', 'CREATE', 'MOD', 'VALUE', 'LEASE')),
  key: single(3, 'key', bytes),
  version: oneof('target_union', 4, 'version', int53),
  createRevision: oneof('target_union', 5, 'create_revision', int53),
  modRevision: oneof('target_union', 6, 'mod_revision', int53),
  value: oneof('target_union', 7, 'value', bytes),
  lease: oneof('target_union', 8, 'lease', int64),
  rangeEnd: single(64, 'range_end', bytes),
});

export interface TxnRequestMessage {
  readonly compare: readonly MessageOf<typeof compareMessage>[];
  readonly success: readonly RequestOpMessage[];
  readonly failure: readonly RequestOpMessage[];
}

export interface RequestOpMessage {
  readonly requestRange: RangeRequest | null;
  readonly requestPut: PutRequest | null;
  readonly requestDeleteRange: DeleteRangeRequest | null;
  readonly requestTxn: TxnRequestMessage | null;
}

const requestOp: MessageCodec<RequestOpMessage> = message<RequestOpMessage>('RequestOp', {
  requestRange: oneof('request', 1, 'request_range', nested(rangeRequest)),
  requestPut: oneof('request', 2, 'request_put', nested(putRequest)),
  requestDeleteRange: oneof('request', 3, 'request_delete_range', nested(deleteRangeRequest)),
  requestTxn: oneof(
    'request',
    4,
    'request_txn',
    nestedLater('TxnRequest', () => txnRequest),
  ),
});

export const txnRequest: MessageCodec<TxnRequestMessage> = message<TxnRequestMessage>('TxnRequest', {
  compare: repeated(1, 'compare', nested(compareMessage)),
  success: repeated(2, 'success', nested(requestOp)),
  failure: repeated(3, 'failure', nested(requestOp)),
});

export interface TxnResponseMessage {
  readonly header: ResponseHeader | null;
  readonly succeeded: boolean;
  readonly responses: readonly ResponseOpMessage[];
}

export interface ResponseOpMessage {
  readonly responseRange: MessageOf<typeof rangeResponse> | null;
  readonly responsePut: MessageOf<typeof putResponse> | null;
  readonly responseDeleteRange: MessageOf<typeof deleteRangeResponse> | null;
  readonly responseTxn: TxnResponseMessage | null;
}

const responseOp: MessageCodec<ResponseOpMessage> = message<ResponseOpMessage>('ResponseOp', {
  responseRange: oneof('response', 1, 'response_range', nested(rangeResponse)),
  responsePut: oneof('response', 2, 'response_put', nested(putResponse)),
  responseDeleteRange: oneof('response', 3, 'response_delete_range', nested(deleteRangeResponse)),
  responseTxn: oneof(
    'response',
    4,
    'response_txn',
    nestedLater('TxnResponse', () => txnResponse),
  ),
});

export const txnResponse: MessageCodec<TxnResponseMessage> = message<TxnResponseMessage>('TxnResponse', {
  header: headerField,
  succeeded: single(2, 'succeeded', bool),
  responses: repeated(3, 'responses', nested(responseOp)),
});

export const compactionRequest = message<CompactionRequest>('CompactionRequest', {
  revision: single(1, 'revision', int53),
  physical: single(2, 'physical', bool),
});

export const compactionResponse = message('CompactionResponse', { header: headerField });
