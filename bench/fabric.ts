/**
 * Measures what the fault fabric costs real etcd: two clusters, one with and one without it, get the same load in turn, in short rounds. So
 * other work on the machine hits both. The CPU time per put hardly depends on such work; it is printed for the members and for the process
 * with the fabric.
 *
 *   REAL_ETCD_DIR=<folder with etcd and benchmark> npm run bench -- fabric [--rounds 8] [--total 5000] [--clients 50]
 */
import { spawn } from 'node:child_process';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { cpuMicros } from '../test/support/machine/process-use.ts';
import { option } from './support/option.ts';

const realFolder = process.env['REAL_ETCD_DIR'] ?? '';
if (!existsSync(join(realFolder, 'benchmark'))) {
  console.error('bench: set REAL_ETCD_DIR to a folder that holds etcd 3.6.5 and its `benchmark` tool');
  process.exit(2);
}

const rounds = Number(option('rounds') ?? 8);
const total = Number(option('total') ?? 5_000);
const clients = Number(option('clients') ?? 50);

interface Sample {
  readonly perSecond: number;
  readonly memberMicros: number;
  readonly supervisorMicros: number;
}

interface Status {
  readonly pid: number;
  readonly processes: readonly { readonly pid: number; readonly clientUrl: string }[];
}

/** Runs a program, and resolves to its standard output when it has ended. */
function output(
  file: string,
  args: readonly string[],
  env: NodeJS.ProcessEnv,
  errors: 'inherit' | 'ignore' = 'inherit',
): Promise<string> {
  return new Promise((done, fail) => {
    const child = spawn(file, args, { env, stdio: ['ignore', 'pipe', errors] });
    let text = '';
    child.stdout.on('data', (chunk) => {
      text += chunk;
    });
    child.once('error', fail);
    child.once('exit', (code) => (code === 0 ? done(text) : fail(new Error(`${file} ${args[0]} exited with ${code}`))));
  });
}

interface Cluster {
  readonly fabric: 'off' | 'socks';
  readonly endpoints: string;
  readonly members: readonly number[];
  readonly supervisor: number;
  readonly stop: () => Promise<void>;
}

async function startCluster(fabric: Cluster['fabric']): Promise<Cluster> {
  const folder = mkdtempSync(join(tmpdir(), 'clusterctl-bench-'));
  const env = { ...process.env, XDG_RUNTIME_DIR: folder, XDG_STATE_HOME: folder };
  const cli = resolve('bin/clusterctl');
  const target = ['--state-dir', join(folder, 'data')];
  const stop = async () => {
    await output(cli, ['stop', ...target], env).catch(() => undefined);
    rmSync(folder, { recursive: true, force: true });
  };
  try {
    const etcd = ['--members', '3', '--etcd', join(realFolder, 'etcd'), '--fabric', fabric];
    await output(cli, ['start', ...etcd, ...target, '--detach'], env);
    const status: Status = JSON.parse(await output(cli, ['status', '--json', ...target], env));
    return {
      fabric,
      endpoints: status.processes.map(({ clientUrl }) => clientUrl.replace('http://', '')).join(','),
      members: status.processes.map(({ pid }) => pid),
      supervisor: status.pid,
      stop,
    };
  } catch (error) {
    await stop();
    throw error;
  }
}

/** Writes `total` keys, and resolves to the report of the `benchmark` tool. */
function load({ endpoints }: Cluster): Promise<string> {
  const size = ['--key-size=8', '--val-size=256', '--sequential-keys', `--total=${total}`];
  const args = [`--endpoints=${endpoints}`, 'put', ...size, `--clients=${clients}`, `--conns=${clients}`];
  return output(join(realFolder, 'benchmark'), args, process.env, 'ignore');
}

async function measure(cluster: Cluster): Promise<Sample> {
  const used = () => [cluster.members.reduce((sum, pid) => sum + cpuMicros(pid), 0), cpuMicros(cluster.supervisor)];
  const [members = 0, supervisor = 0] = used();
  const report = await load(cluster);
  const [membersAfter = 0, supervisorAfter = 0] = used();
  return {
    perSecond: Number(/Requests\/sec:\s+([\d.]+)/.exec(report)?.[1] ?? 0),
    memberMicros: (membersAfter - members) / total,
    supervisorMicros: (supervisorAfter - supervisor) / total,
  };
}

function median(values: readonly number[]): number {
  const sorted = values.toSorted((a, b) => a - b);
  const middle = sorted.length / 2;
  return ((sorted[Math.ceil(middle) - 1] ?? 0) + (sorted[Math.floor(middle)] ?? 0)) / 2;
}

const samples = { off: [] as Sample[], socks: [] as Sample[] };
const clusters: Cluster[] = [];
try {
  for (const fabric of ['off', 'socks'] as const) clusters.push(await startCluster(fabric));
  for (const cluster of clusters) await load(cluster);
  for (let round = 0; round < rounds; round++) {
    // Each goes first in every other round, in case the machine gets slower or faster.
    for (const cluster of round % 2 === 0 ? clusters : clusters.toReversed()) {
      samples[cluster.fabric].push(await measure(cluster));
    }
  }
} finally {
  for (const cluster of clusters) await cluster.stop();
}
for (const [fabric, all] of Object.entries(samples)) {
  const of = (field: keyof Sample) => median(all.map((sample) => sample[field])).toFixed(0);
  console.log(
    `${fabric === 'off' ? 'without' : 'with   '} the fabric: ${of('perSecond')} puts/s, ` +
      `${of('memberMicros')} µs of CPU per put in the members, ${of('supervisorMicros')} µs in the supervisor`,
  );
}
const shares = samples.socks.map(({ perSecond }, round) => perSecond / (samples.off[round]?.perSecond ?? Number.NaN));
console.log(`throughput with the fabric, of that without in the same round: ${(100 * median(shares)).toFixed(0)} %`);
