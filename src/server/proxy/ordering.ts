/** `--experimental-serializable-ordering`: no read is answered with an older revision than a call that had ended before it. Pure. */
import { rangeRequest, type TxnRequestMessage, txnRequest } from '../../etcd/proto/etcdserverpb-kv-tables.ts';
import { type Forward, type ProxiedCall, revisionOf } from './forward.ts';

/** A member that lags behind is asked again with a linearizable read. So is any member at first, because a proxy may have run before. */
export function inOrder(next: Forward): Forward {
  let highest: number | null = null;
  return async (call) => {
    if (!call.path.startsWith('/etcdserverpb.KV/')) return next(call);
    const before = highest ?? Number.POSITIVE_INFINITY;
    let answer = await next(call);
    const request = answer.ok && revisionOf(answer.value) < before ? linearizable(call) : null;
    if (request !== null) answer = await next({ ...call, request });
    if (answer.ok) highest = Math.max(highest ?? 0, revisionOf(answer.value));
    return answer;
  };
}

/** Returns the linearizable form of a serializable read, or null for any other request. */
function linearizable({ path, request }: ProxiedCall): Uint8Array | null {
  if (path === '/etcdserverpb.KV/Range') {
    const range = rangeRequest.decode(request);
    return range.serializable ? rangeRequest.encode({ ...range, serializable: false }) : null;
  }
  if (path !== '/etcdserverpb.KV/Txn') return null;
  const { compare, success, failure } = txnRequest.decode(request);
  if (![...success, ...failure].every((op) => op.requestRange?.serializable === true)) return null;
  const strict = (ops: TxnRequestMessage['success']) =>
    ops.map((op) => ({ ...op, requestRange: op.requestRange && { ...op.requestRange, serializable: false } }));
  return txnRequest.encode({ compare, success: strict(success), failure: strict(failure) });
}
