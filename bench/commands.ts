/**
 * Measures the processor time of commands, each beside its floor: `logs` and `attach` on 200,000 lines, `replay` of 3,000 elections,
 * `fault` on 200 processes, and `etcdctl put`.
 *
 *   REAL_ETCD_DIR=<folder with etcd and benchmark> npm run bench -- commands [--rounds 3] [--checkout OTHER]
 */
import { mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { execa } from 'execa';
import { z } from 'zod';
import { longRecording } from '../test/support/chaos/long-recording.ts';
import { childrenCpuMicros, cpuMicros } from '../test/support/machine/process-use.ts';
import { median, realFolder, startCluster, stopCluster } from './support/member-load.ts';

const { values } = parseArgs({
  options: { rounds: { type: 'string', default: '3' }, checkout: { type: 'string', default: '.' } },
});
const clusterctl = resolve(values.checkout, 'bin/clusterctl');
using folder = mkdtempDisposableSync(join(tmpdir(), 'clusterctl-bench-'));
const options = { cwd: folder.path, env: { NODE_EXTRA_CA_CERTS: undefined } };

/** Returns milliseconds of processor time. */
type Measurement = () => Promise<number>;

function cpuOf(program: string, args: readonly string[], times = 1): Measurement {
  return async () => {
    const before = childrenCpuMicros();
    for (let i = 0; i < times; i++) await execa(program, args, { ...options, stdout: 'ignore' });
    return (childrenCpuMicros() - before) / 1000 / times;
  };
}

async function compare(title: string, measured: Measurement, floorTitle: string, floor: Measurement): Promise<void> {
  const rounds: (readonly [number, number])[] = [];
  for (let round = 0; round < Number(values.rounds); round++) rounds.push([await measured(), await floor()]);
  const [ms, floorMs] = [median(rounds.map(([one]) => one)), median(rounds.map(([, one]) => one))];
  const figures = [`${ms.toFixed(0)} ms`, `${floorMs.toFixed(0)} ms`, `${(ms / floorMs).toFixed(2)} ×`];
  console.log(`${title.padEnd(40)}${figures.map((figure) => figure.padStart(10)).join('')}  ${floorTitle}`);
}

/** Both patterns match the same lines: every thousandth, the first ones and the last. */
const [word, group] = ['from', String.raw`(\d+\.){3}\d+`];
/** With an argument, it repeats a first line until that file exists, prints slowly enough for `attach`, and stays after its last line. */
const printer = `
  const [gate] = process.argv.slice(2);
  const pause = (ms) => new Promise((done) => setTimeout(done, ms));
  for (; gate && !process.getBuiltinModule('fs').existsSync(gate); await pause(50)) console.log('first from 10.0.0.1');
  for (let block = 0; block < 200; block++, await pause(gate ? 50 : 0))
    console.log('GET /orders took 12 ms and returned 200 with a body of 1234 bytes\\n'.repeat(999) + 'a call from 10.0.0.1');
  console.log('last from 10.0.0.1');
  if (gate) await pause(600_000);`;
writeFileSync(join(folder.path, 'print.mjs'), printer);
writeFileSync(join(folder.path, 'Procfile'), 'web: node print.mjs $GATE\n');

let gates = 0;

function attached(pattern: string): Measurement {
  return async () => {
    const gate = join(folder.path, `gate-${gates++}`);
    await execa(clusterctl, ['start', '--detach', '--history=false'], { ...options, env: { GATE: gate } });
    const attach = execa(clusterctl, ['attach', '--grep', pattern], { ...options, reject: false });
    try {
      for await (const line of attach.iterable({ preserveNewlines: true })) {
        if (line.includes('first')) writeFileSync(gate, '');
        if (!line.includes('last')) continue;
        const ms = cpuMicros(attach.pid ?? 0) / 1000;
        attach.kill();
        return ms;
      }
      throw new Error(`attach has ended before the last line: ${(await attach).stderr}`);
    } finally {
      await execa(clusterctl, ['stop'], options);
    }
  };
}

/** Each repetition has three elections. */
function replayed(repetitions: number, times = 1): Measurement {
  const file = join(folder.path, `recording-${repetitions}.jsonl`);
  writeFileSync(file, longRecording('test/testdata/recording/version-1.jsonl', repetitions));
  const once = cpuOf(clusterctl, ['replay', file]);
  return async () => times * (await once());
}

/** Measures the supervisor, which does the work of a fault. */
function killed(processes: number, times = 1): Measurement {
  const procfile = `Procfile.${processes}`;
  const entries = Array.from({ length: processes }, (_, at) => `idle${at}: sleep 600\n`);
  writeFileSync(join(folder.path, procfile), entries.join(''));
  const run = (...args: string[]) => execa(clusterctl, [...args, '-f', procfile], options);
  return async () => {
    await run('start', '--detach');
    try {
      await run('wait');
      const { pid } = z.object({ pid: z.number() }).parse(JSON.parse((await run('status', '--json')).stdout));
      const before = cpuMicros(pid);
      await run('fault', 'kill', 'all');
      return (times * (cpuMicros(pid) - before)) / 1000;
    } finally {
      await run('stop');
    }
  };
}

console.log(`${`CPU, medians of ${values.rounds} rounds`.padEnd(40)}   command     floor     ratio`);
await execa(clusterctl, ['start'], { ...options, stdout: 'ignore' });
const logs = (...args: string[]): Measurement => cpuOf(clusterctl, ['logs', ...args]);
await compare('logs --grep, a repeated group', logs('--grep', group), 'a plain word', logs('--grep', word));
await compare('logs --json', logs('--json'), 'as text', logs());
await compare('attach --grep without a history, a group', attached(group), 'a plain word', attached(word));
await compare('replay, 3,000 elections', replayed(1000), '10 × 300 elections', replayed(100, 10));
await compare('fault kill all, 200 processes', killed(200), '4 × 50 processes', killed(50, 4));

const cluster = await startCluster({ name: 'etcd', binary: join(realFolder(), 'etcd') }, 1);
try {
  const etcdctl = resolve(values.checkout, 'dist/shims/etcdctl');
  const put = cpuOf(etcdctl, [`--endpoints=${cluster.endpoints.all.join()}`, 'put', 'a', 'b'], 10);
  await compare('etcdctl put', put, 'Node alone', cpuOf(process.execPath, ['-e', '0'], 10));
} finally {
  await stopCluster(cluster);
}
