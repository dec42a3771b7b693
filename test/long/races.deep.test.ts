/** Overlaps on real PostgreSQL, MariaDB and Redis: each guard passes, and its unguarded twin fails. */
import { chmodSync, existsSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { beforeAll, describe, expect, it, type TestContext, vi } from 'vitest';
import { chaosProject } from '../e2e/chaos/project.ts';
import { freePorts } from '../support/machine/ports.ts';

/** SQL_DRIVERS is a node_modules folder with pg, mysql2 and ioredis. */
const { SQL_DRIVERS = '', RACE_ROUNDS = '20' } = process.env;
const installations = '/usr/lib/postgresql';
const canRun = process.getuid?.() === 0 && [installations, '/usr/sbin/mariadbd', SQL_DRIVERS].every(existsSync);
const schema = `create table users (login int); create table unique_users (login int unique);
  create table totals (id int primary key, n int, version int); insert into totals values (1, 0, 0)`;

describe.skipIf(!canRun)(
  'races (needs root, PostgreSQL, MariaDB and the drivers of .ci/deep)',
  { timeout: 1_800_000 },
  () => {
    let urls: Readonly<Record<'postgres' | 'mariadb' | 'redis', string>>;

    beforeAll(async () => {
      const root = mkdtempSync(join(tmpdir(), 'clusterctl-test-'));
      chmodSync(root, 0o777);
      const bin = join(installations, readdirSync(installations).at(-1) ?? '', 'bin');
      const [postgres = 0, mariadb = 0, redis = 0] = await freePorts(3);
      urls = {
        postgres: `postgres://app@127.0.0.1:${postgres}/postgres`,
        mariadb: `mysql://app@127.0.0.1:${mariadb}/app`,
        redis: `redis://127.0.0.1:${redis}`,
      };
      const asServer = execa({ uid: 1, gid: 1, cwd: root, env: { LC_ALL: 'C' }, reject: false });
      await asServer`${bin}/initdb --no-sync -A trust -U app postgres`;
      const servers = [
        asServer`${bin}/postgres -D postgres -F -p ${postgres} -k ${root}`,
        asServer`/usr/sbin/mariadbd --no-defaults --datadir=${root} --socket=${root}/socket --bind-address=127.0.0.1 --port=${mariadb} --skip-grant-tables`,
        asServer`redis-server --bind 127.0.0.1 --port ${redis}`,
      ];
      for (const create of [
        () => asServer`psql ${urls.postgres} -c ${schema}`,
        () => asServer`mariadb --no-defaults -S ${root}/socket -e ${`create database app; use app; ${schema}`}`,
      ])
        await vi.waitFor(async () => expect(await create()).toMatchObject({ exitCode: 0 }), {
          timeout: 60_000,
          interval: 500,
        });
      return async () => {
        for (const server of servers) server.kill();
        await Promise.all(servers);
        rmSync(root, { recursive: true });
      };
    }, 180_000);

    function project(context: TestContext, store: keyof typeof urls, replicas = 1) {
      const env = { SQL_DRIVERS, STORE_URL: urls[store], GUARD: '' };
      const files = {
        Procfile: `web: node ${import.meta.dirname}/sql-drivers/guards.cjs\n`,
        'clusterctl.yaml': `services: { db: { env: STORE_URL, shareData: true } }\nprocesses: { web: { ready: port, replicas: ${replicas} } }`,
        'races.yaml': `cluster: { procfile: Procfile }
actions: { work: { http: 'POST http://127.0.0.1:$CLUSTERCTL_PORT_WEB/$GUARD/$CLUSTERCTL_ACTION_ID' } }
explore: { only: [race] }`,
      };
      const { chaos } = chaosProject(context, files, env);
      return (guard: string, words: string, code: number) => {
        env.GUARD = guard;
        return chaos(words, code);
      };
    }

    it.for([
      ['postgres', 'noindex', 'done twice', ['index']],
      ['mariadb', 'noindex', 'done twice', ['index']],
      ['postgres', 'nolock', 'lost update', ['lock', 'version', 'serializable', 'relative']],
      ['mariadb', 'nolock', 'lost update', ['lock', 'version', 'serializable', 'relative']],
      ['redis', 'nowatch', 'lost update', ['watch']],
      ['redis', 'nofence', 'lost update when the holder of a lock stalls', []],
      ['redis', 'nofencescript', 'lost update when the holder of a lock stalls', []],
      ['redis', 'nowatchdocument', 'lost update', []],
    ] as const)('on %s, %s gives "%s", and %j pass', async ([store, twin, title, guards], context) => {
      const chaos = project(context, store, twin.startsWith('nofence') ? 2 : 1);
      expect(await chaos(twin, 'explore races.yaml', 1)).toContain(`✗ ${title}`);
      for (let round = 0; round < Number(RACE_ROUNDS); round++) await chaos(twin, 'run found', 1);
      for (const guard of guards) {
        await chaos(guard, 'explore races.yaml', 0);
        // The table with the index has another name.
        if (guard !== 'index') await chaos(guard, `run found --repeat ${RACE_ROUNDS}`, 0);
      }
    });
  },
);
