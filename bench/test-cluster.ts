/**
 * Measures what a test pays for its cluster, with members as processes and as objects: the start, a put, a reset, and memory. Real etcd is
 * measured too if REAL_ETCD_DIR is set. Processor time and memory are those of the host with all its children. Needs /proc.
 *
 *   npm run bench -- test-cluster [--rounds 7]
 */
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { loadavg } from 'node:os';
import { resolve } from 'node:path';
import type { Cluster, ClusterOptions } from 'clusterctl';
import { EtcdClient } from '../src/etcd/client/etcd-client.ts';
import { childrenOf, cpuMicros, residentMegabytes } from '../test/support/machine/process-use.ts';
import { realProgram } from '../test/support/real-etcd/real-etcd.ts';
import { option } from './support/option.ts';

/** The built library, as programs load it. */
const { startCluster }: typeof import('clusterctl') = createRequire(import.meta.url)(resolve('dist/index.js'));

const rounds = Number(option('rounds') ?? 7);
if (!(rounds >= 1)) throw new Error('--rounds must be at least 1');
/** In each round, this many tests write `keys` keys each, and reset the cluster. */
const tests = 20;
const keys = 10;

const etcd = realProgram('etcd');
const variants: Readonly<Record<string, ClusterOptions>> = {
  processes: {},
  'processes, no fsync': { fsync: false },
  objects: { processes: false },
  'objects, no fsync': { processes: false, fsync: false },
  ...(etcd !== null && { 'real etcd': { etcd }, 'real etcd, no fsync': { etcd, fsync: false } }),
};

/** Adds up a figure of the host that was started last, and of its children. */
function ofHost(figure: (pid: number) => number): number {
  const host = childrenOf(process.pid).at(-1) ?? 0;
  return [host, ...childrenOf(host)].reduce((sum, pid) => sum + figure(pid), 0);
}

async function timed(work: () => Promise<unknown>): Promise<number> {
  const startMs = performance.now();
  await work();
  return performance.now() - startMs;
}

function median(values: readonly number[]): number {
  return values.toSorted((a, b) => a - b)[Math.floor(values.length / 2)] ?? Number.NaN;
}

/** Resolves to the median times of a put and of a reset. */
async function runTests(cluster: Cluster): Promise<{ readonly putMs: number; readonly resetMs: number }> {
  const client = new EtcdClient({ endpoints: [(await cluster.leader()).endpoint] });
  const put = async (key: number) => {
    const done = await client.call('/etcdserverpb.KV/Put', { key: Buffer.from(`key${key}`), value: Buffer.alloc(256) });
    if (!done.ok) throw new Error(done.error.message);
  };
  const [puts, resets]: [number[], number[]] = [[], []];
  for (let test = 0; test < tests; test++) {
    for (let key = 0; key < keys; key++) puts.push(await timed(() => put(key)));
    resets.push(await timed(() => cluster.reset()));
  }
  client.close();
  return { putMs: median(puts), resetMs: median(resets) };
}

/** Resolves to the time from a heal until a leader that was cut off answers a linearizable read. */
async function timeHeal(cluster: Cluster): Promise<number> {
  const { name, endpoint } = await cluster.leader();
  await cluster.partition({ isolate: name });
  await cluster.newLeader();
  await cluster.heal();
  return timed(async () => {
    while (!(await fetch(`${endpoint}/health`)).ok);
  });
}

/** `label` gives the round a host of its own, because a host is used again only with the same environment. */
async function measure(options: ClusterOptions, label: string): Promise<Readonly<Record<string, number>>> {
  const start = async () => {
    const startMs = performance.now();
    const cluster = await startCluster({ ...options, env: { BENCH_ROUND: label } });
    return { cluster, ms: performance.now() - startMs };
  };
  const first = await start();
  const [startMicros, startMegabytes] = [ofHost(cpuMicros), ofHost(residentMegabytes)];
  const { putMs, resetMs } = await runTests(first.cluster);
  const [testsMicros, megabytes] = [ofHost(cpuMicros) - startMicros, ofHost(residentMegabytes)];
  await first.cluster.close();
  const next = await start();
  const healMs = options.etcd === undefined ? await timeHeal(next.cluster) : Number.NaN;
  await next.cluster.close();
  return {
    'first start ms': first.ms,
    'its CPU ms': startMicros / 1000,
    'next start ms': next.ms,
    'put ms': putMs,
    'reset ms': resetMs,
    'heal ms': healMs,
    'CPU ms a test': testsMicros / 1000 / tests,
    'MB at start': startMegabytes,
    'MB after': megabytes,
  };
}

const table: Record<string, Record<string, number>> = {};
for (const [name, options] of Object.entries(variants)) {
  const results: Readonly<Record<string, number>>[] = [];
  for (let round = 0; round < rounds; round++) {
    // The library keeps only two idle hosts, and ends each after 5 s. The next cluster must find its own.
    while (childrenOf(process.pid).filter(isHost).length > 1) await new Promise((later) => setTimeout(later, 100));
    results.push(await measure(options, `${name} ${round}`));
  }
  const medianOf = (column: string) => Number(median(results.map((one) => one[column] ?? Number.NaN)).toFixed(1));
  table[name] = Object.fromEntries(Object.keys(results[0] ?? {}).map((column) => [column, medianOf(column)]));
}
console.log(
  `three members, medians of ${rounds} rounds, a test is ${keys} puts and a reset; load: ${loadavg()[0]?.toFixed(1)}`,
);
console.table(table);

function isHost(pid: number): boolean {
  return readFileSync(`/proc/${pid}/comm`, 'latin1').startsWith('clusterctl-host');
}
