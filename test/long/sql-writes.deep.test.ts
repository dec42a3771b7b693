/**
 * Random transactions through real drivers and the relay, which loses some responses. Triggers log each row that the
 * database changes, and the relay's record must equal that log. WRITES_SEED and WRITES_SESSIONS choose the transactions.
 */
import { chmodSync, existsSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { beforeAll, describe, expect, it } from 'vitest';
import { seededRandom } from '../../src/base/algorithms/prng.ts';
import type { Random } from '../../src/base/ports.ts';
import { amountOf, writesIn } from '../../src/chaos/atomic/writes.ts';
import { storedFunctionIn } from '../../src/faults/protocols/sql/functions.ts';
import { tokenize } from '../../src/faults/protocols/sql/tokens.ts';
import { recorded } from '../faults/calls/recorded.ts';
import { freePorts } from '../support/machine/ports.ts';
import { until } from '../support/until.ts';

type Server = 'postgres' | 'mariadb';
type Statement = readonly [sql: string, values: readonly (number | string)[]];

interface MysqlDriver {
  createConnection(options: object): Promise<{ query(sql: string): Promise<unknown>; end(): Promise<void> }>;
}

/** SQL_DRIVERS is a node_modules folder with pg, mysql2 and mariadb. */
const { SQL_DRIVERS = '', WRITES_SEED = '1', WRITES_SESSIONS = '150' } = process.env;
const installations = '/usr/lib/postgresql';
const canRun = process.getuid?.() === 0 && [installations, '/usr/sbin/mariadbd', SQL_DRIVERS].every(existsSync);
const python = ['/usr/bin/python3', join(import.meta.dirname, 'sql-drivers/run.py')] as const;
const node = [process.execPath, join(import.meta.dirname, 'sql-drivers/run.cjs')] as const;

/** The functions that an application calls, except the functions that write large objects. */
const catalogueQueries: Readonly<Record<Server, string>> = {
  postgres: `select distinct proname from pg_proc
    where pronamespace = 'pg_catalog'::regnamespace and proname ~ '^[a-z]'
      and not (proargtypes::regtype[] || prorettype::regtype) && '{internal,cstring,trigger,event_trigger}'::regtype[]
      and prorettype::regtype::text !~ '_handler$'
      and coalesce(obj_description(oid, 'pg_proc'), '') !~ '^(implementation of|I/O|less-equal-greater|hash$|aggregate [a-z ]+ function$|window RANGE support)'
      and proname !~ '^(binary_upgrade|plpgsql)_|^lo_(creat|import|from_bytea|put|truncate|unlink)|^lowrite$|(larger|smaller|_subdiff|_canonical|_validator|_transfn)$'`,
  mariadb: 'select lower(`function`) from information_schema.sql_functions',
};

function schema(server: Server): string {
  const isPostgres = server === 'postgres';
  const trigger = (event: string, verb: string, table: string) =>
    `create trigger ${verb}_${table} ${event} on ${table} for each row ${isPostgres ? 'execute function log_row' : 'insert into log (line) values'} ('${verb} ${table}')`;
  return [
    'create table log (id serial, line text)',
    ...['a', 'b', 'upserted'].map(
      (table) => `create table ${table} (id int primary key, n int check (n < 4), note text)`,
    ),
    ...(isPostgres
      ? [
          'create function log_row() returns trigger language plpgsql as $$ begin insert into log (line) values (tg_argv[0]); return new; end $$',
          // This makes commits fail.
          'alter table b add unique (n, note) deferrable initially deferred',
        ]
      : []),
    ...['a', 'b'].flatMap((table) =>
      ['insert', 'update', 'delete'].map((verb) => trigger(`after ${verb}`, verb, table)),
    ),
    trigger('before insert', 'put', 'upserted'),
  ].join(';');
}

function randomStatement(random: Random, server: Server): Statement {
  const pick = <T>(...items: readonly T[]) => items[random.below(items.length)] ?? expect.fail();
  const [table, savepoint, id] = [pick('a', 'b'), pick('x', 'x', 'y'), random.below(40)];
  const note = pick("'; commit; --", '\\', '/* ü', 'x'.repeat(1_500)) + random.below(9);
  const returning = pick('', ' returning id, note');
  const isPostgres = server === 'postgres';
  const control = pick('begin', 'start transaction', 'commit', 'commit', 'commit and chain', 'rollback');
  return pick<Statement>(
    [control, []],
    [control, []],
    [control, []],
    [`savepoint ${savepoint}`, []],
    [`${pick('rollback to', 'rollback to', 'release')} savepoint ${savepoint}`, []],
    [`insert into ${table} values ($1, 0, $2), ($3, 1, null)${returning}`, [id, note, random.below(40)]],
    [`insert into ${table} values ($1, 0, '') -- copy\n`, [id]],
    [
      isPostgres
        ? 'insert into a values ($1, 0, $2) on conflict (id) do nothing'
        : 'insert ignore into a values ($1, 0, $2)',
      [id, note],
    ],
    [
      `insert into upserted values ($1, 0, $2)${pick('', ", (99, 0, '')")} on ${isPostgres ? 'conflict (id) do update set' : 'duplicate key update'} n = 1`,
      [id, note],
    ],
    [`/* ; */ UPDATE ${table} SET n = ${pick('n + 1', '0')} WHERE id BETWEEN $1 AND $2`, [id, id + 9]],
    [`delete from ${table} where id between $1 and $2${returning}`, [id, id + 19]],
    [`select * from ${pick(table, table, 'upserted', 'missing')} where id > $1 for update`, [id]],
  );
}

describe.skipIf(!canRun)('recorded writes (needs root, PostgreSQL, MariaDB and the drivers of .ci/deep)', () => {
  let ports: Readonly<Record<Server, number>>;

  const psql = (port: number, sql: string, settings = '') =>
    execa`psql -XAtq ${`host=127.0.0.1 port=${port} user=app dbname=app ${settings}`} -c ${sql}`;
  const direct = (server: Server, sql: string, database = 'app') =>
    server === 'postgres'
      ? psql(ports.postgres, sql, `dbname=${database}`)
      : execa`mariadb --no-defaults -Nh 127.0.0.1 -P ${ports.mariadb} -e ${sql} ${database}`;

  beforeAll(async () => {
    const root = mkdtempSync(join(tmpdir(), 'clusterctl-test-'));
    chmodSync(root, 0o1777);
    const bin = join(installations, readdirSync(installations).at(-1) ?? '', 'bin');
    const [postgres = 0, mariadb = 0] = await freePorts(2);
    ports = { postgres, mariadb };
    const asServer = execa({ uid: 1, gid: 1, cwd: root, env: { LC_ALL: 'C', TMPDIR: root } });
    await asServer`openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=localhost -keyout tls.key -out tls.crt`;
    await asServer`${bin}/initdb --no-sync -A trust -E UTF8 -U app postgres`;
    writeFileSync(
      join(root, 'postgres/pg_hba.conf'),
      'host app all 127.0.0.1/32 trust\nhostssl all all 127.0.0.1/32 trust\n',
    );
    await asServer`mariadb-install-db --no-defaults --datadir=${root}/mariadb`;
    const start = asServer({ reject: false, stdio: 'ignore' });
    const servers = [
      start`${bin}/postgres -F -D postgres -p ${postgres} -k ${root} -l -c ssl_cert_file=../tls.crt -c ssl_key_file=../tls.key`,
      start`/usr/sbin/mariadbd --no-defaults --datadir=${root}/mariadb --socket=${root}/socket --bind-address=127.0.0.1
        --port=${mariadb} --skip-grant-tables --innodb-flush-log-at-trx-commit=0`,
    ];
    return async () => {
      for (const server of servers) server.kill();
      await Promise.all(servers);
      rmSync(root, { recursive: true, force: true });
    };
  }, 300_000);

  beforeAll(async () => {
    for (const server of ['postgres', 'mariadb'] as const) {
      const create = () => direct(server, 'create database app', server === 'postgres' ? 'postgres' : 'mysql');
      await until(() => create().then(Boolean, () => false), { withinMs: 120_000, everyMs: 200 });
      await direct(server, schema(server));
    }
  }, 300_000);

  it.each([
    ['postgres', 'psycopg2', python],
    ['postgres', 'psycopg', python],
    ['postgres', 'asyncpg', python],
    ['postgres', 'pg', node],
    ['mariadb', 'pymysql', python],
    ['mariadb', 'mysql2/promise', node],
    ['mariadb', 'mariadb', node],
  ] as const)(
    `equal the log of %s with %s and seed ${WRITES_SEED}`,
    async (server, driver, [program, script]) => {
      const random = seededRandom(Number(WRITES_SEED));
      const list = <T>(length: number, item: () => T) => Array.from({ length }, item);
      const batch = () => list(1 + random.below(3), () => randomStatement(random, server));
      const sessions = list(Number(WRITES_SESSIONS), () => list(5 + random.below(20), batch));
      await direct(server, 'truncate a; truncate b; truncate upserted; truncate log');
      const relay = recorded();
      relay.arm('--lose-response --share 2%');
      await execa(program, [script, driver, String(await relay.portFor(ports[server]))], {
        env: { NODE_PATH: SQL_DRIVERS },
        input: JSON.stringify(sessions),
      });

      const logged = (await direct(server, 'select line from log order by id')).stdout.split('\n');
      expect(logged.length).toBeGreaterThan(sessions.length);
      expect(relay.unchecked()).toEqual([]);
      expect(relay.writes().flatMap(({ verb, target, count }) => list(count, () => `${verb} ${target}`))).toEqual(
        logged,
      );
      expect(relay.ledger.trace().some(({ effect, committed }) => effect && committed)).toBe(true);
    },
    300_000,
  );

  it.each([
    ['postgres', 'postgres'],
    ['mariadb', 'mysql'],
  ] as const)('take no function in the catalogue of %s for a stored function', async (server, dialect) => {
    const names = (await direct(server, catalogueQueries[server])).stdout.split('\n');
    const isStored = (name: string) => storedFunctionIn(tokenize(`select ${name}()`, dialect)[0] ?? [], dialect);
    expect(names.length).toBeGreaterThan(200);
    expect([...names, 'place_order'].filter(isStored)).toEqual(['place_order']);
  });

  it('count an upsert of MariaDB as often as it has inserted, or say that they cannot tell', async () => {
    const tables = {
      serial_only: 'id serial, ref int',
      serial_unique: 'id serial, ref int unique',
      no_key: 'ref int',
      natural_key: 'ref int primary key',
    };
    const forms = [
      'insert into T (ref) values (1) on duplicate key update ref = values(ref)',
      'insert into T (ref) values (1), (2) on duplicate key update ref = values(ref)',
      'replace into T (ref) values (1)',
      'replace into T (ref) values (1), (2)',
    ];
    const mysql: MysqlDriver = createRequire(import.meta.url)(join(SQL_DRIVERS, 'mysql2/promise'));
    for (const [table, columns] of Object.entries(tables))
      for (const form of forms)
        for (const flag of ['FOUND_ROWS', '-FOUND_ROWS']) {
          await direct('mariadb', `create or replace table ${table} (${columns})`);
          const relay = recorded();
          const address = { host: '127.0.0.1', port: await relay.portFor(ports.mariadb), user: 'app', database: 'app' };
          const connection = await mysql.createConnection({ ...address, flags: [flag] });
          for (let count = 0; count < 2; count++) await connection.query(form.replace('T', table));
          await connection.end();
          const writes = writesIn(relay.ledger.trace());
          const copies = Number((await direct('mariadb', `select count(*) from ${table} where ref = 1`)).stdout);
          const mayBeUnknown = !table.startsWith('serial') && (flag === 'FOUND_ROWS' || form.startsWith('replace'));
          const isUnknown = writes.every(({ ambiguity }) => ambiguity === 'insertion');
          if (!(mayBeUnknown && isUnknown))
            expect([isUnknown, amountOf(writes, writes[0]?.kind ?? '')], `${table} ${flag} ${form}`).toEqual([
              false,
              copies,
            ]);
        }
  }, 300_000);

  it.each([
    ['caller', 'sslmode=require'],
    ['server', 'dbname=postgres'],
  ])('are unchecked from the second connection on when the %s requires TLS', async (requiredBy, settings) => {
    const relay = recorded();
    const port = await relay.portFor(ports.postgres);
    const usesTls = async (given = '') =>
      (await psql(port, 'select ssl from pg_stat_ssl where pid = pg_backend_pid()', given)).stdout;
    expect(await usesTls()).toBe('f');
    await expect(usesTls(settings)).rejects.toThrow();
    expect(await usesTls(settings)).toBe('t');
    expect(relay.recording.tls.fallbacks).toMatchObject([{ requiredBy }]);
    expect(relay.unchecked()).toContain('PostgreSQL with TLS');
  });
});
