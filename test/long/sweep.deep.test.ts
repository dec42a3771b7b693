/** The sweep finds four bugs between calls, with real servers and clients. PostgreSQL and Redis run outside the run. */
import { chmodSync, existsSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { beforeAll, describe, it, vi } from 'vitest';
import { sweepTwins } from '../support/chaos/swept-twins.ts';
import { freePorts } from '../support/machine/ports.ts';

const installations = '/usr/lib/postgresql';
const packages = ['psycopg2', 'redis'].map((name) => `/usr/lib/python3/dist-packages/${name}`);
const canRun = [installations, '/usr/bin/redis-server', ...packages].every((path) => existsSync(path));
const rounds = Number(process.env['APPLICATION_ROUNDS'] ?? 10);
const data = join(import.meta.dirname, '../testdata/sweep');
const shop = `/usr/bin/python3 ${data}/shop.py`;
const doubleCharge = join(data, '../../../examples/chaos/double-charge/explore.yaml');
const web = 'http://localhost:$CLUSTERCTL_PORT_WEB';

// A sweep mostly waits.
vi.setConfig({ maxConcurrency: 4 });

describe.skipIf(!canRun)('the sweep (needs PostgreSQL, Redis and their Python clients)', { timeout: 900_000 }, () => {
  let root: string;
  /** Creates an empty database on both servers, and resolves to the variables with their URLs. */
  let newDatabases: () => Promise<Record<string, string>>;

  beforeAll(async () => {
    root = mkdtempSync(join(tmpdir(), 'clusterctl-test-'));
    chmodSync(root, 0o1777);
    const bin = join(installations, readdirSync(installations).at(-1) ?? '', 'bin');
    const [postgres = 0, redis = 0] = await freePorts(2);
    let databases = 0;
    newDatabases = async () => {
      const [server, id] = [`postgres://app:s3cret@127.0.0.1:${postgres}`, databases++];
      await execa`${bin}/createdb --maintenance-db ${server}/postgres shop${id}`;
      return { DATABASE_URL: `${server}/shop${id}`, REDIS_URL: `redis://:s3cret@127.0.0.1:${redis}/${id}` };
    };
    // PostgreSQL refuses to run as root.
    const asServer = execa({ ...(process.getuid?.() === 0 && { uid: 1, gid: 1 }), cwd: root, env: { LC_ALL: 'C' } });
    writeFileSync(join(root, 'password'), 's3cret');
    await asServer`openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=localhost -keyout tls.key -out tls.crt`;
    await asServer`${bin}/initdb --no-sync -A password --pwfile password -U app data`;
    const cache = asServer({
      reject: false,
    })`redis-server --bind 127.0.0.1 --port ${redis} --requirepass s3cret --databases 64`;
    const options = `-F -p ${postgres} -k ${root} -l -c ssl_cert_file=../tls.crt -c ssl_key_file=../tls.key`;
    await asServer`${bin}/pg_ctl start -D data -l postgres.log -o ${options}`;
    return async () => {
      cache.kill();
      await Promise.all([cache, asServer`${bin}/pg_ctl stop -D data -m immediate`]);
      rmSync(root, { recursive: true, force: true });
    };
  }, 300_000);

  /** Returns the path of the file to explore. */
  function project(procfile: string, config: string, scenario: string): string {
    const folder = mkdtempSync(join(root, 'project-'));
    writeFileSync(join(folder, 'Procfile'), procfile);
    writeFileSync(join(folder, 'clusterctl.yaml'), `processes: { web: { ready: { port: $PORT } } }\n${config}`);
    writeFileSync(join(folder, 'explore.yaml'), `${scenario}\nexplore: { only: [call], hold: 500ms }`);
    return join(folder, 'explore.yaml');
  }

  function shopProject(action: string, processes: readonly string[]): string {
    return project(
      processes.map((name) => `${name}: ${shop} ${name}\n`).join(''),
      `services: { db: { env: DATABASE_URL, shareData: true }, ${processes.includes('worker') ? 'queue: { env: REDIS_URL, shareData: true }' : ''} }`,
      `cluster: { procfile: Procfile }
setup: [{ run: ${shop} reset }]
actions: { ${action}: { http: POST ${web}/${action}, settleWithin: 4s } }
expect: { http: ${web}/audit, contains: correct }`,
    );
  }

  describe.concurrent.each(['on', 'off'])('with the tap %s', (tap) => {
    const newEnv = async (sslMode = 'disable') => ({
      ...(await newDatabases()),
      CLUSTERCTL_TAP: tap,
      PGSSLMODE: sslMode,
    });

    it('finds a half-done write on PostgreSQL', async () =>
      sweepTwins(
        shopProject('order', ['web']),
        /response to call 1 of order: db "update stock"$/,
        await newEnv(),
        rounds,
      ));

    it('finds the same write under TLS', async () =>
      sweepTwins(shopProject('order', ['web']), /response to call 1 of order: db "TLS"$/, await newEnv('require'), 1));

    it('finds a job that is lost between a commit and a Redis queue', async () =>
      sweepTwins(
        shopProject('signup', ['web', 'worker']),
        /response to call 3 of signup: db "commit"$/,
        await newEnv(),
        rounds,
      ));

    it('finds a double charge through an HTTP service', async () =>
      sweepTwins(doubleCharge, /"POST \/charges"$/, await newEnv(), rounds));

    it.each([
      ['order', /^half done .* call \d+: db "update stock"$/, () => shopProject('order', ['web'])],
      ['signup', /^half done .* call \d+: db "commit"$/, () => shopProject('signup', ['web', 'worker'])],
      ['orders/$CLUSTERCTL_ACTION_ID', /^done twice .* "POST \/charges"$/, () => doubleCharge],
      [
        'count/$CLUSTERCTL_ACTION_ID',
        /^done twice .* "KV\/Txn"$/,
        () => project(`web: node ${data}/counter.mjs`, '', ''),
      ],
    ])('finds the bug of POST /%s with --action alone', async (path, title, fileOf) => {
      const env = await newEnv('prefer');
      await execa(`${shop} reset`, { shell: true, env });
      const flags = ['-f', join(fileOf(), '../Procfile'), ...(path.startsWith('count') ? ['--members=1'] : [])];
      // The fixed twins mend only the bug between their calls, and do not survive a failover.
      flags.push('--only', 'call');
      // The fixed worker welcomes a user by a catch-all update and again by a late job, which is a question.
      if (path === 'signup') flags.push('--may-repeat', 'users');
      await sweepTwins([...flags, '--action', `curl -f -X POST ${web}/${path}`], title, env, 1);
    });

    it('finds an increment that a gRPC client repeats on etcd', async () => {
      const scenario = `cluster: { procfile: Procfile, members: ${tap === 'on' ? 3 : 1} }
actions: { increment: { http: POST ${web}/count/$CLUSTERCTL_ACTION_ID, settleWithin: 4s } }
expect: { http: ${web}/count/$CLUSTERCTL_ACTION_SUCCESSES/$CLUSTERCTL_ACTION_FAILURES, contains: correct }`;
      const file = project(`web: node ${data}/counter.mjs`, '', scenario);
      return sweepTwins(file, /response to call 2 of increment: etcd "KV\/Txn"$/, await newEnv(), rounds);
    });
  });
});
