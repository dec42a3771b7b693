/**
 * Measures how long clients wait for members that start, fail or stop, beside real etcd:
 *
 *   REAL_ETCD_DIR=<folder with etcd> npm run bench -- failover [--rounds 5]
 */
import { join, resolve } from 'node:path';
import { EtcdClient } from '../src/etcd/client/etcd-client.ts';
import { type Cluster, median, realFolder, type Subject, startCluster, stopCluster } from './support/member-load.ts';
import { option } from './support/option.ts';

const rounds = Number(option('rounds') ?? 5);
const betweenWritesMs = 5;
const subjects: readonly Subject[] = [
  { name: 'bundled', binary: resolve('dist/shims/etcd') },
  { name: 'etcd 3.6.5', binary: join(realFolder(), 'etcd') },
];

/** Returns how long this takes, in milliseconds. */
async function timed(action: () => Promise<unknown>): Promise<number> {
  const begunMs = performance.now();
  await action();
  return performance.now() - begunMs;
}

/**
 * Resolves when one of many writes is acknowledged. A single one would say little: what a follower has sent to a leader that ends then is
 * lost, and its client waits in vain.
 */
function write(client: EtcdClient): Promise<void> {
  const request = { key: Buffer.from('key'), value: Buffer.from('value') };
  return new Promise((resolve) => {
    const timer = setInterval(async () => {
      const answer = await client.call('/etcdserverpb.KV/Put', request, { timeoutMs: 5_000 });
      if (!answer.ok) return;
      clearInterval(timer);
      resolve();
    }, betweenWritesMs);
  });
}

/** Ends the leader with this signal. Resolves to the times until a write is acknowledged again, and until the leader has ended. */
async function endLeader(cluster: Cluster, signal: NodeJS.Signals): Promise<readonly [writeMs: number, endMs: number]> {
  const { leader, follower, all } = cluster.endpoints;
  const process = cluster.processes[all.indexOf(leader[0] ?? '')];
  if (process === undefined) throw new Error('the cluster has no leader');
  const client = new EtcdClient({ endpoints: follower });
  try {
    await write(client);
    const ended = timed(() => new Promise((done) => process.once('exit', done)));
    process.kill(signal);
    return [await timed(() => write(client)), await ended];
  } finally {
    client.close();
  }
}

const rows = new Map<string, number[]>();
const note = (subject: Subject, what: string, ms: number): void => {
  const key = `${subject.name}: ${what}`;
  rows.set(key, [...(rows.get(key) ?? []), ms]);
};
for (let round = 0; round < rounds; round++) {
  for (const subject of subjects) {
    const begunMs = performance.now();
    const lone = await startCluster(subject, 1);
    note(subject, 'from exec of one member to serving clients', performance.now() - begunMs);
    await stopCluster(lone);
    for (const signal of ['SIGKILL', 'SIGTERM'] as const) {
      const cluster = await startCluster(subject, 3);
      try {
        const [writeMs, endMs] = await endLeader(cluster, signal);
        note(subject, `from ${signal} of the leader to the next acknowledged put`, writeMs);
        if (signal === 'SIGTERM') note(subject, 'from SIGTERM of the leader to its end', endMs);
      } finally {
        await stopCluster(cluster);
      }
    }
  }
}
for (const [what, all] of [...rows].sort()) {
  const figures = [Math.min(...all), median(all), Math.max(...all)].map((ms) => ms.toFixed(0));
  console.log(`${what}: ${figures.join('/')} ms`);
}
