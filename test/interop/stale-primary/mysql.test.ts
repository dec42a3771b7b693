/** The responses of MySQL and MariaDB under `stale-primary`, beside those of the same server with `read_only`. */
import { execa } from 'execa';
import { type Connection, createConnection } from 'mysql2/promise';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { staleRelay } from '../../support/faults/stale-relay.ts';
import {
  clientOf,
  type DevelopmentMysql,
  flavours,
  hasMysqlServers,
  startMysql,
} from '../../support/isolation/development-mysql.ts';
import { until } from '../../support/until.ts';

const insert = "insert into orders (note) values ('a')";
/** Each list is one session. A request that begins with `?` is prepared. */
const sessions = (sessionVariable: string) => [
  [
    insert,
    'update orders set note = 1',
    'delete from orders',
    'create table t (n int)',
    `?${insert}`,
    'select note from orders',
  ],
  ['begin', 'select * from orders for update', insert, 'select 1', 'commit'],
  ['RESET', insert, 'CHANGE USER', insert],
  ['start transaction read write', insert, '/* tag */ START TRANSACTION WITH CONSISTENT SNAPSHOT, READ -- why\n WRITE'],
  ['set session transaction read write', insert, 'set transaction isolation level read committed, read write', insert],
  [
    `set ${sessionVariable} = 0`,
    insert,
    `SET @a = 1, @@session.${sessionVariable} := OFF`,
    insert,
    `select @@${sessionVariable}`,
  ],
  [
    'select @@read_only',
    'SELECT 2, @@GLOBAL.read_only, @@read_only r from dual order by @@read_only',
    '?select @@read_only as r',
  ],
  ['select if(@@read_only, 7, 8) as r', 'set @r = @@read_only', 'select @r', 'select * from (select @@read_only) t'],
  [
    "show variables like 'read_only'",
    "?show global variables like 'read\\_only'",
    `show variables like '${sessionVariable}'`,
  ],
  [
    "select '@@read_only', 'read_only' a, 'OFF' b, 'start transaction read write' /* @@read_only */",
    "select 'read_only', 'OFF'",
  ],
  [`select 1; select @@read_only; set session transaction read write; ${insert}; select 2`, 'select 3'],
  [
    "select length(repeat('a', 9)), repeat('b', 17e6) = ''",
    "select repeat('\\0', 17e6) as large",
    `select length('${'a'.repeat(17e6)}') n`,
    insert,
  ],
];

async function responseTo(connection: Connection, request: string): Promise<unknown> {
  try {
    if (request === 'RESET') return await connection.reset().then(() => 'ok');
    if (request === 'CHANGE USER') return await connection.changeUser({ user: 'app' }).then(() => 'ok');
    const [rows] = await (request.startsWith('?') ? connection.execute(request.slice(1)) : connection.query(request));
    return Array.isArray(rows) ? JSON.stringify(rows).slice(0, 500) : 'ok';
  } catch (error) {
    const { errno, sqlState, message } = error as Record<string, unknown>;
    return `${errno} ${sqlState} ${message}`;
  }
}

describe.skipIf(!hasMysqlServers).each(flavours)('%s', { timeout: 120_000 }, (flavour) => {
  let server: DevelopmentMysql;
  beforeAll(async () => {
    server = await startMysql(flavour, 1, ['--max-allowed-packet=64M']);
    await server.sql("CREATE TABLE shop.orders (note text); INSERT INTO shop.orders VALUES ('old')");
  }, 120_000);
  afterAll(() => server[Symbol.asyncDispose]());

  const open = (port: number) =>
    createConnection({
      host: '127.0.0.1',
      port,
      user: 'app',
      password: 'pw',
      database: 'shop',
      allowPublicKeyRetrieval: true,
      multipleStatements: true,
      compress: true,
    });
  const cli = async (port: number, sql: string, ...flags: readonly string[]) =>
    (
      await execa({
        reject: false,
        all: true,
        input: sql,
      })`${clientOf(flavour)} --no-defaults -NB -h127.0.0.1 -P${port} -uapp -ppw ${flags} shop`
    ).all;

  it('responds like a replica, also after the heal', async () => {
    const { port, failOver, heal, facts } = await staleRelay(server.port);
    const all = sessions(flavour === 'mysql' ? 'transaction_read_only' : 'tx_read_only');
    const responses = async (connections: readonly Connection[]) => {
      const seen: unknown[] = [];
      for (const [at, connection] of connections.entries()) {
        for (const request of all[at] ?? []) seen.push([request.slice(0, 99), await responseTo(connection, request)]);
        await connection.end();
      }
      return seen;
    };
    await server.sql('SET GLOBAL read_only = 1');
    const real = await responses(await Promise.all(all.map(() => open(server.port))));
    await server.sql('SET GLOBAL read_only = 0');

    failOver();
    const stale = await Promise.all(all.map(() => open(port)));
    await until(() => facts()?.readOnly?.connections === all.length);
    heal();
    expect(await responses(stale)).toEqual(real);
    expect(facts()?.readOnly).toMatchObject({ error: expect.stringContaining('1290') });
    expect(facts()?.readOnly?.obstacle).toBeUndefined();
    expect(await server.sql('SELECT * FROM shop.orders')).toBe('old');
  });

  it('resets a connection with optional TLS, and declines the TLS of the next', async () => {
    const { port, failOver, heal } = await staleRelay(server.port);
    const ssl = flavour === 'mysql' && { ssl: { rejectUnauthorized: false } };
    const before = await createConnection({ host: '127.0.0.1', port, user: 'app', password: 'pw', ...ssl });
    onTestFinished(() => before.destroy());
    before.on('error', () => {});
    failOver();
    await expect(before.query('select 1')).rejects.toThrow();
    const attributes = flavour === 'mysql' ? 'query_attributes a b\n' : '';
    expect(await cli(port, `${attributes}select @@read_only; ${insert}`)).toMatch(/^(?=.*^1$).*^ERROR 1290/ms);
    heal();
    expect(await cli(port, 'select @@read_only')).toMatch(/^0$/m);
  });

  if (flavour === 'mysql')
    it.for([
      ['requires TLS', 'DO 1', ['--ssl-mode=REQUIRED']],
      ['cannot send its password without TLS', 'FLUSH PRIVILEGES', []],
    ] as const)('a caller that %s gets it back, and the fault says so', async ([, sql, flags]) => {
      const { port, failOver, facts } = await staleRelay(server.port);
      await server.sql(sql);
      failOver();
      expect(await cli(port, 'select 7', ...flags)).toContain('ERROR');
      await until(() => facts()?.readOnly?.obstacle === 'caller-requires-tls');
      expect(await cli(port, 'select 7', ...flags)).toMatch(/^7$/m);
    });
});
