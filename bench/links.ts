/**
 * Measures what the relay costs, with own addresses and with the tap, beside a direct connection and beside Toxiproxy. All get the same loads
 * in turn, in short rounds, so other work on the machine hits all of them. The CPU time hardly depends on such work. It is that of whatever
 * stands between the two ends: the whole supervisor and the client's launcher, or Toxiproxy. Needs Linux.
 *
 *   [TOXIPROXY=<Toxiproxy's server program>] npm run bench -- links [--rounds 6] [--loads 4]
 *
 * `--loads 1` measures only the first load, which is that of new connections.
 */
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { loadavg, tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { execa } from 'execa';
import type { RunStatus } from '../src/supervisor/control/protocol.ts';
import { freePorts } from '../test/support/machine/ports.ts';
import { until } from '../test/support/until.ts';
import { loads, serveEchoes, serveOrders } from './support/echo.ts';
import { option } from './support/option.ts';

/** One way from a client to its server. */
interface Way {
  readonly name: string;
  /** The processes between the two. */
  readonly between: readonly number[];
  /** The URL at which the client takes orders. */
  readonly orders: string;
}

interface Sample {
  /** How long each message took. */
  readonly micros: readonly number[];
  readonly cpuMicros: number;
}

const closers: (() => unknown)[] = [];

async function compare(rounds: number): Promise<void> {
  const direct = await startRun('direct', null);
  const ways: Way[] = [direct, await startRun('own addresses', 'off'), await startRun('tap', 'on')];
  const toxiproxy = process.env['TOXIPROXY'];
  if (toxiproxy === undefined) console.log('Toxiproxy is left out: set TOXIPROXY to the path of its server');
  else ways.push(await startToxiproxy(toxiproxy, direct.orders, direct.echoPort));
  console.log(`| median µs (CPU µs between the ends) | ${ways.map(({ name }) => name).join(' | ')} |`);
  console.log(`|---|${'---|'.repeat(ways.length)}`);
  for (const load of Object.keys(loads).slice(0, Number(option('loads') ?? Infinity))) {
    // The first round lets V8 compile.
    for (const way of ways) await measure(way, load);
    const samples = new Map(ways.map((way): [Way, Sample[]] => [way, []]));
    for (let round = 0; round < rounds; round++)
      for (const way of round % 2 === 0 ? ways : ways.toReversed()) samples.get(way)?.push(await measure(way, load));
    console.log(`| ${load} | ${[...samples.values()].map(summary).join(' | ')} |`);
  }
  console.log(`load of the machine: ${loadavg()[0]?.toFixed(1)}`);
}

/** Starts a server and a client under a supervisor. `tap` is null for a run without a relay. */
async function startRun(name: string, tap: 'on' | 'off' | null): Promise<Way & { readonly echoPort: number }> {
  const { startCluster }: typeof import('clusterctl') = createRequire(import.meta.url)(resolve('dist/index.js'));
  const folder = mkdtempSync(join(tmpdir(), 'clusterctl-bench-'));
  closers.push(() => rmSync(folder, { recursive: true, force: true }));
  const self = `exec '${process.execPath}' '${process.argv[1]}'`;
  const [echoPort = 0, clientPort = 0] = await freePorts(2);
  const procfile = join(folder, 'Procfile');
  writeFileSync(procfile, `echo: ${self} echo\nclient: ${self} client\n`);
  const settings = (port: number) => ({ env: { PORT: String(port) }, ready: 'port' });
  const processes = { echo: settings(echoPort), client: settings(clientPort) };
  writeFileSync(join(folder, 'clusterctl.yaml'), JSON.stringify({ processes }));
  const cluster = await startCluster({ procfile, links: tap !== null, env: { CLUSTERCTL_TAP: tap ?? 'auto' } });
  closers.push(() => cluster.close());
  const shown = await execa(resolve('bin/clusterctl'), ['status', '--json'], { env: cluster.env });
  const { pid }: RunStatus = JSON.parse(shown.stdout);
  const launchersBelow = (parent: number) =>
    (readFileSync(`/proc/${parent}/task/${parent}/children`, 'latin1').match(/\d+/g) ?? [])
      .filter((child) => readFileSync(`/proc/${child}/comm`, 'latin1').startsWith('tap:'))
      .map(Number);
  const launchers = launchersBelow(pid).flatMap(launchersBelow);
  const orders = `http://127.0.0.1:${clientPort}/?${tap === 'off' ? '' : `port=${echoPort}`}`;
  return { name, between: tap === null ? [] : [pid, ...launchers], orders, echoPort };
}

async function startToxiproxy(program: string, orders: string, echoPort: number): Promise<Way> {
  const [apiPort, port] = await freePorts(2);
  // It would log each connection.
  const options = { env: { LOG_LEVEL: 'fatal' }, stdio: 'ignore', reject: false } as const;
  const server = execa(program, ['-host', '127.0.0.1', '-port', String(apiPort)], options);
  if (server.pid === undefined) throw new Error(`TOXIPROXY=${program} cannot be run`);
  closers.push(() => server.kill());
  const body = JSON.stringify({ name: 'echo', listen: `127.0.0.1:${port}`, upstream: `127.0.0.1:${echoPort}` });
  const create = () => fetch(`http://127.0.0.1:${apiPort}/proxies`, { method: 'POST', body }).catch(() => null);
  await until(async () => (await create())?.ok, { what: 'Toxiproxy has made a proxy', everyMs: 20 });
  return { name: 'Toxiproxy', between: [server.pid], orders: orders.replace(/port=\d+/, `port=${port}`) };
}

async function measure({ between, orders }: Way, load: string): Promise<Sample> {
  const before = runMicros(between);
  const answer = await fetch(`${orders}&${new URLSearchParams({ load })}`);
  const micros: number[] = JSON.parse(await answer.text());
  return { micros, cpuMicros: runMicros(between) - before };
}

/** Returns how long all threads have run. The ticks in /proc/PID/stat are too coarse for short rounds. */
function runMicros(pids: readonly number[]): number {
  const threads = pids.flatMap((pid) => readdirSync(`/proc/${pid}/task`).map((id) => `/proc/${pid}/task/${id}`));
  return threads.reduce(
    (sum, path) => sum + Number.parseInt(readFileSync(`${path}/schedstat`, 'latin1'), 10) / 1_000,
    0,
  );
}

function summary(samples: readonly Sample[]): string {
  const micros = samples.flatMap((sample) => sample.micros).sort((a, b) => a - b);
  const cpuMicros = samples.reduce((sum, sample) => sum + sample.cpuMicros, 0) / micros.length;
  return `${micros[micros.length >> 1]}${cpuMicros === 0 ? '' : ` (${cpuMicros.toFixed(0)})`}`;
}

const port = Number(process.env['PORT']);
if (process.argv[2] === 'echo') serveEchoes(port);
else if (process.argv[2] === 'client') serveOrders(port, Number(process.env['CLUSTERCTL_PORT_ECHO']));
else {
  try {
    await compare(Number(option('rounds') ?? 6));
  } finally {
    for (const close of closers.reverse()) await close();
  }
}
