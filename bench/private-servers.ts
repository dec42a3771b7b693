/**
 * Measures what a private PostgreSQL of 25 MB costs, beside a test that shares the server. With a built checkout of 0.11.0, also compares
 * the trials a minute of a search with one probe. Needs root and PostgreSQL.
 *
 *   npm run bench -- private-servers [OTHER_CHECKOUT] [--rounds 5] [--for 90s]
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { execa } from 'execa';
import { hasDevelopmentServers, postgresPrograms, startDevelopment } from '../test/support/development-servers.ts';
import { median } from './support/member-load.ts';
import { programOf, refuse, runSearch } from './support/search.ts';

const { values, positionals } = parseArgs({
  args: process.argv.slice(2),
  options: { rounds: { type: 'string', default: '5' }, for: { type: 'string', default: '90s' } },
  allowPositionals: true,
});
if (!hasDevelopmentServers) refuse('this needs root, PostgreSQL and Redis');
const [other] = positionals;

/** Prints how long each of two clusters takes to start, in ms. */
const twoStacks = `const { startCluster } = require(process.argv[1]);
(async () => {
  for (const _ of [1, 2]) {
    const startMs = performance.now();
    const cluster = await startCluster({ procfile: 'Procfile' });
    await cluster.close();
    console.log(String(performance.now() - startMs));
  }
})();`;

const web = `const { execFile } = require('child_process');
require('http').createServer((_, response) => {
  const sql = 'insert into orders default values';
  execFile('${postgresPrograms}/psql', [process.env.DATABASE_URL, '-Xc', sql], { timeout: 1000 }, (error) => response.writeHead(error ? 500 : 200).end());
}).listen(process.env.PORT);`;

const development = await startDevelopment(1);
const project = mkdtempSync(join(tmpdir(), 'clusterctl-bench-'));
try {
  await development.sql('insert into orders (note) select repeat(md5(n::text), 4) from generate_series(1, 95000) n');
  const files = {
    '.env': development.dotenv.split('\n')[0] ?? '',
    Procfile: 'web: node web.cjs',
    'clusterctl.yaml': 'services: { db: { env: DATABASE_URL } }\nprocesses: { web: { ready: port } }',
    'web.cjs': web,
    's.yaml':
      'cluster: { procfile: Procfile }\nexplore: { except: [stale-primary] }\nprobes: { order: { http: "http://127.0.0.1:$CLUSTERCTL_PORT_WEB/", every: 500ms, outage: 10s } }',
  };
  for (const [name, text] of Object.entries(files)) writeFileSync(join(project, name), text);

  const timesWith = async (consent: string): Promise<readonly number[]> => {
    const options = { cwd: project, env: { CLUSTERCTL_SHARE_DATA: consent }, lines: true } as const;
    return (await execa(process.execPath, ['-e', twoStacks, join(process.cwd(), 'dist/index.js')], options)).stdout.map(
      Number,
    );
  };
  const added: (readonly number[])[] = [];
  for (let round = 0; round < Number(values.rounds); round++) {
    const [shared, own] = [await timesWith('1'), await timesWith('')];
    added.push(own.map((ms, at) => ms - (shared[at] ?? 0)));
  }
  console.log(`a database of ${await development.sql("select pg_size_pretty(pg_database_size('shop'))")} adds, in ms:`);
  for (const [at, [title, goalMs]] of (
    [
      ['to a test', 2_000],
      ['to each further stack', 500],
    ] as const
  ).entries())
    console.log(`  ${title}: ${Math.round(median(added.map((times) => times[at] ?? 0)))} (goal: at most ${goalMs})`);

  const rates: number[] = [];
  for (const checkout of other === undefined ? [] : [other, '.']) {
    const startMs = performance.now();
    const { result } = await runSearch(programOf(checkout), project, ['s.yaml', '--seed=1', `--for=${values.for}`]);
    rates.push(result.extent.tried / ((performance.now() - startMs) / 60_000));
    console.log(`${checkout}: ${rates.at(-1)?.toFixed(1)} trials a minute`);
  }
  const [before, now] = rates;
  if (before !== undefined && now !== undefined) console.log(`ratio: ${(now / before).toFixed(2)} (goal: at least 2)`);
} finally {
  await development[Symbol.asyncDispose]();
  rmSync(project, { recursive: true });
}
