/** How connection strings, variables and statements are read and changed. */
import { expect, it } from 'vitest';
import { copiedBytesMax, sizeRefusal } from '../../../../src/run/isolation/servers/archive.ts';
import { loginIn } from '../../../../src/run/isolation/servers/logins.ts';
import { leftOutRefusal } from '../../../../src/run/isolation/servers/mysql/left-out.ts';
import { loadProblem } from '../../../../src/run/isolation/servers/postgres/load.ts';
import { databaseUse } from '../../../../src/run/isolation/servers/postgres/wire.ts';
import { lateCopyHints } from '../../../../src/run/isolation/servers/refusals.ts';
import { movedCommand, movedVariables } from '../../../../src/supervisor/services/moved-addresses.ts';

const moves = [{ from: { host: 'localhost', port: 5432 }, to: { host: '127.0.0.1', port: 9 } }];

it.for([
  ['postgres://app:p@ss@127.0.0.1/shop?a=b', 'postgres://app:p@ss@127.0.0.1:9/shop?a=b'],
  ['db+postgresql://[::1]/shop', 'db+postgresql://127.0.0.1:9/shop'],
  ['jdbc:postgresql://localhost:5432/shop', 'jdbc:postgresql://127.0.0.1:9/shop'],
  ['postgres:///shop', 'postgres://127.0.0.1:9/shop'],
  ['postgres://app@/shop?host=/run/db&a=b&port=5432', 'postgres://app@127.0.0.1:9/shop?a=b'],
  ['host=localhost port=5432 dbname=shop', 'host=127.0.0.1 port=9 dbname=shop'],
  ['host=localhost dbname=shop', 'host=127.0.0.1 dbname=shop port=9'],
  ['dbname=shop', 'dbname=shop host=127.0.0.1 port=9'],
  ['pgsql:host=localhost;dbname=shop', 'pgsql:host=127.0.0.1;dbname=shop;port=9'],
  ['Host=localhost;Database=shop;', 'Host=127.0.0.1;Database=shop;port=9'],
  ['{"url":"postgres://localhost/shop"}', '{"url":"postgres://127.0.0.1:9/shop"}'],
  ['postgres://localhost:5433/shop', undefined],
  ['5432', undefined],
])('%s becomes %s', ([value, moved]) => {
  expect(movedVariables({ NAME: value }, moves)['NAME']).toBe(moved);
});

it('a port of any name moves with its host, but not the PORT of the process', () => {
  const env = { ANY_HOST: 'localhost', ANY_PORT: '5432', PORT: '5432', FAR_HOST: 'db.example', FAR_PORT: '5432' };
  expect(movedVariables(env, moves)).toEqual({ ANY_HOST: '127.0.0.1', ANY_PORT: '9' });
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

it.for([
  ['DROP DATABASE IF EXISTS "My ""Shop"""', {}],
  ['/* a */ -- b\n create database Copy with template = Shop;', { template: 'shop' }],
  ['create database template /* template for tests */ template "My ""Shop"""', { template: 'My "Shop"' }],
  ['alter database shop rename to "old"', { mayRename: true }],
  ["insert into notes values ('create database a template shop')", {}],
  ['select current_database()', null],
] as const)('%s is read as %j', ([sql, use]) => {
  expect(databaseUse(sql)).toEqual(use && { template: null, mayRename: false, ...use });
});

it.for([
  ['9 Connect\troot@localhost on blog using TCP/IP', 'uses'],
  ['9 Init DB\tblog', 'uses'],
  ['9 Query\tUSE `blog`', 'uses'],
  ['9 Prepare\tSELECT *\nFROM blog.posts', 'uses'],
  ['9 Query\tcreate database if not exists blog', 'uses'],
  ["9 Query\tSELECT 1 FROM information_schema.tables WHERE table_schema = 'blog'", 'uses'],
  ['9 Query\tshow databases', 'lists'],
  ["9 Query\tSHOW DATABASES LIKE 'bl_g%'", 'lists'],
  ["9 Query\tSELECT schema_name FROM information_schema.schemata WHERE schema_name LIKE 'b%'", 'lists'],
  ["9 Query\tSHOW DATABASES LIKE 'shop%'", null],
  ['9 Query\tSELECT blog.id FROM blog JOIN blog_tags.a', null],
  ['9 Connect\troot@localhost on blog2 using TCP/IP', null],
  ['9 Query\tSELECT 1 FROM information_schema.tables\nWHERE table_schema = database()', null],
] as const)("MySQL's log line %j %s a database that is left out", ([line, verb]) => {
  const refusal = leftOutRefusal(`\t\t${line}\n\t\t    10 Query\tSET table_schema = 1\n`, [
    { name: 'blog', reason: '' },
  ]);
  expect(refusal?.split(' ')[2] ?? null).toBe(verb);
});

it('earlier copies count for the limit', () => {
  expect(sizeRefusal([{ name: 'big', bytes: copiedBytesMax }], 0)).toBeNull();
  expect(sizeRefusal([{ name: 'big', bytes: copiedBytesMax }], 1)).toMatch(/512 MiB.*big \(537 MB\)/);
});

it('a failed load names its cause, and quotes no row', () => {
  expect(loadProblem('ERROR:  invalid input syntax for type money: "12 secrets"')).not.toContain('secrets');
  expect(loadProblem('PANIC:  could not write to file: No space left on device')).toMatch(/disk is full.*TMPDIR/);
});

it('a wait for a copy gets a hint only if it was long enough for a timeout', () => {
  const server = { address: { host: 'localhost', port: 5432 }, sockets: [], mentions: [], service: null };
  expect(lateCopyHints(server, 999)).toEqual([]);
  expect(lateCopyHints(server, 2_340)).toMatchObject([
    { code: 'late-copy', text: expect.stringMatching(/waited 2\.3 s for the copy of .*5432/) },
  ]);
});
