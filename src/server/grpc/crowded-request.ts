/** Refuses requests with so many elements that every member would stand still while it decodes them. etcd has threads for that. */
import { type RpcError, rpcErrors } from '../../etcd/grpc/status.ts';
import { hasMoreElements } from '../../etcd/proto/element-count.ts';
import { methods } from '../../etcd/proto/methods.ts';
import type { AnyMessageCodec } from '../../etcd/proto/table.ts';

/** The limit for the default of --max-txn-ops. So many elements take some 20 ms. */
export const defaultElementsMax = 32_768;

/** Returns the limit for a value of --max-txn-ops. It admits every transaction with one level of nesting. */
export function elementsMaxFor(maxTxnOps: number): number {
  return Math.max(defaultElementsMax, 2 * maxTxnOps ** 2);
}

const tables: Readonly<Record<string, { readonly request: AnyMessageCodec }>> = methods;

/** Returns why a request to a method must not be decoded, or null. */
export function refuseCrowded(method: string, request: Uint8Array, elementsMax: number): RpcError | null {
  const table = request.length > elementsMax ? tables[method]?.request : undefined;
  if (table === undefined || !hasMoreElements(table, request, elementsMax)) return null;
  return method === '/etcdserverpb.KV/Txn' ? rpcErrors.tooManyOps : rpcErrors.requestTooLarge;
}
