/** What real searches say to fix. A shop on PostgreSQL and Redis is mended one item at a time, as the last lines advise. */
import { chmodSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, type TestContext } from 'vitest';
import { itemsOf } from '../../src/chaos/search/items.ts';
import type { Exploration } from '../../src/chaos/search/result.ts';
import { chaosProject } from '../e2e/chaos/project.ts';
import { python } from '../interop/stale-primary/servers.ts';
import {
  type Development,
  hasDevelopmentServers,
  postgresPrograms,
  startDevelopment,
} from '../support/isolation/development-servers.ts';

/** The name of each fix in shop.py, and the item that it mends. */
const fixes = [
  ['silent', /^web does not recover when its connections go silent/],
  ['read-only', /^web keeps a read-only connection/],
  ['crash', /^worker crashes/],
  ['kept-job', /^reported but not done when worker /],
  ['outbox', /^half done when web /],
] as const;

describe.skipIf(!hasDevelopmentServers)('a shop with five things to fix', () => {
  let development: Development;
  beforeAll(async () => {
    development = await startDevelopment(1);
    await development.sql(`set role app; create table purchases (id text, created timestamptz default now());
      create table mails (id text primary key)`);
  });
  afterAll(() => development[Symbol.asyncDispose]());

  it.for([0, 1, 2, 3, 4, 5])(
    'has only the other items after %i fixes',
    { timeout: 660_000 },
    async (count, context) => {
      const mended = fixes.slice(0, count).map(([name]) => name);
      const open = fixes.slice(count);
      const { chaos, read, folder } = chaosProject(
        context,
        {
          'shop.py': readFileSync(join(import.meta.dirname, '../testdata/what-to-fix/shop.py'), 'utf8'),
          'order.sh': 'curl -fsS -X POST "127.0.0.1:$CLUSTERCTL_PORT_WEB/$CLUSTERCTL_ACTION_ID"',
          '.env': development.dotenv,
          'clusterctl.yaml':
            'processes: { web: { ready: port } }\nservices: { db: { env: DATABASE_URL }, queue: { env: REDIS_URL } }',
          Procfile: `web: exec ${python} shop.py web\nworker: exec ${python} shop.py worker`,
        },
        { MENDED: mended.join(' '), PATH: `${process.env['PATH']}:${postgresPrograms}` },
      );
      chmodSync(join(folder, 'order.sh'), 0o755);
      const answers = mended.includes('outbox') ? ' --may-lose jobs --may-lose running' : '';
      const search = `explore --action ./order.sh --settle-within 4s --report report${answers}`;
      const output = await chaos(search, open.length === 0 ? 0 : 1);

      const { findings }: Exploration = JSON.parse(read('report/result.json'));
      const titles = itemsOf(findings).map(({ title }) => title);
      const mends = titles.map((title) => fixes.find(([, item]) => item.test(title))?.[0] ?? title);
      expect(mends.toSorted(), output).toEqual(open.map(([name]) => name).toSorted());
      if (count > 0) return;

      const running = output.slice(0, output.indexOf('5 things to fix, the worst')).split('\n');
      expect(running.filter((line) => !line.endsWith(' …')).length, output).toBeLessThanOrEqual(30);
      expect(running.flatMap((line) => /^✗ (.*) {2}found/.exec(line)?.[1] ?? []).toSorted()).toEqual(titles.toSorted());
      const end = output.trimEnd().split('\n').slice(-45).join('\n');
      expect(end).toMatch(/5 things to fix.*shop\.py", line \d+.*managed failover.*clusterctl chaos run found\n/s);
      const crashed = itemsOf(findings).find(({ title }) => title.startsWith('worker crashes'));
      expect(crashed?.findings.filter(({ confirmedBy }) => confirmedBy !== undefined).length).toBeGreaterThan(2);
      expect(read(`${findings[0]?.evidence}/report.html`)).toContain('href="../report.html#item-1"');
    },
  );
});

describe.skipIf(!hasDevelopmentServers)('a worker beside a correct web server', () => {
  const connect = `redis.Redis(port=int(os.environ["CLUSTERCTL_PORT_DB"]), host="127.0.0.1")`;
  const web = `import http.server, os, redis
class Web(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        with ${connect} as db:
            db.incr("orders")
        self.send_response(200)
        self.end_headers()
http.server.HTTPServer(("127.0.0.1", int(os.environ["PORT"])), Web).serve_forever()`;
  const project = (context: TestContext, start: string, handled: string, settings = '') =>
    chaosProject(context, {
      'web.py': web,
      'worker.py': `import os, redis, time
${start}
db = ${connect}
while True:
    time.sleep(0.2)
    try:
        db.incr("jobs")
    except ${handled}:
        pass`,
      Procfile: `db: redis-server --bind 127.0.0.1 --port $PORT --save ''
web: exec ${python} web.py
worker: exec ${python} worker.py`,
      'clusterctl.yaml': `processes: { db: { ready: port }, web: { ready: port }, worker: { dependsOn: [db], ${settings} } }`,
      's.yaml': `cluster: { procfile: Procfile }
actions: { order: { http: "http://127.0.0.1:$CLUSTERCTL_PORT_WEB/", settleWithin: 3s } }
explore: { only: [stale-primary] }`,
    });

  it('fails if it stays read-only, and so does its scenario', { timeout: 300_000 }, async (context) => {
    const { chaos } = project(context, '', 'redis.RedisError');
    expect(await chaos('explore s.yaml --max-findings 1', 1)).toContain('1. worker keeps a read-only connection');
    expect(await chaos('run found', 1)).toContain('pool worker');
  });

  it('gets the failover although it is busy for 15 s before it connects', { timeout: 300_000 }, async (context) => {
    const start = 'end = time.time() + 15\nwhile time.time() < end: pass';
    const { chaos } = project(context, start, 'redis.ConnectionError');
    expect(await chaos('explore s.yaml --max-findings 1', 1)).toMatch(/1\. worker crashes.*worker\.py", line 8/s);
  });

  it('is quoted by its exception if it fails without faults', { timeout: 300_000 }, async (context) => {
    // Without a ready check, the crash may come before the steps or during them, and the exit code is 3 or 1.
    const { chaos } = project(context, 'os.environ["MISSING"]', 'redis.RedisError', 'ready: { log: connected }');
    expect(await chaos('explore s.yaml', 3)).toMatch(
      /exception of worker:\n +KeyError.*\n +File ".*worker\.py", line 2/,
    );
  });
});
