/**
 * Measures how long `chaos explore --action` takes until its table of databases, on a shop with PostgreSQL, Redis and five things to fix.
 * Needs root and those servers.
 *
 *   npm run bench -- failover-table [--clusterctl CHECKOUT]
 */
import { copyFileSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { databaseLines } from '../src/chaos/search/database-table.ts';
import { python } from '../test/interop/stale-primary/servers.ts';
import { hasDevelopmentServers, startDevelopment } from '../test/support/isolation/development-servers.ts';
import { programOf, refuse, runSearch } from './support/search.ts';

const { values } = parseArgs({ options: { clusterctl: { type: 'string', default: '.' } } });
if (!hasDevelopmentServers) refuse('this needs root, and the servers that .ci/tools.sh installs');
const program = programOf(values.clusterctl);

const action = '--action=curl -fsS -X POST 127.0.0.1:$CLUSTERCTL_PORT_WEB/$CLUSTERCTL_ACTION_ID';
const searches = [
  { title: 'faulty', mended: '', args: [action] },
  { title: 'faulty, only the table', mended: '', args: [action, '--except=call'] },
  {
    title: 'mended, only the table',
    mended: 'silent read-only crash kept-job outbox',
    args: [action, '--except=call'],
  },
];

await using development = await startDevelopment(1);
await development.sql(`set role app; create table purchases (id text, created timestamptz default now());
  create table mails (id text primary key)`);
for (const { title, mended, args } of searches) {
  const project = mkdtempSync(join(tmpdir(), 'clusterctl-bench-'));
  try {
    const files = {
      '.env': `${development.dotenv}\nMENDED=${mended}\n`,
      Procfile: `web: ${python} shop.py web\nworker: ${python} shop.py worker`,
      'clusterctl.yaml':
        'processes: { web: { ready: port } }\nservices: { db: { env: DATABASE_URL }, queue: { env: REDIS_URL } }',
    };
    for (const [name, text] of Object.entries(files)) writeFileSync(join(project, name), text);
    copyFileSync('test/testdata/what-to-fix/shop.py', join(project, 'shop.py'));
    const startMs = performance.now();
    const { result, foundSeconds } = await runSearch(program, project, args);
    const first = foundSeconds === null ? 'no finding' : `first finding after ${foundSeconds.toFixed(0)} s`;
    console.log(
      `${title}: ${first}, table after ${((performance.now() - startMs) / 1_000).toFixed(0)} s, ${result.outcome}`,
    );
    console.log(databaseLines(result).join('\n'));
  } finally {
    rmSync(project, { recursive: true });
  }
}
