/**
 * Measures `chaos explore`: the time until it writes its first finding for each example, and its trials a minute on a
 * sound application of three processes. `--against` adds another built checkout, such as that of 06372a28.
 *
 *   npm run bench -- explore [--against CHECKOUT] [--only findings|rate|sweep] [--for 2m] [FILE…]
 */
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { loadavg, tmpdir } from 'node:os';
import { basename, dirname, join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { execa } from 'execa';
import type { Exploration } from '../src/chaos/explore/result.ts';
import { median } from './support/member-load.ts';
import { printSweepRows } from './support/sweep-rows.ts';

const { values, positionals } = parseArgs({
  args: process.argv.slice(2),
  options: { against: { type: 'string' }, only: { type: 'string' }, for: { type: 'string', default: '2m' } },
  allowPositionals: true,
});
const checkouts = values.against === undefined ? ['.'] : ['.', values.against];
const examples = readdirSync('examples/chaos')
  // It has rows of its own, because older builds have no actions.
  .filter((name) => name !== 'double-charge')
  .map((name) => join('examples/chaos', name, 'explore.yaml'))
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
  if (values.only === undefined || values.only === 'findings')
    await printFindings(positionals.length > 0 ? positionals : examples);
  if (values.only === undefined || values.only === 'rate') await printRate();
  if (values.only === undefined || values.only === 'sweep') await printSweepRows();
  console.log(`load average: ${loadavg()[1]?.toFixed(1)}`);
} finally {
  rmSync(folder, { recursive: true });
}

async function printFindings(files: readonly string[]): Promise<void> {
  const times = checkouts.map((): number[] => []);
  const text = (seconds = 0) => (Number.isFinite(seconds) ? `${seconds.toFixed(0)} s` : 'not found');
  for (const file of files) {
    for (const [at, checkout] of checkouts.entries()) times[at]?.push((await search(checkout, file)).findingSeconds);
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

async function printRate(): Promise<void> {
  const project = mkdtempSync(join(folder, 'project-'));
  for (const [name, text] of Object.entries(soundApplication)) writeFileSync(join(project, name), text);
  const searches = [];
  for (const checkout of checkouts) searches.push(await search(checkout, join(project, 'explore.yaml')));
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
    `duration of --for ${values.for}`,
    searches.map(({ seconds }) => `${seconds.toFixed(0)} s`),
  );
  printRow(
    'outcome',
    searches.map(({ result }) => result.outcome),
  );
}

/** Ends the search at its first finding. */
async function search(checkout: string, file: string) {
  const report = mkdtempSync(join(folder, 'report-'));
  const flags = ['--seed=1', `--for=${values.for}`, `--report=${report}`, `--out=${join(report, 'found')}`];
  const startMs = performance.now();
  const elapsed = () => (performance.now() - startMs) / 1_000;
  const child = execa(resolve(checkout, 'bin/clusterctl'), ['chaos', 'explore', resolve(file), ...flags], {
    cwd: dirname(file),
    reject: false,
    forceKillAfterDelay: false,
  });
  let findingSeconds = Number.POSITIVE_INFINITY;
  for await (const line of child) {
    if (!line.startsWith('✗') || Number.isFinite(findingSeconds)) continue;
    findingSeconds = elapsed();
    child.kill();
  }
  const { message } = await child;
  if (!existsSync(join(report, 'result.json'))) throw new Error(`the search has no result: ${message}`);
  const result: Exploration = JSON.parse(readFileSync(join(report, 'result.json'), 'utf8'));
  return { result, findingSeconds, seconds: elapsed() };
}

function printRow(label: string, cells: readonly string[]): void {
  console.log(label.padEnd(28) + cells.map((cell) => cell.padStart(14)).join(''));
}
