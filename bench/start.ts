/**
 * Measures how long `startCluster()` takes until the cluster is ready: the first of a program, and later ones, each after the one before has
 * been closed. Then shows where the time of the median went.
 *
 *   npm run bench -- start [--members 3] [--rounds 15]
 */
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { cpus, loadavg } from 'node:os';
import { resolve } from 'node:path';
import type { Cluster } from 'clusterctl';
import { runVariable } from '../src/run/addresses/variables.ts';
import { askSupervisor } from '../src/supervisor/control/client.ts';
import { controlFolder, socketPath } from '../src/supervisor/control/path.ts';
import { historyFile } from '../src/supervisor/history/files.ts';
import { option } from './support/option.ts';

/** The built library, as programs load it. */
const { startCluster }: typeof import('clusterctl') = createRequire(import.meta.url)(resolve('dist/index.js'));

/** When each phase of a start ended, in milliseconds after the call. */
type Phases = Readonly<Record<string, number>>;

const members = Number(option('members') ?? 3);
const rounds = Number(option('rounds') ?? 15);

/** Returns the phases as the members' logs tell them. A phase ends when the last member has reached it. */
async function phasesOf(cluster: Cluster, calledMs: number, readyMs: number): Promise<Phases> {
  const folder = controlFolder();
  const source = { type: 'cluster', stateDir: cluster.env[runVariable] ?? '' } as const;
  const socket = folder.ok ? socketPath(folder.value, source) : '';
  const reply = await askSupervisor(socket, { command: 'status', names: [] });
  if (reply?.ok !== true) throw new Error(`no supervisor answers at ${socket}`);
  const { history, processes } = reply.status;
  const logs = processes.map(({ name }) => readFileSync(historyFile(history ?? '', name), 'utf8'));
  const last = (text: string): number => Math.max(...logs.map((log) => timeOf(log, text))) - calledMs;
  return {
    'supervisor has started the members':
      Math.max(...processes.map((one) => Date.parse(one.startedAt ?? ''))) - calledMs,
    'members run their code': last('Running:'),
    'their data directories are open': last('starting etcd server'),
    'all know a leader': last('elected leader'),
    'all serve clients': last('ready to serve client requests'),
    'startCluster() resolves': readyMs - calledMs,
  };
}

/** Returns the time of the first line with this text, on the clock of `Date.now`. */
function timeOf(log: string, text: string): number {
  const line = log.split('\n').find((one) => one.includes(text)) ?? '';
  return Date.parse(/"ts\\?":\\?"([^"\\]+)/.exec(line)?.[1] ?? '');
}

const starts: Phases[] = [];
for (let round = 0; round <= rounds; round++) {
  const calledMs = Date.now();
  const cluster = await startCluster({ members });
  starts.push(await phasesOf(cluster, calledMs, Date.now()));
  await cluster.close();
}

const total = (phases: Phases): number => phases['startCluster() resolves'] ?? 0;
const [first, ...later] = starts;
later.sort((a, b) => total(a) - total(b));
const median = later[Math.floor(later.length / 2)];
if (first === undefined || median === undefined) throw new Error('--rounds must be at least 1');
console.log(`members: ${members}, processors: ${cpus().length}, load at the end: ${loadavg()[0]?.toFixed(1)}`);
console.log(`first cluster ${total(first)} ms`);
console.log(
  `later clusters min ${total(later[0] ?? median)}, median ${total(median)}, max ${total(later.at(-1) ?? median)} ms`,
);
console.log('\nwhere the time of the median went:');
let before = 0;
for (const [phase, ms] of Object.entries(median)) {
  console.log(`${String(Math.round(ms - before)).padStart(6)} ms until ${phase}`);
  before = ms;
}
