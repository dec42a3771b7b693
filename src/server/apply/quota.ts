/** The size limit of the database (--quota-backend-bytes), and etcd's estimates of what a request adds to it (server/storage/quota.go). */
import type { PutRequest, RequestOp, TxnRequest } from '../../etcd/proto/etcdserverpb-kv.ts';

/** The default limit in bytes: 2 GiB. */
export const defaultQuotaBytes = 2 * 1024 * 1024 * 1024;

const putOverheadBytes = 256;
export const leaseCostBytes = 64;

export function putCostBytes(request: PutRequest): number {
  return putOverheadBytes + request.key.length + request.value.length;
}

/** Returns the cost of the more expensive branch. Puts in nested transactions count, as in etcd from 3.6.14 on. */
export function txnCostBytes({ success, failure }: TxnRequest): number {
  return Math.max(branchCostBytes(success, txnCostBytes), branchCostBytes(failure, txnCostBytes));
}

/**
 * Returns what a transaction costs when it is applied. Puts in nested transactions do not count here. Otherwise, this member would refuse
 * some that older members carry out while there is an alarm, and their contents would differ.
 */
export function appliedTxnCostBytes({ success, failure }: TxnRequest): number {
  return Math.max(branchCostBytes(success, free), branchCostBytes(failure, free));
}

function free(): number {
  return 0;
}

function branchCostBytes(ops: readonly RequestOp[], nestedCostBytes: (request: TxnRequest) => number): number {
  let cost = 0;
  for (const op of ops) {
    if (op.type === 'put') cost += putCostBytes(op.request);
    else if (op.type === 'txn') cost += nestedCostBytes(op.request);
  }
  return cost;
}

export class Quota {
  /** Null means no limit. */
  readonly #bytesMax: number | null;
  readonly #databaseBytes: () => number;

  /** `configured` is --quota-backend-bytes: 0 means the default, a negative value means no limit. */
  constructor(configured: number, databaseBytes: () => number) {
    this.#bytesMax = configured < 0 ? null : configured === 0 ? defaultQuotaBytes : configured;
    this.#databaseBytes = databaseBytes;
  }

  /** Returns whether there is space for a request of this cost. A request that costs nothing is always allowed. */
  allows(costBytes: number): boolean {
    return this.#bytesMax === null || costBytes === 0 || this.#databaseBytes() + costBytes < this.#bytesMax;
  }
}
