/** What a test gets for each server that its files name. Only mocks listen, and no process starts. */
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { headlessOptions } from '../../../src/run/headless.ts';
import type { RunOptions } from '../../../src/run/options.ts';
import { planRun } from '../../../src/run/plan.ts';
import { loginIn } from '../../../src/run/private-servers/logins.ts';
import { chosenDatabases, copiedBytesMax } from '../../../src/run/private-servers/postgres-source.ts';
import { PrivateServers } from '../../../src/run/private-servers/private-servers.ts';
import { movedCommand, movedVariables } from '../../../src/supervisor/services/moved-addresses.ts';
import { freePorts } from '../../support/ports.ts';

afterEach(() => void vi.unstubAllEnvs());

interface Project {
  /** In all texts, `@UP` is the port of a server that sends `greeting`, and `@DOWN` a closed port. */
  readonly dotenv?: string;
  readonly config?: string;
  readonly procfile?: string;
  readonly greeting?: string;
  readonly options?: Partial<RunOptions>;
}

async function provide({
  dotenv = '',
  config = '{}',
  procfile = 'web: node web.js',
  greeting = 'hello',
  options,
}: Project) {
  const [up = 0, down = 0] = await freePorts(2);
  const server = createServer((socket) =>
    socket
      .on('error', () => {})
      .resume()
      .write(greeting),
  );
  await once(server.listen(up, '127.0.0.1'), 'listening');
  const folder = mkdtempSync(join(tmpdir(), 'clusterctl-test-'));
  const servers = new PrivateServers(() => {});
  onTestFinished(async () => {
    await servers.close();
    server.close();
    rmSync(folder, { recursive: true });
  });
  for (const [name, text] of Object.entries({ '.env': dotenv, 'clusterctl.yaml': config, Procfile: procfile }))
    writeFileSync(join(folder, name), text.replaceAll('@UP', `${up}`).replaceAll('@DOWN', `${down}`));
  const files = { procfile: join(folder, 'Procfile'), envFiles: [[join(folder, '.env')]], stateDir: '' };
  const plan = await planRun({ ...headlessOptions(files), ...options }, { report: () => {}, checkKeys: () => [] });
  if (!plan.ok) throw new Error('the project is invalid');
  const provided = await servers.provide(plan.value);
  return { servers, up, down, refusal: provided.ok ? null : provided.error };
}

describe('a test is refused', () => {
  it.for<[string, Project, RegExp]>([
    [
      'another store',
      { dotenv: 'DB=mysql://localhost:@UP/shop' },
      /\(DB\): only PostgreSQL.*\n.*mysql: \{ env: DB, shareData: true/,
    ],
    ['a store over HTTP', { dotenv: 'SEARCH_URL=http://localhost:@UP' }, /SEARCH_URL/],
    [
      'a service that a variable names',
      { dotenv: 'API=localhost:@UP', config: 'services: { api: @UP }' },
      /shareData: true in services.api/,
    ],
    [
      'separate variables',
      { dotenv: 'DB_HOST=localhost\nDB_PORT=@UP', greeting: 'N' },
      /separate variables.*env: \[DB_HOST, DB_PORT\] \}/,
    ],
    ['a variable of an entry', { config: 'processes: { web: { env: { Q: "amqp://localhost:@UP" } } }' }, /\(Q\)/],
    ['an assignment in a command', { procfile: 'web: Q=amqp://localhost:@UP node web.js' }, /\(Q\)/],
    [
      'a verified certificate',
      { dotenv: 'DB=postgres://localhost:@UP/shop?sslmode=verify-full' },
      /use sslmode=require/,
    ],
    ['a unix socket', { dotenv: 'DB=postgres://:@UP/shop' }, /unix socket/],
    ['several hosts', { dotenv: 'DB=postgres://localhost:@UP,localhost:@DOWN/shop' }, /several servers/],
    ['Redis with TLS', { dotenv: 'R=rediss://localhost:@UP' }, /no TLS/],
    ['a URL that cannot be read', { dotenv: 'DB=postgres:///shop?host=localhost&port=@UP' }, /cannot be read/],
    [
      'a down service with a dependent',
      { config: 'services: { db: @DOWN }\nprocesses: { web: { dependsOn: [db] } }' },
      /it is down, and web/,
    ],
    [
      'an unset password',
      { dotenv: 'R=redis://localhost:@UP', config: 'services: { r: { env: R, password: $NOWHERE } }' },
      /password refers to/,
    ],
    ['another machine', { dotenv: 'SMTP_HOST=192.0.2.1' }, /testHosts: \["192.0.2.1"\]/],
    [
      'a declared service of a typed -e',
      { dotenv: 'Q=amqp://localhost:@UP', config: 'services: { q: { env: Q } }', options: { hasTypedEnvFiles: true } },
      /q at/,
    ],
    [
      'a store beside a shared one',
      {
        dotenv: 'Q=amqp://192.0.2.1\nDB=mysql://localhost:@UP',
        config: 'services: { q: { env: Q, shareData: true } }',
      },
      /^[^\n]*\n {2}\S+ \(DB\)[^\n]*\nTo let/,
    ],
  ])('for %s', async ([, project, reason]) => {
    expect((await provide(project)).refusal).toMatch(reason);
  });

  it('for an undeclared machine, whatever the variable of CI says', async () => {
    vi.stubEnv('CLUSTERCTL_SHARE_DATA', '1');
    const project = { dotenv: 'DB=mysql://localhost:@UP\nQ=amqp://192.0.2.1', config: 'services: { q: { env: Q } }' };
    expect((await provide(project)).refusal).toBeNull();
    expect((await provide({ dotenv: project.dotenv })).refusal).toContain('192.0.2.1 (Q)');
  });

  it('if only an env file has the consent', async () => {
    expect((await provide({ dotenv: 'CLUSTERCTL_SHARE_DATA=1\nDB=mysql://localhost:@UP' })).refusal).not.toBeNull();
  });

  it('when a process calls a service that no variable names', async () => {
    const { servers, up, refusal } = await provide({ config: 'services: { api: @UP }' });
    expect([refusal, servers.redirects]).toEqual([null, [{ from: { host: 'localhost', port: up }, to: null }]]);
    expect(servers.harmOf({ caller: 'web', host: '127.0.0.1', port: up })).toMatch(/web calls api.*shareData/);
  });
});

it.for<[string, Project]>([
  ['under start', { dotenv: 'DB=mysql://localhost:@UP', options: { isIsolated: false } }],
  ['beside only etcd', { dotenv: 'DB=mysql://localhost:@UP', procfile: 'etcd: etcd' }],
  ['with shareData', { dotenv: 'DB=mysql://localhost:@UP', config: 'services: { db: { env: DB, shareData: true } }' }],
  ['from a typed -e', { dotenv: 'DB=postgres://localhost:@UP', options: { hasTypedEnvFiles: true } }],
  ['of a mail catcher', { dotenv: 'SMTP_HOST=localhost\nSMTP_PORT=@UP' }],
  ['of a mail catcher that greets', { config: 'services: { out: @UP }', greeting: '220 ready\r\n' }],
  ['in testHosts', { dotenv: 'DB=postgres://192.0.2.1/shop', config: 'testHosts: [192.0.2.1]' }],
  ['of the application', { dotenv: 'APP_URL=http://localhost:@UP' }],
  ['that an entry runs', { dotenv: 'R=redis://localhost:@DOWN', procfile: 'cache: redis-server my.conf' }],
  ['that an entry names', { dotenv: 'R=redis://localhost:@DOWN', procfile: 'cache: ./serve @DOWN' }],
  ['that an entry declares', { dotenv: 'R=redis://localhost:@DOWN', config: 'processes: { web: { port: @DOWN } }' }],
])('an address %s stays', async ([, project]) => {
  const { refusal, servers } = await provide(project);
  expect([refusal, servers.redirects]).toEqual([null, []]);
});

it('a server that is down gets a closed port, also in the variables that a command lacks', async () => {
  const { servers, down } = await provide({ dotenv: 'DB=mysql://app@localhost:@DOWN/shop\nDB_PORT=@DOWN\nOTHER=1' });
  const port = servers.moves[0]?.to.port;
  expect(port).not.toBe(down);
  expect(servers.variablesFor({})).toEqual({ DB: `mysql://app@127.0.0.1:${port}/shop`, DB_PORT: `${port}` });
  expect(servers.failureHints()).toMatchObject([{ text: expect.stringContaining('the setting port') }]);
});

const moves = [{ from: { host: 'localhost', port: 5432 }, to: { host: '127.0.0.1', port: 9 } }];

it.for([
  ['postgres://app:p@ss@127.0.0.1/shop?a=b', 'postgres://app:p@ss@127.0.0.1:9/shop?a=b'],
  ['db+postgresql://[::1]/shop', 'db+postgresql://127.0.0.1:9/shop'],
  ['jdbc:postgresql://localhost:5432/shop', 'jdbc:postgresql://127.0.0.1:9/shop'],
  ['host=localhost port=5432 dbname=shop', 'host=127.0.0.1 port=9 dbname=shop'],
  ['{"url":"postgres://localhost/shop"}', '{"url":"postgres://127.0.0.1:9/shop"}'],
  ['postgres://localhost:5433/shop', undefined],
  ['5432', undefined],
])('%s becomes %s', ([value, moved]) => {
  expect(movedVariables({ NAME: value }, moves)['NAME']).toBe(moved);
});

it('a command gets the new address in its URLs and assignments', () => {
  expect(movedCommand('DB_PORT="5432" web --db postgres://localhost/shop --threads 5432', moves)).toBe(
    'DB_PORT="9" web --db postgres://127.0.0.1:9/shop --threads 5432',
  );
});

it.for([
  ['postgres://app:p%40ss@localhost:5432/my%20shop?sslmode=require', 'app', 'p@ss', 'my shop'],
  ['postgres://app:a/b#c@d@localhost/shop', 'app', 'a/b#c@d', 'shop'],
  ['jdbc:postgresql://localhost/shop?user=app&password=pw', 'app', 'pw', 'shop'],
  ['redis://:pw@localhost', '', 'pw', ''],
  ['postgres://localhost:5432', '', '', ''],
  ["host=localhost port=5432 user=app password='a b' dbname=shop", 'app', 'a b', 'shop'],
  ['Host=localhost;Port=5432;Username=app;Password=pw;Database=shop', 'app', 'pw', 'shop'],
])('%s has a login', ([text = '', user, password, database]) => {
  expect(loginIn(text)).toEqual({ user, password, database });
});

it('copies the named databases or else the owned ones, up to the limit', () => {
  const all = [
    { name: 'shop', bytes: 1, isOwned: true },
    { name: 'big', bytes: copiedBytesMax, isOwned: false },
  ];
  expect(chosenDatabases(all, null)).toEqual({ ok: true, value: all.slice(0, 1) });
  expect(chosenDatabases(all, ['big'])).toEqual({ ok: true, value: all.slice(1) });
  expect(chosenDatabases(all, ['shop', 'big'])).toMatchObject({
    error: expect.stringMatching(/512 MiB.*big \(537 MB\).*databases/),
  });
  expect(chosenDatabases(all, ['shob'])).toMatchObject({ error: expect.stringContaining('no database shob') });
});
