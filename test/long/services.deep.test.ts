/**
 * Real PostgreSQL and Redis as services, with and without the tap and TLS. The servers belong to another user than
 * clusterctl, as Docker's do, so this needs root.
 */
import { chmodSync, cpSync, existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { execa } from 'execa';
import { beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { freePorts } from '../support/machine/ports.ts';
import { until } from '../support/until.ts';

const installations = '/usr/lib/postgresql';
const canRun = process.getuid?.() === 0 && existsSync(installations) && existsSync('/usr/bin/redis-server');
const [serverUser, runUser] = [
  { uid: 1, gid: 1 },
  { uid: 65_534, gid: 65_534 },
];

describe.skipIf(!canRun)('services of another user (needs root, PostgreSQL and Redis)', () => {
  let root: string;
  let bin: string;
  let ports: { readonly postgres: number; readonly redis: number; readonly redisTls: number };

  beforeAll(async () => {
    root = mkdtempSync(join(tmpdir(), 'clusterctl-test-'));
    chmodSync(root, 0o1777);
    bin = join(installations, readdirSync(installations).at(-1) ?? '', 'bin');
    const [postgres = 0, redis = 0, redisTls = 0] = await freePorts(3);
    ports = { postgres, redis, redisTls };
    // The checkout and Node may be in a home folder that other users cannot read.
    cpSync(join(import.meta.dirname, '../../dist'), join(root, 'dist'), { recursive: true });
    cpSync(process.execPath, join(root, 'node'), { dereference: true });
    const asServer = execa({ ...serverUser, cwd: root, env: { LC_ALL: 'C' } });
    await asServer`openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=localhost -keyout tls.key -out tls.crt`;
    await asServer`${bin}/initdb --no-sync -A trust -U app data`;
    const servers = [
      asServer({ reject: false })`${bin}/postgres -D data -p ${ports.postgres} -k ${root} -l
        -c ssl_cert_file=../tls.crt -c ssl_key_file=../tls.key`,
      asServer({ reject: false })`redis-server --bind 127.0.0.1 --port ${ports.redis} --tls-port ${ports.redisTls}
        --tls-cert-file tls.crt --tls-key-file tls.key --tls-auth-clients no`,
    ];
    return async () => {
      for (const server of servers) server.kill('SIGINT');
      await Promise.all(servers);
      rmSync(root, { recursive: true, force: true });
    };
  }, 120_000);

  /** Starts a run whose clients keep asking for the server's time, and append the responses to files. */
  async function start(tap: string, variables: Readonly<Record<string, string>>, db = '{ env: DATABASE_URL }') {
    const { stdout: cwd } = await execa(runUser)`mktemp -d -p ${root}`;
    const files = {
      Procfile: `web: while :; do ${bin}/psql -Atf watch.sql "$DATABASE_URL" >> web.out; sleep 0.1; done
worker: while :; do redis-cli --cacert ../tls.crt -u "$REDIS_URL" -r -1 -i 0.05 eval "return table.concat(redis.call('time'), ' ')" 0 >> worker.out; sleep 0.1; done\n`,
      'watch.sql': 'select floor(extract(epoch from now())) \\watch 0.05\n',
      'clusterctl.yaml': `services: { db: ${db}, cache: { env: REDIS_URL } }
processes: { web: { dependsOn: [db] }, worker: { dependsOn: [cache] } }`,
    };
    for (const [name, text] of Object.entries(files)) writeFileSync(join(cwd, name), text);
    const env = {
      PATH: `${dirname(process.execPath)}:/usr/bin:/bin`,
      HOME: cwd,
      XDG_RUNTIME_DIR: cwd,
      CLUSTERCTL_TAP: tap,
      ...variables,
    };
    const asUser = execa({ ...runUser, cwd, env, extendEnv: false });
    const clusterctl = async (line: string) =>
      (await asUser`${root}/node ${root}/dist/clusterctl.js ${line.split(' ')}`).stdout;
    await clusterctl('start --links --detach');
    onTestFinished(async () => void (await clusterctl('stop')));
    /** Whether the server has responded to a request that it got after this time. It reports whole seconds. */
    const isServed = (name: string, sinceMs: number) =>
      (readFileSync(join(cwd, `${name}.out`), 'utf8').match(/^\d+/gm) ?? []).some(
        (time) => Number(time) * 1_000 > sinceMs,
      );
    const bothServed = (sinceMs = Date.now()) =>
      until(() => isServed('web', sinceMs) && isServed('worker', sinceMs), { withinMs: 60_000, everyMs: 50 });
    await bothServed();
    return { clusterctl, isServed, bothServed };
  }

  it.each([
    ['on', false],
    ['on', true],
    ['off', false],
    ['off', true],
  ])(
    'support every link fault with the tap %s and TLS %s',
    async (tap, hasTls) => {
      const sslmode = hasTls ? `verify-full&sslrootcert=${root}/tls.crt` : 'disable';
      const variables = {
        DATABASE_URL: `postgres://app@localhost:${ports.postgres}/postgres?sslmode=${sslmode}`,
        REDIS_URL: hasTls ? `rediss://localhost:${ports.redisTls}` : `redis://localhost:${ports.redis}`,
      };
      const { clusterctl, isServed, bothServed } = await start(tap, variables);
      for (const mode of ['drop', 'hold', 'reset', 'refuse']) {
        expect(await clusterctl(`fault partition --link web=db,worker=cache --mode ${mode}`)).toMatch(
          /\(after \d+ ms\)$/,
        );
        const cutMs = Date.now();
        // Other clients are served meanwhile, for longer than the resolution of the reported times.
        await execa`${bin}/psql ${variables.DATABASE_URL} -c ${'select pg_sleep(1.3)'}`;
        expect((await execa`redis-cli -p ${ports.redis} ping`).stdout).toBe('PONG');
        expect([isServed('web', cutMs), isServed('worker', cutMs)]).toEqual([false, false]);
        await clusterctl('fault heal --all');
        await bothServed();
      }
      for (const fault of ['delay 20ms', 'rate 10K', 'cut-after 0']) {
        for (const service of ['db', 'cache'])
          expect(await clusterctl(`fault ${fault} --member ${service}`)).toMatch(/\(after \d+ ms\)$/);
        await clusterctl('fault heal --all');
        await bothServed();
      }
    },
    300_000,
  );

  it.each(['on', 'off'])(
    'report a unix socket as missed with the tap %s',
    async (tap) => {
      const variables = {
        DATABASE_URL: `postgres://app@/postgres?host=${root}&port=${ports.postgres}`,
        REDIS_URL: `redis://localhost:${ports.redis}`,
      };
      const { clusterctl } = await start(tap, variables, tap === 'on' ? String(ports.postgres) : undefined);
      const text = await clusterctl('fault partition --link web=db');
      expect(text).toContain(
        tap === 'on' ? `web still reaches db at the unix socket ${root}/` : 'unix socket of db are not hit',
      );
      expect(text).toContain(`use TCP, with 127.0.0.1:${ports.postgres}`);
      expect(text).toContain('no effect observed');
    },
    120_000,
  );
});
