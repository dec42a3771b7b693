/** What a private MySQL takes from development and from the project's files. */
import { expect, it } from 'vitest';
import { djangoDatabases } from '../../../../src/run/isolation/files/frameworks/django.ts';
import { railsDatabases } from '../../../../src/run/isolation/files/frameworks/rails-config.ts';
import { configuredDatabase } from '../../../../src/run/isolation/servers/configured-servers.ts';
import { loginIn, loginsOf } from '../../../../src/run/isolation/servers/logins.ts';
import { loadProblem } from '../../../../src/run/isolation/servers/mysql/dump.ts';
import { rightsOn } from '../../../../src/run/isolation/servers/mysql/grants.ts';
import { mysql } from '../../../../src/run/isolation/servers/mysql/kind.ts';
import { flagsOf } from '../../../../src/run/isolation/servers/mysql/settings.ts';

it('copies the settings that differ, but none that runs a command, connects, or names a file', () => {
  const ofDevelopment = {
    sql_mode: 'ANSI',
    autocommit: 'ON',
    long_query_time: '10.000000',
    tx_isolation: 'SERIALIZABLE',
    wsrep_notify_cmd: 'notify',
    report_host: 'elsewhere',
    init_file: 'init.sql',
    log_error: 'error.log',
    new_setting: '/var/lib/mysql/file',
  };
  const names = [...Object.keys(ofDevelopment).slice(4), 'sql_mode', 'transaction_isolation'];
  const help = `${'-'.repeat(20)} -----\nautocommit TRUE\nlong-query-time 10\n${names.map((name) => `${name.replaceAll('_', '-')} (No default value)`).join('\n')}`;
  const plugins = [
    { name: 'ed25519', type: 'AUTHENTICATION', library: 'auth_ed25519.so' },
    { name: 'FEDERATED', type: 'STORAGE ENGINE', library: 'ha_federatedx.so' },
    { name: 'SERVER_AUDIT', type: 'AUDIT', library: 'server_audit.so' },
  ];
  expect(flagsOf(new Map(Object.entries(ofDevelopment)), help, plugins)).toEqual({
    ofFiles: ['--plugin-load-add=auth_ed25519.so'],
    ofServer: ['--loose-sql_mode=ANSI', '--loose-transaction_isolation=SERIALIZABLE', '--skip-log-bin'],
    statements: [],
  });
});

it.for<[string, boolean]>([
  ['GRANT ALL PRIVILEGES ON *.* TO `a`@`%`', true],
  ['GRANT SELECT, TRIGGER ON `shop\\_%`.* TO `a`@`%`', true],
  ['GRANT SELECT ON `shop_jobs`.* TO `a`@`%`', false],
  ['GRANT TRIGGER ON `shop`.* TO `a`@`%`', false],
  ['GRANT TRIGGER ON `shop_jobs`.`orders` TO `a`@`%`', false],
  ['GRANT TRIGGER ON *.* TO `a`@`%`\nREVOKE TRIGGER ON `shop_jobs`.* FROM `a`@`%`', false],
])('%j shows the triggers of shop_jobs: %s', ([grants, isShown]) => {
  expect(rightsOn(grants.split('\n'), 'shop_jobs').has('TRIGGER')).toBe(isShown);
});

it('takes the logins of the variables that are meant for a MySQL', () => {
  const env = {
    ...{ DB_USERNAME: 'a', DB_PASSWORD: '1', DB_DATABASE: 'shop', SMTP_USER: 'mail', SMTP_PASSWORD: '2', PGUSER: 'pg' },
    ...{ SOURCE_URL: 'jdbc:mysql://localhost/shop', SOURCE_USERNAME: 'b', SOURCE_PASSWORD: '3' },
  };
  expect(loginsOf({ address: null, sockets: [], service: null, mentions: [] }, 'mysql', [env], [])).toMatchObject({
    value: {
      ofSettings: [
        { user: 'a', password: '1', database: 'shop' },
        { user: 'b', password: '3', database: '' },
      ],
    },
  });
  expect(loginIn('a:p@ss@tcp(localhost:3306)/shop?tls=false')).toEqual({
    user: 'a',
    password: 'p@ss',
    database: 'shop',
  });
});

it('reads every database of Rails and Django', () => {
  const yml = `base: &base { adapter: mysql2, username: a, password: '<%= ENV["SECRET"] %>' }
development: { primary: { <<: *base, database: shop }, queue: { <<: *base, database: jobs } }
test: { <<: *base, database: shop_test }
production: { <<: *base, database: real }`;
  expect(
    railsDatabases(yml, { SECRET: "it's: #1" }).map(({ database, password }) => `${database} ${password}`),
  ).toEqual(['shop', 'jobs', 'shop_test'].map((name) => `${name} it's: #1`));
  const settings = `DATABASES = {"default": {"NAME": "shop", "PASSWORD": "a,b", "OPTIONS": {}}, "jobs": {"NAME": os.environ["JOBS"]},}\nCACHES = {"default": {}}`;
  expect(djangoDatabases(settings, { JOBS: 'jobs' })).toMatchObject([
    { database: 'shop', password: 'a,b' },
    { database: 'jobs' },
  ]);
});

it.for<[string, object | null]>([
  ['adapter: mysql2, socket: /tmp/mysql.sock', { path: '/tmp/mysql.sock' }],
  ['adapter: mysql2, host: 127.0.0.1, port: 3306', { host: '127.0.0.1', port: 3306 }],
  ['adapter: trilogy, host: 127.0.0.1', { host: '127.0.0.1', port: 3306 }],
  ['adapter: mysql2, host: 127.0.0.1, socket: /tmp/mysql.sock', null],
  ['adapter: mysql2, host: localhost, port: 3306', null],
  ['adapter: mysql2, host: 127.0.0.1, port: <%= ENV.fetch("DB_PORT", 3306) %>', null],
])('a driver in C with %s calls %j whatever the variables say', ([keys, fixed]) => {
  const [settings = {}, otherwise = {}] = ['3306', 'other'].map(
    (DB_PORT) => railsDatabases(`development: { ${keys} }`, { DB_PORT })[0],
  );
  expect(configuredDatabase('database.yml', settings, otherwise)?.fixed).toEqual(fixed);
});

it('gives Laravel a port, because PDO reads no variable', () => {
  const replacement = { address: { host: '127.0.0.1', port: 9 }, socket: null };
  expect(mysql.defaults?.variablesFor(replacement, { DB_CONNECTION: 'mysql', DB_HOST: '127.0.0.1' })).toHaveProperty(
    'DB_PORT',
    '9',
  );
  expect(mysql.defaults?.variablesFor(replacement, { DB_CONNECTION: 'pgsql' })).not.toHaveProperty('DB_PORT');
});

it('quotes no row in the error of a load', () => {
  expect(loadProblem("ERROR 1062 (23000) at line 9: Duplicate entry 'ann@example.com' for key 'mail'")).not.toContain(
    'example',
  );
});
