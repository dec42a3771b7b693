import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { finish } from '../../../src/base/async/work.ts';
import type { RangeRequest, RangeResponse } from '../../../src/etcd/proto/etcdserverpb-kv.ts';
import { rangeRequest } from '../../../src/etcd/proto/etcdserverpb-kv-tables.ts';
import { releases } from '../../../src/etcd/releases.ts';
import { RangeChunks } from '../../../src/server/apply/range-chunks.ts';
import type { KvStore } from '../../../src/server/mvcc/store.ts';
import { readRange } from '../../simulator/checks/read-range.ts';
import { memoryStore } from '../../support/member/memory-store.ts';

const keyOf = (at: number) => Buffer.from(`a${String(at).padStart(5, '0')}`);

function put(store: KvStore, key: Uint8Array, bytes: number): void {
  const txn = store.beginWrite();
  txn.put(key, Buffer.alloc(bytes), 0n);
  txn.end();
}

function storeOf(keys: number, bytes: number): KvStore {
  const { store } = memoryStore();
  for (let at = 0; at < keys; at++) put(store, keyOf(at), bytes);
  return store;
}

function requestOf(fields: Partial<RangeRequest> = {}): RangeRequest {
  return rangeRequest.create({ key: Buffer.from('a'), rangeEnd: Buffer.from('b'), ...fields });
}

/** `between` is called after each chunk. */
function chunksOf(store: KvStore, request: RangeRequest, wantedBytes: number, between = () => {}): RangeResponse[] {
  const reader = new RangeChunks(request, wantedBytes, releases['3.7']);
  const chunks: RangeResponse[] = [];
  while ((chunks.at(-1)?.header ?? null) === null) {
    const chunk = finish(reader.next(store));
    if (!chunk.ok) throw new Error(chunk.error.message);
    chunks.push(chunk.value);
    between();
  }
  return chunks;
}

it.each([
  [1000, 100, 0, [10, 20, 40, 80, 160, 320, 370]],
  [40, 200_000, 0, [10, 10, 10, 10]],
  [21, 1_000_000, 0, [10, 5, 2, 2, 2]],
  [45, 2, 25, [10, 15]],
  [45, 2, -1, [45]],
  [0, 0, 0, [0]],
])('%i values of %i bytes with the limit %i come in the chunks of etcd', (keys, bytes, limit, expected) => {
  const chunks = chunksOf(storeOf(keys, bytes), requestOf({ limit }), 1_572_864);
  expect(chunks.map(({ packed }) => packed?.length)).toEqual(expected);
});

it('the chunks together are the range at the start, whatever is written between them', async () => {
  const fields = fc.record({
    limit: fc.integer({ min: -1, max: 70 }),
    keysOnly: fc.boolean(),
    countOnly: fc.boolean(),
    revision: fc.integer({ min: -1, max: 61 }),
  });
  await fc.assert(
    fc.property(
      fields,
      fc.integer({ min: 1, max: 2000 }),
      fc.integer({ min: 1, max: 30 }),
      (asked, wantedBytes, keysAtOnce) => {
        const store = storeOf(60, 10);
        const request = requestOf(asked);
        const whole = readRange(store, request);
        store.keysAtOnce = keysAtOnce;
        const chunks = chunksOf(store, request, wantedBytes, () => put(store, keyOf(59), 3));
        const { header, count, more } = chunks.at(-1) ?? {};
        const hex = (kvs: readonly Uint8Array[]) => kvs.map((kv) => Buffer.from(kv).toString('hex'));
        const kvs = hex(chunks.flatMap(({ packed }) => packed?.unpack() ?? []));
        expect({ header, count, more, kvs }).toEqual(whole.ok && { ...whole.value, kvs: hex(whole.value.kvs) });
      },
    ),
    { numRuns: 40 },
  );
});

it('a compaction past its revision ends it', () => {
  const store = storeOf(30, 1);
  const compact = () => {
    put(store, keyOf(0), 1);
    store.compact(store.revision);
  };
  expect(() => chunksOf(store, requestOf(), 1000, compact)).toThrow('has been compacted');
});

it('a chunk does not look at the keys of all later ones', () => {
  const store = storeOf(2000, 100);
  store.keysAtOnce = 20;
  const range = store.index.range.bind(store.index);
  let looked = 0;
  store.index.range = (...args) => {
    const found = range(...args);
    looked += found;
    return found;
  };
  expect(chunksOf(store, requestOf(), 1500).length).toBe(200);
  // That would be 100 times the keys.
  expect(looked).toBeLessThan(20 * 2000);
});
