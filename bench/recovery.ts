/**
 * Measures how three members cope with lasting faults, beside real etcd. Needs Linux, strace and 4 GB of disk space.
 *
 *   REAL_ETCD_DIR=<folder with etcd> npm run bench -- recovery [--rounds 10] [--megabytes 600] [--only TEXT]
 *
 * `--rounds` is the number of failovers at each latency. `--only` selects the rows whose titles contain the text.
 */
import { existsSync, readdirSync, readFileSync, readlinkSync, realpathSync } from 'node:fs';
import { createRequire } from 'node:module';
import { loadavg } from 'node:os';
import { join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import type { Cluster, ClusterOptions, Leader, Member } from 'clusterctl';
import { execa } from 'execa';
import { tryOr } from '../src/base/try-or.ts';
import { EtcdClient } from '../src/etcd/client/etcd-client.ts';
import { childrenOf } from '../test/support/machine/process-use.ts';
import { until } from '../test/support/until.ts';
import { median, realFolder } from './support/member-load.ts';

const { startCluster }: typeof import('clusterctl') = createRequire(import.meta.url)(resolve('dist/index.js'));

const { values } = parseArgs({
  args: process.argv.slice(2),
  options: {
    rounds: { type: 'string', default: '10' },
    megabytes: { type: 'string', default: '600' },
    only: { type: 'string', default: '' },
  },
});
// Real etcd ignores the variable, but would refuse the option.
process.env['CLUSTERCTL_RECOVERY'] ??= 'fast';
const rounds = Number(values.rounds);
const megabytes = Number(values.megabytes);
if (![rounds, megabytes].every((count) => Number.isInteger(count) && count > 0)) {
  console.error('bench: --rounds and --megabytes must be positive integers');
  process.exit(2);
}
const giveUpMs = 10_000;

interface Situation {
  readonly title: string;
  readonly options?: ClusterOptions;
  measure(cluster: Cluster): Promise<string>;
}

const situations: readonly Situation[] = [
  ...[0, 20, 50, 100].map((latencyMs) => ({
    title: `the leader dies, links take ${latencyMs} ms`,
    measure: (cluster: Cluster) => failOver(cluster, latencyMs),
  })),
  { title: "the leader's disk hangs, one of its links is cut", measure: hungDisk },
  { title: "writes to the leader's db take 1 s", measure: slowDatabase },
  {
    title: `a follower returns ${megabytes} MB behind`,
    options: { fsync: false, flags: { 'election-timeout': 3000 } },
    measure: backlog,
  },
  { title: 'a follower is cut off from the leader only', measure: cutFollower },
];

async function failOver(cluster: Cluster, latencyMs: number): Promise<string> {
  if (latencyMs > 0) await cluster.delay(latencyMs);
  const timesMs: number[] = [];
  let singleTerms = 0;
  for (let round = 0; round < rounds; round++) {
    // The connections of the restarted member settle, and the kill falls anywhere between two heartbeats.
    await sleep(1_000 + Math.random() * 100);
    const [leader, ...followers] = await byRole(cluster);
    const pid = pidOf(leader);
    const killing = cluster.kill(leader.name);
    await until(() => !existsSync(`/proc/${pid}`));
    timesMs.push(await timeToWrite(followers));
    if ((await cluster.leader()).term === leader.term + 1) singleTerms++;
    await (await killing).heal();
    await cluster.caughtUp();
  }
  return `${describeWait(median(timesMs))} (median), one term in ${singleTerms} of ${rounds}`;
}

async function hungDisk(cluster: Cluster): Promise<string> {
  const [leader, near, far] = await byRole(cluster);
  await cluster.partition({ links: [`${leader.name}=${far.name}`] });
  // Small syncs of a bundled member would block its whole process, which is the easier case.
  const value = Buffer.alloc(8_192);
  return withSlowCalls(leader, 'fdatasync,fsync', 2 * giveUpMs, [], async () =>
    describeWait(await timeToWrite([near], value)),
  );
}

async function slowDatabase(cluster: Cluster): Promise<string> {
  const [leader, follower] = await byRole(cluster);
  let slowestMs = 0;
  await withSlowCalls(leader, 'pwrite64,pwritev', 1_000, ['-P', `${leader.dataDir}/member/snap/db`], async () => {
    for (const endMs = performance.now() + giveUpMs; performance.now() < endMs; await sleep(20))
      slowestMs = Math.max(slowestMs, await timeToWrite([follower]));
  });
  return `${(await cluster.leader()).term - leader.term} elections, slowest put at a follower ${slowestMs.toFixed(0)} ms`;
}

async function backlog(cluster: Cluster): Promise<string> {
  const [leader, follower] = await byRole(cluster);
  const stopped = await cluster.stop(follower.name);
  const client = new EtcdClient({ endpoints: [leader.endpoint] });
  try {
    for (let left = megabytes; left > 0; left--)
      if (!(await put(client, Buffer.alloc(1_000_000)))) throw new Error('a put failed while the backlog was written');
  } finally {
    client.close();
  }
  const before = await sentBytes(leader);
  await stopped.heal();
  await cluster.caughtUp({ within: '5m' });
  return `${(((await sentBytes(leader)) - before) / 1e6).toFixed(0)} MB sent`;
}

/** The exception to the rule of progress: the leader keeps its quorum, so the follower stays without a leader. */
async function cutFollower(cluster: Cluster): Promise<string> {
  const [leader, follower] = await byRole(cluster);
  await cluster.partition({ links: [`${leader.name}=${follower.name}`] });
  return `${describeWait(await timeToWrite([follower]))} at that follower`;
}

async function byRole(cluster: Cluster): Promise<[Leader, Member, Member]> {
  const leader = await cluster.leader();
  const [first, second] = cluster.members.filter(({ name }) => name !== leader.name);
  if (first === undefined || second === undefined) throw new Error('expected two followers');
  return [leader, first, second];
}

/** Sends each member a put every 20 ms. Resolves to the milliseconds until one succeeds, or to Infinity. */
async function timeToWrite(members: readonly Member[], value = Buffer.from('value')): Promise<number> {
  const clients = members.map(({ endpoint }) => new EtcdClient({ endpoints: [endpoint] }));
  const startedMs = performance.now();
  let tookMs = Number.POSITIVE_INFINITY;
  const attempt = async (client: EtcdClient): Promise<void> => {
    if (await put(client, value)) tookMs = Math.min(tookMs, performance.now() - startedMs);
  };
  const attempts: Promise<void>[] = [];
  while (!Number.isFinite(tookMs) && performance.now() - startedMs < giveUpMs) {
    attempts.push(...clients.map(attempt));
    await sleep(20);
  }
  for (const client of clients) client.close();
  await Promise.all(attempts);
  return tookMs;
}

async function put(client: EtcdClient, value: Buffer): Promise<boolean> {
  return (await client.call('/etcdserverpb.KV/Put', { key: Buffer.from('key'), value }, { timeoutMs: giveUpMs })).ok;
}

function describeWait(waitMs: number): string {
  return Number.isFinite(waitMs) ? `a put after ${waitMs.toFixed(0)} ms` : `no put in ${giveUpMs / 1000} s`;
}

async function sentBytes({ endpoint }: Member): Promise<number> {
  const metrics = await (await fetch(`${endpoint}/metrics`)).text();
  const counters = [...metrics.matchAll(/^etcd_network_peer_sent_bytes_total\S+ (\S+)$/gm)];
  return counters.reduce((sum, [, bytes]) => sum + Number(bytes), 0);
}

/** Delays system calls of a member while `action` runs. Unlike `cluster.disk`, this also works on real etcd. */
async function withSlowCalls<T>(
  member: Member,
  calls: string,
  delayMs: number,
  filter: readonly string[],
  action: () => Promise<T>,
): Promise<T> {
  const pid = pidOf(member);
  const rules = ['-e', `trace=${calls}`, '-e', `inject=${calls}:delay_enter=${delayMs * 1000}`];
  const tracer = execa('strace', ['-f', '-p', `${pid}`, ...filter, ...rules], { reject: false });
  const isTraced = (thread: string) =>
    !readFileSync(`/proc/${pid}/task/${thread}/status`, 'utf8').includes('TracerPid:\t0');
  let result: T;
  try {
    await until(() => readdirSync(`/proc/${pid}/task`).every(isTraced), { what: `strace to attach to ${member.name}` });
    result = await action();
  } finally {
    tracer.kill();
  }
  const { stderr } = await tracer;
  if (!calls.split(',').some((call) => stderr.includes(`${call}(`)))
    throw new Error(`strace delayed no call: ${stderr}`);
  return result;
}

/** Finds the process that has the member's database open. */
function pidOf({ name, dataDir }: Member): number {
  const database = realpathSync(`${dataDir}/member/snap/db`);
  const filesOf = (id: number) =>
    readdirSync(`/proc/${id}/fd`).map((fd) => tryOr(() => readlinkSync(`/proc/${id}/fd/${fd}`), ''));
  const pid = descendantsOf(process.pid).find((id) => filesOf(id).includes(database));
  if (pid === undefined) throw new Error(`cannot find the process of ${name}`);
  return pid;
}

function descendantsOf(pid: number): number[] {
  return childrenOf(pid).flatMap((child) => [child, ...descendantsOf(child)]);
}

const subjects: Readonly<Record<string, ClusterOptions>> = {
  bundled: {},
  'etcd 3.6.5': { etcd: join(realFolder(), 'etcd') },
};
for (const { title, options, measure } of situations.filter((situation) => situation.title.includes(values.only))) {
  console.log(`${title} (load ${loadavg()[0]?.toFixed(0)})`);
  for (const [name, subject] of Object.entries(subjects)) {
    const cluster = await startCluster({ members: 3, ...subject, ...options });
    try {
      console.log(`  ${name.padEnd(12)}${await measure(cluster)}`);
    } finally {
      await cluster.close();
    }
  }
}
