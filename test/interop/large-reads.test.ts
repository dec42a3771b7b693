/**
 * Large ranges, hashes and snapshots of a bundled member equal those of real etcd in the same cluster, while other clients write and compact.
 * The reads overlap, and the data is larger than what the member keeps in memory, so a buffer that two of them share gives wrong bytes.
 */
import { createHash } from 'node:crypto';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { seededRandom } from '../../src/base/algorithms/prng.ts';
import { EtcdClient } from '../../src/etcd/client/etcd-client.ts';
import { type RangeRequest, sortOrder, sortTarget } from '../../src/etcd/proto/etcdserverpb-kv.ts';
import type { MethodPath, RequestOf } from '../../src/etcd/proto/methods.ts';
import { encodeKeyValue } from '../../src/etcd/proto/mvccpb.ts';
import { memberOf, scratchFolder } from '../support/clusters/clusters.ts';
import { startCluster } from '../support/clusters/lenient-cluster.ts';
import { realProgram, run } from '../support/real-etcd/real-etcd.ts';

const [etcd = '', etcdctl = '', etcdutl = ''] = ['etcd', 'etcdctl', 'etcdutl'].map((name) => realProgram(name) ?? '');
const skipped = [etcd, etcdctl, etcdutl].includes('') ? ' (skipped: needs REAL_ETCD_DIR with etcd and its tools)' : '';

const keys = 12_000;
const all = { key: Buffer.from('k'), rangeEnd: Buffer.from('l') };
const ranges: readonly Partial<RangeRequest>[] = [
  all,
  { ...all, key: keyAt(keys / 3) },
  { ...all, keysOnly: true },
  { ...all, sortOrder: sortOrder.descend },
  { ...all, sortOrder: sortOrder.ascend, sortTarget: sortTarget.value, limit: 500 },
  { ...all, sortOrder: sortOrder.descend, sortTarget: sortTarget.mod, limit: 500 },
];

function keyAt(index: number): Buffer {
  return Buffer.from(`k${String(index).padStart(6, '0')}`);
}

async function call<Path extends MethodPath>(client: EtcdClient, path: Path, request: Partial<RequestOf<Path>>) {
  const response = await client.call(path, request);
  if (!response.ok) throw new Error(`${path}: ${response.error.message}`);
  return response.value;
}

async function digestOf(client: EtcdClient, request: Partial<RangeRequest>): Promise<string> {
  const { kvs, count, more } = await call(client, '/etcdserverpb.KV/Range', request);
  const hash = createHash('sha256');
  for (const kv of kvs) hash.update(encodeKeyValue(kv));
  return `${kvs.length} of ${count}, ${more}: ${hash.digest('hex')}`;
}

async function hashOf(client: EtcdClient, revision: number): Promise<{ hash: number; compactRevision: number }> {
  const { hash, compactRevision } = await call(client, '/etcdserverpb.Maintenance/HashKV', { revision });
  return { hash, compactRevision };
}

/** Returns the hash that real etcdutl finds in a snapshot of the member. A restore checks the snapshot's SHA-256. */
async function snapshotHashOf(endpoint: string, revision: number): Promise<unknown> {
  const file = join(scratchFolder(), 'snapshot.db');
  expect(await run(etcdctl, [`--endpoints=${endpoint}`, 'snapshot', 'save', file])).toMatchObject({ code: 0 });
  expect(await run(etcdutl, ['snapshot', 'restore', file, `--data-dir=${file}.etcd`])).toMatchObject({ code: 0 });
  const { stdout } = await run(etcdutl, ['hashkv', file, `--rev=${revision}`, '--write-out=json']);
  return JSON.parse(stdout).hash;
}

it.skipIf(skipped !== '')(`large reads equal those of real etcd during writes and compactions${skipped}`, async () => {
  await using cluster = await startCluster({ etcd: ['bundled', etcd] });
  const { endpoint } = memberOf(cluster, 0);
  const ours = new EtcdClient({ endpoints: [endpoint] });
  const real = new EtcdClient({ endpoints: [memberOf(cluster, 1).endpoint] });
  onTestFinished(() => {
    ours.close();
    real.close();
  });
  const random = seededRandom(1);
  let puts = 0;
  // No two values are equal, and some take several pages.
  const put = (index: number) => {
    const value = Buffer.alloc(20 + random.below(random.below(20) === 0 ? 24_000 : 2_500), `${puts++},`);
    return call(ours, '/etcdserverpb.KV/Put', { key: keyAt(index), value });
  };
  // The first half of the keys lies in the file in their order, and the second half is scattered.
  for (let from = 0; from < keys; from += 200) {
    const indexes = Array.from({ length: 200 }, (_, i) => from + i);
    await Promise.all(indexes.map((i) => put(i < keys / 2 ? i : keys / 2 + ((i * 7919) % (keys / 2)))));
  }

  let isOver = false;
  const write = async (): Promise<void> => {
    while (!isOver) {
      await put(random.below(keys));
      if (puts % 10 === 0) await call(real, '/etcdserverpb.KV/DeleteRange', { key: keyAt(random.below(keys)) });
    }
  };
  /** Returns the current revision. Both members have applied it then. */
  const current = async (): Promise<number> => {
    const { header } = await call(real, '/etcdserverpb.KV/Range', { key: all.key });
    await call(ours, '/etcdserverpb.KV/Range', { key: all.key });
    return header?.revision ?? 0;
  };
  const compare = async (): Promise<void> => {
    const revision = await current();
    const rangesOf = (client: EtcdClient) => Promise.all(ranges.map((one) => digestOf(client, { ...one, revision })));
    const hashes = Promise.all([real, ours, ours].map((client) => hashOf(client, revision)));
    const [wanted, found, [hash, ...ourHashes], inSnapshot] = await Promise.all([
      rangesOf(real),
      rangesOf(ours),
      hashes,
      snapshotHashOf(endpoint, revision),
    ]);
    expect({ found, ourHashes, inSnapshot }).toEqual({
      found: wanted,
      ourHashes: [hash, hash],
      inSnapshot: hash?.hash,
    });
    // A hash depends on the last compaction, so the next one comes only now. Its deletions go on during the next round.
    const [during] = await Promise.all([rangesOf(ours), call(real, '/etcdserverpb.KV/Compact', { revision })]);
    expect(during).toEqual(wanted);
  };
  const compareAll = async (): Promise<void> => {
    try {
      for (let round = 0; round < 3; round++) await compare();
    } finally {
      isOver = true;
    }
  };
  await Promise.all([compareAll(), write(), write()]);
  expect(puts).toBeGreaterThan(keys + 10);
});
