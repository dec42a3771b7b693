/**
 * Answers serializable reads from memory if the same client has just made the same one. Pure.
 *
 * - A linearizable read always goes to a member.
 * - An answer goes only to calls with the credentials that it was made for.
 * - No answer from the cache is older than a write to its keys that this proxy has acknowledged.
 * - What happens behind the proxy's back, such as other writes and lost rights, shows after `ageMsMax` at the latest.
 */

import type { Clock } from '../../base/ports.ts';
import { ok } from '../../base/result.ts';
import { latin1Of } from '../../base/text/byte-text.ts';
import type { KeyRange } from '../../etcd/client/key-range.ts';
import {
  deleteRangeRequest,
  putRequest,
  rangeRequest,
  type TxnRequestMessage,
  txnRequest,
} from '../../etcd/proto/etcdserverpb-kv-tables.ts';
import { type Forward, type ProxiedCall, revisionOf } from './forward.ts';

export const ageMsMax = 1_000;
/** Above this many answers, the oldest is dropped. */
export const entriesMax = 2_048;
/** An answer that takes more than this together with its request is not kept. */
export const entryBytesMax = 32 * 1024;

/** Keys as texts with one character for each byte. `end` is exclusive, and null if there is none. */
interface Span {
  readonly start: string;
  readonly end: string | null;
}

interface Entry {
  readonly span: Span;
  readonly answer: Uint8Array;
  readonly askedMs: number;
}

const allKeys: Span = { start: '', end: null };
/** Matches the methods that may change any answer: they end leases, write the keys of locks, compact, or change rights. */
const changesAnything = /\/(?:Compact|LeaseRevoke)$|^\/v3(?:lock|election)pb\.|\.Auth\/(?!Authenticate$)/;

export class ReadCache {
  hits = 0;
  misses = 0;
  readonly #clock: Clock;
  /** The oldest comes first. */
  readonly #entries = new Map<string, Entry>();
  /** The number of writes that have ended, and the highest revision among them. */
  #writes = 0;
  #writtenRevision = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  get size(): number {
    this.#dropOld();
    return this.#entries.size;
  }

  around(next: Forward): Forward {
    return async (call) => {
      if (call.path === '/etcdserverpb.KV/Range') return this.#read(call, next);
      const written = writtenBy(call);
      const answer = await next(call);
      // A write that has failed may have happened all the same.
      if (written.length > 0) this.#forget(written, answer.ok ? revisionOf(answer.value) : 0);
      return answer;
    };
  }

  async #read(call: ProxiedCall, next: Forward): ReturnType<Forward> {
    const request = rangeRequest.decode(call.request);
    if (!request.serializable) return next(call);
    const name = call.credentials.name + latin1Of(call.request);
    const askedMs = this.#clock.monotonicMs();
    const known = this.#entries.get(name);
    if (known !== undefined && askedMs - known.askedMs < ageMsMax) {
      this.hits++;
      return ok(known.answer);
    }
    this.misses++;
    const writes = this.#writes;
    const answer = await next(call);
    if (!answer.ok || name.length + answer.value.length > entryBytesMax) return answer;
    // The read may have been overtaken by a write, or answered by a member that lags behind one.
    if (writes !== this.#writes || revisionOf(answer.value) < this.#writtenRevision) return answer;
    this.#entries.delete(name);
    this.#entries.set(name, { span: spanOf(request), answer: Uint8Array.from(answer.value), askedMs });
    this.#dropOld();
    return answer;
  }

  #forget(written: readonly Span[], revision: number): void {
    this.#writes++;
    this.#writtenRevision = Math.max(this.#writtenRevision, revision);
    this.#dropOld();
    const spans = written.length > spansMax ? [allKeys] : written;
    for (const [name, { span }] of this.#entries)
      if (spans.some((one) => overlap(one, span))) this.#entries.delete(name);
  }

  #dropOld(): void {
    const nowMs = this.#clock.monotonicMs();
    for (const [name, { askedMs }] of this.#entries) {
      if (nowMs - askedMs < ageMsMax && this.#entries.size <= entriesMax) return;
      this.#entries.delete(name);
    }
  }
}

/** A transaction with more writes than this empties the cache, which is quicker than comparing each with each answer. */
const spansMax = 16;

function writtenBy({ path, request }: ProxiedCall): readonly Span[] {
  if (path === '/etcdserverpb.KV/Put') return [spanOf(putRequest.decode(request))];
  if (path === '/etcdserverpb.KV/DeleteRange') return [spanOf(deleteRangeRequest.decode(request))];
  if (path === '/etcdserverpb.KV/Txn') return writtenByTxn(txnRequest.decode(request));
  return changesAnything.test(path) ? [allKeys] : [];
}

function writtenByTxn({ success, failure }: TxnRequestMessage): readonly Span[] {
  return [...success, ...failure].flatMap(({ requestPut, requestDeleteRange, requestTxn }) => {
    const write = requestPut ?? requestDeleteRange;
    if (write !== null) return [spanOf(write)];
    return requestTxn === null ? [] : writtenByTxn(requestTxn);
  });
}

function spanOf({ key, rangeEnd }: Pick<KeyRange, 'key'> & Partial<KeyRange>): Span {
  const start = latin1Of(key);
  const end = rangeEnd === undefined ? '' : latin1Of(rangeEnd);
  return { start, end: end === '\0' ? null : end || `${start}\0` };
}

function overlap(a: Span, b: Span): boolean {
  return (a.end === null || b.start < a.end) && (b.end === null || a.start < b.end);
}
