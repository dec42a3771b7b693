/** Runs the recipes of the manual. The recipes with containers are in test/engines. */
import { chmodSync, existsSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { expect, it, onTestFinished } from 'vitest';
import { runPage } from '../manual/run-page.ts';
import { needsGit } from '../support/git.ts';
import { freePorts } from '../support/ports.ts';
import { until } from '../support/until.ts';

const installations = '/usr/lib/postgresql';
const recipe = (name: string) => `docs/guides/recipes/${name}.md`;

function temporaryFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'clusterctl-test-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  return folder;
}

it('a client that repeats its request', () => runPage(recipe('client-retry')), 300_000);

it('git worktrees', async (test) => {
  needsGit(test);
  const commit =
    'git init -q && git add Procfile clusterctl.yaml && git -c user.name=t -c user.email=t@example.com commit -qm t';
  await runPage(recipe('worktrees'), { PAGE_SET_UP: commit });
}, 120_000);

/** Writes two rows without a transaction. */
const shop = {
  Procfile: 'web: node web.cjs',
  'clusterctl.yaml': 'services: { db: { env: DATABASE_URL } }\nprocesses: { web: { ready: port } }',
  'web.cjs': `require('http').createServer(({ url }, response) => {
    const inserts = ['orders', 'payments'].flatMap((table) => ['-c', \`insert into \${table} values ('\${url.slice(8)}')\`]);
    require('child_process').execFile('psql', ['-v', 'ON_ERROR_STOP=1', ...inserts, process.env.DATABASE_URL], (error) => response.writeHead(error ? 500 : 200).end());
  }).listen(process.env.PORT);`,
};

it.skipIf(process.getuid?.() !== 0 || !existsSync(installations))(
  'a search on a copy leaves the database alone (needs root and PostgreSQL)',
  { timeout: 300_000 },
  async () => {
    const folder = temporaryFolder();
    chmodSync(folder, 0o1777);
    const bin = join(installations, readdirSync(installations).at(-1) ?? '', 'bin');
    const [port = 0] = await freePorts(1);
    const env = { PGHOST: 'localhost', PGPORT: String(port), PGUSER: 'app', LC_ALL: 'C' };
    const asServer = execa({ uid: 1, gid: 1, cwd: folder, env });
    await asServer`${bin}/initdb --no-sync -A trust -U app data`;
    const server = asServer({ reject: false })`${bin}/postgres -D data -k ${folder}`;
    try {
      await until(async () => !(await asServer({ reject: false })`createdb shop`).failed, { what: 'PostgreSQL' });
      await asServer`psql shop -c ${'create table orders (id text); create table payments (id text)'}`;
      const files = Object.entries({ ...shop, '.env': `DATABASE_URL=postgres://localhost:${port}/shop` });
      for (const [name, text] of files) writeFileSync(join(folder, name), text);
      await runPage(
        recipe('database-copy'),
        env,
        files.map(([name]) => join(folder, name)),
      );
      expect((await asServer`psql shop -Atc ${'select count(*) from orders'}`).stdout).toBe('0');
    } finally {
      server.kill('SIGINT');
      await server;
    }
  },
);
