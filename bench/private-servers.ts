/**
 * Measures what a private PostgreSQL, MariaDB and MySQL of 25 MB cost, beside a test that shares the server. With a built checkout of 0.11.0, also compares
 * the trials a minute of a search with one probe. Needs root and those servers.
 *
 *   npm run bench -- private-servers [OTHER_CHECKOUT] [--rounds 5] [--for 90s]
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { execa } from 'execa';
import { flavours, hasMysqlServers, startMysql } from '../test/support/isolation/development-mysql.ts';
import {
  hasDevelopmentServers,
  postgresPrograms,
  startDevelopment,
} from '../test/support/isolation/development-servers.ts';
import { median } from './support/member-load.ts';
import { programOf, refuse, runSearch } from './support/search.ts';

const { values, positionals } = parseArgs({
  args: process.argv.slice(2),
  options: { rounds: { type: 'string', default: '5' }, for: { type: 'string', default: '90s' } },
  allowPositionals: true,
});
if (!hasDevelopmentServers || !hasMysqlServers) refuse('this needs root, and the servers that .ci/tools.sh installs');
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
  const report = async (title: string, testMs: number, stackMs: number): Promise<void> => {
    const added: (readonly number[])[] = [];
    for (let round = 0; round < Number(values.rounds); round++) {
      const [shared, own] = [await timesWith('1'), await timesWith('')];
      added.push(own.map((ms, at) => ms - (shared[at] ?? 0)));
    }
    const medianAt = (at: number): number => Math.round(median(added.map((times) => times[at] ?? 0)));
    console.log(`${title} adds, in ms:`);
    console.log(`  to a test: ${medianAt(0)} (goal: at most ${testMs})`);
    console.log(`  to each further stack: ${medianAt(1)} (goal: at most ${stackMs})`);
  };
  for (const flavour of flavours) {
    await using mysql = await startMysql(flavour, 1);
    await mysql.sql(`USE shop; CREATE TABLE orders (id serial, note text); INSERT INTO orders (note) VALUES (repeat(md5(1), 5));
      ${'INSERT INTO orders (note) SELECT repeat(md5(rand()), 5) FROM orders;'.repeat(17)} ANALYZE TABLE orders`);
    writeFileSync(join(project, '.env'), `DATABASE_URL=mysql://app:pw@127.0.0.1:${mysql.port}/shop`);
    const size = await mysql.sql(
      "SELECT round(sum(data_length + index_length) / 1e6) FROM information_schema.tables WHERE table_schema = 'shop'",
    );
    await report(`a ${flavour} of ${size} MB`, 6_000, 2_000);
  }
  writeFileSync(join(project, '.env'), files['.env']);
  await report(`a postgres of ${await development.sql("select pg_size_pretty(pg_database_size('shop'))")}`, 2_000, 500);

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
