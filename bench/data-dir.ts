/**
 * Measures whole members on large data directories. The bundled member and real etcd take turns on copies of the same directory:
 *
 *   REAL_ETCD_DIR=<folder with etcd and etcdctl> npm run bench -- data-dir [keys|revisions|large] [FOLDER]
 *
 * `keys` has a million keys of 1 KB each, and measures start, snapshot save and defragmentation. `revisions` has a million revisions of a
 * thousand keys, and measures the compaction of all of them. `large` has 5 GB, with a heap of 1 GB for the bundled member only. The default
 * is all three.
 */
import { cpSync, mkdtempSync, readFileSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { contents, ctl, prepare, type Running, start, stop, timed } from './support/filled-directory.ts';
import { realFolder, type Subject } from './support/member-load.ts';

const subjects: readonly Subject[] = [
  { name: 'etcd 3.6.5', binary: join(realFolder(), 'etcd') },
  { name: 'bundled', binary: resolve('dist/shims/etcd') },
];
const folder = mkdtempSync(join(process.argv[3] ?? tmpdir(), 'data-dir-bench-'));
const wanted = process.argv[2] === undefined ? Object.keys(contents) : [process.argv[2]];

/** Returns the CPU seconds that the process has used so far. On a busy machine they say more than a clock. */
function cpuSeconds({ process: child }: Running): number {
  const fields = readFileSync(`/proc/${child.pid}/stat`, 'utf8').split(') ')[1]?.split(' ') ?? [];
  return (Number(fields[11]) + Number(fields[12])) / 100;
}

/** Returns the most memory that the process has used, in MiB. Real etcd maps the database, so its figure includes pages of the file. */
function peakMegabytes({ process: child }: Running): number {
  const status = readFileSync(`/proc/${child.pid}/status`, 'utf8');
  return Math.round(Number(/VmHWM:\s+(\d+)/.exec(status)?.[1] ?? 0) / 1024);
}

async function measure(name: string, subject: Subject, directory: string): Promise<void> {
  const heap = name === 'large' && subject.name === 'bundled' ? 1024 : 0;
  const database = join(directory, 'member/snap/db');
  const before = statSync(database).size;
  const first = await start(subject, directory, heap);
  const starts = [`${first.startSeconds.toFixed(2)} s (CPU ${cpuSeconds(first).toFixed(2)} s)`];
  await stop(first);
  const running = await start(subject, directory, heap);
  starts.push(`${running.startSeconds.toFixed(2)} s (CPU ${cpuSeconds(running).toFixed(2)} s)`);
  const results = [`db ${(before / 1e9).toFixed(2)} GB`, `start ${starts.join(', again ')}`];
  results.push(`then ${peakMegabytes(running)} MiB`);
  if (name !== 'revisions') {
    const saved = join(folder, 'saved.db');
    results.push(`snapshot save ${timed(() => ctl(running, 'snapshot', 'save', saved)).toFixed(2)} s`);
    rmSync(saved);
  }
  if (name === 'revisions') {
    const { revisions } = contents.revisions;
    const args = ['compact', `${revisions + 1}`, '--physical'];
    results.push(`compaction ${timed(() => ctl(running, ...args)).toFixed(2)} s`);
  }
  if (name === 'large') {
    results.push(`a put ${timed(() => ctl(running, 'put', 'another', 'x')).toFixed(2)} s`);
    const count = ['get', '--prefix', 'key/', '--count-only', '--write-out=fields'];
    results.push(`keys counted ${timed(() => ctl(running, ...count)).toFixed(2)} s`);
    results.push(`HashKV ${timed(() => ctl(running, 'endpoint', 'hashkv')).toFixed(2)} s`);
  }
  results.push(
    `defrag ${timed(() => ctl(running, 'defrag')).toFixed(2)} s to ${(statSync(database).size / 1e9).toFixed(2)} GB`,
  );
  results.push(`at most ${peakMegabytes(running)} MiB`);
  await stop(running);
  console.log(`${name.padEnd(10)}${subject.name.padEnd(12)}${results.join(', ')}`);
}

try {
  for (const name of wanted) {
    const [, content] = Object.entries(contents).find(([known]) => known === name) ?? [];
    if (content === undefined) throw new Error(`there is no ${name}; there are: ${Object.keys(contents).join(', ')}`);
    const prepared = await prepare(join(folder, name), content);
    for (const subject of subjects) {
      const copy = join(folder, 'copy');
      cpSync(prepared, copy, { recursive: true });
      await measure(name, subject, copy);
      rmSync(copy, { recursive: true });
    }
    rmSync(prepared, { recursive: true });
  }
} finally {
  rmSync(folder, { recursive: true, force: true });
}
