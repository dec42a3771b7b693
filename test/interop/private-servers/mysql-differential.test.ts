/** Sends the same requests to a MariaDB or MySQL with unusual features and to its private server, and compares the responses. */
import { existsSync } from 'node:fs';
import { createRequire } from 'node:module';
import { execa } from 'execa';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { Session } from '../../../src/run/isolation/servers/mysql/session.ts';
import {
  clientOf,
  type DevelopmentMysql,
  type Flavour,
  flavours,
  hasMysqlServers,
  mysqlPrograms,
  startMysql,
} from '../../support/isolation/development-mysql.ts';
import { until } from '../../support/until.ts';
import { inProject, test } from './test-project.ts';

const settings = [
  '--sql-mode=STRICT_ALL_TABLES,ANSI_QUOTES',
  '--transaction-isolation=READ-COMMITTED',
  '--character-set-server=latin1',
  '--group-concat-max-len=9',
  '--innodb-ft-min-token-size=2',
  '--auto-increment-increment=5',
  '--lock-wait-timeout=77',
  '--log-bin=binlog',
  '--report-host=elsewhere.example',
];

const seed = `CREATE DATABASE shop_jobs; CREATE DATABASE other; CREATE TABLE other.secrets (id int); USE shop;
CREATE TABLE shop_jobs.waiting AS SELECT 7 AS id;
CREATE TABLE orders (id int PRIMARY KEY AUTO_INCREMENT, note text, FULLTEXT (note)); INSERT INTO orders (note) VALUES ('an ox'), ('NULL'), (NULL);
CREATE TABLE \`odd \`\`name\` (id int PRIMARY KEY, f float, d double, n decimal(30, 9), b blob, bits bit(9), j json, g geometry, e enum('2', '1'),
  emoji varchar(9) CHARSET utf8mb4, old varchar(9) CHARSET latin1, at timestamp(3) NULL, y year, big bigint unsigned, twice int AS (id * 2) STORED);
INSERT INTO \`odd \`\`name\` (id, f, d, n, b, bits, j, g, e, emoji, old, at, y, big) VALUES (0, 48.137154, 1e0 / 3, 123456789012345678901.5, x'00ff275c0d0a1ac35c',
  b'100100111', '{"a": "é\\\\\\\\"}', point(1, 2), '1', '😀', x'e9819d', '2020-03-29 02:30:00.123', 1999, 18446744073709551615);
CREATE TABLE sessions (id int) ENGINE=MEMORY; INSERT INTO sessions VALUES (1), (2);
CREATE TABLE legacy (id int) ENGINE=MyISAM; INSERT INTO legacy VALUES (3);
CREATE TABLE audit (who text); CREATE TRIGGER audited AFTER INSERT ON orders FOR EACH ROW INSERT INTO audit VALUES (current_user());
CREATE VIEW total AS SELECT count(*) AS n FROM orders;
CREATE TABLE gone (id int); CREATE VIEW broken AS SELECT id FROM gone; GRANT SELECT ON gone TO app@localhost; DROP TABLE gone;
CREATE DEFINER = app@localhost FUNCTION half(x int) RETURNS int DETERMINISTIC RETURN x DIV 2;
CREATE VIEW halved AS SELECT half(9) AS n; /*M! CREATE TABLE checked (n int CHECK (n > 0)) */;
/*M! SET STATEMENT check_constraint_checks = 0 FOR INSERT INTO checked VALUES (0) */;
CREATE DEFINER = gone@elsewhere TRIGGER shop_jobs.orphan BEFORE DELETE ON shop_jobs.waiting FOR EACH ROW DO 1;
CREATE DEFINER = app@localhost EVENT yearly ON SCHEDULE EVERY 1 YEAR STARTS '2037-01-01' DO DELETE FROM audit;
CREATE USER narrow@localhost IDENTIFIED BY 'n'; GRANT SELECT, INSERT ON shop.* TO narrow@localhost; GRANT SELECT ON other.secrets TO narrow@localhost;
CREATE ROLE writer; GRANT ALL ON shop_jobs.* TO writer; CREATE USER worker@localhost IDENTIFIED BY 'w'; GRANT writer TO worker@localhost;
SET GLOBAL sql_select_limit = 99, time_zone = 'Asia/Tokyo';`;

const ofFlavour = {
  mariadb: `SET DEFAULT ROLE writer FOR worker@localhost; CREATE SEQUENCE numbers NOCACHE; DO nextval(numbers);
    CREATE TABLE prices (cents int, id uuid) WITH SYSTEM VERSIONING; INSERT INTO prices VALUES (1, uuid()); UPDATE prices SET cents = 2;`,
  mysql:
    'SET DEFAULT ROLE writer TO worker@localhost; CREATE TABLE prices (cents int, id int INVISIBLE DEFAULT 4); INSERT INTO prices VALUES (1);',
};

const queries = `CHECKSUM TABLE orders, "odd \`name", legacy, sessions, prices, audit, shop_jobs.waiting;
SELECT f + 0e0, hex(b), at, j FROM "odd \`name"; SELECT * FROM total, halved; SELECT half(9), group_concat(note, note) FROM orders;
SELECT id FROM orders WHERE MATCH (note) AGAINST ('ox'); SELECT event_name, status FROM information_schema.events;
/*M! SELECT * FROM prices FOR SYSTEM_TIME ALL */; /*M! SELECT next_not_cached_value FROM numbers */;
SELECT * FROM other.secrets; INSERT INTO legacy VALUES ('text'); SHOW CREATE TABLE orders;
CREATE TRIGGER denied AFTER DELETE ON orders FOR EACH ROW SET @a = 1;
SET sql_select_limit = 9999; SHOW GLOBAL VARIABLES;`;

/** These concern only the machine of a server, its files or its replication. */
const ownSettings = new RegExp(
  `^(?:\\w+\\t\\.?/.*|(?:${[
    'port|report_\\w+|server_uu?id|host_cache_size|sync_binlog|gtid_\\w+|wsrep_\\w+|relay_log\\w*|secure_file_priv|init_file|\\w*ssl_\\w+|mysqlx\\w*',
    'innodb_(?:flush\\w+|log_file_size|redo_log_capacity|use_native_aio)|debug_no_thread_alarm',
  ].join('|')})\\t.*|clusterctl: .*)\\n`,
  'gm',
);

// MySQL starts twice as slowly as MariaDB, and clusterctl has the same code for both.
for (const flavour of flavours)
  describe.skipIf(!hasMysqlServers)(
    `a private ${flavour}`,
    { timeout: 240_000, tags: flavour === 'mysql' ? 'deep' : [] },
    () => differentialTests(flavour),
  );

function differentialTests(flavour: Flavour): void {
  let development: DevelopmentMysql;
  beforeAll(async () => {
    development = await startMysql(flavour, 1, settings);
    const zone =
      await execa`${flavour === 'mysql' ? `${mysqlPrograms}/mysql_tzinfo_to_sql` : 'mariadb-tzinfo-to-sql'} /usr/share/zoneinfo/Asia/Tokyo Asia/Tokyo`;
    await development.sql(`USE mysql; ${zone.stdout}`);
    await development.sql(seed + ofFlavour[flavour]);
  }, 120_000);
  afterAll(() => development[Symbol.asyncDispose]());

  const dotenv = (login: string, database = 'shop') =>
    `DATABASE_URL=mysql://${login}@127.0.0.1:${development.port}/${database}`;
  const client = (user: string, password: string) =>
    `MYSQL_PWD=${password} ${clientOf(flavour)} --no-defaults --default-character-set=utf8mb4 --skip-line-numbers -fNB -h127.0.0.1 -P${development.port} -u${user}`;

  it.for([
    ['MyISAM', /half done.*exit 1$/s],
    ['InnoDB', /exit 0$/],
  ] as const)(
    'an action whose transaction loses its connection is judged by what %s keeps',
    async ([engine, verdict]) => {
      const mysql2 = JSON.stringify(createRequire(import.meta.url).resolve('mysql2/promise'));
      const files = {
        '.env': dotenv('app:pw'),
        Procfile: 'web: node web.cjs',
        'clusterctl.yaml': 'services: { db: { env: DATABASE_URL } }\nprocesses: { web: { ready: { log: listening } } }',
        'web.cjs': `const pool = require(${mysql2}).createPool(process.env.DATABASE_URL);
        const order = async (id) => {
          const session = await pool.getConnection();
          try {
            for (const sql of ['begin', 'insert into Carts values (?)', 'insert into shop.items values (?)', 'commit']) await session.query(sql, [id]);
          } finally { session.release(); }
        };
        Promise.all(['Carts', 'items'].map((name) => pool.query('create table ' + name + ' (id int) engine=${engine}'))).then(() =>
          require('http').createServer((request, response) => order(request.url.slice(1)).catch(() => (response.statusCode = 500)).then(() => response.end()))
            .listen(process.env.PORT, () => console.log('listening')));`,
        's.yaml': `cluster: { procfile: Procfile }
settle: 0s
actions: { order: { exec: "curl -fs -d '' localhost:$CLUSTERCTL_PORT_WEB/$CLUSTERCTL_ACTION_ID", atomic: true, settleWithin: 2s } }
steps:
  - fault: call --link 'web>db' --match items --lose-request
  - action: order`,
      };
      expect(await inProject(files, 'clusterctl chaos run s.yaml')).toMatch(verdict);
    },
  );

  it('responds like development, which keeps its rows, whatever an option file says', async () => {
    const files = {
      '.env': dotenv('app:pw'),
      'queries.sql': queries,
      'my.cnf': '[mysqld]\ndatadir=/nonexistent\n[client]\nport=1',
    };
    const ask = `${client('app', 'pw')} shop < queries.sql 2>&1 || true`;
    const wanted = await inProject(files, ask);
    expect(wanted).toMatch(
      /^shop.orders\t\d+\n.*^48.13715\d+\t00FF275C0D0A1AC35C\t.*ERROR 1142.*ERROR 1366.*ERROR 1419/ms,
    );
    const change = `${client('app', 'pw')} shop -e 'DELETE FROM orders; INSERT INTO orders () VALUES (); SELECT * FROM audit'`;
    const output = await inProject(files, `export MYSQL_HOME=$PWD; clusterctl test -- sh -c "${ask}; ${change}"`);
    expect(output).toContain('lacks the invalid views shop.broken');
    expect(output.replace(ownSettings, '')).toBe(
      wanted.replace(ownSettings, '').replace(/exit 0$/, 'root@localhost\nexit 0'),
    );
    expect(await development.sql('SELECT count(*) FROM shop.orders')).toBe('3');
  });

  it('has all accounts if a login may read them, and all databases that root sees', async () => {
    const ask = `${client('worker', 'w')} -e 'SHOW GRANTS; SELECT * FROM shop_jobs.waiting'; ${client('root', 'root')} -e 'SELECT user, host FROM mysql.user ORDER BY 1, 2; SHOW DATABASES; SELECT count(*) FROM shop.orders'; ${client('worker', 'w')} -e 'DELETE FROM shop_jobs.waiting' 2>&1 || true; ${client('worker', 'wrong')} -e 'DO 1' 2>&1 || true`;
    const wanted = await inProject({}, ask);
    expect(wanted).toMatch(/^7\n.*^root\tlocalhost.*ERROR 1449.*ERROR 1045/ms);
    const output = await test({ '.env': dotenv('root:root', 'shop_jobs') }, ask);
    expect(output.replace(ownSettings, '')).toBe(wanted);
  });

  it('refuses the test for an unnamed database that cannot be copied only when it is used or listed', async () => {
    await development.sql(
      `CREATE DATABASE hidden; CREATE TABLE hidden.notes (id int); GRANT SELECT ON hidden.* TO app@localhost`,
    );
    onTestFinished(
      async () => void (await development.sql('REVOKE SELECT ON hidden.* FROM app@localhost; DROP DATABASE hidden')),
    );
    const ask = (sql: string) => test({ '.env': dotenv('app:pw') }, `${client('app', 'pw')} -e '${sql}' || true`);
    expect(await ask('SELECT count(*) FROM shop.orders')).toMatch(/^3\nexit 0$/m);
    expect(await ask('SHOW DATABASES')).toMatch(/lists the database hidden.*under databases.*exit 1$/s);
    expect(await ask('SELECT * FROM hidden.notes')).toMatch(/uses the database hidden.*app lacks.*exit 1$/s);
  });

  if (flavour === 'mysql')
    it.for(['root:root', 'app:pw'])(
      'has the components that add functions or rules, with the login %s',
      async (login) => {
        const names = ['validate_password', 'classic_hashing'].filter((name) =>
          existsSync(`${mysqlPrograms}/../lib/plugin/component_${name}.so`),
        );
        const urns = names.map((name) => `'file://component_${name}'`).join();
        await development.sql(`INSTALL COMPONENT ${urns}; SET GLOBAL validate_password.length = 11`);
        onTestFinished(async () => void (await development.sql(`UNINSTALL COMPONENT ${urns}`)));
        const ask = `${client('app', 'pw')} -e "SELECT md5('a'), @@validate_password.length"`;
        expect(await test({ '.env': dotenv(login) }, ask)).toMatch(/^0cc175b9\w+\t11\nexit 0$/m);
      },
    );

  it('is refused if the login could miss a trigger, or if development is a replica', async () => {
    expect(await test({ '.env': dotenv('narrow:n') }, 'true')).toMatch(
      /narrow lacks .*TRIGGER.*user and password.*exit 1$/s,
    );
    await development.sql('SET GLOBAL read_only = ON');
    const output = await test({ '.env': dotenv('app:pw') }, 'true');
    await development.sql('SET GLOBAL read_only = OFF');
    expect(output).toMatch(/read-only, as a replica is.*exit 1$/s);
  });

  it('asks for a login only when a client needs one', async () => {
    const files = { '.env': `DB_HOST=127.0.0.1\nDB_PORT=${development.port}` };
    expect(await test(files, 'true')).toBe('\nexit 0');
    expect(await test(files, `${client('app', 'pw')} -e 'DO 1'`)).toMatch(
      /accepts no login.*user and password.*exit 1$/s,
    );
  });

  it('without the tap, takes the place of its socket in a variable of any form', async () => {
    const dsn = `DB_USER=app\nDB_PASSWORD=pw\nSOURCE="mysql:unix_socket=${development.socket};dbname=shop"`;
    const erase = `php -r 'echo (new PDO(getenv("SOURCE"), "app", "pw"))->exec("DELETE FROM legacy");'`;
    expect(await test({ '.env': dsn }, erase, { CLUSTERCTL_TAP: 'off' })).toMatch(/^1\nexit 0$/m);
    expect(await development.sql('SELECT * FROM shop.legacy')).toBe('3');
  });

  it('gives way to a migration, and has its result', async () => {
    const target = { path: development.socket };
    const [blocker, migration] = await Promise.all(
      [1, 2].map(() => Session.open(target, { user: 'worker', password: 'w', database: '' })),
    );
    onTestFinished(() => {
      for (const session of [blocker, migration]) session?.close();
    });
    await development.sql('CREATE TABLE shop_jobs.z (id int)');
    // The dump waits at the last table, and has read the first.
    await blocker?.rows('LOCK TABLE shop_jobs.z WRITE');
    const copied = test(
      { '.env': dotenv('worker:w', 'shop_jobs') },
      `${client('worker', 'w')} -e 'SELECT * FROM shop_jobs.waiting'`,
    );
    const waits = "SELECT count(*) FROM information_schema.processlist WHERE state LIKE 'Waiting for table%'";
    await until(async () => (await development.sql(waits)) === '1', { everyMs: 50 });
    await migration?.rows('ALTER TABLE shop_jobs.waiting ADD added int DEFAULT 8, ALGORITHM=COPY');
    await blocker?.rows('UNLOCK TABLES');
    expect(await copied).toMatch(/^7\t8\nexit 0$/m);
  });
}
