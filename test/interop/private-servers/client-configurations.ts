/** Clients as applications configure them, without a variable. Each writes its name into its server at the default address. */
import { join } from 'node:path';
import { shellWord } from '../../../src/base/shell/shell-word.ts';

export const pgx = join(process.env['NEWEST_SERVERS_DIR'] ?? '/var/tmp/clusterctl-ci', 'pgx/pgx');
export const jdbcDriver = '/usr/share/java/postgresql.jar';

const insert = "insert into orders values ('CLIENT')";
const url = 'postgres://shop:pw@localhost:5432/shop';
const login = "username: 'shop', password: 'pw'";

const ruby = (code: string) => ['ruby', '-e', code];
const python = (code: string) => ['/usr/bin/python3', '-c', code];
const node = (code: string) => ['node', '-e', `const clients = require('../clients.cjs'); ${code}`];
const activeRecord = (keys: string, database = 'shop') =>
  ruby(`require 'active_record'
    ActiveRecord::Base.establish_connection(adapter: 'postgresql', database: '${database}', ${keys})
    ActiveRecord::Base.connection.execute("${insert}")`);
const django = (keys: string) =>
  python(`from django.conf import settings
settings.configure(DATABASES={'default': dict(ENGINE='django.db.backends.postgresql', NAME='shop', ${keys})})
from django.db import connection
connection.cursor().execute("${insert}")`);
const nodePg = (options: string) =>
  node(
    `const client = new clients.pg.Client(${options}); client.connect().then(() => client.query("${insert}")).then(() => client.end())`,
  );
const postgresJs = (options: string) =>
  node(`const sql = clients.postgres(${options}); sql.unsafe("${insert}").then(() => sql.end())`);
const pdo = (args: string) => ['php', '-r', `(new PDO(${args}))->exec("${insert}");`];
const cable = (address: string) => ruby(`require 'redis'; Redis.new(url: ${address}).set('CLIENT', 1)`);
const jsLogin = "{ database: 'shop', user: 'shop', password: 'pw' }";

const table: Readonly<Record<string, readonly string[]>> = {
  'rails-default': activeRecord(''),
  'rails-host': activeRecord(`host: 'localhost', ${login}`),
  'rails-port': activeRecord('port: 5432'),
  'rails-host-port': activeRecord(`host: 'localhost', port: 5432, ${login}`),
  'rails-folder': activeRecord("host: '/var/run/postgresql'"),
  'rails-folder-port': activeRecord("host: '/var/run/postgresql', port: 5432"),
  'rails-queue': activeRecord('', 'shop_queue'),
  'django-default': django(''),
  'django-host': django("HOST='localhost', USER='shop', PASSWORD='pw'"),
  'django-host-port': django("HOST='localhost', PORT=5432, USER='shop', PASSWORD='pw'"),
  'node-pg-default': nodePg(jsLogin),
  'node-pg-host-port': nodePg(`'${url}'`),
  'postgresjs-default': postgresJs(jsLogin),
  'postgresjs-host-port': postgresJs(`'${url}'`),
  'pgx-default': [pgx, 'dbname=shop', insert],
  'pgx-host-port': [pgx, url, insert],
  'pdo-default': pdo("'pgsql:dbname=shop'"),
  'pdo-host-port': pdo("'pgsql:host=127.0.0.1;port=5432;dbname=shop', 'shop', 'pw'"),
  'sidekiq-default': ruby(
    "require 'sidekiq'; Sidekiq::Client.push('class' => 'Job', 'queue' => 'CLIENT', 'args' => [])",
  ),
  'cable-fetch': cable("ENV.fetch('REDIS_URL') { 'redis://localhost:6379/1' }"),
  'cable-fixed': cable("'redis://localhost:6379/1'"),
  'celery-fixed': python(
    "import celery; celery.Celery(broker='redis://localhost:6379/0').send_task('job', queue='CLIENT')",
  ),
  'ioredis-default': node("const redis = new clients.Redis(); redis.set('CLIENT', 1).then(() => redis.quit())"),
  // It comes last, because the test may end when it is seen to reach development.
  'jdbc-default': ['java', '-cp', jdbcDriver, 'Insert.java', insert],
};

const railsOnMysql = (keys: string) =>
  ruby(`require 'active_record'
    ActiveRecord::Base.establish_connection(adapter: 'mysql2', database: 'shop', username: 'shop', password: 'p#w', ${keys})
    ActiveRecord::Base.connection.execute("${insert}")`);
const djangoOnMysql = (keys: string) =>
  python(`from django.conf import settings
settings.configure(DATABASES={'default': dict(ENGINE='django.db.backends.mysql', NAME='shop', USER='shop', PASSWORD='p#w', ${keys})})
from django.db import connection
connection.cursor().execute("${insert}")`);
const mysqli = (host: string) => ['php', '-r', `(new mysqli('${host}', 'shop', 'p#w', 'shop'))->query("${insert}");`];

/** Only the tap can redirect those whose names end in `fixed`. */
const mysqlTable: Readonly<Record<string, readonly string[]>> = {
  // It comes first, because it has no TLS, and needs the cache of caching_sha2_password.
  'mysql2-default': node(
    `const db = clients.mysql.createConnection({ user: 'shop', password: 'p#w', database: 'shop' }); db.query("${insert}"); db.end()`,
  ),
  'rails-default': railsOnMysql(''),
  'rails-localhost-port': railsOnMysql("host: 'localhost', port: 3306"),
  'rails-host': railsOnMysql("host: '127.0.0.1'"),
  'rails-socket-fixed': railsOnMysql("socket: '/var/run/mysqld/mysqld.sock'"),
  'django-default': djangoOnMysql(''),
  'django-port-fixed': djangoOnMysql("HOST='127.0.0.1', PORT=3306"),
  'pymysql-default': python(
    `import pymysql; pymysql.connect(user='shop', password='p#w', database='shop', autocommit=True).cursor().execute("${insert}")`,
  ),
  'pdo-default': pdo("'mysql:host=localhost;dbname=shop', 'shop', 'p#w'"),
  'pdo-host-fixed': pdo("'mysql:host=127.0.0.1;dbname=shop', 'shop', 'p#w'"),
  'mysqli-default': mysqli('localhost'),
  'mysqli-host': mysqli('127.0.0.1'),
  'cli-default': ['mariadb', '-ushop', '-pp#w', 'shop', '-e', insert],
  'cli-host': ['mariadb', '-h127.0.0.1', '-ushop', '-pp#w', 'shop', '-e', insert],
  'jdbc-fixed': ['java', '-cp', '/usr/share/java/mariadb-java-client.jar', 'Insert.java', insert],
};

/** Returns the files of a project, with a script for each client. */
function filesOf(clients: typeof table, jdbcLogin: string): Readonly<Record<string, string>> {
  const scripts = Object.entries(clients).map(([name, words]) => [
    `${name}.sh`,
    words.map((word) => shellWord(word.replaceAll('CLIENT', name))).join(' '),
  ]);
  return {
    ...Object.fromEntries(scripts),
    'Insert.java': `class Insert { public static void main(String[] args) throws Exception {
    java.sql.DriverManager.getConnection(${jdbcLogin}).createStatement().execute(args[0]); } }`,
  };
}

export const clientNames = Object.keys(table);
export const clientFiles = filesOf(table, '"jdbc:postgresql:shop", "shop", "pw"');
export const mysqlClientNames = Object.keys(mysqlTable);
export const mysqlClientFiles = filesOf(mysqlTable, '"jdbc:mariadb://localhost/shop", "shop", "p#w"');
