/** Members under load: starts them, drives them with etcd's own `benchmark`, and measures what a request costs. */
import { type ChildProcess, spawn } from 'node:child_process';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { cpuMicros, proportionalMegabytes, residentMegabytes } from '../../test/support/machine/process-use.ts';

export interface Subject {
  readonly name: string;
  readonly binary: string;
}

export interface Load {
  readonly name: string;
  readonly clients: number;
  /** The members that get the load. At a follower, a write takes two more messages between members. */
  readonly at: 'all' | 'leader' | 'follower';
  readonly conns: number;
  readonly total: number;
  readonly args: readonly string[];
}

export interface Sample {
  readonly requestsPerSecond: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  /** The processor time of all members for each request. */
  readonly cpuMicros: number;
}

export interface Cluster {
  readonly endpoints: Readonly<Record<Load['at'], readonly string[]>>;
  readonly processes: readonly ChildProcess[];
  readonly directory: string;
}

/** Returns the folder of real etcd and its tools, and ends the process if there is none. */
export function realFolder(): string {
  const folder = process.env['REAL_ETCD_DIR'];
  if (folder !== undefined && existsSync(join(folder, 'benchmark'))) return folder;
  console.error('bench: set REAL_ETCD_DIR to a folder that holds etcd 3.6.5 and its `benchmark` tool');
  process.exit(2);
}

const put = ['put', '--key-size=8', '--val-size=256', '--sequential-keys', '--key-space-size=100000'];

/**
 * Returns the loads of all benchmarks, with this part of their requests. The heavy load of each kind comes first, so that a lone client's
 * latency is measured on a process that has warmed up.
 */
export function usualLoads(scale: number): readonly Load[] {
  const load = (
    name: string,
    clients: number,
    total: number,
    args: readonly string[],
    at: Load['at'] = 'all',
  ): Load => {
    return { name, clients, at, conns: Math.min(clients, 100), total: Math.ceil(total * scale), args };
  };
  return [
    load('put', 1000, 100_000, put),
    load('put', 1, 4_000, put, 'leader'),
    load('put at a follower', 1, 4_000, put, 'follower'),
    load('range l', 1000, 100_000, ['range', 'foo', '--consistency=l']),
    load('range l', 1, 8_000, ['range', 'foo', '--consistency=l'], 'leader'),
    load('range s', 1000, 100_000, ['range', 'foo', '--consistency=s']),
    load('range s', 1, 8_000, ['range', 'foo', '--consistency=s'], 'leader'),
    load('txn-put', 1000, 60_000, ['txn-put', '--key-size=8', '--val-size=256', '--txn-ops=1']),
    load('keep-alive', 1000, 100_000, ['lease-keepalive']),
  ];
}

/**
 * Finds ports that nobody listens on. They are below the ephemeral range, so that the load generator's outgoing connections cannot take
 * one.
 */
async function freePorts(count: number): Promise<number[]> {
  const ports: number[] = [];
  while (ports.length < count) {
    const port = 10_000 + Math.floor(Math.random() * 22_000);
    const free = await new Promise<boolean>((done) => {
      const server = createServer();
      server.once('error', () => done(false));
      server.listen(port, '127.0.0.1', () => server.close(() => done(true)));
    });
    if (free && !ports.includes(port)) ports.push(port);
  }
  return ports;
}

function run(command: string, args: readonly string[]): Promise<{ code: number | null; stdout: string }> {
  return new Promise((done, fail) => {
    const child = spawn(command, args, { stdio: ['ignore', 'pipe', 'ignore'] });
    let stdout = '';
    child.stdout.on('data', (chunk) => {
      stdout += String(chunk);
    });
    child.on('error', fail);
    child.on('close', (code) => done({ code, stdout }));
  });
}

/** A connection that stays open would count as a client of its member. */
const once = { headers: { connection: 'close' } };

/** Starts the processes, and does not wait for them. Nobody leads yet, so all kinds of endpoints are the same. */
export async function spawnCluster(subject: Subject, members: number): Promise<Cluster> {
  const ports = await freePorts(members * 2);
  const directory = mkdtempSync(join(tmpdir(), 'clusterctl-bench-'));
  const url = (index: number) => `http://127.0.0.1:${ports[index]}`;
  const initial = Array.from({ length: members }, (_, i) => `m${i}=${url(2 * i)}`).join(',');
  const processes = Array.from({ length: members }, (_, i) =>
    spawn(
      subject.binary,
      [
        `--name=m${i}`,
        `--data-dir=${join(directory, `m${i}`)}`,
        `--listen-peer-urls=${url(2 * i)}`,
        `--initial-advertise-peer-urls=${url(2 * i)}`,
        `--listen-client-urls=${url(2 * i + 1)}`,
        `--advertise-client-urls=${url(2 * i + 1)}`,
        `--initial-cluster=${initial}`,
        '--log-level=fatal',
      ],
      { stdio: ['ignore', 'ignore', 'inherit'] },
    ),
  );
  const endpoints = Array.from({ length: members }, (_, i) => url(2 * i + 1));
  return { endpoints: { all: endpoints, leader: endpoints, follower: endpoints }, processes, directory };
}

export async function startCluster(subject: Subject, members: number): Promise<Cluster> {
  const {
    endpoints: { all: endpoints },
    processes,
    directory,
  } = await spawnCluster(subject, members);
  const deadline = Date.now() + 30_000;
  for (const endpoint of endpoints) {
    for (;;) {
      const healthy = await fetch(`${endpoint}/health`, once).then(
        (answer) => answer.status === 200,
        () => false,
      );
      if (healthy) break;
      const ended = processes.find((child) => child.exitCode !== null);
      if (ended !== undefined) throw new Error(`${subject.name}: a member exited with code ${ended.exitCode}`);
      if (Date.now() > deadline) throw new Error(`${subject.name}: no healthy cluster within 30 s`);
      await new Promise((done) => setTimeout(done, 5));
    }
  }
  const leads = await Promise.all(endpoints.map(isLeader));
  const leader = endpoints.filter((_, i) => leads[i]);
  const follower = endpoints.filter((_, i) => !leads[i]).slice(0, 1);
  return { endpoints: { all: endpoints, leader, follower }, processes, directory };
}

async function isLeader(endpoint: string): Promise<boolean> {
  const metrics = await (await fetch(`${endpoint}/metrics`, once)).text();
  return /^etcd_server_is_leader 1$/m.test(metrics);
}

export async function stopCluster(cluster: Cluster): Promise<void> {
  await Promise.all(
    cluster.processes.map(async (child) => {
      if (child.exitCode !== null || child.signalCode !== null) return;
      const ended = new Promise((done) => child.once('exit', done));
      child.kill('SIGKILL');
      await ended;
    }),
  );
  rmSync(cluster.directory, { recursive: true, force: true });
}

export function clusterCpuMicros(cluster: Cluster): number {
  return cluster.processes.reduce((sum, child) => sum + cpuMicros(child.pid ?? 0), 0);
}

export function largestMegabytes(cluster: Cluster): number {
  return Math.round(Math.max(...cluster.processes.map((child) => residentMegabytes(child.pid ?? 0))));
}

/** Returns the proportional set size of all members together. */
export function clusterMegabytes(cluster: Cluster): number {
  return cluster.processes.reduce((sum, child) => sum + proportionalMegabytes(child.pid ?? 0), 0);
}

export async function measure(cluster: Cluster, work: Load): Promise<Sample> {
  const before = clusterCpuMicros(cluster);
  const { code, stdout } = await run(join(realFolder(), 'benchmark'), [
    `--endpoints=${cluster.endpoints[work.at].join(',')}`,
    `--conns=${work.conns}`,
    `--clients=${work.clients}`,
    ...work.args,
    `--total=${work.total}`,
  ]);
  const after = clusterCpuMicros(cluster);
  const number = (pattern: RegExp) => Number(pattern.exec(stdout)?.[1] ?? Number.NaN);
  const failed = /Error distribution/.test(stdout);
  if (code !== 0 || failed) throw new Error(`benchmark ${work.name}: exit ${code}\n${stdout}`);
  return {
    requestsPerSecond: number(/Requests\/sec:\s+([\d.]+)/),
    p50Ms: number(/50% in ([\d.]+)/) * 1000,
    p99Ms: number(/99% in ([\d.]+)/) * 1000,
    cpuMicros: (after - before) / work.total,
  };
}

export function median(values: readonly number[]): number {
  const sorted = [...values].sort((a, b) => a - b);
  return sorted[Math.floor(sorted.length / 2)] ?? Number.NaN;
}

export function medianSample(samples: readonly Sample[]): Sample {
  return {
    requestsPerSecond: median(samples.map((sample) => sample.requestsPerSecond)),
    p50Ms: median(samples.map((sample) => sample.p50Ms)),
    p99Ms: median(samples.map((sample) => sample.p99Ms)),
    cpuMicros: median(samples.map((sample) => sample.cpuMicros)),
  };
}
