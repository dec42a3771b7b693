/** Single members on data directories that are filled beforehand. */
import { type ChildProcess, spawn } from 'node:child_process';
import { join } from 'node:path';
import { execaSync } from 'execa';
import { nodeClock } from '../../src/base/node-ports.ts';
import { encodeKeyValue } from '../../src/etcd/proto/mvccpb.ts';
import { bucketKeyBytes, writeBucketKey } from '../../src/server/mvcc/revision.ts';
import { openBackend } from '../../src/server/storage/backend/open.ts';
import { nodeDisk } from '../../src/server/storage/node-disk.ts';
import { readMark } from '../../src/server/storage/schema/meta.ts';
import { freePorts } from '../../test/support/machine/ports.ts';
import { cpuMicros } from '../../test/support/machine/process-use.ts';
import { realFolder, type Subject } from './member-load.ts';

export interface Content {
  readonly revisions: number;
  readonly keys: number;
  readonly valueBytes: number;
  /** Whether the keys are written in ascending order. By default, neighbouring keys are far apart in the file. */
  readonly isSequential?: boolean;
}

export interface Running {
  readonly process: ChildProcess;
  readonly endpoint: string;
  readonly startSeconds: number;
}

export const contents: Readonly<Record<'keys' | 'revisions' | 'large', Content>> = {
  keys: { revisions: 1_000_000, keys: 1_000_000, valueBytes: 1000 },
  revisions: { revisions: 1_000_000, keys: 1000, valueBytes: 100 },
  large: { revisions: 1_250_000, keys: 1_250_000, valueBytes: 3800 },
};

/** Makes a data directory with real etcd, and fills its database. */
export async function prepare(directory: string, content: Content): Promise<string> {
  const { revisions, keys, valueBytes, isSequential = false } = content;
  const founder = await start({ name: 'etcd 3.6.5', binary: join(realFolder(), 'etcd') }, directory);
  // The schema's version appears once the cluster has agreed on its own version.
  await new Promise((done) => setTimeout(done, 6000));
  await stop(founder);
  const path = join(directory, 'member/snap/db');
  const opened = await openBackend({ disk: nodeDisk, clock: nodeClock, path });
  if (!opened.ok) throw new Error(opened.error);
  const backend = opened.value;
  const { index, term } = readMark(backend);
  const value = Buffer.alloc(valueBytes, 'v');
  const position = Buffer.alloc(bucketKeyBytes);
  for (let i = 0; i < revisions; i++) {
    const version = Math.floor(i / keys) + 1;
    const encoded = encodeKeyValue({
      key: Buffer.from(`key/${String((isSequential ? i : i * 7919) % keys).padStart(8, '0')}`),
      createRevision: 2 + (i % keys),
      modRevision: 2 + i,
      version,
      value,
      lease: 0n,
    });
    writeBucketKey(position, 2 + i, 0, false);
    const writer = backend.put('key', bucketKeyBytes, encoded.length);
    writer.raw(position);
    writer.raw(encoded);
    backend.mark(index, term);
    if (backend.isFull) await backend.commit();
  }
  await backend.close();
  return directory;
}

export async function start(subject: Subject, directory: string, heapMegabytes = 0): Promise<Running> {
  const [client, peer] = (await freePorts(2)).map((port) => `http://127.0.0.1:${port}`);
  const flags = {
    'data-dir': directory,
    'listen-client-urls': client,
    'advertise-client-urls': client,
    'listen-peer-urls': peer,
    'initial-advertise-peer-urls': peer,
    'initial-cluster': `default=${peer}`,
    'quota-backend-bytes': 12_000_000_000,
  };
  const begun = performance.now();
  const child = spawn(
    subject.binary,
    Object.entries(flags).map(([flag, value]) => `--${flag}=${value}`),
    {
      stdio: 'ignore',
      env: {
        PATH: process.env['PATH'] ?? '',
        ...(heapMegabytes > 0 && { CLUSTERCTL_NODE_OPTIONS: `--max-old-space-size=${heapMegabytes}` }),
      },
    },
  );
  started.add(child);
  for (;;) {
    const answer = await fetch(`${client}/health`).catch(() => null);
    if (answer?.status === 200) break;
    if (child.exitCode !== null) throw new Error(`${subject.name} ended with ${child.exitCode}`);
    await new Promise((done) => setTimeout(done, 10));
  }
  return { process: child, endpoint: client ?? '', startSeconds: (performance.now() - begun) / 1000 };
}

const started = new Set<ChildProcess>();
process.on('exit', () => {
  for (const child of started) child.kill('SIGKILL');
});

export async function stop({ process: child }: Running): Promise<void> {
  started.delete(child);
  const ended = new Promise((done) => child.once('exit', done));
  child.kill('SIGTERM');
  await ended;
}

export function ctl(running: Running, ...args: string[]): string {
  return execaSync(join(realFolder(), 'etcdctl'), [...ctlFlags(running), ...args]).stdout;
}

/** Runs etcdctl without its output, and returns the processor time that the member has used meanwhile, in milliseconds. */
export function memberCpuMs(running: Running, ...args: string[]): number {
  const { pid = 0 } = running.process;
  const before = cpuMicros(pid);
  execaSync(join(realFolder(), 'etcdctl'), [...ctlFlags(running), ...args], { stdout: 'ignore' });
  return (cpuMicros(pid) - before) / 1000;
}

function ctlFlags({ endpoint }: Running): readonly string[] {
  return [`--endpoints=${endpoint}`, '--command-timeout=300s', '--dial-timeout=10s'];
}

export function timed(action: () => unknown): number {
  const begun = performance.now();
  action();
  return (performance.now() - begun) / 1000;
}
