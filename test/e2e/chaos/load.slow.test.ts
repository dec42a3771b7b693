/** Runs loads against clusters, and has their histories checked. */
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import type { Worker } from 'node:worker_threads';
import { startCluster } from 'clusterctl';
import { afterAll, expect, it, onTestFinished } from 'vitest';
import { LoadThread } from '../../../src/chaos/load/etcd/load-thread.ts';
import { loadPlan } from '../../../src/chaos/load/etcd/plan.ts';
import { createAuthority } from '../../support/certificates/certificates.ts';
import { answerWith, grpcServer } from '../../support/clients/grpc-answers.ts';
import { freePorts } from '../../support/machine/ports.ts';
import { until } from '../../support/until.ts';

const folder = mkdtempSync(join(tmpdir(), 'clusterctl-load-'));
afterAll(() => rmSync(folder, { recursive: true }));

it('writes a history that gives every checker something to judge', async () => {
  await using cluster = await startCluster();
  const history = join(folder, 'history.jsonl');
  // A load keeps its rates. If this process gets too little CPU time for them, requests queue up until all time out.
  const operations = { puts: 10, gets: 10, deletes: 2, swaps: 2, txns: 2, leases: 1, locks: 2, watchers: 3 };
  const load = await cluster.load({ ...operations, clients: 2, seed: 1, history });
  await cluster.during(cluster.kill('leader'), () => cluster.newLeader());
  await cluster.change('compact');
  const hasUnlocked = () => readFileSync(history, 'utf8').includes('"type":"unlock"');
  await until(() => load.tally.ok > 100 && hasUnlocked(), { everyMs: 50 });
  const kept = await cluster.check({ writeGap: '30s' });
  const names = ['serializability', 'lost writes', 'watches', 'leases', 'locks', 'hashes', 'write gap'];
  expect(kept.map(({ name }) => name)).toEqual(names);
});

it('keeps a fault until a write succeeds, so that its heal does not end the write gap', async () => {
  await using cluster = await startCluster({ flags: { 'election-timeout': 2_000 } });
  await cluster.load();
  await cluster.pause('leader');
  await expect(cluster.check({ writeGap: '1s' })).rejects.toThrow('without an acknowledged write');
});

it('fails if writes never succeed again, although reads and hashes do', async () => {
  let puts = 0;
  const server = await grpcServer((stream, path) => {
    if (path === '/etcdserverpb.KV/Put' && ++puts === 1) answerWith(stream, path, {});
    if (path === '/etcdserverpb.KV/Range')
      answerWith(stream, path, { header: { clusterId: 1n, memberId: 1n, revision: 1, raftTerm: 1 } });
    if (path === '/etcdserverpb.Maintenance/HashKV') answerWith(stream, path, {});
  });
  onTestFinished(() => server.close());
  const target = { endpoints: [server.url], tls: null, electionTimeoutMs: null };
  const load = await LoadThread.start(
    {
      program: resolve('dist/load.js'),
      target,
      plan: loadPlan({ puts: 0.01, clients: 1 }),
      seed: 1,
      history: join(folder, 'read-only.jsonl'),
    },
    { members: () => [], hasFaults: async () => false },
  );
  onTestFinished(() => load.close());
  expect(load.tally.ok).toBe(1);
  expect(await load.finish()).toMatch(/^in the end, no put succeeded within 20 s/);
});

it('uses one of the clusters of a Procfile, with the certificates that its members ask for', async () => {
  const authority = createAuthority(folder);
  const { certFile, keyFile } = authority.issue('all', ['127.0.0.1']);
  const secured = `--cert-file ${certFile} --key-file ${keyFile} --client-cert-auth --trusted-ca-file ${authority.caFile}`;
  const ports = await freePorts(4);
  const etcd = (name: string, scheme: string, flags: string) => {
    const [client, peer] = [`${scheme}://127.0.0.1:${ports.pop()}`, `http://127.0.0.1:${ports.pop()}`];
    const urls = `--listen-client-urls ${client} --advertise-client-urls ${client} --listen-peer-urls ${peer}`;
    const founding = `--initial-advertise-peer-urls ${peer} --initial-cluster ${name}=${peer}`;
    return `${name}: exec etcd --name ${name} ${urls} ${founding} ${flags}\n`;
  };
  const procfile = join(folder, 'Procfile');
  writeFileSync(procfile, etcd('main', 'https', secured) + etcd('events', 'http', ''));
  await using both = await startCluster({ procfile });
  const killed = await both.kill('main');
  await killed.heal();
  expect(await both.newLeader()).toMatchObject({ name: 'main' });
  const load = await both.load({ puts: 20, gets: 20 });
  await expect.poll(() => load.tally.ok).toBeGreaterThan(50);
  expect((await both.check()).map(({ name }) => name)).toContain('serializability');
});

it('ends at once when it is closed during its last reads, and does not pass for complete', async () => {
  let reads = 0;
  // It leaves the last reads without an answer.
  const server = await grpcServer((stream) => {
    if (++reads === 1) answerWith(stream, '/etcdserverpb.KV/Range', {});
  });
  onTestFinished(() => server.close());
  const threads: Worker[] = [];
  const keep = (thread: Worker) => threads.push(thread);
  process.on('worker', keep);
  const load = await LoadThread.start(
    {
      program: resolve('dist/load.js'),
      target: { endpoints: [server.url], tls: null, electionTimeoutMs: null },
      plan: loadPlan({ clients: 1 }),
      seed: 1,
      history: join(folder, 'closed.jsonl'),
    },
    { members: () => [], hasFaults: async () => false },
  );
  process.off('worker', keep);
  const ends = threads.map((thread) => once(thread, 'exit', { signal: AbortSignal.timeout(5_000) }));
  expect(ends).toHaveLength(1);
  const finished = expect(load.finish()).rejects.toThrow('the load was closed before its last reads');
  await until(() => reads > 1);
  await load.close();
  await finished;
  await Promise.all(ends);
});
