/**
 * Compares builds of the bundled member: that of another checkout, this one, and this one again, in turn. The difference between the two
 * identical builds shows what the machine's noise amounts to; a change costs something only if it exceeds that.
 *
 *   REAL_ETCD_DIR=<folder with etcd's benchmark> npm run bench -- builds OTHER_CHECKOUT [--pairs 10] [--only put]
 */
import { existsSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import {
  type Load,
  measure,
  median,
  realFolder,
  type Sample,
  type Subject,
  startCluster,
  stopCluster,
  usualLoads,
} from './support/member-load.ts';

const { values, positionals } = parseArgs({
  args: process.argv.slice(2),
  options: { pairs: { type: 'string', default: '10' }, only: { type: 'string', default: '' } },
  allowPositionals: true,
});
const [other = ''] = positionals;
const shim = 'dist/shims/etcd';
if (other === '' || !existsSync(join(other, shim))) {
  console.error(`bench: name a checkout that is built, so that it has ${shim}, not ${JSON.stringify(other)}`);
  process.exit(2);
}
realFolder(); // says what is missing before anything starts
const subjects: readonly Subject[] = [
  { name: 'other', binary: resolve(other, shim) },
  { name: 'this', binary: resolve(shim) },
  { name: 'this again', binary: resolve(shim) },
];
/** Short enough for ten pairs in a few minutes. The first load runs on a member that is still cold, as in many tests. */
const loads = usualLoads(0.3).filter(
  (one) => one.at !== 'follower' && `${one.name} ${one.clients}c`.includes(values.only),
);

/** Runs all loads on a new member of this build. */
async function sampled(subject: Subject): Promise<ReadonlyMap<Load, Sample>> {
  const cluster = await startCluster(subject, 1);
  try {
    const samples = new Map<Load, Sample>();
    for (const load of loads) samples.set(load, await measure(cluster, load));
    return samples;
  } finally {
    await stopCluster(cluster);
  }
}

const rounds: (readonly ReadonlyMap<Load, Sample>[])[] = [];
for (let pair = 1; pair <= Number(values.pairs); pair++) {
  // Whoever comes first may find the processor cooler, so the order turns round each time.
  const order = pair % 2 === 0 ? subjects : subjects.toReversed();
  const samples = new Map<Subject, ReadonlyMap<Load, Sample>>();
  for (const subject of order) samples.set(subject, await sampled(subject));
  rounds.push(subjects.map((subject) => samples.get(subject) ?? new Map()));
  console.error(`pair ${pair} of ${values.pairs}`);
}

/** Returns min, median and max of what the second build needs in relation to the first, in each pair. */
function ratios(load: Load, of: keyof Sample, first: number, second: number): string {
  const all = rounds.map((round) => (round[second]?.get(load)?.[of] ?? 0) / (round[first]?.get(load)?.[of] ?? 0));
  return [Math.min(...all), median(all), Math.max(...all)].map((ratio) => ratio.toFixed(2)).join(' ');
}

console.log(`\n1 member, ${rounds.length} pairs: minimum, median and maximum of the ratios`);
const row = (cells: readonly string[]) => console.log(cells.map((cell) => cell.padEnd(18)).join(''));
row(['', 'CPU: this/other', 'identical builds', 'req/s: this/other', 'identical builds']);
for (const load of loads) {
  const compared = (of: keyof Sample) => [ratios(load, of, 0, 1), ratios(load, of, 1, 2)];
  row([`${load.name} ${load.clients}c`, ...compared('cpuMicros'), ...compared('requestsPerSecond')]);
}
