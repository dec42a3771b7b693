/**
 * What the disk tracer costs: single file calls, and a put on one real etcd, each beside the same without the tracer.
 *
 *   REAL_ETCD_DIR=<folder with etcd and benchmark> npm run bench -- disk-tracer [PUTS]
 */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { loadavg, tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { shellWord } from '../src/base/shell/shell-word.ts';
import { DiskTracer } from '../src/faults/disk/tracer.ts';
import { openCProgram } from '../src/run/programs/c-program.ts';
import { lonePuts } from './support/lone-puts.ts';
import { type Cluster, realFolder, startCluster, stopCluster } from './support/member-load.ts';

const puts = Number(process.argv[2] ?? 3000);
const calls = {
  'write outside the folder': 'fs.writeSync(outside, bytes)',
  append: 'fs.writeSync(inside, bytes)',
  'overwrite and sync': 'fs.writeSync(inside, bytes, 0, 256, 0); fs.fdatasyncSync(inside)',
};

const etcd = join(realFolder(), 'etcd');
const program = await openCProgram(resolve('dist'), 'disk-tracer');
if (!program.ok) throw new Error(`no disk tracer: ${program.error}`);
const folder = mkdtempSync(join(tmpdir(), 'clusterctl-bench-'));
// The clusters create their data below it.
process.env['TMPDIR'] = folder;
const tracer = new DiskTracer(program.value.path, folder, console.error);
const clusters: Cluster[] = [];

/** Returns a script that runs the program under the tracer. */
function traced(file: string, name: string): string {
  const command = [...tracer.wrapper, file, file].map(shellWord).join(' ');
  writeFileSync(join(folder, name), `#!/bin/sh\nexec ${command} "$@"\n`, { mode: 0o755 });
  return join(folder, name);
}

function medianMicros(node: string, call: string): number {
  const script = `
    const [inside, outside, bytes] = [fs.openSync('file' + process.pid, 'w'), fs.openSync('/dev/null', 'w'), Buffer.alloc(256)];
    const measure = () => { const start = performance.now(); ${call}; return performance.now() - start; };
    String(1000 * Float64Array.from({ length: 2000 }, measure).sort()[1000])`;
  return Number(execFileSync(node, ['-p', script], { cwd: folder, encoding: 'utf8' }));
}

function show(title: string, [plain = Number.NaN, withTracer = Number.NaN]: readonly (number | undefined)[]): void {
  const cells = [plain.toFixed(1), withTracer.toFixed(1), (withTracer / plain).toFixed(2)];
  console.log(title.padEnd(26) + cells.map((cell) => cell.padStart(9)).join(''));
}

try {
  await tracer.status();
  console.log(`${`median µs; load ${loadavg()[0]?.toFixed(0)}`.padEnd(26)}    plain   traced    ratio`);
  const nodes = [process.execPath, traced(process.execPath, 'node')];
  for (const [title, call] of Object.entries(calls))
    show(
      title,
      nodes.map((node) => medianMicros(node, call)),
    );
  for (const binary of [etcd, traced(etcd, 'etcd')]) clusters.push(await startCluster({ name: 'etcd', binary }, 1));
  const medians = (await lonePuts(clusters, 'leader', puts)).map(({ waitsMicros }) => waitsMicros[puts >> 1]);
  show('etcd put (goal: 1.3)', medians);
} finally {
  await Promise.all(clusters.map(stopCluster));
  await tracer.close();
  program.value.close();
  rmSync(folder, { recursive: true });
}
