/**
 * Compares the bundled member with real etcd in one run. The same load generator, etcd's own `benchmark`, drives them in turn, so that
 * a noisy machine slows both. Prints medians, server CPU per request, and ratios.
 *
 *   REAL_ETCD_DIR=<folder with etcd and benchmark> npm run bench -- etcd [--rounds 3] [--quick]
 */
import { join, resolve } from 'node:path';
import {
  largestMegabytes,
  measure,
  medianSample,
  realFolder,
  type Sample,
  type Subject,
  startCluster,
  stopCluster,
  usualLoads,
} from './support/member-load.ts';
import { option } from './support/option.ts';

const quick = process.argv.includes('--quick');
const rounds = Number(option('rounds') ?? (quick ? 1 : 3));
const sizes = option('members')?.split(',').map(Number) ?? [1, 3];
const subjects: readonly Subject[] = [
  { name: 'etcd 3.6.5', binary: join(realFolder(), 'etcd') },
  { name: 'bundled', binary: resolve('dist/shims/etcd') },
];
const allLoads = usualLoads(quick ? 0.25 : 1);
const only = option('only');
const wanted = only === undefined ? allLoads : allLoads.filter((one) => `${one.name} ${one.clients}c`.includes(only));

function row(cells: readonly (string | number)[]): void {
  const widths = [3, 17, 6, 11, 9, 8, 8, 8, 7];
  console.log(
    cells
      .map((cell, i) => (i < 4 ? String(cell).padEnd(widths[i] ?? 8) : String(cell).padStart(widths[i] ?? 8)))
      .join(' '),
  );
}

for (const members of sizes) {
  const loads = members === 1 ? wanted.filter(({ at }) => at !== 'follower') : wanted;
  const results = new Map<string, Sample[]>();
  const memory = new Map<string, number>();
  for (let round = 0; round < rounds; round++) {
    for (const subject of subjects) {
      const cluster = await startCluster(subject, members);
      try {
        for (const work of loads) {
          const key = `${work.name} ${work.clients}c|${subject.name}`;
          const sample = await measure(cluster, work);
          results.set(key, [...(results.get(key) ?? []), sample]);
        }
        memory.set(subject.name, Math.max(memory.get(subject.name) ?? 0, largestMegabytes(cluster)));
      } finally {
        await stopCluster(cluster);
      }
    }
  }
  console.log(
    `\n${members} member${members === 1 ? '' : 's'}, median of ${rounds} round${rounds === 1 ? '' : 's'}, 8 B keys, 256 B values`,
  );
  row(['x', 'load', '', 'server', 'req/s', 'p50 ms', 'p99 ms', 'CPU µs', 'ratio']);
  for (const work of loads) {
    const [real, bundled] = subjects.map((subject) =>
      medianSample(results.get(`${work.name} ${work.clients}c|${subject.name}`) ?? []),
    );
    if (real === undefined || bundled === undefined) continue;
    const cells = (sample: Sample) => [
      sample.requestsPerSecond.toFixed(0),
      sample.p50Ms.toFixed(1),
      sample.p99Ms.toFixed(1),
      sample.cpuMicros.toFixed(1),
    ];
    const ratio = (bundled.requestsPerSecond / real.requestsPerSecond).toFixed(2);
    row([`x${members}`, work.name, `${work.clients}c`, 'etcd 3.6.5', ...cells(real), '']);
    row([`x${members}`, work.name, `${work.clients}c`, 'bundled', ...cells(bundled), ratio]);
  }
  for (const [name, megabytes] of memory) console.log(`largest RSS of a member after the run: ${name} ${megabytes} MB`);
}
