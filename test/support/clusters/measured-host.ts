/** Runs clusters of objects in one host, and measures what it holds afterwards. Needs /proc. */
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Cluster } from 'clusterctl';
import { expect } from 'vitest';
import { clientOf, memberOf, scratchFolder } from './clusters.ts';
import { startCluster } from './lenient-cluster.ts';

/** Makes a host load host-probe.cjs. */
export const probeOptions = `--expose-gc --require=${fileURLToPath(new URL('host-probe.cjs', import.meta.url))}`;

const measureTimeoutMs = 60_000;

/** What tests do with a cluster, one after the other. Each leaves it to `close()` to clean up. */
const uses: readonly ((cluster: Cluster) => Promise<unknown>)[] = [
  (cluster) => cluster.reset(),
  (cluster) => cluster.restart('follower'),
  (cluster) => cluster.partition({ isolate: 'follower' }),
  (cluster) => cluster.disk('etcd1', { fail: 'EIO' }),
  async (cluster) => {
    await cluster.clock('etcd1', { strobe: '1h' });
    // So much moves the database to a thread.
    await clientOf(memberOf(cluster, 0)).put('large', 'x'.repeat(500_000));
    await cluster.change('compact');
  },
  (cluster) => clientOf(memberOf(cluster, 0)).get('crash-at-once', true),
  (cluster) => fetch(`${cluster.endpoints[0]}/metrics`).then((page) => page.text()),
  (cluster) => clientOf(memberOf(cluster, 0)).call('etcdserverpb.Auth/UserAdd', { name: 'ann', password: 'secret' }),
  (cluster) => clientOf(memberOf(cluster, 0)).call('etcdserverpb.Lease/LeaseGrant', { TTL: 3600 }),
  async (cluster) => {
    const watch = clientOf(memberOf(cluster, 0)).stream('etcdserverpb.Watch/Watch');
    watch.on('error', () => {}).write({ create_request: { key: Buffer.from('a'), progress_notify: true } });
    await new Promise((created) => watch.once('data', created));
  },
];

interface Held {
  readonly heapBytes: number;
  readonly bufferBytes: number;
  /** Of members, handles, descriptors, threads, listeners of the process, and files. */
  readonly counts: Readonly<Record<string, number>>;
}

/** Returns a function that runs ten clusters in each round, one for each use, and resolves to what their host holds then. */
export function measuredHost(): (rounds: number) => Promise<Held> {
  const folder = scratchFolder();
  const [file, files] = [join(folder, 'held.json'), join(folder, 'files')];
  mkdirSync(files);
  const env = {
    CLUSTERCTL_NODE_OPTIONS: probeOptions,
    HOST_PROBE_FILE: file,
    TMPDIR: files,
    XDG_STATE_HOME: files,
    XDG_CACHE_HOME: join(folder, 'cache'),
  };
  return async (rounds) => {
    for (const use of Array.from({ length: rounds }, () => uses).flat()) {
      await using cluster = await startCluster({ processes: false, fsync: false, env, flags: { 'bcrypt-cost': 4 } });
      await clientOf(memberOf(cluster, 1)).put('colour', 'green');
      await use(cluster);
    }
    const hosts = [...new Set(readFileSync(`${file}.pids`, 'utf8').trim().split('\n'))];
    expect(hosts).toHaveLength(1);
    rmSync(file, { force: true });
    process.kill(Number(hosts[0]), 'SIGWINCH');
    // This blocks, so that the library cannot end the host for having no cluster.
    const sleeper = new Int32Array(new SharedArrayBuffer(4));
    for (const endMs = performance.now() + measureTimeoutMs; !existsSync(file) && performance.now() < endMs;)
      Atomics.wait(sleeper, 0, 0, 20);
    const { heapBytes, bufferBytes, ...counts } = JSON.parse(readFileSync(file, 'utf8'));
    return { heapBytes, bufferBytes, counts: { ...counts, files: readdirSync(files, { recursive: true }).length } };
  };
}
