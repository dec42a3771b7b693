/** `--experimental-serializable-ordering`: no read is answered with an older revision than a call that had ended before it. Pure. */
import {
  rangeRequest,
  rangeStreamResponse,
  type TxnRequestMessage,
  txnRequest,
} from '../../etcd/proto/etcdserverpb-kv-tables.ts';
import { type Forward, revisionOf } from './forward.ts';

const rangeStream = '/etcdserverpb.KV/RangeStream';

/** A member that lags behind is asked again with a linearizable read. So is any member at first, because a proxy may have run before. */
export class Ordering {
  #highest: number | null = null;

  around(next: Forward): Forward {
    return async (call) => {
      const check = this.begin(call.path, call.request);
      let answer = await next(call);
      const request = answer.ok ? check(answer.value) : null;
      if (request !== null) answer = await next({ ...call, request });
      if (answer.ok) this.note(call.path, answer.value);
      return answer;
    };
  }

  /**
   * Returns a check for the first answer to a call that begins now. It returns the request to send instead, or null if the answer may be
   * passed on. Only the last chunk of a RangeStream has a revision, so a read of several chunks is always repeated.
   */
  begin(path: string, request: Uint8Array): (answer: Uint8Array) => Uint8Array | null {
    const before = this.#highest ?? Number.POSITIVE_INFINITY;
    return (answer) => (revisionIn(path, answer) < before ? linearizable(path, request) : null);
  }

  /** Takes note of an answer that goes to a client. */
  note(path: string, answer: Uint8Array): void {
    const revision = revisionIn(path, answer);
    if (revision > 0) this.#highest = Math.max(this.#highest ?? 0, revision);
  }
}

/** Returns the revision in an answer of the KV service, or 0 if it has none. */
function revisionIn(path: string, answer: Uint8Array): number {
  if (path === rangeStream) return rangeStreamResponse.decode(answer).rangeResponse?.header?.revision ?? 0;
  return path.startsWith('/etcdserverpb.KV/') ? revisionOf(answer) : 0;
}

/** Returns the linearizable form of a serializable read, or null for any other request. */
function linearizable(path: string, request: Uint8Array): Uint8Array | null {
  if (path === '/etcdserverpb.KV/Range' || path === rangeStream) {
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
