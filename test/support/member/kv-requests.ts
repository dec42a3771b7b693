/** Encodes requests of the KV service from the form into which the member decodes them. */
import type { Compare, RequestOp, TxnRequest } from '../../../src/etcd/proto/etcdserverpb-kv.ts';
import {
  compactionRequest,
  deleteRangeRequest,
  putRequest,
  type RequestOpMessage,
  rangeRequest,
  type TxnRequestMessage,
  txnRequest,
} from '../../../src/etcd/proto/etcdserverpb-kv-tables.ts';

export const encodeRangeRequest = rangeRequest.encode;
export const encodePutRequest = putRequest.encode;
export const encodeDeleteRangeRequest = deleteRangeRequest.encode;
export const encodeCompactionRequest = compactionRequest.encode;

export function encodeTxnRequest(request: TxnRequest): Buffer {
  return txnRequest.encode(txnMessage(request));
}

function txnMessage({ compare, success, failure }: TxnRequest): TxnRequestMessage {
  return { compare: compare.map(compareMessage), success: success.map(opMessage), failure: failure.map(opMessage) };
}

function compareMessage({ operand, ...rest }: Compare): TxnRequestMessage['compare'][number] {
  const none = { version: null, createRevision: null, modRevision: null, value: null, lease: null };
  return { ...rest, ...none, ...(operand.type !== 'none' && { [operand.type]: operand.value }) };
}

function opMessage(op: RequestOp): RequestOpMessage {
  return {
    requestRange: op.type === 'range' ? op.request : null,
    requestPut: op.type === 'put' ? op.request : null,
    requestDeleteRange: op.type === 'deleteRange' ? op.request : null,
    requestTxn: op.type === 'txn' ? txnMessage(op.request) : null,
  };
}
