/**
 * Crosses the four entry points of a test with each way to name data or endpoints. The runs are opened but never
 * started; test/e2e/run/sharing.slow.test.ts has real members.
 */
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import {
  chmodSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  realpathSync,
  rmSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { open as openFile } from 'node:fs/promises';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { type Notice, noticeText } from '../../../src/base/notices/notice.ts';
import type { EnvironmentVariables } from '../../../src/base/shell/environment-variables.ts';
import { runOptionsOf } from '../../../src/chaos/runner/options/run-options.ts';
import { parseScenario } from '../../../src/chaos/scenario/parse.ts';
import { runOptions } from '../../../src/cli/project/run-options.ts';
import { headlessOptions, noOutput } from '../../../src/run/headless.ts';
import { followingEndpoints } from '../../../src/run/isolation/routing/etcdctl-env.ts';
import { defaultEndpointsOf } from '../../../src/run/isolation/routing/run-addresses.ts';
import { callerEnv } from '../../../src/run/isolation/routing/test-env.ts';
import { openRun } from '../../../src/run/open-run.ts';
import { defaultOptions, type RunOptions } from '../../../src/run/options.ts';
import { isolatedRun } from '../../../src/run/project/isolated.ts';
import { planRun } from '../../../src/run/project/plan.ts';
import { portOptions } from '../../../src/run/project/planned-specs.ts';
import type { Run } from '../../../src/run/run.ts';
import type { ProcessSpec } from '../../../src/supervisor/process/spec.ts';
import { freePorts } from '../../support/machine/ports.ts';

type Files = Readonly<Record<string, string>>;

const [clientPort = 0, peerPort = 0] = await freePorts(2);
const url = `http://127.0.0.1:${clientPort}`;
const etcd = `etcd --name db --listen-client-urls ${url} --listen-peer-urls http://127.0.0.1:${peerPort}`;
const etcdConfig = `name: db\nlisten-client-urls: ${url}\n`;
const segment = '0000000000000000-0000000000000000.wal';
const database = 'data/member/snap/db';
const consent = { 'clusterctl.yaml': 'processes: { db: { shareData: true } }' };
const plainProcfile = { Procfile: `db: ${etcd} --data-dir data` };

const cwd = process.cwd();
let root = '';
let printed = '';
const runs: Run[] = [];

beforeEach(() => {
  root = realpathSync(mkdtempSync(join(tmpdir(), 'ctl-')));
  mkdirSync(join(root, 'my app'));
  process.chdir(join(root, 'my app'));
  for (const name of ['XDG_STATE_HOME', 'XDG_RUNTIME_DIR', 'TMPDIR']) vi.stubEnv(name, root);
  vi.stubEnv('PROJECT', process.cwd());
  vi.stubEnv('ETCDCTL_ENDPOINTS', undefined);
  vi.stubEnv('PATH', `${process.cwd()}/bin:/usr/bin:/bin`);
  write({ 'bin/etcd': '#!/bin/sh\n', 'bin/etcdctl': '#!/bin/sh\nprintenv ETCDCTL_ENDPOINTS || echo unset\n' });
});
afterEach(async () => {
  await Promise.all(runs.splice(0).map((run) => run.close()));
  vi.unstubAllEnvs();
  process.chdir(cwd);
  rmSync(root, { recursive: true });
});

function write(files: Files): void {
  for (const [file, text] of Object.entries(files)) {
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, text, { mode: 0o755 });
  }
}

/** Resolves to null if the run is refused. `printed` then has its messages. */
async function open(options: RunOptions): Promise<Run | null> {
  printed = '';
  const report = (notice: Notice): void => {
    printed += `${noticeText(notice)}\n`;
  };
  const reader = { report, checkKeys: () => [] };
  const plan = await planRun({ ...options, etcd: 'system', links: false, history: null }, reader);
  const run = plan.ok ? await openRun(plan.value, { ...reader, output: noOutput(), style: 'ndjson' }) : plan;
  if (!run.ok) return null;
  runs.push(run.value);
  return run.value;
}

async function develop(): Promise<void> {
  expect(await open({ ...defaultOptions, setPorts: false }), printed).not.toBeNull();
}

/** Leaves the only trace of a `start` of 0.8.0: its log history, in a folder with this name. */
function developWithEarlierRelease(): void {
  write({ [join(root, 'clusterctl', `${hashOf(`procfile:${process.cwd()}/Procfile`)}-logs`, 'db.log')]: '' });
}

function hashOf(text: string): string {
  return createHash('sha256').update(text).digest('hex').slice(0, 16);
}

function scenarioOptions(text: string, procfile: string | null): RunOptions {
  const scenario = parseScenario('s.yaml', `${text}\nsteps: [{ wait: 1s }]`);
  if (!scenario.ok) throw new Error(JSON.stringify(scenario.error));
  return headlessOptions(
    runOptionsOf(scenario.value, 's.yaml', { etcd: null, members: null, formation: null, procfile }),
  );
}

/** Returns the ETCDCTL_ENDPOINTS with which the user's etcdctl runs. */
function reached(env: EnvironmentVariables | undefined, command = 'etcdctl del app/'): string {
  return execFileSync('/bin/sh', ['-c', command], { env: { ...env }, encoding: 'utf8' }).trim();
}

function envOf(run: Run | null, name: string): EnvironmentVariables | undefined {
  return run?.supervisor.processes.find(({ spec }) => spec.name === name)?.spec.env;
}

describe.each<[string, () => RunOptions]>([
  ['test', () => runOptions({})],
  ['chaos run', () => scenarioOptions('cluster: { procfile: Procfile }', null)],
  ['chaos explore', () => scenarioOptions('fair: true', 'Procfile')],
  ['startCluster()', () => headlessOptions({ procfile: 'Procfile' })],
])('%s', (entryPoint, optionsOf) => {
  const openTest = async (more: Partial<RunOptions> = {}): Promise<Run | null> =>
    open((await isolatedRun({ ...optionsOf(), ...more })).options);

  describe.each<[string, Files, string]>([
    ['--data-dir', plainProcfile, database],
    ['a quoted variable in a flag', { Procfile: `db: ${etcd} --data-dir="$PROJECT"/data` }, database],
    ['a later command of the line', { Procfile: 'db: mkdir -p data && nice bin/etcd --data-dir data' }, database],
    ['--wal-dir', { Procfile: `db: ${etcd} '--wal-dir=my wal'` }, `my wal/${segment}`],
    ['an empty --data-dir', { Procfile: `db: ${etcd} --data-dir "$DATA"`, '.env': 'DATA=' }, 'db.etcd/member/snap/db'],
    ['an inline ETCD_DATA_DIR', { Procfile: `db: ETCD_DATA_DIR=$PROJECT/data ${etcd}` }, database],
    ['ETCD_DATA_DIR in .env', { Procfile: `db: ${etcd}`, '.env': 'ETCD_DATA_DIR=data' }, database],
    ['a config file', { Procfile: 'db: etcd --config-file e.yml', 'e.yml': `${etcdConfig}data-dir: data` }, database],
    [
      'the default of a config file',
      { Procfile: 'db: etcd --config-file e.yml', 'e.yml': etcdConfig },
      'db.etcd/member/snap/db',
    ],
  ])('with a folder from %s', (_, files, dataFile) => {
    beforeEach(() => write({ ...files, [dataFile]: 'precious' }));

    it.each([
      ['this release', develop],
      ['0.8.0', developWithEarlierRelease],
    ])('refuses data of a start of %s, leaves its bytes, and runs with shareData', async (_, start) => {
      await start();
      expect(await openTest()).toBeNull();
      expect(printed).toMatch(/would change development data.*CLUSTERCTL_RUN:-\..*db: \{ shareData: true/s);
      expect(readFileSync(dataFile, 'utf8')).toBe('precious');

      write(consent);
      expect(await openTest()).not.toBeNull();
      expect(printed).toBe('');
    });

    it('refuses a fixture, and runs on it in a CI job', async () => {
      expect(await openTest()).toBeNull();
      expect(printed).toMatch(/^blocker: db: its \w+ folder .* already has data.*shareData.*CLUSTERCTL_SHARE_DATA=1/s);
      vi.stubEnv('CLUSTERCTL_SHARE_DATA', '1');
      expect([(await openTest()) !== null, printed]).toEqual([true, '']);
    });
  });

  describe('after a start on ./data', () => {
    beforeEach(async () => {
      write({ ...plainProcfile, [database]: 'precious' });
      await develop();
      developWithEarlierRelease();
    });

    it('accepts the folder with a state folder above it, and not with one beside it', async () => {
      expect(await openTest({ stateDir: 'dat' })).toBeNull();
      expect(await openTest({ stateDir: '.' })).not.toBeNull();
    });

    it('refuses a link to the folder in another Procfile', async () => {
      symlinkSync('data', 'link');
      write({ Other: `other: ${etcd} --data-dir link` });
      expect(await openTest({ procfile: 'Other' })).toBeNull();
      expect(printed).toContain('clusterctl start has used');
    });

    it('runs with the flag that the refusal shows, and start gives no warning for it', async () => {
      await openTest();
      write({ Procfile: `db: ${etcd} ${/--data-dir ".*"/.exec(printed)?.[0]}` });
      expect(await openTest()).not.toBeNull();
      expect(printed).toBe('');
      await develop();
      expect(printed).toBe('');
    });

    it('runs repeatedly once the user has deleted the data, until the next start', async () => {
      rmSync('data', { recursive: true });
      expect(await openTest()).not.toBeNull();
      write({ [database]: 'of the test' });
      expect(await openTest()).not.toBeNull();
      await develop();
      expect(await openTest()).toBeNull();
    });
  });

  it("gives an etcd without --data-dir a new folder, and with shareData etcd's default folder", async () => {
    write({ Procfile: `db: ${etcd}`, 'db.etcd/member/snap/db': 'seed' });
    await develop();
    expect(envOf(await openTest(), 'db')?.['ETCD_DATA_DIR']).toContain('clusterctl-run-');

    write(consent);
    expect(envOf(await openTest(), 'db')).not.toHaveProperty('ETCD_DATA_DIR');
    expect(printed).toBe('');
  });

  it('refuses a folder that has a record in the documented format', async () => {
    const path = join(process.cwd(), 'data');
    const record = join(root, 'clusterctl/data', `${hashOf(path)}.json`);
    write({ ...plainProcfile, [database]: '', [record]: `{"path":"${path}","owner":"start"}\n` });
    expect(await openTest()).toBeNull();
  });

  it('refuses the folder of a member that start has generated', async () => {
    await open({ ...defaultOptions, members: 1 });
    write({ Procfile: `db: ${etcd} --data-dir .clusterctl/etcd1`, '.clusterctl/etcd1/member/snap/db': '' });
    expect(await openTest()).toBeNull();
    expect(printed).toContain('clusterctl start has used');
  });

  describe('with a SQLite file in a variable', () => {
    const content = 'SQLite format 3\0rows';
    beforeEach(() =>
      write({ Procfile: 'db: true\nweb: true', '.env': 'DB=sqlite:///store?timeout=5', store: content }),
    );

    it('gives processes and commands one copy', async () => {
      const run = await openTest();
      const value = envOf(run, 'db')?.['DB'] ?? '';
      const [, copy = ''] = /^sqlite:\/{3}(\/.*clusterctl-run-.*)\?timeout=5$/.exec(value) ?? [];
      expect([readFileSync(copy, 'utf8'), printed]).toEqual([content, 'the test gets a copy of store\n']);
      expect([envOf(run, 'web')?.['DB'], run?.isolation.commandEnvironment({})['DB']]).toEqual([value, value]);
    });

    it.for([
      ['stays open outside the test', null],
      ['is closed again', expect.stringMatching(/dev\.db, which the test or another program wrote/)],
    ])('judges a write to the original during the start, if that %s', async ([, refusal]) => {
      write({ '.env': 'DB=dev.db', 'dev.db': content });
      await pause(50); // the file must be older than the test by the kernel's coarse clock
      const run = await openTest();
      await using file = await openFile('dev.db', 'a');
      await file.write('more');
      if (refusal !== null) await file.close();
      await run?.lookForHarm('before');
      expect(printed.match(/^blocker.*/m)?.[0] ?? null).toEqual(refusal);
    });

    it('also leads an assignment in a command to the copy', async () => {
      write({ Procfile: 'db: DB=sqlite:///store printenv DB', '.env': '' });
      const command = (await openTest())?.supervisor.processes[0]?.spec.command ?? '';
      const copy = execFileSync('sh', ['-c', command], { encoding: 'utf8' }).trim().replace('sqlite:///', '');
      expect([copy, readFileSync(copy, 'utf8')]).toEqual([expect.stringContaining('clusterctl-run-'), content]);
    });

    it('makes no copy for only some of its entries', async () => {
      write(consent);
      expect(await openTest()).toBeNull();
      expect(printed).toMatch(/^blocker: web: the database .* already has data/);
    });
  });

  describe.each<[string, Files, string]>([
    ['a data setting', { 'clusterctl.yaml': 'processes: { db: { data: files } }' }, 'files/rows'],
    ['a path in a variable', { '.env': 'DB=dev.sqlite3' }, 'dev.sqlite3'],
    ['a URL', { '.env': 'DB=sqlite+aiosqlite:///./var/store.db?timeout=5' }, 'var/store.db'],
    ['a connection string', { '.env': 'DB="Data Source=app.db;Cache=Shared"' }, 'app.db'],
    ['a folder in a variable', { '.env': 'PGDATA=pgdata' }, 'pgdata/PG_VERSION'],
    ['--data-dir', plainProcfile, database],
  ])('with a database from %s', (_, files, file) => {
    // A SQLite file would be copied.
    const content = 'rows';
    beforeEach(() => write({ Procfile: 'db: true', ...files }));

    it('refuses what was there before, until the user consents', async () => {
      write({ [file]: content });
      expect(await openTest()).toBeNull();
      expect(printed).toMatch(/already has data.*db: \{ shareData: true.*changes-data/s);
      write(consent);
      expect([(await openTest()) !== null, printed]).toEqual([true, '']);
    });

    it('runs on what a test has created, until something else writes to it', async () => {
      const first = await openTest();
      await pause(20); // file times are coarser than the clock
      write({ [file]: content });
      await first?.close();
      for (const run of ['second', 'third']) {
        const opened = await openTest();
        expect([opened !== null, printed], run).toEqual([true, '']);
        write({ [file]: content + run });
        await opened?.close();
      }
      utimesSync(file, new Date(), new Date(Date.now() + 5_000));
      expect(await openTest()).toBeNull();
    });
  });

  it('refuses a database outside the project that a URL of .env names', async () => {
    write({ Procfile: 'db: true', '.env': `DB=sqlite:///${root}/dev.db`, '../dev.db': 'rows' });
    expect(await openTest()).toBeNull();
  });

  it('wants the consent of each entry that gets the variable of a database', async () => {
    write({ Procfile: 'db: true\nweb: true\njob: true', '.env': 'DB=dev.db', 'dev.db': 'rows', ...consent });
    expect(await openTest()).toBeNull();
    expect(printed).toContain('{ web: { shareData: true }, job: { shareData: true } }');
  });

  it('ignores a database that is read-only, in a cache, or of the shell outside the project', async () => {
    const env = 'A=file:dev.db?mode=ro\nB=.cache/a.db\nC=zip.db';
    write({
      Procfile: 'db: true',
      '.env': env,
      'dev.db': 'a',
      '.cache/a.db': 'a',
      'zip.db': 'a',
      '../history.db': 'a',
    });
    chmodSync('zip.db', 0o444);
    vi.stubEnv('HISTORY', join(root, 'history.db'));
    expect([(await openTest()) !== null, printed]).toEqual([true, '']);
  });

  it.each<[string, boolean, Files]>([
    ['a flag', false, { ...plainProcfile, ...consent }],
    ['a config file', false, { Procfile: 'db: etcd --config-file e.yml', 'e.yml': etcdConfig }],
    [
      'a script',
      false,
      { Procfile: 'db: sh db.sh', 'clusterctl.yaml': `processes: { db: { etcd: { endpoint: "${url}" } } }` },
    ],
    ['a proxy', false, { Procfile: `proxy: etcd grpc-proxy start --listen-addr 127.0.0.1:${clientPort}` }],
    ['a service', true, { Procfile: 'web: true', 'clusterctl.yaml': `services: { db: "${url}" }` }],
  ])('sends no request to a live server at the address of %s, and runs: %s', async (_, isAccepted, files) => {
    const onData = vi.fn();
    const server = createServer((socket) => socket.on('data', onData).on('error', () => {}));
    onTestFinished(() => void server.close());
    await once(server.listen(clientPort, '127.0.0.1'), 'listening');
    write(files);

    expect((await openTest()) !== null, printed).toBe(isAccepted);
    expect(printed.includes(' in use')).toBe(!isAccepted);
    await once(server.close(), 'close');
    expect(onData).not.toHaveBeenCalled();
  });

  describe.each<[string, () => void]>([
    ['nothing', () => {}],
    ['the shell', () => void vi.stubEnv('ETCDCTL_ENDPOINTS', 'dev:1')],
    ['.env', () => write({ '.env': 'ETCDCTL_ENDPOINTS=dev:1' })],
  ])('if %s sets ETCDCTL_ENDPOINTS', (source, set) => {
    beforeEach(set);

    it('leads etcdctl to the members, unless the command or its entry names endpoints', async () => {
      write({
        Procfile: 'etcd: etcd\nweb: true\nmirror: true',
        'clusterctl.yaml': 'processes: { etcd: { replicas: 2 }, mirror: { env: { ETCDCTL_ENDPOINTS: "dev:1" } } }',
      });
      const run = await openTest({ application: { command: 'true', cwd: root, env: {}, hasPort: false, ready: null } });
      const members = run?.supervisor.processes.flatMap(({ spec }) => spec.endpoint?.url ?? []) ?? [];
      const ofCommand =
        (entryPoint === 'test' ? run?.isolation.commandEnvironment(process.env) : run?.sharedEnvironment({})) ?? {};

      expect(members).toHaveLength(2);
      for (const env of [envOf(run, 'web'), envOf(run, 'app'), ofCommand]) expect(reached(env)).toBe(members.join());
      expect(envOf(run, 'web')?.['ETCDCTL_ENDPOINTS']).toBe(source === 'nothing' ? undefined : members.join());
      expect(reached(envOf(run, 'etcd2'))).toBe(members[1]);
      expect(reached(envOf(run, 'mirror'))).toBe('dev:1');
      expect(reached(ofCommand, 'etcdctl get a --endpoints=other:1')).toBe('unset');
      expect(reached(ofCommand, 'etcdctl put a -- --endpoints')).toBe(members.join());
      expect(reached(ofCommand, 'ETCDCTL_ENDPOINTS=dev:1 etcdctl get a')).toBe('dev:1');
      expect(reached(ofCommand, 'etcdctl snapshot save file')).toBe(members[0]);
      expect(reached({ ...ofCommand, ...followingEndpoints(ofCommand, { CLUSTERCTL_ENDPOINTS: 'leader:1' }) })).toBe(
        'leader:1',
      );
    });

    it('leads etcdctl to the first of two clusters', async () => {
      const member = (name: string, port: number, cluster: string): string =>
        `${name}: etcd --name ${name} --listen-client-urls http://127.0.0.1:${port} --listen-peer-urls unix://${name}:0 --initial-cluster ${cluster}`;
      const [a = 0, b = 0, c = 0] = await freePorts(3);
      const first = 'a=http://a:1,c=http://c:1';
      write({
        Procfile: [member('a', a, first), member('b', b, 'b=http://b:1'), member('c', c, first), 'web: true'].join(
          '\n',
        ),
      });
      const run = await openTest();

      for (const env of [envOf(run, 'web'), run?.isolation.commandEnvironment(process.env)])
        expect(reached(env)).toBe(`http://127.0.0.1:${a},http://127.0.0.1:${c}`);
      expect(envOf(run, 'web')?.['CLUSTERCTL_ENDPOINTS']?.split(',')).toHaveLength(3);
    });

    it('leaves etcdctl alone in a run without etcd', async () => {
      write({ Procfile: 'web: true' });
      expect(reached(envOf(await openTest(), 'web'))).toBe(source === 'nothing' ? 'unset' : 'dev:1');
    });
  });
});

it("a scenario's application gets its consent below run, as the refusal says", async () => {
  write({ 'dev.db': 'rows' });
  const openWith = async (more: string): Promise<Run | null> =>
    open((await isolatedRun(scenarioOptions(`run: { command: serve, env: { DB: dev.db }, ${more} }`, null))).options);
  expect(await openWith('')).toBeNull();
  expect(printed).toContain('shareData: true below run');
  expect(await openWith('shareData: true'), printed).not.toBeNull();
});

it('a test replaces CLUSTERCTL_ENDPOINTS of .env, and leads etcdctl to its member', async () => {
  write({ Procfile: `db: ${etcd}\nweb: true`, '.env': 'CLUSTERCTL_ENDPOINTS=dev:1' });
  const env = envOf(await open((await isolatedRun(defaultOptions)).options), 'web');
  expect(printed).toMatch(/^hint: CLUSTERCTL_ENDPOINTS=dev:1 is not an address of the test.*\n$/);
  expect(env?.['CLUSTERCTL_ENDPOINTS']).toBe(url);
  expect(reached(env)).toBe(url);
});

it('a test keeps the address of a balancer with a ready check, and says once when it replaces another', async () => {
  const [port] = await freePorts(1);
  const balancer = `127.0.0.1:${port}`;
  write({ Procfile: `db: ${etcd}\nlb: true\nweb: true`, '.env': `ETCDCTL_ENDPOINTS=${balancer}` });
  expect(reached(envOf(await open((await isolatedRun(defaultOptions)).options), 'web'))).toBe(url);
  expect(printed).toMatch(new RegExp(`^hint: ETCDCTL_ENDPOINTS=${balancer} is not an address of the test.*\n$`));

  write({ 'clusterctl.yaml': `processes: { lb: { ready: { port: ${port} } } }` });
  expect(reached(envOf(await open((await isolatedRun(defaultOptions)).options), 'web'))).toBe(balancer);
  expect(printed).toBe('');
});

describe('port 2379', () => {
  const member = { name: 'db', command: 'etcd', env: {}, port: null, ready: { type: 'started' }, endpoint: { url } };
  const proxy = {
    ...member,
    name: 'proxy',
    command: 'etcd grpc-proxy start --listen-addr=127.0.0.1:2379',
    endpoint: null,
  };
  const specs = (...some: readonly object[]) => some as readonly ProcessSpec[];
  const facts = (isDefaultPortTaken: boolean) => ({ isDefaultPortTaken, ofLaterClusters: [] });

  it("stays etcdctl's default if a proxy of the test has it", () => {
    expect(defaultEndpointsOf(specs(member, proxy), facts(false))).toBe('http://127.0.0.1:2379');
    expect(defaultEndpointsOf(specs(member, { ...proxy, isManual: true }), facts(false))).toBe(url);
    expect(defaultEndpointsOf(specs(member, proxy), facts(true))).toBe(url);
    expect(defaultEndpointsOf(specs(proxy), facts(false))).toBe('');
  });

  it("gives cluster.env the shim's PATH only while another server has it", () => {
    const envWith = (isTaken: boolean) =>
      callerEnv(specs(member), { options: defaultOptions }, { etcdctl: facts(isTaken), reportOnce() {} });
    expect(envWith(false)).not.toHaveProperty('PATH');
    expect(reached(envWith(true))).toBe(url);
  });
});

it('scale takes the ports of a test from its own range', () => {
  expect(portOptions({ clientPort: null, isIsolated: true }).start).toBeGreaterThan(0);
  expect(portOptions({ clientPort: null, isIsolated: false }).start).toBe(0);
});

describe('the shim of etcdctl', () => {
  let env: EnvironmentVariables | undefined;
  beforeEach(async () => {
    write({ Procfile: `db: ${etcd}\nweb: true` });
    env = envOf(await open((await isolatedRun(defaultOptions)).options), 'web');
  });

  it.each([
    ['continued lines', 'echo "[$ETCDCTL_ENDPOINTS]" \\\n\t--endpoints=own \\\n  "$@"'],
    ['an unquoted $@', 'echo "[$ETCDCTL_ENDPOINTS]" --endpoints own $@'],
    ['$* before other flags', 'echo "[$ETCDCTL_ENDPOINTS]" $* --cacert ca.pem --endpoints own'],
  ])('sets no variable for a wrapper with %s', (_, line) => {
    write({ 'bin/etcdctl': `#!/bin/sh\n${line}\n` });
    expect(reached(env)).toMatch(/^\[\] /);
  });

  it("runs the user's program if the caller passes no PATH, and that of a script's own PATH otherwise", () => {
    write({ 'bin/etcdctl': '#!/bin/sh\necho own\n', 'other/etcdctl': '#!/bin/sh\necho other\n' });
    expect(reached(env, 'env -i "$(command -v etcdctl)" --endpoints x version')).toBe('own');
    expect(reached(env, 'PATH="$(dirname "$(command -v etcdctl)"):$PWD/other:$PATH" etcdctl version')).toBe('other');
  });

  it('passes a lock on through a version manager that looks on the PATH again', () => {
    const manager = `#!/bin/sh
      echo >> calls; [ "$(wc -l < calls)" -lt 9 ] || exit 9
      IFS=:
      for folder in $PATH; do [ "$folder" != "$PWD/bin" ] && [ -x "$folder/etcdctl" ] && exec "$folder/etcdctl" "$@"; done`;
    write({ 'bin/etcdctl': manager, 'system/etcdctl': '#!/bin/sh\necho "$ETCDCTL_ENDPOINTS $*"\n' });
    const path = env?.['PATH']?.replace(':/usr/bin', `:${process.cwd()}/system:/usr/bin`);
    expect(reached({ ...env, PATH: path }, 'etcdctl lock job true')).toBe(`${url} lock job true`);
  });

  it('stays on the PATH of the command of a lock', () => {
    write({ 'bin/etcdctl': '#!/bin/sh\n[ "$1" != lock ] || { shift 3; exec "$@"; }\necho "[$ETCDCTL_ENDPOINTS]"\n' });
    expect(reached(env, 'etcdctl lock job -- etcdctl lock inner -- etcdctl --endpoints x get a')).toBe('[]');
  });
});

it('start leaves ETCDCTL_ENDPOINTS as it is', async () => {
  write({ Procfile: `db: ${etcd}\nweb: true`, '.env': 'ETCDCTL_ENDPOINTS=dev:1' });
  expect(reached(envOf(await open(defaultOptions), 'web'))).toBe('dev:1');
});

it('a test keeps an ETCDCTL_ENDPOINTS that is the address of a declared service', async () => {
  const service = `http://127.0.0.1:${peerPort}`;
  write({
    Procfile: 'etcd: etcd\nweb: true',
    '.env': `ETCDCTL_ENDPOINTS=${service}`,
    'clusterctl.yaml': 'services: { ext: { env: ETCDCTL_ENDPOINTS, shareData: true } }',
  });
  expect(reached(envOf(await open((await isolatedRun(defaultOptions)).options), 'web'))).toBe(service);
});

it('etcdctl gets a warning after env -i, and no variable if it is a script that adds --endpoints', async () => {
  write({ Procfile: 'etcd: etcd\nweb: true' });
  const env = envOf(await open((await isolatedRun(defaultOptions)).options), 'web');
  expect(reached(env, 'env -i PATH="$PATH" etcdctl get a 2>&1')).toContain('uses its default address');

  write({ 'bin/etcdctl': '#!/bin/sh\necho "[$ETCDCTL_ENDPOINTS]" --endpoints own "$@"' });
  expect(reached(env)).toBe('[] --endpoints own del app/');

  write({ 'bin/etcdctl': '#!/bin/sh\ncase "$@" in *--endpoints*) exit ;; esac\necho "$ETCDCTL_ENDPOINTS"' });
  expect(reached(env)).toBe(env?.['CLUSTERCTL_ENDPOINTS']);
});
