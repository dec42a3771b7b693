/**
 * How long a client that sends one write at a time waits for three members, new ones and warm ones, beside real etcd:
 *
 *   REAL_ETCD_DIR=<folder with etcd and benchmark> npm run bench -- lone-client [PUTS]
 */
import { loadavg } from 'node:os';
import { join, resolve } from 'node:path';
import { lonePuts } from './support/lone-puts.ts';
import { type Cluster, measure, realFolder, startCluster, stopCluster, usualLoads } from './support/member-load.ts';

const puts = Number(process.argv[2] ?? 2000);
const subjects = [
  { name: 'etcd 3.6.5', binary: join(realFolder(), 'etcd') },
  { name: 'bundled', binary: resolve('dist/shims/etcd') },
];
const clusters: Cluster[] = [];

async function show(title: string, at: 'leader' | 'follower'): Promise<void> {
  for (const [i, { waitsMicros, cpuMicros }] of (await lonePuts(clusters, at, puts)).entries()) {
    const cells = [...[0.1, 0.5, 0.9].map((share) => waitsMicros[Math.floor(share * puts)] ?? Number.NaN), cpuMicros];
    console.log(
      `${title.padEnd(22)} ${subjects[i]?.name.padEnd(10)} ${cells.map((one) => one.toFixed(0).padStart(7)).join('')}`,
    );
  }
}

try {
  for (const subject of subjects) clusters.push(await startCluster(subject, 3));
  console.log(`${puts} puts each, µs; load ${loadavg()[0]?.toFixed(0)}`);
  console.log('                                      p10    p50    p90    CPU');
  await show('new members, leader', 'leader');
  for (const load of usualLoads(0.2).slice(0, 1)) for (const cluster of clusters) await measure(cluster, load);
  await show('leader', 'leader');
  await show('follower', 'follower');
} finally {
  await Promise.all(clusters.map(stopCluster));
}
