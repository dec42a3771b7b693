import { describe, expect, it } from 'vitest';
import { seededRandom } from '../../../src/base/algorithms/prng.ts';
import { finish, type Work } from '../../../src/base/async/work.ts';
import type { RangeRequest, RangeResponse, TxnResponse } from '../../../src/etcd/proto/etcdserverpb-kv.ts';
import {
  encodeHeaderIds,
  encodePackedResponse,
  encodeRangeResponse,
  encodeTxnResponse,
} from '../../../src/etcd/proto/etcdserverpb-kv-responses.ts';
import { rangeRequest } from '../../../src/etcd/proto/etcdserverpb-kv-tables.ts';
import { applyTxn } from '../../../src/server/apply/kv.ts';
import { readMany } from '../../../src/server/apply/long-range.ts';
import type { KvStore } from '../../../src/server/mvcc/store.ts';
import { readRange } from '../../simulator/checks/read-range.ts';
import { commit, finishCompactions, type MemoryStore, memoryStore } from '../../support/member/memory-store.ts';

const open = Uint8Array.of(0);
const all = rangeRequest.create({ key: open, rangeEnd: open });

function put(store: KvStore, key: string, value: string): void {
  const txn = store.beginWrite();
  txn.put(Buffer.from(key), Buffer.from(value), 0n);
  txn.end();
}

/** Makes a store with keys written in no order, some of them more than once. */
function filled(keys: number): MemoryStore {
  const memory = memoryStore();
  const random = seededRandom(1);
  for (let i = 0; i < 2 * keys; i++) put(memory.store, `k${random.below(keys)}`, `v${random.below(50)}`);
  memory.store.keysAtOnce = 16;
  return memory;
}

/** Converts a response to the form that it has if everything was read at once. */
function plain({ packed, kvs, ...rest }: RangeResponse): unknown {
  return { ...rest, kvs: (packed?.unpack() ?? kvs).map((kv) => Buffer.from(kv).toString('latin1')) };
}

describe('a read of many keys', () => {
  it('answers what one at once does, however it is filtered, sorted and cut', () => {
    const { store } = filled(500);
    const requests: RangeRequest[] = [];
    for (const sortTarget of [0, 1, 2, 3, 4, 9])
      for (const sortOrder of [0, 1, 2])
        for (const limit of [0, 70]) requests.push(rangeRequest.create({ ...all, sortTarget, sortOrder, limit }));
    requests.push(
      rangeRequest.create({ ...all, keysOnly: true }),
      rangeRequest.create({ ...all, countOnly: true }),
      rangeRequest.create({ ...all, revision: 300 }),
      rangeRequest.create({ ...all, minModRevision: 300, maxCreateRevision: 600, sortTarget: 4, sortOrder: 2 }),
      rangeRequest.create({ key: Buffer.from('k2'), rangeEnd: Buffer.from('k4'), limit: 3 }),
    );
    for (const request of requests) {
      const once = readRange(store, request);
      const parts = finish(readMany(store, request));
      expect(parts.ok && plain(parts.value)).toEqual(once.ok && plain(once.value));
    }
    expect(finish(readMany(store, rangeRequest.create({ ...all, revision: 5000 }))).ok).toBe(false);
  });

  it('is sent as the same bytes', () => {
    const { store } = filled(300);
    const origin = { ids: encodeHeaderIds(1n, 2n), raftTerm: 3 };
    const once = readRange(store, all);
    const parts = finish(readMany(store, all));
    if (!once.ok || !parts.ok) throw new Error('all keys can be read');
    const packed = encodePackedResponse({ type: 'range', response: parts.value }, origin);
    expect(Buffer.concat(packed ?? []).equals(encodeRangeResponse(once.value, origin))).toBe(true);
    const txnOf = (response: RangeResponse): TxnResponse => ({
      header: null,
      succeeded: true,
      responses: [{ type: 'range', response }],
    });
    const inTxn = encodePackedResponse({ type: 'txn', response: txnOf(parts.value) }, origin);
    expect(Buffer.concat(inTxn ?? []).equals(encodeTxnResponse(txnOf(once.value), origin))).toBe(true);
    expect(encodePackedResponse({ type: 'txn', response: txnOf(once.value) }, origin)).toBe(null);
  });

  it('sees one revision, whatever is written, deleted and compacted meanwhile', () => {
    const memory = filled(500);
    const { store } = memory;
    const expected = readRange(store, all);
    const read = disturbed(memory, readMany(store, all));
    expect(read.ok && plain(read.value)).toEqual(expected.ok && plain(expected.value));
  });

  it('sees one revision in all operations of a transaction', () => {
    const memory = filled(500);
    const { store } = memory;
    const op = { type: 'range' as const, request: all };
    const expected = readRange(store, all);
    const read = disturbed(
      memory,
      applyTxn(store, { compare: [], success: [op, op], failure: [] }, () => false),
    );
    const found = read.ok ? read.value.responses.map((one) => one.type === 'range' && plain(one.response)) : [];
    const once = expected.ok && plain(expected.value);
    expect(found).toEqual([once, once]);
  });
});

/** Does the work, and writes, deletes and compacts at each pause. */
function disturbed<T>(memory: MemoryStore, work: Work<T>): T {
  const { store } = memory;
  let rests = 0;
  for (;;) {
    const step = work.next();
    if (step.done === true) {
      expect(rests).toBeGreaterThan(20);
      finishCompactions(memory);
      expect(store.finishedCompactRevision).toBe(store.compactRevision);
      return step.value;
    }
    rests++;
    put(store, `k${rests}`, 'later');
    const txn = store.beginWrite();
    txn.deleteRange(Buffer.from(`k${450 - rests}`), new Uint8Array(0));
    txn.end();
    store.compact(store.revision);
    for (let i = 0; i < 20; i++) store.compactionStep();
    commit(memory);
  }
}
