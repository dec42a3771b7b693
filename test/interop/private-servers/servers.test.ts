/** What private servers admit, what is refused, and what is left afterwards. The tests run as root, unless they say otherwise. */
import { readdirSync } from 'node:fs';
import { execa } from 'execa';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { answers } from '../../../src/base/system/bind.ts';
import { UserRuns } from '../../support/faults/user-runs.ts';
import {
  type Development,
  hasDevelopmentServers,
  postgresPrograms,
  startDevelopment,
} from '../../support/isolation/development-servers.ts';
import { until } from '../../support/until.ts';
import { inProject, test } from './test-project.ts';

const hba = 'host all trusted all trust\nhost all banned all reject\nhost all all all scram-sha-256';

describe.skipIf(!hasDevelopmentServers)('private servers', () => {
  let development: Development;
  let url: string;
  beforeAll(async () => {
    development = await startDevelopment(1, hba);
    url = `postgres://app:pw@localhost:${development.postgresPort}`;
    await development.sql(
      "create role trusted login superuser; create role banned login password 'pw'; create role reused login password 'pw'",
    );
  });
  afterAll(() => development[Symbol.asyncDispose]());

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

  it('get the connections of a config file under the tap, and without it development refuses them, or the test ends', async () => {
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

    expect(await test(files('delete from orders'), 'echo ran', { CLUSTERCTL_TAP: 'off' })).toMatch(
      /task has called localhost:\d+ \(DATABASE_URL\).*the sandbox has denied it.*PGHOST and PGPORT[\s\S]*exit 1$/,
    );
    const off = { CLUSTERCTL_TAP: 'off', CLUSTERCTL_SANDBOX: 'off' };
    expect(await test(files('delete from orders'), 'echo ran', off)).toMatch(
      /task has called localhost:\d+ \(DATABASE_URL\), and not the test's private server.*PGHOST and PGPORT[\s\S]*exit 1$/,
    );
    const withOptions = {
      ...files(''),
      'web.sh': `psql -X '${url}/shop?options=-cwork_mem%3D5MB' -c 'delete from orders'`,
    };
    expect(await test(withOptions, 'true', off)).toMatch(/its login has failed.*exit 1$/s);
    const unguarded = {
      ...files(''),
      'web.sh': `env -u PGOPTIONS -u PGGEQO psql -X ${url}/shop -c 'select pg_sleep(600)'`,
    };
    const output = await test(unguarded, 'echo ran', off);
    expect(output).toMatch(/task has reached localhost:\d+ \(DATABASE_URL\).*reaches-development[\s\S]*exit 1$/s);
    expect(output).not.toMatch(/^ran/m);
    expect(await development.checksum()).toBe(before);
  });

  it('list every database, and copy one at its first use unless the test has dropped it', async () => {
    for (const name of ['late', 'dropped', 'renewed', 'existing', 'foreign', 'granted', 'pattern']) {
      await development.sql(`create database "${name}" owner ${name === 'foreign' ? 'trusted' : 'app'}`);
      await development.sql(`create table marks as select '${name}' as mark`, name);
    }
    const before = await development.checksum();
    const listing = await development.sql(
      "select string_agg(concat_ws(':', datname, datdba::regrole, datcollate), ' ' order by datname) from pg_database",
    );
    const command = `ask() { psql -XAt "$1" -c "\${2:-table marks}" 2>&1 | head -1; }
      export PGUSER=trusted; psql -Xq shop -c "alter role boss password 'other'"
      ask shop "select string_agg(concat_ws(':', datname, datdba::regrole, datcollate), ' ' order by datname) from pg_database"
      ask late; dropdb dropped; ask dropped; dropdb renewed; createdb renewed; ask renewed
      createdb existing 2>&1 || true; ask existing
      ask ${url}/shop 'drop database "foreign"'; ask foreign
      psql -Xq shop -c 'select from orders where false; grant create on database late, granted to reused' >/dev/null
      ask granted "select has_database_privilege('reused', 'granted', 'create')"
      createdb -T pattern clone; ask clone`;
    expect((await test({ '.env': development.dotenv }, command)).split('\n')).toEqual([
      listing,
      'late',
      expect.stringContaining('"dropped" does not exist'),
      expect.stringContaining('"marks" does not exist'),
      expect.stringContaining('"existing" already exists'),
      'existing',
      expect.stringContaining('must be owner'),
      'foreign',
      't',
      'pattern',
      'exit 0',
    ]);
    expect(await development.checksum()).toBe(before);
  });

  it('undo no statement about a database that is not copied yet, however it is written', async () => {
    await development.sql(`create role keeper; create role guest; create database tenant owner app; create database moved owner keeper;
      revoke connect on database tenant from public; grant connect on database tenant to guest;
      comment on database tenant is 'Café'; alter database tenant set search_path = own`);
    await development.sql(
      'create table marks as select 1; create role author; alter table marks owner to author',
      'moved',
    );
    const command = `ask() { psql -XAtq "$1" -c "$2" 2>&1 | head -1; }; export PGUSER=trusted PGCLIENTENCODING=UTF8
      facts="select has_database_privilege('banned', oid, 'connect'), has_database_privilege('guest', oid, 'connect'), shobj_description(oid, 'pg_database') from pg_database where datname = 'tenant'"
      ask shop "$facts"; ask shop 'drop role author'
      for change in "alter database %I set work_mem = 700" "revoke connect on database %I from guest" "alter database moved rename to renamed"; do
        ask shop "do 'begin execute format(''$change'', ''tenant''); end'"
      done
      ask shop 'reassign owned by keeper to app; drop role keeper'
      ask tenant "select current_setting('work_mem'), current_setting('search_path')"; ask shop "$facts"
      ask renamed "select marks.*, datdba::regrole from marks, pg_database where datname = current_database()"; ask moved select`;
    expect((await test({ '.env': development.dotenv }, command)).split('\n')).toEqual([
      'f|t|Café',
      expect.stringContaining('"author" cannot be dropped'),
      '700kB|own',
      'f|f|Café',
      '1|app',
      expect.stringContaining('"moved" does not exist'),
      'exit 0',
    ]);
  });

  it.each([
    ['Redis', `kill -9 $(redis-cli -u "$REDIS_URL" info server | sed -n 's/^process_id:\\([0-9]*\\).*/\\1/p')`],
    ['a process of PostgreSQL', `psql -X "$DATABASE_URL" -c "copy (select) to program 'kill -9 \\$PPID'" -U trusted`],
  ])('make a test inconclusive if %s dies (private-server-died)', async (_, kill) => {
    const dotenv = development.dotenv.replace('app:pw', 'trusted');
    expect(await test({ '.env': dotenv }, `${kill} || true; exec sleep 600`)).toMatch(
      /private server for .*(?:SIGKILL|terminated by signal 9).*inconclusive.*exit 1$/s,
    );
  });

  it("pass on development's own refusal of a database, and the test goes on", async () => {
    await development.sql('create database locked; revoke connect on database locked from public');
    expect(await test({}, `psql -X ${url}/locked -c select || true`)).toMatch(
      /permission denied for database "locked".*exit 0$/s,
    );
  });

  it('refuse a late copy as they refuse an early one', async () => {
    await development.sql('create database linked owner app');
    await development.sql('create extension dblink', 'linked');
    expect(await test({}, `psql -X ${url}/linked -c select || true`)).toMatch(
      /uses the extension dblink.*no-private-server.*exit 1$/s,
    );
  });

  it('judge the roles that a test creates, and have no password of development', async () => {
    const command = `try() { if psql -Xw "$1" -c select >/dev/null 2>&1; then printf 'yes '; else printf 'no '; fi; }
      psql -Xq -U trusted shop -c "create role made login password 'own'"
      try postgres://made:own@/shop; try postgres://made:other@/shop; try postgres://app:own@/shop
      psql -Xq -U trusted shop -c "drop role reused; create role reused login password 'pw'"; try postgres://reused:pw@/shop
      psql -XAt -U trusted shop -c "select rolpassword from pg_authid where rolname = 'app'"`;
    const output = await test({ '.env': development.dotenv }, command);
    expect(output).toContain('yes no no yes SCRAM');
    expect(output).not.toContain(await development.sql("select rolpassword from pg_authid where rolname = 'app'"));
  });

  it.for(['on', 'processes'])('with the tap %s, serve a command that has its addresses in a file', async (tap) => {
    const before = await development.checksum();
    const client = `require('net').connect(${development.redisPort}, 'localhost').end('AUTH "p@ss word"\\r\\nLLEN jobs\\r\\nFLUSHALL\\r\\n').pipe(process.stdout);`;
    expect(await test({ 'client.cjs': client }, 'node client.cjs', { CLUSTERCTL_TAP: tap })).toMatch(
      /OK\s+:0\s+\+OK\s+exit 0$/,
    );
    expect(await development.checksum()).toBe(before);
  });

  it('give a test within a test its own copy, and its own tap', async () => {
    const insert = `psql -Xq $DATABASE_URL -c 'insert into orders default values'`;
    const count = `psql -XAt $DATABASE_URL -c 'select count(*) from orders'`;
    const files = { '.env': development.dotenv, 'inner.sh': `${insert}; ${count}` };
    const command = `${insert}; CLUSTERCTL_TAP=on clusterctl test --links -- sh -e inner.sh 2>/dev/null; ${count}`;
    expect(await test(files, command)).toBe('5\n4\nexit 0');
  });

  it('learn the login in the first run of a search, and record no password', async () => {
    await development.sql("create role hidden login password 'word-of-a-file' in role app");
    const files = {
      'web.sh': `psql -X postgres://hidden:word-of-a-file@localhost:${development.postgresPort}/shop -c select && echo ready && exec sleep 600`,
      Procfile: 'web: sh web.sh',
      'clusterctl.yaml': 'processes: { web: { ready: { log: ready } } }',
      's.yaml': 'cluster: { procfile: Procfile }\nprobes: { up: { exec: "true" } }\nexplore: { only: [stale-primary] }',
    };
    const output = await inProject(
      files,
      'clusterctl chaos explore s.yaml --for 20s --report out; ! grep -r word-of-a-file out',
    );
    expect(output).toMatch(new RegExp(`postgres-${development.postgresPort}.*exit 0$`, 's'));
  });

  it('end with a test that is killed, and leave no folder', async () => {
    const output = await test(
      { '.env': development.dotenv },
      'echo $PGPORT $(echo $REDIS_URL | cut -d: -f4) $(psql -XAt -U trusted shop -c "show data_directory"); kill -9 $PPID',
      { CLUSTERCTL_TAP: 'processes' },
    );
    const [, postgres = '', redis = '', folder = ''] = /^(\d+) (\d+) \/tmp\/(\S+)\/data$/m.exec(output) ?? [];
    expect(folder, output).not.toBe('');
    await until(
      async () => !(await answers('127.0.0.1', Number(postgres))) && !(await answers('127.0.0.1', Number(redis))),
    );
    await until(() => !readdirSync('/tmp').includes(folder));
  });

  it('say that Redis starts empty if the test fails (empty-server)', async () => {
    const output = await test({ '.env': development.dotenv }, 'test $(redis-cli -u $REDIS_URL llen jobs) = 2');
    expect(output).toMatch(/\(REDIS_URL\) starts empty: .*--prepare.*setup/);
  });

  it('warn of a shared broker beside a copy (shared-broker)', async () => {
    const files = {
      '.env': development.dotenv,
      'clusterctl.yaml': 'services: { jobs: { env: REDIS_URL, shareData: true } }',
    };
    expect(await test(files, 'true')).toMatch(/jobs at .* is shared.*exit 0$/s);
  });

  it('are refused with every reason at once, before anything starts', async () => {
    const dotenv = `A=postgres://localhost:${development.postgresPort}/shop\nB=redis://localhost:${development.redisPort}`;
    const settings = 'services: { a: { env: A, user: app, password: hunter2 }, b: { env: B, password: hunter2 } }';
    const output = await test({ '.env': dotenv, 'clusterctl.yaml': settings, Procfile: 'web: echo started' }, 'true');
    expect(output).toMatch(/\(A\): cannot log in .*password authentication failed/);
    expect(output).toMatch(/\(B\): cannot log in .*WRONGPASS/);
    expect(output).toMatch(/shareData: true[\s\S]*CLUSTERCTL_SHARE_DATA=1.*no-private-server/s);
    expect(output).not.toMatch(/hunter2|started/);
    expect(output).toMatch(/exit 1$/);
  });

  it.for([
    ['unreadable', 'create table secret ()', /app cannot read every row of secret in the database unreadable/],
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
    const psql = `${postgresPrograms}/psql -XAtw -U trusted shop -c 'select 42'`;
    const dotenv = `DATABASE_URL=postgres://trusted@localhost:${development.postgresPort}/shop`;
    const command = `${psql}; echo $PGPORT > port.new; mv port.new port; until [ -e done ]; do sleep 0.05; done`;
    await using run = runs.open({ files: { '.env': dotenv, Procfile: 'web: exec sleep 600', 'command.sh': command } });
    const ofTest = run.clusterctl('test -- sh command.sh');
    await until(() => readdirSync(run.cwd).includes('port'));
    expect(await run.shell(`PGHOST=127.0.0.1 PGPORT=$(cat port) ${psql} 2>&1; touch done`)).toContain(
      'only a process of the test may log in',
    );
    expect(await ofTest).toBe('42');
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
