/** Turns a transaction into the form that the server uses, in which a oneof is a tagged union. */
import type { CompareOperand, RequestOp, TxnRequest } from './etcdserverpb-kv.ts';
import { type RequestOpMessage, type TxnRequestMessage, txnRequest } from './etcdserverpb-kv-tables.ts';

/** Throws ProtoError. Bytes fields are views of the input. */
export function decodeTxnRequest(bytes: Uint8Array): TxnRequest {
  return txnRequestOf(txnRequest.decode(bytes));
}

export function txnRequestOf({ compare, success, failure }: TxnRequestMessage): TxnRequest {
  return {
    compare: compare.map((one) => {
      const { result, target, key, rangeEnd } = one;
      return { result, target, key, operand: operandOf(one), rangeEnd };
    }),
    success: success.map(operationOf),
    failure: failure.map(operationOf),
  };
}

function operandOf(compare: TxnRequestMessage['compare'][number]): CompareOperand {
  if (compare.version !== null) return { type: 'version', value: compare.version };
  if (compare.createRevision !== null) return { type: 'createRevision', value: compare.createRevision };
  if (compare.modRevision !== null) return { type: 'modRevision', value: compare.modRevision };
  if (compare.value !== null) return { type: 'value', value: compare.value };
  return compare.lease === null ? { type: 'none' } : { type: 'lease', value: compare.lease };
}

function operationOf(op: RequestOpMessage): RequestOp {
  if (op.requestPut !== null) return { type: 'put', request: op.requestPut };
  if (op.requestRange !== null) return { type: 'range', request: op.requestRange };
  if (op.requestDeleteRange !== null) return { type: 'deleteRange', request: op.requestDeleteRange };
  return op.requestTxn === null ? { type: 'none' } : { type: 'txn', request: txnRequestOf(op.requestTxn) };
}
