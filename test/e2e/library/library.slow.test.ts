/** The built library, as programs import it: it starts clusters that end with the program. */
import { spawn } from 'node:child_process';
import { chownSync, existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { createConnection } from 'node:net';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { compileFunction, createContext, runInContext } from 'node:vm';
import { type Cluster, ClusterError, startCluster } from 'clusterctl';
import { execaSync } from 'execa';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { type Outcome, TestClient } from '../../support/clients/client.ts';
import { statusOf } from '../../support/clusters/clusters.ts';
import { freePorts } from '../../support/machine/ports.ts';

const root = fileURLToPath(new URL('../../..', import.meta.url));
const open: Cluster[] = [];
const scratch = mkdtempSync(join(tmpdir(), 'clusterctl-library-'));
afterAll(() => rmSync(scratch, { recursive: true, force: true }));

/** Closes the cluster after the test. */
async function started<T extends Cluster>(cluster: Promise<T>): Promise<T> {
  open.push(await cluster);
  return cluster;
}

afterEach(async () => {
  await Promise.all(open.splice(0).map((cluster) => cluster.close()));
});

async function healthOf(endpoint: string): Promise<unknown> {
  const response = await fetch(`${endpoint}/health`).catch(() => null);
  return response?.json();
}

/** Resolves to whether somebody listens on the endpoint. */
function isServed(endpoint: string): Promise<boolean> {
  const { hostname, port } = new URL(endpoint);
  return new Promise((resolve) => {
    const socket = createConnection(Number(port), hostname);
    socket.once('connect', () => socket.destroy());
    socket.once('connect', () => resolve(true)).once('error', () => resolve(false));
  });
}

describe('a cluster of three members', () => {
  let cluster: Cluster;
  beforeAll(async () => {
    cluster = await startCluster();
  });
  afterAll(() => cluster.close());

  it('has another leader after the first was killed, and all catch up', async () => {
    expect(cluster.endpoints).toHaveLength(3);
    expect(cluster.env['CLUSTERCTL_ENDPOINTS']).toBe(cluster.endpoints.join(','));
    expect(await healthOf(cluster.endpoints[0] ?? '')).toEqual({ health: 'true', reason: '' });
    const first = await cluster.leader();
    const killed = await cluster.kill('leader');
    expect(killed.targets).toEqual([first.name]);
    const second = await cluster.newLeader();
    expect(second.name).not.toBe(first.name);
    expect(second.term).toBeGreaterThan(first.term);
    await killed.heal();
    expect(await isServed(first.endpoint)).toBe(true);
    await killed.heal();
    await cluster.caughtUp();
    expect(await healthOf(first.endpoint)).toEqual({ health: 'true', reason: '' });
  });

  it('has a member that accepts connections after its restart, also without a quorum', async () => {
    await cluster.kill('etcd2');
    await cluster.kill('etcd3');
    await cluster.restart('etcd1');
    expect.soft(await isServed(cluster.endpoints[0] ?? '')).toBe(true);
    await cluster.heal();
    expect.soft(await Promise.all(cluster.endpoints.map(isServed))).toEqual([true, true, true]);
    await cluster.caughtUp({ within: '1m' });
  });

  it('is led by the member that it is told to, also if that leads already', async () => {
    for (const name of ['etcd1', 'etcd2', 'etcd2']) {
      await cluster.moveLeader(name);
      expect((await cluster.leader()).name).toBe(name);
    }
  });

  it('is cut in two until the end of a block', async () => {
    const { name } = await cluster.leader();
    {
      await using cut = await cluster.partition({ isolate: 'leader' }, { mode: 'drop' });
      expect(cut.targets).toContain(name);
      expect((await cluster.newLeader()).name).not.toBe(name);
    }
    await cluster.caughtUp();
    const { stdout } = execaSync(`${root}/bin/clusterctl`, ['status', '--json'], { env: cluster.env });
    expect(JSON.parse(stdout)).toMatchObject({ faults: [] });
  });

  it('keeps its promises under load while its leader is killed', async () => {
    const load = await cluster.load({ puts: 50, gets: 50, watchers: 1 });
    const first = await cluster.leader();
    const next = await cluster.during(cluster.kill('leader'), () => cluster.newLeader());
    expect(next.name).not.toBe(first.name);
    const kept = await cluster.check();
    expect(kept.map(({ name }) => name)).toEqual(expect.arrayContaining(['serializability', 'lost writes', 'watches']));
    expect(load.tally.ok).toBeGreaterThan(0);
    await expect(cluster.check()).rejects.toMatchObject({ code: 'refused' });
  });

  it('has a load of the usual operations if only its size is given', async () => {
    const load = await cluster.load({ clients: 1, keys: 3 });
    await expect.poll(() => load.tally.ok, { timeout: 10_000 }).toBeGreaterThan(0);
    await expect(cluster.check({ writeGap: 'soon' })).rejects.toThrow('writeGap: expected');
    const checked = cluster.check();
    // Both would use the history that is being checked.
    const refusal = { code: 'refused', message: 'the load is still being checked: wait for check()' };
    await expect(cluster.check()).rejects.toMatchObject(refusal);
    await expect(cluster.load()).rejects.toMatchObject(refusal);
    expect((await checked).map(({ name }) => name)).toContain('watches');
  });
});

describe('a cluster of a program', () => {
  it('has members with flags, beside other clusters', async () => {
    const flags = { 'quota-backend-bytes': 123_456_789, 'log-rotation-config-json': '{"maxsize": 1}' };
    const clusters = await Promise.all([
      started(startCluster({ members: 1, flags })),
      started(startCluster({ members: 1 })),
    ]);
    const ports = clusters.flatMap(({ endpoints }) => endpoints);
    expect(new Set(ports).size).toBe(2);
    const metrics = await Promise.all(ports.map(async (endpoint) => (await fetch(`${endpoint}/metrics`)).text()));
    const quotas = metrics.map((text) => /^etcd_server_quota_backend_bytes (.*)$/m.exec(text)?.[1]);
    expect(quotas.map(Number)).toEqual([123_456_789, 2 * 1024 ** 3]);
  });

  it('is judged by its own election time-out', async () => {
    const cluster = await started(startCluster({ members: 1, env: { ETCD_ELECTION_TIMEOUT: '2000' } }));
    const history = join(scratch, 'history.jsonl');
    const load = await cluster.load({ puts: 50, history });
    await expect.poll(() => load.tally.ok, { timeout: 10_000 }).toBeGreaterThan(0);
    await cluster.check();
    const [header = ''] = readFileSync(history, 'utf8').split('\n');
    expect(JSON.parse(header)).toMatchObject({ electionTimeoutMs: 2_000 });
  });

  it('has the ETCD_ variables of .env, but neither the config file of another etcd nor the watch mode of Node', () => {
    const project = mkdtempSync(join(scratch, 'project-'));
    writeFileSync(join(project, '.env'), 'ETCD_QUOTA_BACKEND_BYTES=123456789\n');
    const script = `require(${JSON.stringify(join(root, 'dist'))}).startCluster({ members: 1 }).then(async (cluster) => {
      console.log(await (await fetch(cluster.endpoints[0] + '/metrics')).text());
      await cluster.close();
    })`;
    // With a config file, etcd would ignore all variables, and open the ports and the data of the project's own etcd.
    const env = { ETCD_CONFIG_FILE: 'etcd.yml', WATCH_REPORT_DEPENDENCIES: '1' };
    const { stdout } = execaSync(process.execPath, ['-e', script], { cwd: project, env });
    expect(Number(/^etcd_server_quota_backend_bytes (.*)$/m.exec(stdout)?.[1])).toBe(123_456_789);
  });

  it('starts in a project whose .env is not for it, and whose files belong to somebody else, as in a container', async () => {
    const project = mkdtempSync(join(scratch, 'project-'));
    writeFileSync(join(project, '.env'), 'MY-KEY=1\nexport FOO\n');
    writeFileSync(join(project, 'clusterctl.yaml'), 'processes: { etcd: { grace: 1s } }\n');
    if (process.getuid?.() === 0)
      for (const name of ['.env', 'clusterctl.yaml']) chownSync(join(project, name), 12_345, 12_345);
    const script = `require(${JSON.stringify(join(root, 'dist'))}).startCluster({ members: 1 }).then((cluster) => cluster.close())`;
    const { stderr } = execaSync(process.execPath, ['-e', script], { cwd: project, reject: false });
    expect(stderr).toBe('');
  });

  it('serves TLS with certificates made for it, and another one begins with its snapshot', async () => {
    const secured = await started(startCluster({ members: 1, tls: true }));
    const [endpoint = ''] = secured.endpoints;
    expect(endpoint).toMatch(/^https:/);
    expect(secured.env['ETCDCTL_CERT']).toBe(secured.tls.cert);
    await expect(fetch(`${endpoint}/health`)).rejects.toThrow();
    const client = new TestClient(endpoint, secured.tls);
    expect(await client.put('colour', 'green')).toMatchObject({ ok: true });
    const snapshot = join(scratch, 'backup.db');
    writeFileSync(snapshot, await client.snapshot());
    client.close();

    const stateDir = join(scratch, 'state');
    const restored = await started(startCluster({ snapshot, stateDir }));
    const second = new TestClient(restored.endpoints[0] ?? '');
    const { answer } = (await second.get('colour')) as Extract<Outcome, { ok: true }>;
    expect(answer['kvs']).toMatchObject([{ value: Buffer.from('green') }]);
    second.close();
    await restored.close();
    await expect(startCluster({ snapshot, stateDir })).rejects.toThrow(
      `${stateDir} has data already: leave out snapshot, or choose another stateDir`,
    );
  });

  it('leaves nothing when it is closed, and says so to who asks for more or still checks its load', async () => {
    const cluster = await started(startCluster({ members: 1 }));
    const folder = cluster.env['CLUSTERCTL_RUN'] ?? '';
    expect(existsSync(folder)).toBe(true);
    await cluster.load({ puts: 10 });
    const checked = expect(cluster.check()).rejects.toThrow();
    await cluster.close();
    await checked;
    expect(existsSync(folder)).toBe(false);
    const closed = { code: 'closed', message: 'the cluster is closed' };
    await expect(cluster.leader()).rejects.toMatchObject(closed);
    await expect(cluster.load()).rejects.toMatchObject(closed);
  });

  it('works in a sandbox that has only the globals of jsdom', async () => {
    const sandbox = createContext({ process, Buffer, AbortController, URL, performance });
    const load = (file: string): unknown => {
      const module = { exports: {} };
      const require = (name: string) =>
        name.startsWith('.') ? load(join(dirname(file), name)) : createRequire(file)(name);
      const parameters = ['module', 'exports', 'require', '__dirname'];
      const run = compileFunction(readFileSync(file, 'utf8'), parameters, { parsingContext: sandbox });
      run(module, module.exports, require, dirname(file));
      return module.exports;
    };
    const library = load(join(root, 'dist/index.js')) as { startCluster: typeof startCluster };
    const cluster = await started(library.startCluster({ members: 1 }));
    await cluster.load({ puts: 10 });
    await cluster.check();
    await cluster.reset();
    expect(runInContext('Symbol.asyncDispose', sandbox)).toBeOneOf(Reflect.ownKeys(Object.getPrototypeOf(cluster)));
    await cluster.close();
  });

  it('says that somebody else has ended it', async () => {
    const cluster = await started(startCluster({ members: 1 }));
    execaSync(`${root}/bin/clusterctl`, ['stop'], { env: cluster.env });
    await expect(cluster.leader()).rejects.toMatchObject({ code: 'closed', message: 'the cluster has ended' });
  });

  it('has not ended when a response is late because the program blocks', async () => {
    const cluster = await started(startCluster({ members: 1 }));
    const log = cluster.log('etcd1');
    execaSync('sleep', ['2.1']);
    expect(await log).toContain('starting');
  });

  it('starts although the process that waited for it was killed at this moment', async () => {
    const first = await started(startCluster({ members: 1 }));
    const { stdout } = execaSync(`${root}/bin/clusterctl`, ['status', '--json'], { env: first.env });
    const { pid }: { pid: number } = JSON.parse(stdout);
    await first.close();
    process.kill(pid, 'SIGKILL');
    const second = await started(startCluster({ members: 1 }));
    expect(await second.leader()).toMatchObject({ name: 'etcd1' });
  });

  it('runs in the process of the last one, however many others wait with another environment', async () => {
    const hostOf = async (kind: string) => {
      await using cluster = await startCluster({ members: 1, processes: false, env: { KIND: kind } });
      return (await statusOf(cluster)).pid;
    };
    await Promise.all([hostOf('a'), hostOf('b')]);
    expect(await hostOf('c')).toBe(await hostOf('c'));
  });

  it.each(['SIGKILL', 'SIGTERM', null] as const)('ends with its program (%s)', async (signal) => {
    const script = `require('clusterctl').startCluster({ members: 1 }).then((cluster) => {
      console.log(JSON.stringify({ folder: cluster.env.CLUSTERCTL_RUN, endpoints: cluster.endpoints }));
      ${signal === null ? '' : 'setInterval(() => {}, 1000);'}
    });`;
    const program = spawn(process.execPath, ['-e', script], { cwd: root, stdio: ['ignore', 'pipe', 'inherit'] });
    const exited = new Promise((resolve) => program.once('exit', resolve));
    const line = await new Promise<Buffer>((resolve) => program.stdout.once('data', resolve));
    const { folder, endpoints }: { folder: string; endpoints: string[] } = JSON.parse(line.toString());
    if (signal !== null) program.kill(signal);
    await exited;
    await expect.poll(() => isServed(endpoints[0] ?? ''), { timeout: 20_000 }).toBe(false);
    await expect.poll(() => existsSync(folder), { timeout: 20_000 }).toBe(false);
  });
});

describe('a cluster of several programs', () => {
  const release = join(scratch, 'other-release');
  const greeting = 'this is another release';
  const greetings = async (cluster: Cluster, name: string) => (await cluster.log(name)).split(greeting).length - 1;
  beforeAll(() => {
    writeFileSync(release, `#!/bin/sh\necho '${greeting}'\nexec ${root}/dist/shims/etcd "$@"\n`, { mode: 0o755 });
  });

  it('has a member of each, which can be changed and goes on with its data', async () => {
    const cluster = await started(startCluster({ etcd: ['bundled', release] }));
    const [first, second] = cluster.members;
    expect(cluster.members).toHaveLength(2);
    expect([await greetings(cluster, 'etcd1'), await greetings(cluster, 'etcd2')]).toEqual([0, 1]);
    const client = new TestClient(first?.endpoint ?? '');
    expect(await client.put('colour', 'green')).toMatchObject({ ok: true });

    await cluster.restart('etcd1', { etcd: release });
    await cluster.restart('etcd2', { etcd: 'bundled' });
    await cluster.caughtUp();
    expect(await client.get('colour')).toMatchObject({ answer: { kvs: [{ value: Buffer.from('green') }] } });
    client.close();
    expect([await greetings(cluster, 'etcd1'), await greetings(cluster, 'etcd2')]).toEqual([1, 1]);
    // Only bundled members can have such a fault.
    const slow = await cluster.disk('etcd2', { slow: 1 });
    await expect(cluster.restart('etcd2', { etcd: release })).rejects.toThrow(`heal ${slow.id} first`);
    await slow.heal();
    await expect(cluster.disk('etcd1', { slow: 1 })).rejects.toThrow(
      process.platform === 'linux' ? 'the disk of etcd1 is not traced' : 'disk needs Linux',
    );

    const killed = await cluster.kill('etcd1');
    expect(await greetings(cluster, 'etcd1')).toBe(1);
    await killed.heal();
    await expect.poll(() => greetings(cluster, 'etcd1')).toBe(2);
    expect(existsSync(join(second?.dataDir ?? '', 'member/snap/db'))).toBe(true);
  });

  it('says which program is wrong, and keeps those that it has', async () => {
    const etcd = ['bundled', '/no/etcd'];
    await expect(startCluster({ etcd })).rejects.toThrow('etcd2: there is no etcd at /no/etcd');
    await expect(startCluster({ etcd, members: 3 })).rejects.toThrow(
      'members: 3 does not match the 2 programs in etcd',
    );
    await expect(startCluster({ etcd, procfile: 'Procfile' })).rejects.toThrow('etcd must be one program, not a list');
    await expect(startCluster({ etcd: [] })).rejects.toThrow(TypeError);
    await expect(startCluster({ etcd: ['bundled', ''] })).rejects.toThrow("etcd[1]: expected 'bundled', 'system' or");
    const cluster = await started(startCluster({ members: 1, acceptWarnings: ['crash'] }));
    await expect(cluster.restart('leader', { etcd: '/no/etcd' })).rejects.toThrow(
      'etcd1: there is no etcd at /no/etcd',
    );
    await expect(cluster.log('nobody')).rejects.toMatchObject({ code: 'refused' });
    await cluster.restart('leader');
    const broken = join(scratch, 'broken-release');
    writeFileSync(broken, '#!/bin/sh\nexit 1\n', { mode: 0o755 });
    await expect(cluster.restart('etcd1', { etcd: broken })).rejects.toMatchObject({ code: 'not-ready' });
    await cluster.restart('etcd1', { etcd: 'bundled' });
    expect(await cluster.leader()).toMatchObject({ name: 'etcd1' });
  });

  it('is told apart from a Procfile, whose commands name theirs', async () => {
    const folder = mkdtempSync(join(scratch, 'named-'));
    const procfile = join(folder, 'Procfile');
    const [client, peer] = await freePorts(2);
    const urls = `listen-client-urls: http://127.0.0.1:${client}\nadvertise-client-urls: http://127.0.0.1:${client}\n`;
    const peers = `listen-peer-urls: http://127.0.0.1:${peer}\ninitial-advertise-peer-urls: http://127.0.0.1:${peer}\n`;
    writeFileSync(join(folder, 'etcd.yml'), `${urls}${peers}initial-cluster: default=http://127.0.0.1:${peer}\n`);
    writeFileSync(procfile, `db: cd ${folder} && exec ${release} --config-file etcd.yml\n`);
    writeFileSync(
      join(folder, 'clusterctl.yaml'),
      `processes: { db: { etcd: { endpoint: 'http://127.0.0.1:${client}' } } }\n`,
    );
    const cluster = await started(startCluster({ procfile }));
    expect(cluster.members).toMatchObject([{ name: 'db', dataDir: null }]);
    await expect(cluster.restart('db', { etcd: 'bundled' })).rejects.toThrow('the command of db names etcd by a path');
  });
});

describe('a Procfile', () => {
  it('runs beside generated members, and its processes get their addresses and certificates', async () => {
    const procfile = join(mkdtempSync(join(scratch, 'beside-')), 'Procfile');
    writeFileSync(procfile, 'web: echo "$CLUSTERCTL_ENDPOINTS $ETCDCTL_CACERT" > "$SEEN"; exec sleep 60\n');
    const env = { SEEN: `${procfile}.seen` };
    const cluster = await started(startCluster({ procfile, members: 1, tls: true, env }));
    expect(cluster.members).toMatchObject([{ name: 'etcd1', endpoint: expect.stringMatching(/^https:/) }]);
    expect(readFileSync(env.SEEN, 'utf8')).toBe(`${cluster.endpoints[0]} ${cluster.tls?.cacert}\n`);
  });
});

describe('what cannot be', () => {
  it('is said with the words of the one at fault', async () => {
    const failing = startCluster({ members: 1, flags: { nonsense: true } });
    await expect(failing).rejects.toBeInstanceOf(ClusterError);
    await expect(failing).rejects.toMatchObject({ code: 'not-ready' });
    await expect(failing).rejects.toThrow('flag provided but not defined: -nonsense');
    await expect(startCluster({ etcd: '/no/etcd' })).rejects.toThrow('there is no etcd at /no/etcd');
    await expect(startCluster({ snapshot: '/no/file' })).rejects.toMatchObject({
      code: 'bad-snapshot',
      message: expect.stringMatching(
        /^\/no\/file cannot be restored \(.*\): name a file that etcdctl snapshot save has/,
      ),
    });
    await expect(startCluster({ members: 10 })).rejects.toThrow('members: expected a number from 1 to 9, not 10');
    await expect(startCluster({ procfile: 'Procfile', snapshot: 'a.db' })).rejects.toThrow(
      'snapshot cannot be used with procfile',
    );
    await expect(startCluster({ readyWithin: 'soon' })).rejects.toThrow(
      "readyWithin: expected milliseconds or a time such as '500ms' or '5s', not soon",
    );
  });

  it('is awaited in vain without an etcd, and said at once', async () => {
    const procfile = join(scratch, 'Procfile');
    writeFileSync(procfile, 'web: exec sleep 60\n');
    const run = await started(startCluster({ procfile }));
    for (const waiting of [run.leader(), run.newLeader(), run.caughtUp()])
      await expect(waiting).rejects.toMatchObject({
        code: 'refused',
        message: expect.stringContaining('needs an etcd cluster'),
      });
  });

  it('names the version of Node that is needed', async () => {
    const oldNode = "Object.defineProperty(process, 'versions', { value: { node: '18.20.8' } })";
    const env = { CLUSTERCTL_NODE_OPTIONS: `--import=data:text/javascript,${encodeURIComponent(oldNode)}` };
    await expect(started(startCluster({ members: 1, env }))).rejects.toThrow(
      /^needs Node \S+ or newer, this is 18\.20\.8/,
    );
  });

  it('is refused by a cluster that goes on', async () => {
    const cluster = await started(startCluster({ members: 1 }));
    await expect(cluster.kill('nobody')).rejects.toMatchObject({ code: 'refused' });
    await expect(cluster.newLeader({ within: 50 })).rejects.toThrow(/etcd1 leads in term \d+ as before/);
    const block = () => {
      throw new Error('the test has failed');
    };
    // The fault is healed although its block throws.
    await expect(cluster.during(cluster.pause('leader'), block)).rejects.toThrow('the test has failed');
    expect(await healthOf(cluster.endpoints[0] ?? '')).toEqual({ health: 'true', reason: '' });
    await cluster.kill('leader');
    await expect(cluster.leader({ within: 50 })).rejects.toMatchObject({
      code: 'timed-out',
      message: 'after 50 ms: there is no leader: etcd1 has not elected itself',
    });
  });
});

it.each(['index', 'fault-line', 'history-checks'])('dist/%s.js calls no method that Node 22 lacks', (name) => {
  const methods = /\.getOrInsert|RegExp\.escape|Promise\.try\b|Error\.isError|mkdtempDisposable/g;
  expect(readFileSync(join(root, `dist/${name}.js`), 'utf8').match(methods)).toBeNull();
});
