/** Sends the same requests to a development server with unusual features and to its private server, and compares the responses. */
import { chmodSync, copyFileSync, existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { describe, expect, it, onTestFinished } from 'vitest';
import { answers } from '../../../src/base/system/bind.ts';
import { hasDevelopmentServers, postgresPrograms } from '../../support/isolation/development-servers.ts';
import { freePorts } from '../../support/machine/ports.ts';
import { until } from '../../support/until.ts';
import { inProject, test } from './test-project.ts';

const newest = process.env['NEWEST_SERVERS_DIR'] ?? '/var/tmp/clusterctl-ci';
const hasServers =
  hasDevelopmentServers && existsSync(join(newest, 'oldest-postgres')) && existsSync('/usr/sbin/pgbouncer');

const settings = `timezone = 'Asia/Tokyo'
statement_timeout = 2s
lock_timeout = 9s
search_path = '"$user", public, extra'
intervalstyle = iso_8601
bytea_output = escape
lc_monetary = 'en_GB.UTF-8'
track_commit_timestamp = on
wal_level = minimal
max_wal_senders = 0
app.region = 'north'
shared_preload_libraries = 'pg_stat_statements'
archive_command = 'touch archived'`;

const seed = `create role app login createdb password 'pw'; create role tenant login password 'pw'; create database shop owner app;
alter role all set work_mem = '5MB'; alter role app set datestyle = 'German'; alter database shop set timezone = 'Europe/Oslo';
create database jobs owner app template template0 connection limit 7; create database idle;
\\connect jobs
set role app; create table queue as select 'mail' as job;
\\connect template1
create extension pg_trgm;
\\connect shop
create extension pg_stat_statements; create extension unaccent; create extension earthdistance cascade; grant all on schema public to app;
set role app; create extension citext;
create function plain(text) returns text language sql immutable as 'select unaccent($1)';
create table shops as select 'Café'::text as name, 12.5::money as price, 1.0::float as latitude, 2.0::float as longitude;
select current_setting('server_version_num')::int < 170000 as has_path_in_indexes \\gset
\\if :has_path_in_indexes
create index on shops (plain(name)); create index on shops using gist (ll_to_earth(latitude, longitude));
\\endif
alter table shops add check (plain(name) <> '');
alter table shops enable row level security; grant select on shops to tenant;`;

const queries = `select name, setting from pg_settings where context in ('user', 'superuser') or name ~ '^(wal_level|track_commit)' order by 1;
select current_setting('app.region'), interval '1 day', '\\x00'::bytea, date '2020-01-02';
select plain(name), price from shops;
select pg_sleep(60);
select count(*) >= 0 from pg_stat_statements;
begin; drop extension citext; rollback;
select datname, datdba::regrole, encoding, datcollate, datconnlimit, datallowconn from pg_database order by 1;
create database jobs;
\\connect jobs
table queue;
\\connect shop
create database fresh;
\\connect fresh
select string_agg(word, ' ' order by word) from unnest(array['a', 'B', 'c']) word;
select extname from pg_extension order by 1;
show timezone;
\\connect shop
drop database fresh;`;

/** These concern only the log or the machine of a server. */
const ownSettings = /^(?:log_\w+|max_stack_depth)\|.*\n/gm;

/** Starts PostgreSQL as another user than ours, with a password over TCP. */
async function startPostgres(programs: string) {
  const cwd = mkdtempSync(join(tmpdir(), 'clusterctl-test-'));
  chmodSync(cwd, 0o1777);
  const [port = 0, otherPort = 0] = await freePorts(2);
  const run = execa({ uid: 1, gid: 1, cwd, env: { LC_ALL: 'C' } });
  const hasIcu = (await run`${programs}/initdb --help`).stdout.includes('--icu-locale');
  const locale = hasIcu ? ['--locale-provider=icu', '--icu-locale=en-US'] : [];
  await run`${programs}/initdb --no-sync --auth-local=trust --auth-host=md5 -E UTF8 -U boss ${locale} data`;
  writeFileSync(join(cwd, 'data/postgresql.conf'), `\n${settings}\n`, { flag: 'a' });
  await run`${programs}/pg_ctl -s -w -D data -l log -o ${`-F -h 127.0.0.1 -p ${port} -k ${cwd}`} start`;
  onTestFinished(async () => {
    await run`${programs}/pg_ctl -s -D data -m immediate stop`;
    rmSync(cwd, { recursive: true });
  });
  const psql = [
    `${programs}/psql`,
    '-XAtq',
    '-v',
    'ON_ERROR_STOP=1',
    '-h',
    cwd,
    '-p',
    String(port),
    '-U',
    'boss',
  ] as const;
  const sql = async (input: string) =>
    (await execa(psql[0], [...psql.slice(1), 'postgres'], { input, env: { PGOPTIONS: '-c statement_timeout=0' } }))
      .stdout;
  await sql(seed);
  return { cwd, run, port, otherPort, sql, url: `postgres://app:pw@127.0.0.1:${port}/shop` };
}

describe.skipIf(!hasServers)('a private server', { timeout: 180_000 }, () => {
  it.for(['oldest-postgres', 'postgres'])('responds like development: %s', async (name) => {
    const programs = join(newest, name, 'bin');
    const { url } = await startPostgres(programs);
    // The first login cannot read the rows.
    const files = { '.env': `A=${url.replace('app', 'tenant')}\nDATABASE_URL=${url}`, 'queries.sql': queries };
    const ask = `${programs}/psql -XAt "$DATABASE_URL" < queries.sql 2>&1`;
    const wanted = await inProject(files, `. ./.env; ${ask}`);
    expect(wanted).toMatch(/^Cafe\|£12.50\nERROR: +canceling statement.*^mail$.*^pg_trgm$/ms);
    expect((await test(files, ask)).replace(ownSettings, '')).toBe(wanted.replace(ownSettings, ''));
    const archive = `${programs}/psql -XAt "$DATABASE_URL" -c 'show archive_command'`;
    expect(await test(files, archive)).not.toContain('touch');
  });

  it("lacks the library with which Postgres.app asks about logins, and has Redis 8's modules", async () => {
    const programs = join(newest, 'postgres/bin');
    const { cwd, run, sql, url } = await startPostgres(programs);
    const dialog = join(cwd, 'auth_permission_dialog.so');
    copyFileSync(join(programs, '../lib/auth_delay.so'), dialog);
    await sql(
      `alter role app superuser; alter system set shared_preload_libraries = 'pg_stat_statements', '${dialog}'`,
    );
    await run`${programs}/pg_ctl -s -w -D data -l log restart`;
    const input = `int RedisModule_OnLoad(void **context) {
      void (*describe)(void *, const char *, int, int);
      ((int (*)(const char *, void *))*context)("RedisModule_SetModuleAttribs", &describe);
      describe(context, "ReJSON", 1, 1);
      return 0;
    }`;
    await execa({ cwd, input })`cc -shared -fPIC -x c -o rejson.so -`;
    const [port = 0] = await freePorts(1);
    const flags = ['--bind', '127.0.0.1', '--port', String(port), '--save', '', '--loadmodule', './rejson.so'];
    const redis = execa(join(newest, 'redis/bin/redis-server'), flags, { cwd, reject: false });
    onTestFinished(async () => void (redis.kill() && (await redis)));
    await until(() => answers('127.0.0.1', port));

    const files = { '.env': `DATABASE_URL=${url}\nREDIS_URL=redis://127.0.0.1:${port}` };
    const ask = `${programs}/psql -XAt $DATABASE_URL -c 'show shared_preload_libraries'; redis-cli -u $REDIS_URL module list`;
    expect(await test(files, ask)).toMatch(/^pg_stat_statements\n.*^ReJSON$.*exit 0$/ms);
  });

  it('has the rows of a table that a migration rewrites during the dump', async () => {
    const { url, sql } = await startPostgres(postgresPrograms);
    await sql('\\connect shop\nset role app; create table totals as select generate_series(1, 1000) as total');
    const migration = sql(`\\connect shop
      begin; alter table totals alter total type bigint;
      do $$ begin while not exists (select from pg_locks where not granted) loop perform pg_sleep(0.02); end loop; end $$; commit;`);
    await until(
      async () => (await sql("select count(*) > 0 from pg_locks where mode = 'AccessExclusiveLock'")) === 't',
    );
    const count = `psql -XAt $DATABASE_URL -c 'select count(*) from totals'`;
    expect(await test({ '.env': `DATABASE_URL=${url}` }, count)).toMatch(/^1000\nexit 0$/m);
    await migration;
  });

  it('is refused behind a pooler, with the port of PostgreSQL, before any session has changed', async () => {
    const { cwd, run, port, otherPort, url } = await startPostgres(postgresPrograms);
    writeFileSync(join(cwd, 'users'), '"app" "pw"');
    writeFileSync(
      join(cwd, 'pool.ini'),
      `[databases]\n* = host=127.0.0.1 port=${port}\n[pgbouncer]\nlisten_addr = 127.0.0.1\nlisten_port = ${otherPort}\nunix_socket_dir =
auth_file = users\npool_mode = transaction\ndefault_pool_size = 1\nignore_startup_parameters = options`,
    );
    const pooler = run({ reject: false })`/usr/sbin/pgbouncer pool.ini`;
    await until(() => answers('127.0.0.1', otherPort));
    const pooled = url.replace(`:${port}`, `:${otherPort}`);
    const output = await test({ '.env': `DATABASE_URL=${pooled}` }, 'true');
    const after = await inProject({}, `psql -XAt ${pooled} -c 'select count(*) from shops'`);
    pooler.kill();
    await pooler;
    expect(output).toMatch(new RegExp(`connection pooler.*own port, ${port}`));
    expect(after).toBe('1\nexit 0');
  });

  it.for(['redis', 'valkey'])('responds like development: %s', async (name) => {
    const [port = 0] = await freePorts(1);
    const users = `--user default off --user app on >pw ~app:* +@all -@dangerous --user free on >pw ~* +@all -@dangerous --user boss on >pw ~* +@all`;
    const flags = `--bind 127.0.0.1 --port ${port} --databases 32 --maxmemory-policy allkeys-lru ${users}`.split(' ');
    const server = execa(join(newest, name, 'bin', `${name}-server`), [...flags, '--save', ''], { reject: false });
    onTestFinished(async () => void (server.kill() && (await server)));
    await until(() => answers('127.0.0.1', port));
    const urlOf = (user: string) => `redis://${user}:pw@127.0.0.1:${port}`;
    const commands = 'set app:a 1\nset other 1\nkeys *\nselect 20\nselect 40\nconfig get databases\n';
    const ask = 'redis-cli --no-auth-warning -u $REDIS_URL < commands';
    const files = { '.env': `REDIS_URL=${urlOf('app')}\nOTHER=${urlOf('boss')}`, commands };
    const wanted = await inProject(files, `. ./.env; ${ask}`);
    expect(wanted).toMatch(/^OK\nNOPERM/);
    expect(await test(files, ask)).toBe(wanted);

    expect(await test({ '.env': `REDIS_URL=${urlOf('app')}` }, 'true')).toMatch(/app may use only some keys.*exit 1$/s);
    // This is the hint unread-settings.
    const output = await test(
      { '.env': `REDIS_URL=${urlOf('free')}` },
      'redis-cli --no-auth-warning -u $REDIS_URL hello 2',
    );
    expect(output).toMatch(new RegExp(`may read the rights of its users.*^server\n${name}$.*exit 0$`, 'ms'));
  });

  it('removes only what dead tests have left, whatever their pids are', async () => {
    const [port = 0] = await freePorts(1);
    const server = execa({ reject: false })`/usr/bin/redis-server --bind 127.0.0.1 --port ${port} --save ${''}`;
    onTestFinished(async () => void (server.kill() && (await server)));
    await until(() => answers('127.0.0.1', port));
    const dead = mkdtempSync('/tmp/clusterctl-server-dead');
    await execa`mkfifo ${dead}/alive`;
    const files = { '.env': `REDIS_URL=redis://127.0.0.1:${port}` };
    const command = `folder=$(redis-cli -u $REDIS_URL config get dir | tail -1)
      env -u REDIS_URL CLUSTERCTL_TAP=off unshare --pid --fork --mount-proc clusterctl test -- true; test -d "$folder"`;
    expect(await test(files, command, { CLUSTERCTL_TAP: 'processes' })).toMatch(/exit 0$/);
    expect(existsSync(dead)).toBe(false);
  });
});
