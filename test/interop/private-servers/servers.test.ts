/** What private servers admit, what is refused, and what is left afterwards. The tests run as root, unless they say otherwise. */
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { answers } from '../../../src/base/system/bind.ts';
import {
  type Development,
  hasDevelopmentServers,
  postgresPrograms,
  startDevelopment,
} from '../../support/development-servers.ts';
import { until } from '../../support/until.ts';
import { UserRuns } from '../../support/user-runs.ts';

const program = join(import.meta.dirname, '../../../bin/clusterctl');
const hba = 'host all trusted all trust\nhost all banned all reject\nhost all all all scram-sha-256';

describe.skipIf(!hasDevelopmentServers)('private servers', () => {
  let development: Development;
  let url: string;
  beforeAll(async () => {
    development = await startDevelopment(1, hba);
    url = `postgres://app:pw@localhost:${development.postgresPort}`;
    await development.sql("create role trusted login superuser; create role banned login password 'pw'");
  });
  afterAll(() => development[Symbol.asyncDispose]());

  /** Resolves to all output of `clusterctl test -- sh -ec command`, and a last line such as `exit 1`. */
  async function test(
    files: Record<string, string>,
    command: string,
    env: Record<string, string> = {},
  ): Promise<string> {
    const cwd = mkdtempSync(join(tmpdir(), 'clusterctl-test-'));
    onTestFinished(() => rmSync(cwd, { recursive: true }));
    for (const [name, text] of Object.entries({ Procfile: 'web: exec sleep 600', ...files }))
      writeFileSync(join(cwd, name), text);
    const variables = { PATH: `${process.env['PATH']}:${postgresPrograms}:${join(program, '..')}`, ...env };
    const { all, exitCode } = await execa({
      cwd,
      env: variables,
      reject: false,
      all: true,
    })`${program} test -- sh -ec ${command}`;
    return `${all}\nexit ${exitCode}`;
  }

  it('admit whom development admits, listen only on loopback, and take a plain psql', async () => {
    const command = `try() { if "$@" >/dev/null 2>&1; then printf 'yes '; else printf 'no '; fi; }
      try psql -Xw -U app shop -c select
      try psql -Xw postgres://app:pw@/shop -c select
      try psql -Xw -U trusted shop -c select
      try psql -Xw postgres://banned:pw@/shop -c select
      try redis-cli -e -p \${REDIS_URL##*:} ping
      try redis-cli -e -u $REDIS_URL ping
      psql -XAt -U trusted shop -c 'show listen_addresses'`;
    expect(await test({ '.env': development.dotenv }, command)).toContain('no yes yes no no yes 127.0.0.1\n');
  });

  it('serve separate variables, own env files, assignments in a command, and exec under the rules of foreman', async () => {
    const before = await development.checksum();
    const insert = `psql -X "$URL" -c 'insert into orders default values'`;
    const files = {
      '.env': `DB_HOST=localhost\nDB_PORT=${development.postgresPort}\nSECRET=pw`,
      'own.env': `URL=${url}/shop`,
      'insert.sh': insert,
      Procfile: `assigned: URL=${url}/shop sh insert.sh\nown: sh insert.sh\nweb: exec sleep 600`,
      'clusterctl.yaml': `envRules: foreman
services: { db: { env: [DB_HOST, DB_PORT], user: app, password: $SECRET } }
processes: { assigned: { ready: finished }, own: { ready: finished, envFile: own.env } }`,
    };
    const count = `clusterctl exec 'psql -XAt postgres://app:pw@$DB_HOST:$DB_PORT/shop -c "select count(*) from orders"'`;
    expect(await test(files, `${insert}; ${count}`, { CLUSTERCTL_TAP: 'off' })).toMatch(/^6\n[\s\S]*exit 0$/m);
    expect(await development.checksum()).toBe(before);
  });

  it('get the connections of a config file under the tap, and without it the test ends at such a call', async () => {
    const before = await development.checksum();
    const files = (sql: string) => ({
      '.env': `DATABASE_URL=${url}/shop`,
      'web.sh': `psql -X ${url}/shop -c "${sql}"`,
      Procfile: 'task: sh web.sh\nweb: exec sleep 600',
      'clusterctl.yaml': 'processes: { task: { ready: finished } }',
    });
    const count = `psql -XAt $DATABASE_URL -c 'select count(*) from orders'`;
    expect(await test(files('delete from orders'), count, { CLUSTERCTL_TAP: 'on' })).toMatch(/^0\n[\s\S]*exit 0$/m);
    expect(await development.checksum()).toBe(before);

    const output = await test(files('select pg_sleep(600)'), 'echo ran', { CLUSTERCTL_TAP: 'off' });
    expect(output).toMatch(
      /task calls localhost:\d+ \(DATABASE_URL\), and not the test's private server[\s\S]*exit 1$/,
    );
    expect(output).not.toMatch(/^ran/m);
  });

  it('end with a test that is killed, and leave no folder', async () => {
    const output = await test(
      { '.env': development.dotenv },
      'echo $PGPORT $(echo $REDIS_URL | cut -d: -f4) $(psql -XAt -U trusted shop -c "show data_directory"); kill -9 $PPID',
    );
    const [, postgres = '', redis = '', folder = ''] = /^(\d+) (\d+) \/tmp\/(\S+)\/data$/m.exec(output) ?? [];
    expect(folder, output).not.toBe('');
    await until(
      async () => !(await answers('127.0.0.1', Number(postgres))) && !(await answers('127.0.0.1', Number(redis))),
    );
    await until(() => !readdirSync('/tmp').includes(folder));
  });

  it('say that Redis starts empty if the test fails', async () => {
    const output = await test({ '.env': development.dotenv }, 'test $(redis-cli -u $REDIS_URL llen jobs) = 2');
    expect(output).toMatch(/\(REDIS_URL\) starts empty: .*--prepare.*setup/);
  });

  it('are refused with every reason at once, before anything starts', async () => {
    const dotenv = `A=postgres://app:hunter2@localhost:${development.postgresPort}/shop
B=redis://localhost:${development.redisPort}
D=mysql://192.0.2.1/shop`;
    const output = await test({ '.env': dotenv, Procfile: 'web: echo started' }, 'true');
    expect(output).toMatch(/\(A\): cannot log in as app \(password authentication failed.*user and password/);
    expect(output).toMatch(/\(B\): cannot log in \(NOAUTH/);
    expect(output).toMatch(
      /192.0.2.1 \(D\): it is not on this machine[\s\S]*testHosts[\s\S]*shareData: true[\s\S]*CLUSTERCTL_SHARE_DATA=1/,
    );
    expect(output).not.toMatch(/hunter2|started/);
    expect(output).toMatch(/exit 1$/);
  });

  it.for([
    [
      'unreadable',
      'create table secret ()',
      /cannot dump the database unreadable \(.*permission denied.*read every row/,
    ],
    [
      'forced',
      'set role app; create table t (); alter table t enable row level security, force row level security',
      /row-level security/,
    ],
    [
      'outward',
      'create extension postgres_fdw; create server s foreign data wrapper postgres_fdw',
      /uses the foreign server s,/,
    ],
  ] as const)('are refused for the database %s', async ([name, sql, reason]) => {
    await development.sql(`create database ${name} owner app`);
    await development.sql(sql, name);
    expect(await test({ '.env': `DATABASE_URL=${url}/${name}` }, 'true')).toMatch(reason);
  });

  it("do not let everybody run programs as this user, if development trusts a superuser under another's account", async () => {
    const runs = new UserRuns();
    onTestFinished(() => runs.remove());
    const attempt = async (login: string) => {
      const dotenv = `DATABASE_URL=postgres://${login}@localhost:${development.postgresPort}/shop`;
      const command = `${postgresPrograms}/psql -XAt $DATABASE_URL -c 'select 42'; ${postgresPrograms}/psql -Xw -U trusted shop -c select`;
      await using run = runs.open({
        files: { '.env': dotenv, Procfile: 'web: exec sleep 600', 'command.sh': command },
      });
      return await run.shell('../bin/clusterctl test -- sh command.sh 2>&1 || true');
    };
    expect(await attempt('trusted')).toContain('trusted may run programs, and has no password');
    expect(await attempt('trusted:any')).toMatch(/^42\n.*no password supplied/m);
  });

  it('offer TLS if development does', async () => {
    const [data] = (await development.sql('show data_directory')).split('\n');
    await execa({
      uid: 1,
      gid: 1,
      cwd: data ?? '',
    })`openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=localhost -keyout server.key -out server.crt`;
    await development.sql('alter system set ssl = on; select pg_reload_conf()');
    await until(async () => (await development.sql('show ssl')) === 'on');
    const ask = `psql -XAt $DATABASE_URL -c 'select count(*) from orders'`;
    expect(await test({ '.env': `DATABASE_URL=${url}/shop?sslmode=require` }, ask)).toMatch(/^3\n[\s\S]*exit 0$/m);
  });
});
