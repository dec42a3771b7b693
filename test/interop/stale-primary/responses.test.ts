/** The responses on a connection under `stale-primary`, beside those of a real standby. */
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { connect } from 'node:net';
import { join } from 'node:path';
import { execa } from 'execa';
import { beforeAll, describe, expect, it } from 'vitest';
import { isRefusedByReplica } from '../../../src/faults/protocols/redis/replica-commands.ts';
import { bulkString, RespReader, type RespValue } from '../../../src/faults/protocols/redis/resp.ts';
import { staleRelay } from '../../support/faults/stale-relay.ts';
import { until } from '../../support/until.ts';
import {
  debianPostgres,
  hasServers,
  newestProgram,
  password,
  python,
  redisCli,
  type ServerPair,
  startPostgres,
  startRedis,
} from './servers.ts';

const insert = "insert into orders (note) values ('a')";
/** Each list is one session. */
const sqlSessions = [
  [insert, 'update orders set note = note', 'delete from orders', 'truncate orders', 'select count(*) from orders'],
  ["select nextval('orders_id_seq')", 'select * from orders for update', 'create temp table t (n int)'],
  ['begin', insert, 'select 1', 'listen jobs', 'commit', 'select 1'],
  ['discard all', insert, 'reset all', insert, 'reset default_transaction_read_only', insert],
  ['begin read write', insert],
  ['/* tag */ START TRANSACTION ISOLATION LEVEL REPEATABLE READ, READ -- why\n WRITE', insert],
  ['begin; set transaction read write', insert, 'rollback'],
  ['begin', 'set transaction read write', insert],
  ['begin', "set local transaction_read_only = 'off'", insert],
  ['begin', 'set transaction_read_only to on', 'select 1'],
  ['begin isolation level serializable read write', 'begin read write, isolation level serializable'],
  ['begin isolation level repeatable read read only', 'select 1', 'commit'],
  ['set session characteristics as transaction read write', insert],
  ['set default_transaction_read_only = off', insert, 'SET SESSION"default_transaction_read_only"TO \'off\'', insert],
  ["select set_config('default_transaction_read_only', 'off', false)", insert],
  ['listen jobs', 'notify jobs', "notify jobs, 'read write'", 'unlisten jobs'],
  ['show transaction_read_only', 'show default_transaction_read_only', 'SHOW in_hot_standby;', 'show"in_hot_standby"'],
  ["select current_setting('in_hot_standby'), current_setting('in_hot_standby', true) as b"],
  ["select current_setting('transaction_read_only'), pg_catalog.current_setting('default_transaction_read_only')"],
  [
    'select pg_is_in_recovery()',
    'SELECT pg_catalog.PG_IS_IN_RECOVERY( /* ) */ )::int',
    'select "pg_is_in_recovery"() r',
  ],
  ['select 1 / (not pg_is_in_recovery())::int', "select case when pg_is_in_recovery() then 'reader' else 'writer' end"],
  [
    'select * from pg_is_in_recovery()',
    'select r from pg_is_in_recovery() as r',
    'select pg_is_in_recovery from pg_is_in_recovery() where true',
  ],
  [
    'select b from (select 1) a, pg_is_in_recovery() b',
    'select * from (select 1) a join pg_is_in_recovery() on pg_is_in_recovery()',
  ],
  [
    'select 1 as a, pg_is_in_recovery() from (select 1) t order by a, pg_is_in_recovery()',
    'select true is distinct from pg_is_in_recovery()',
  ],
  ['with r as (select pg_is_in_recovery()) select * from r', 'prepare p as select pg_is_in_recovery()', 'execute p'],
  ["select 'pg_is_in_recovery()', $a$ $A$; listen x; $a$, E'\\'; begin read write' as \"pg_is_in_recovery()\", 'é'"],
  ["select E'a'\n'\\' pg_is_in_recovery() ', $é$ pg_is_in_recovery() $é$ --\r, pg_is_in_recovery()"],
  ['set standard_conforming_strings = off', "select 'a\\' pg_is_in_recovery() '"],
  [
    'select pg_is_in_recovery() and pg_is_wal_replay_paused()',
    'select pg_catalog.pg_is_wal_replay_paused(), pg_get_wal_replay_pause_state()',
    'select * from pg_get_wal_replay_pause_state()',
  ],
  [
    "select trim(both from current_setting('in_hot_standby'))",
    "select substring('only' from current_setting('in_hot_standby'))",
    "select current_setting('in_hot_standby' || '_not', true)",
  ],
  [
    'select * from pg_is_in_recovery() with ordinality',
    "select * from rows from (pg_is_in_recovery(), current_setting('in_hot_standby'))",
    'select pg_is_in_recovery.* from pg_is_in_recovery()',
  ],
  ["commit prepared 'a'", "rollback prepared 'a'", 'begin', "prepare transaction 'a'", 'rollback'],
  ['prepare transaction as select pg_is_in_recovery()', 'execute transaction'],
];

const newestPostgres = newestProgram('postgres', 'postgres');

describe.skipIf(!hasServers || newestPostgres === null).each([
  ["Debian's", debianPostgres],
  ['the newest', newestPostgres],
])('%s PostgreSQL (needs postgresql, python3-psycopg and NEWEST_SERVERS_DIR)', (_, program) => {
  const client = execa({ env: { PGPASSWORD: password } });
  let servers: ServerPair;
  beforeAll(async () => {
    servers = await startPostgres(program);
    return servers.close;
  });

  async function ask(port: number, sessions: readonly (readonly string[])[], protocol = 'simple'): Promise<unknown> {
    const script = join(import.meta.dirname, 'ask_postgres.py');
    return JSON.parse(
      (await client({ input: JSON.stringify(sessions) })`${python} ${script} ${port} ${protocol}`).stdout,
    );
  }

  function psql(port: number, options: string, sql = insert) {
    return client({
      reject: false,
    })`psql -XAt -c ${sql} ${`host=127.0.0.1 port=${port} user=app dbname=postgres ${options}`}`;
  }

  it.each(['simple', 'extended'])('%s queries get the errors and role answers of a standby', async (protocol) => {
    const relay = await staleRelay(servers.primary);
    relay.failOver();
    expect(await ask(relay.port, sqlSessions, protocol)).toEqual(await ask(servers.standby, sqlSessions, protocol));
    expect(relay.facts()?.readOnly).toMatchObject({
      connections: sqlSessions.length,
      error: 'cannot execute INSERT in a read-only transaction (SQLSTATE 25006)',
    });
    expect(relay.facts()?.readOnly?.obstacle).toBeUndefined();
  });

  it.each(['read-write', 'read-only', 'primary', 'standby'])(
    'target_session_attrs=%s decides as on a standby',
    async (wanted) => {
      const relay = await staleRelay(servers.primary);
      relay.failOver();
      const reasonAt = async (port: number) =>
        (await psql(port, `target_session_attrs=${wanted}`)).stderr.replace(/port \d+/, '');
      expect(await reasonAt(relay.port)).toBe(await reasonAt(servers.standby));
    },
  );

  it('changes nothing for other clients, or for connections after the heal', async () => {
    const relay = await staleRelay(servers.primary);
    relay.failOver();
    expect((await psql(relay.port, "options='-c default_transaction_read_only=off'")).stderr).toContain('read-only');
    expect((await psql(await relay.portFor('worker'), '')).stdout).toBe('INSERT 0 1');
    relay.heal();
    expect((await psql(relay.port, 'sslmode=require')).stdout).toBe('INSERT 0 1');
    expect((await psql(servers.primary, '', 'select count(*) from pg_db_role_setting')).stdout).toBe('0');
  });

  it('reports a caller that requires TLS, and lets its later connections keep their TLS', async () => {
    const relay = await staleRelay(servers.primary);
    relay.failOver();
    expect((await psql(relay.port, 'sslmode=require')).stderr).toContain('SSL was required');
    await until(() => relay.facts()?.readOnly?.obstacle === 'caller-requires-tls');
    expect((await psql(relay.port, 'sslmode=require')).stdout).toBe('INSERT 0 1');
    expect(relay.facts()).toMatchObject({ protocol: 'postgres', isEncrypted: true, readOnly: { connections: 0 } });
  });

  it('reports a session that makes itself writable, and quotes no error that a program has raised', async () => {
    const relay = await staleRelay(servers.primary);
    relay.failOver();
    await psql(relay.port, '', "do $$ begin raise 'card 4111' using errcode = '25006'; end $$");
    await psql(relay.port, '', 'do $$ begin set default_transaction_read_only = off; end $$');
    expect(relay.facts()?.readOnly).toMatchObject({ error: null, obstacle: 'made-writable' });
  });
});

const script = (code: string) => ['eval', code, '0'];
const deletion = "return redis.call('del', 'a')";
const lookalike = "-ERR unknown command 'clusterctl-stale-primary-write'\r\n# Replication\r\nrole:master\r\n";
/** The requests of one connection, which are sent as one pipeline. A string is split into words. */
type RedisSession = readonly (string | readonly string[])[];

const sessionsAfterLogin: readonly RedisSession[] = [
  [
    'set a 1',
    'INCR a',
    'del a',
    'getex a',
    'blpop a 1',
    'flushall',
    'get a',
    'publish news 1',
    'xgroup create s g $ mkstream',
  ],
  [['set', 'a', 'x'.repeat(300_000)], ['echo', lookalike], 'function list', 'function flush', 'unknown'],
  ['multi', 'get a', 'incr a', 'exec', 'multi', 'get a', 'exec', 'watch a', 'multi', 'set a 1', 'discard', 'ping'],
  [script('return 1'), script("return redis.call('incr', 'a')"), script("return redis.pcall('incr', 'a')")],
  ['multi', script("return redis.call('incr', 'a')"), 'ping', 'exec'],
  [['script', 'load', deletion], `evalsha ${createHash('sha1').update(deletion).digest('hex')} 0`],
  [script('#!lua\nreturn 1'), script('#!lua flags=no-writes\nreturn 1')],
  ['role', 'info replication', 'hello 2', ['echo', lookalike], 'info server'],
  ['hello 3', 'role', 'info replication', 'set a 1', 'subscribe a b', 'role', 'unsubscribe a b', ['echo', lookalike]],
  ['subscribe a b', 'set a 1', 'role', 'unsubscribe a b', 'role', ['echo', lookalike]],
  ['multi', script('return {1, {2, 3}}'), 'role', ['echo', lookalike], 'info replication', 'hello 2', 'exec'],
  [
    'client reply skip',
    'info replication',
    ['echo', lookalike],
    'client reply off',
    'role',
    'set a 1',
    'client reply on',
    'role',
  ],
];

const [auth, helloAuth] = [`auth ${password}`, `hello 3 auth default ${password}`];
const redisSessions: readonly RedisSession[] = [
  ...sessionsAfterLogin.map((session) => [auth, ...session]),
  [helloAuth, 'set a 1', 'role'],
  ['info replication', 'hello 3', 'hello 3 auth default wrong', 'role', 'get a', helloAuth, 'info replication'],
  ['multi', 'exec', auth, 'multi', 'role', 'exec'],
  [auth, 'subscribe a b', 'reset', 'role', helloAuth, 'role', 'multi', 'reset', 'reset', helloAuth],
  [auth, script("return redis.error_reply('NOAUTH no')"), script("return redis.status_reply('RESET')"), 'role'],
];

function encoded(session: RedisSession): string {
  return session
    .map((request) => (typeof request === 'string' ? request.split(' ') : request))
    .map((words) => `*${words.length}\r\n${words.map(bulkString).join('')}`)
    .join('');
}

/** Sends the requests, and returns their responses without what differs between any two servers. */
async function askRedis(port: number, requests: string): Promise<readonly unknown[]> {
  const socket = connect(port, '127.0.0.1');
  const reader = new RespReader('responses');
  const responses: RespValue[] = [];
  socket.on('data', (chunk: Buffer) => responses.push(...reader.read(chunk))).write(`${requests}quit\r\n`);
  await once(socket, 'close');
  return responses.map(comparable);
}

function comparable({ type, text, items }: RespValue): unknown {
  const texts = items.map((item) => item.text);
  if (texts[0] === 'slave') return [items.map((item) => item.type), texts[1], texts[3]];
  if (texts[0] === 'server') return [type, texts[texts.indexOf('role') + 1]];
  if (/^(?:txt:)?# /.test(text))
    return [type, text.match(/^(?:role|master_link_status|master_host|slave_read_only):.*/gm)];
  return [type, text, ...items.map(comparable)];
}

const redisPrograms = [
  ["Debian's Redis", 'redis-server'],
  ['the newest Redis', newestProgram('redis', 'redis-server')],
  ['the newest Valkey', newestProgram('valkey', 'valkey-server')],
] as const;

describe.skipIf(!hasServers || redisPrograms.some(([, program]) => program === null)).each(redisPrograms)(
  '%s (needs redis-server and NEWEST_SERVERS_DIR)',
  (_, program) => {
    let servers: ServerPair;
    beforeAll(async () => {
      servers = await startRedis(program);
      return servers.close;
    });

    it.each(redisSessions.map((session, at) => [at + 1, session] as const))(
      'session %d gets the errors and role answers of a replica',
      async (_, session) => {
        const relay = await staleRelay(servers.primary);
        relay.failOver();
        const requests = encoded(session);
        const inline = 'SET a "b c"\r\n\r\nrole\n';
        expect(await askRedis(relay.port, requests + inline)).toEqual(
          await askRedis(servers.standby, requests + inline),
        );
        expect((await redisCli`redis-cli -p ${servers.primary} dbsize`).stdout).toBe('0');
      },
    );

    it('a script that writes gets READONLY, also if the user may not run EVAL_RO', async () => {
      const relay = await staleRelay(servers.primary);
      relay.failOver();
      const requests = encoded([`auth listed ${password}`, script("return redis.call('incr', 'a')")]);
      for (const port of [servers.standby, relay.port])
        expect((await askRedis(port, requests))[1]).toEqual([expect.anything(), expect.stringMatching(/^READONLY /)]);
    });

    it('counts no connection whose login has failed', async () => {
      const relay = await staleRelay(servers.primary);
      relay.failOver();
      const socket = connect(relay.port, '127.0.0.1');
      socket.write(encoded(['hello 3 auth default wrong']));
      expect(String(await once(socket, 'data'))).toMatch(/^-WRONGPASS/);
      socket.destroy();
      expect(relay.facts()?.readOnly).toMatchObject({ connections: 0 });
    });

    it('refuses the writes to vector sets, which no category of the server lists', async () => {
      const relay = await staleRelay(servers.primary);
      relay.failOver();
      const requests = encoded([auth, 'vadd v values 1 1 a', 'vsetattr v a {}', 'vrem v a']);
      const refusal = [expect.anything(), expect.stringMatching(/^READONLY /)];
      expect((await askRedis(relay.port, requests)).slice(1, -1)).toEqual([refusal, refusal, refusal]);
    });

    it('refuses exactly the commands that the server lists as writes', async () => {
      const listed = async (category: string) =>
        (await redisCli({ lines: true })`redis-cli -p ${servers.primary} acl cat ${category}`).stdout;
      const [writes, ...all] = await Promise.all(['write', 'fast', 'slow'].map(listed));
      const refused = all.flat().filter((command) => {
        const [name = '', subcommand = ''] = command.split('|');
        return isRefusedByReplica(name, subcommand);
      });
      expect(new Set(refused)).toEqual(new Set(writes));
    });
  },
);
