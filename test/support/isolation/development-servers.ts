/** A PostgreSQL and a Redis as a developer has them: with data, passwords, and a client that keeps them busy. */
import { createHash } from 'node:crypto';
import { chmodSync, existsSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { freePorts } from '../machine/ports.ts';
import { until } from '../until.ts';

export interface Development extends AsyncDisposable {
  readonly postgresPort: number;
  readonly redisPort: number;
  /** The text of a `.env` that names both. */
  readonly dotenv: string;
  /** Runs SQL as the superuser, in `database`. */
  sql(text: string, database?: string): Promise<string>;
  /** Changes with any row, role, database or key. */
  checksum(): Promise<string>;
}

const installations = '/usr/lib/postgresql';
export const hasDevelopmentServers =
  existsSync(installations) && existsSync('/usr/bin/redis-server') && process.getuid?.() === 0;
export const postgresPrograms = join(
  installations,
  existsSync(installations) ? (readdirSync(installations).at(-1) ?? '') : '',
  'bin',
);
export const superuser = { name: 'boss', password: 'root' };
export const redisPassword = 'p@ss word';

const seed = `create role app login password 'pw'; create database shop owner app;
\\connect shop
set role app; create table orders (id serial primary key, note text); insert into orders (note) values ('a'), ('b'), ('c');`;

/** Starts both as the user `uid`. `hba` has the rules for TCP. */
export async function startDevelopment(uid: number, hba = 'host all all all scram-sha-256'): Promise<Development> {
  const cwd = mkdtempSync(join(tmpdir(), 'clusterctl-test-'));
  chmodSync(cwd, 0o1777);
  const [postgresPort = 0, redisPort = 0] = await freePorts(2);
  const run = execa({ uid, gid: uid, cwd, env: { LC_ALL: 'C' } });
  writeFileSync(join(cwd, 'password'), superuser.password);
  writeFileSync(join(cwd, 'hba'), `${hba}\n`);
  await run`${postgresPrograms}/initdb --no-sync -A trust -E UTF8 -U ${superuser.name} --pwfile password data`;
  const servers = [
    run({
      reject: false,
    })`${postgresPrograms}/postgres -D data -h 127.0.0.1 -p ${postgresPort} -k ${cwd} -F -c hba_file=${cwd}/hba`,
    run({
      reject: false,
    })`/usr/bin/redis-server --bind 127.0.0.1 --port ${redisPort} --save ${''} --requirepass ${redisPassword}`,
  ];
  return seeded(postgresPort, redisPort, async () => {
    for (const server of servers) server.kill('SIGINT');
    await Promise.all(servers);
    rmSync(cwd, { recursive: true, force: true });
  });
}

/** Fills two servers that are starting, and keeps a transaction open on PostgreSQL. `stop` ends the servers. */
export async function seeded(postgresPort: number, redisPort: number, stop: () => Promise<void>): Promise<Development> {
  const login = {
    PGHOST: '127.0.0.1',
    PGPORT: String(postgresPort),
    PGUSER: superuser.name,
    PGPASSWORD: superuser.password,
  };
  const client = execa({ env: { ...login, REDISCLI_AUTH: redisPassword } });
  const psql = `${postgresPrograms}/psql`;
  const sql = async (input: string, database = 'shop') =>
    (await client({ input })`${psql} -XAtq -v ON_ERROR_STOP=1 ${database}`).stdout;
  const redis = async (...words: readonly string[]) => (await client`redis-cli -e -p ${redisPort} ${words}`).stdout;
  const succeeds = (attempt: Promise<unknown>) => attempt.then(Boolean, () => false);
  await until(() => succeeds(sql('select 1', 'postgres')), { everyMs: 100 });
  await until(() => succeeds(redis('rpush', 'jobs', 'one', 'two')), { everyMs: 100 });
  await sql(seed, 'postgres');
  const busy = client({ reject: false })`${psql} -Xq shop`;
  busy.stdin.write('begin; select * from orders for update;\n');
  return {
    postgresPort,
    redisPort,
    dotenv: `DATABASE_URL=postgres://app:pw@localhost:${postgresPort}/shop
REDIS_URL=redis://default:${encodeURIComponent(redisPassword)}@localhost:${redisPort}\n`,
    sql,
    async checksum() {
      const { stdout } = await client`${postgresPrograms}/pg_dumpall`;
      const keys = [await redis('keys', '*'), await redis('lrange', 'jobs', '0', '-1')];
      // pg_dump makes up a key for each dump.
      return createHash('sha256')
        .update(stdout.replace(/^\\(?:un)?restrict .*/gm, '') + keys.join())
        .digest('hex');
    },
    async [Symbol.asyncDispose]() {
      busy.stdin.end();
      await busy;
      await stop();
    },
  };
}
