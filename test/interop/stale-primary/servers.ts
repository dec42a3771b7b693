/** Real PostgreSQL and Redis servers, each with a real standby. */
import { chmodSync, existsSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { execa } from 'execa';
import { invariant } from '../../../src/base/assert.ts';
import { freePorts } from '../../support/machine/ports.ts';
import { until } from '../../support/until.ts';

export interface ServerPair {
  readonly primary: number;
  readonly standby: number;
  close(): Promise<void>;
}

/** Debian's Python, which has Debian's client libraries. */
export const python = '/usr/bin/python3';
const installations = '/usr/lib/postgresql';
const needed = [
  installations,
  '/usr/bin/redis-server',
  ...['psycopg', 'redis'].map((name) => `/usr/lib/python3/dist-packages/${name}`),
];
export const hasServers = needed.every((path) => existsSync(path));

/** Returns the path of a program of conda-forge, which .ci/tools.sh installs, or null if the program is missing. */
export function newestProgram(server: 'postgres' | 'redis' | 'valkey', program: string): string | null {
  const folder = process.env['NEWEST_SERVERS_DIR'];
  const path = folder === undefined ? null : join(folder, server, 'bin', program);
  return path !== null && existsSync(path) ? path : null;
}

export const debianPostgres = hasServers
  ? join(installations, readdirSync(installations).at(-1) ?? '', 'bin/postgres')
  : null;

/** Of every user of every server. */
export const password = 'secret';

/** PostgreSQL does not run as root. */
const serverUser = process.getuid?.() === 0 ? { uid: 65_534, gid: 65_534 } : {};

/** Both servers offer TLS, and have the user `app`. The database `postgres` has the table `orders`. */
export async function startPostgres(program = debianPostgres): Promise<ServerPair> {
  invariant(program !== null, 'the test is skipped without the server');
  const cwd = mkdtempSync(join(tmpdir(), 'clusterctl-test-'));
  chmodSync(cwd, 0o1777);
  const bin = dirname(program);
  const run = execa({ ...serverUser, cwd, env: { LC_ALL: 'C', PGPASSWORD: password } });
  const [primary = 0, standby = 0] = await freePorts(2);
  const loginAt = (port: number) => ['-h', '127.0.0.1', '-p', String(port), '-U', 'app'];
  const start = (folder: string, port: number) =>
    run({ reject: false })`${bin}/postgres -D ${folder} -h 127.0.0.1 -p ${port} -k ${cwd} -F -l
      -c shared_buffers=16MB -c max_prepared_transactions=2 -c ssl_cert_file=../tls.crt -c ssl_key_file=../tls.key`;
  const untilReady = (port: number) =>
    until(async () => !(await run({ reject: false })`${bin}/pg_isready ${loginAt(port)}`).failed, { everyMs: 50 });

  await run`openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=localhost -keyout tls.key -out tls.crt`;
  writeFileSync(join(cwd, 'password'), password);
  await run`${bin}/initdb --no-sync -A scram-sha-256 --pwfile password -E UTF8 -U app primary`;
  const servers = [start('primary', primary)];
  await untilReady(primary);
  await run`${bin}/psql ${loginAt(primary)} postgres -c ${'create table orders (id serial, note text)'}`;
  await run`${bin}/pg_basebackup ${loginAt(primary)} -R -N -c fast -D standby`;
  servers.push(start('standby', standby));
  await untilReady(standby);
  return {
    primary,
    standby,
    async close() {
      for (const server of servers) server.kill('SIGINT');
      await Promise.all(servers);
      rmSync(cwd, { recursive: true, force: true });
    },
  };
}

export const redisCli = execa({ env: { REDISCLI_AUTH: password } });

/** `program` is Redis or Valkey. Beside `default`, there is the user `listed`, who may run `EVAL` but not `EVAL_RO`. */
export async function startRedis(program: string | null = 'redis-server'): Promise<ServerPair> {
  invariant(program !== null, 'the test is skipped without the server');
  const cwd = mkdtempSync(join(tmpdir(), 'clusterctl-test-'));
  const [primary = 0, standby = 0] = await freePorts(2);
  const start = (port: number, ...more: readonly string[]) =>
    execa({ cwd, reject: false })`${program} --bind 127.0.0.1 --port ${port} --save ${''} --dbfilename ${port}.rdb
      --repl-diskless-sync-delay 0 --requirepass ${password} --masterauth ${password}
      --user listed on >${password} ~* +get +incr +role +eval +evalsha ${more}`;
  const servers = [start(primary), start(standby, '--replicaof', '127.0.0.1', String(primary))];
  const replication = () => redisCli({ reject: false })`redis-cli -p ${standby} info replication`;
  await until(async () => (await replication()).stdout.includes('master_link_status:up'), { everyMs: 50 });
  return {
    primary,
    standby,
    async close() {
      for (const server of servers) server.kill('SIGKILL');
      await Promise.all(servers);
      rmSync(cwd, { recursive: true, force: true });
    },
  };
}
