/**
 * Measures `chaos explore`: the time until it writes its first finding for each example, and its trials a minute on a
 * sound application of three processes. `--against` adds another built checkout, such as that of 06372a28.
 *
 *   npm run bench -- explore [--against CHECKOUT] [--only findings|rate|action|sweep] [--seconds 120] [EXAMPLE|FILE…]
 *
 * `--seconds` limits each search. With `--against`, three examples take about ten minutes, and all six about twenty.
 */
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { loadavg, tmpdir } from 'node:os';
import { basename, dirname, join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { execa } from 'execa';
import type { Exploration } from '../src/chaos/search/result.ts';
import { median } from './support/member-load.ts';
import { printSweepRows } from './support/sweep-rows.ts';

const { values, positionals } = parseArgs({
  args: process.argv.slice(2),
  options: { against: { type: 'string' }, only: { type: 'string' }, seconds: { type: 'string', default: '120' } },
  allowPositionals: true,
});
const limitSeconds = Number(values.seconds);
if (!(limitSeconds > 0)) throw new Error(`invalid --seconds ${values.seconds}: expected a positive number`);
const parts = ['findings', 'rate', 'action', 'sweep'].filter((part) => part === (values.only ?? part));
if (parts.length === 0) throw new Error(`invalid --only ${values.only}: expected findings, rate, action or sweep`);
/** An example's path stays relative: each checkout runs its own copy, because an older build lacks newer keys. */
const fileOf = (name: string) => (/\.ya?ml$/.test(name) ? resolve(name) : join('examples/chaos', name, 'explore.yaml'));
const checkouts = values.against === undefined ? ['.'] : ['.', values.against];
const examples = readdirSync('examples/chaos')
  // Older builds have neither actions nor races.
  .filter((name) => name !== 'double-charge' && name !== 'tickets')
  .map(fileOf)
  .filter(existsSync);

/** `web` calls `api`, which calls `store`. */
const soundApplication = {
  Procfile:
    'store: node server.cjs\napi: node server.cjs $CLUSTERCTL_PORT_STORE\nweb: node server.cjs $CLUSTERCTL_PORT_API\n',
  'clusterctl.yaml': 'defaults: { ready: port }\n',
  'explore.yaml':
    'cluster: { procfile: Procfile }\nprobes: { page: { http: "http://127.0.0.1:$CLUSTERCTL_PORT_WEB/", outage: < 5s } }\n',
  'server.cjs': `const http = require('http');
const port = process.argv[2];
http.createServer((_, response) => {
  const end = (status) => response.headersSent || response.writeHead(status).end();
  if (!port) return end(200);
  const options = { host: '127.0.0.1', port, signal: AbortSignal.timeout(1000) };
  http.get(options, (upstream) => end(upstream.resume().statusCode)).on('error', () => end(503));
}).listen(process.env.PORT, '127.0.0.1');`,
};

const folder = mkdtempSync(join(tmpdir(), 'clusterctl-bench-'));
try {
  printRow(
    '',
    checkouts.map((checkout) => (checkout === '.' ? 'this' : basename(checkout))),
  );
  if (parts.includes('findings')) await printFindings(positionals.length > 0 ? positionals.map(fileOf) : examples);
  if (parts.includes('rate')) await printRate();
  if (parts.includes('action')) await printAction();
  if (parts.includes('sweep')) await printSweepRows();
  console.log(`load average: ${loadavg()[1]?.toFixed(1)}`);
} finally {
  rmSync(folder, { recursive: true });
}

async function printFindings(files: readonly string[]): Promise<void> {
  const times = checkouts.map((): number[] => []);
  const text = (seconds = 0) => (Number.isFinite(seconds) ? `${seconds.toFixed(0)} s` : `> ${limitSeconds} s`);
  for (const file of files) {
    for (const [at, checkout] of checkouts.entries())
      times[at]?.push(await findingSeconds(checkout, resolve(checkout, file)));
    printRow(
      basename(dirname(resolve(file))),
      times.map((column) => text(column.at(-1))),
    );
  }
  printRow(
    'median (goal: a fifth)',
    times.map((column) => text(median(column))),
  );
}

/** Both searches mostly wait, so they run at the same time. */
async function printAction(): Promise<void> {
  const action = 'curl -f -X POST localhost:$CLUSTERCTL_PORT_WEB/orders/$CLUSTERCTL_ACTION_ID';
  const timesOf = async (checkout: string) => {
    const args = ['chaos', 'explore', '--action', action, '--out', mkdtempSync(join(folder, 'found-'))];
    const options = { cwd: join(checkout, 'examples/chaos/double-charge'), env: { TMPDIR: folder }, reject: false };
    const startMs = performance.now();
    const elapsed = () => `${((performance.now() - startMs) / 1_000).toFixed(0)} s`;
    let confirmed: string | undefined;
    for await (const line of execa(resolve(checkout, 'bin/clusterctl'), args, options))
      if (line.startsWith('✗')) confirmed ??= elapsed();
    return { confirmed: confirmed ?? 'never', ended: elapsed() };
  };
  const times = await Promise.all(checkouts.map(timesOf));
  for (const key of ['confirmed', 'ended'] as const)
    printRow(
      `double-charge: ${key}`,
      times.map((time) => time[key]),
    );
}

async function printRate(): Promise<void> {
  const project = mkdtempSync(join(folder, 'project-'));
  for (const [name, text] of Object.entries(soundApplication)) writeFileSync(join(project, name), text);
  const searches = [];
  for (const checkout of checkouts) searches.push(await fullSearch(checkout, join(project, 'explore.yaml')));
  const tried = (trials: Exploration['trials']) => trials.filter(({ outcome }) => outcome !== 'not-tried').length;
  const singles = searches.map(({ result }) => result.trials.filter(({ phase }) => phase === 'single'));
  printRow(
    'trials a minute',
    searches.map(({ result, seconds }) => ((60 * tried(result.trials)) / seconds).toFixed(1)),
  );
  printRow(
    'single faults (goal: all)',
    singles.map((trials) => `${tried(trials)} of ${trials.length}`),
  );
  printRow(
    `duration of --for ${limitSeconds}s`,
    searches.map(({ seconds }) => `${seconds.toFixed(0)} s`),
  );
  printRow(
    'outcome',
    searches.map(({ result }) => result.outcome),
  );
}

/** Resolves to Infinity at the limit. That is not passed as `--for`, which would change the order of the trials. */
async function findingSeconds(checkout: string, file: string): Promise<number> {
  const { child, elapsed } = startSearch(checkout, file, [], 1_000 * limitSeconds);
  let seconds = Number.POSITIVE_INFINITY;
  for await (const line of child) {
    // An interrupted search also prints the failures that it has not confirmed.
    if (!line.startsWith('✗') || Number.isFinite(seconds) || elapsed() >= limitSeconds) continue;
    seconds = elapsed();
    child.kill();
  }
  const { timedOut, stdout, stderr } = await child;
  if (!timedOut && !Number.isFinite(seconds))
    throw new Error(`${checkout}: the search ended early:\n${stdout}${stderr}`);
  return seconds;
}

async function fullSearch(checkout: string, file: string) {
  const { child, elapsed, report } = startSearch(checkout, file, [`--for=${limitSeconds}s`]);
  const { message } = await child;
  if (!existsSync(join(report, 'result.json'))) throw new Error(`the search has no result: ${message}`);
  const result: Exploration = JSON.parse(readFileSync(join(report, 'result.json'), 'utf8'));
  return { result, seconds: elapsed() };
}

function startSearch(checkout: string, file: string, flags: readonly string[], timeoutMs = 0) {
  const report = mkdtempSync(join(folder, 'report-'));
  const args = [resolve(file), '--seed=1', `--report=${report}`, `--out=${join(report, 'found')}`, ...flags];
  const startMs = performance.now();
  const child = execa(resolve(checkout, 'bin/clusterctl'), ['chaos', 'explore', ...args], {
    cwd: dirname(file),
    reject: false,
    timeout: timeoutMs,
    forceKillAfterDelay: false,
  });
  return { child, report, elapsed: () => (performance.now() - startMs) / 1_000 };
}

function printRow(label: string, cells: readonly string[]): void {
  console.log(label.padEnd(28) + cells.map((cell) => cell.padStart(14)).join(''));
}
