/** Real PostgreSQL and Redis servers, each with a real standby. */
import { chmodSync, existsSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { freePorts } from '../../support/ports.ts';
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

/** PostgreSQL does not run as root. */
const serverUser = process.getuid?.() === 0 ? { uid: 65_534, gid: 65_534 } : {};

/** Both servers offer TLS, and trust the user `app`. The database `postgres` has the table `orders`. */
export async function startPostgres(): Promise<ServerPair> {
  const cwd = mkdtempSync(join(tmpdir(), 'clusterctl-test-'));
  chmodSync(cwd, 0o1777);
  const bin = join(installations, readdirSync(installations).at(-1) ?? '', 'bin');
  const run = execa({ ...serverUser, cwd, env: { LC_ALL: 'C' } });
  const [primary = 0, standby = 0] = await freePorts(2);
  const loginAt = (port: number) => ['-h', '127.0.0.1', '-p', String(port), '-U', 'app'];
  const start = (folder: string, port: number) =>
    run({ reject: false })`${bin}/postgres -D ${folder} -h 127.0.0.1 -p ${port} -k ${cwd} -F -l
      -c shared_buffers=16MB -c ssl_cert_file=../tls.crt -c ssl_key_file=../tls.key`;
  const untilReady = (port: number) =>
    until(async () => !(await run({ reject: false })`${bin}/pg_isready ${loginAt(port)}`).failed, { everyMs: 50 });

  await run`openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=localhost -keyout tls.key -out tls.crt`;
  await run`${bin}/initdb --no-sync -A trust -E UTF8 -U app primary`;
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

/** `program` is Redis or Valkey. */
export async function startRedis(program = 'redis-server'): Promise<ServerPair> {
  const cwd = mkdtempSync(join(tmpdir(), 'clusterctl-test-'));
  const [primary = 0, standby = 0] = await freePorts(2);
  const start = (port: number, ...more: readonly string[]) =>
    execa({ cwd, reject: false })`${program} --bind 127.0.0.1 --port ${port} --save ${''} --dbfilename ${port}.rdb
      --repl-diskless-sync-delay 0 ${more}`;
  const servers = [start(primary), start(standby, '--replicaof', '127.0.0.1', String(primary))];
  const replication = () => execa({ reject: false })`redis-cli -p ${standby} info replication`;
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
