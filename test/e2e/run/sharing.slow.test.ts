/** Tests beside a real development cluster. test/run/isolation/sharing.test.ts decides the other rows without processes. */
import { createHash } from 'node:crypto';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { afterEach, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { stringify } from 'yaml';
import type { RunStatus } from '../../../src/supervisor/control/protocol.ts';
import { freePorts } from '../../support/machine/ports.ts';

const root = join(import.meta.dirname, '../../..');
const entryPoints = [
  'clusterctl test touch ran',
  'clusterctl chaos run s.yaml',
  'clusterctl chaos explore s.yaml --plan',
  'node library.mjs',
];
let parent = '';
let cwd = '';
let url = '';
let flags = '';

beforeEach(async () => {
  parent = mkdtempSync(join(tmpdir(), 'ctl-'));
  cwd = join(parent, 'my app');
  mkdirSync(cwd);
  const [client, peer] = await freePorts(2);
  url = `http://127.0.0.1:${client}`;
  flags = `--listen-client-urls ${url} --advertise-client-urls ${url} --listen-peer-urls http://127.0.0.1:${peer}`;
  write('s.yaml', 'cluster: { procfile: Procfile }\nsetup: [{ run: touch ran }]\nsteps: [{ wait: 1ms }]');
  write(
    'library.mjs',
    `import { startCluster } from ${JSON.stringify(join(root, 'dist/index.js'))};
     await (await startCluster({ procfile: 'Procfile' })).close();`,
  );
});
afterEach(async () => {
  await run('clusterctl stop -f Procfile');
  rmSync(parent, { recursive: true, force: true });
});

function write(file: string, text: string): void {
  writeFileSync(join(cwd, file), `${text}\n`);
}

/** Runs the words of `line`, followed by `more`. */
async function run(line: string, ...more: readonly string[]): Promise<{ code: number | undefined; output: string }> {
  const [program = '', ...words] = line.split(' ');
  const env = {
    PATH: `${root}/bin:${process.env['PATH']}`,
    XDG_STATE_HOME: parent,
    XDG_RUNTIME_DIR: parent,
    TMPDIR: parent,
  };
  const file = program === 'clusterctl' ? join(root, 'bin/clusterctl') : program;
  const { exitCode, all } = await execa(file, [...words, ...more], {
    cwd,
    env,
    reject: false,
    all: true,
    stdin: 'ignore',
  });
  return { code: exitCode, output: all };
}

async function succeed(line: string, ...more: readonly string[]): Promise<string> {
  const { code, output } = await run(line, ...more);
  expect(code, output).toBe(0);
  return output;
}

async function expectRefusal(line: string, reason: string): Promise<void> {
  const { code, output } = await run(line);
  expect(output, line).toContain(reason);
  expect(code, line).not.toBe(0);
  expect(existsSync(join(cwd, 'ran')), line).toBe(false);
}

/** The blocker with this code must end the test before its command or its step `touch ran`. */
async function expectEnd(line: string, code: string): Promise<void> {
  rmSync(join(cwd, 'ran'), { force: true });
  const ended = await run(line);
  expect(ended).toEqual({
    code: line.includes('chaos') ? 3 : 1,
    output: expect.stringContaining(`remove the cause of ${code},`),
  });
  expect(existsSync(join(cwd, 'ran')), line).toBe(false);
}

async function developBehindScript(program: string): Promise<void> {
  write('db.sh', `exec "${program}" --data-dir "$(pwd)/data" ${flags}`);
  write('Procfile', 'db: sh db.sh');
  write('clusterctl.yaml', `processes: { db: { etcd: { endpoint: "${url}" } } }`);
  await succeed('clusterctl start --detach');
  await succeed('clusterctl etcdctl put mine precious');
}

function dataDigest(): string {
  const hash = createHash('sha256');
  for (const name of readdirSync(join(cwd, 'data'), { recursive: true, encoding: 'utf8' }).sort()) {
    const path = join(cwd, 'data', name);
    hash.update(name).update(statSync(path).isFile() ? readFileSync(path) : '');
  }
  return hash.digest('hex');
}

it('each entry point refuses the live etcd and the data behind a script, and changes no byte', async () => {
  await developBehindScript('etcd');
  for (const line of entryPoints) await expectRefusal(line, `its endpoint ${url} is already in use`);

  await succeed('clusterctl stop');
  const before = dataDigest();
  for (const line of entryPoints) await expectRefusal(line, 'clusterctl start has used its data folder');
  expect(dataDigest()).toBe(before);

  write('clusterctl.yaml', `processes: { db: { shareData: true, etcd: { endpoint: "${url}" } } }`);
  expect(await succeed('clusterctl test etcdctl get mine')).toBe('mine\nprecious');
}, 240_000);

it('a script that calls etcd by its path is refused before a dependent process or the command runs', async () => {
  await developBehindScript(join(root, 'dist/shims/etcd'));
  await succeed('clusterctl stop');
  write('Procfile', 'db: sh db.sh\nmigrate: touch ran');
  write(
    'clusterctl.yaml',
    `processes: { db: { etcd: { endpoint: "${url}" } }, migrate: { dependsOn: [db], ready: finished } }`,
  );
  await expectRefusal('clusterctl test touch ran', 'was not known until etcd had opened it');

  rmSync(join(cwd, 'data'), { recursive: true });
  expect(await succeed('clusterctl test true')).toBe('');
});

it('a script that copies the development data runs', async () => {
  await developBehindScript('etcd');
  await succeed('clusterctl stop');
  write('Procfile', `copy: cp -R data copy && etcd --data-dir copy ${flags}`);
  write('clusterctl.yaml', 'processes: { copy: { ready: { log: ready to serve } } }');
  expect(await succeed('clusterctl test true')).toBe('');
});

it('a member whose files cannot be seen is refused', async () => {
  write('Procfile', 'db: exec sleep 1000');
  write('clusterctl.yaml', `processes: { db: { ready: started, etcd: { endpoint: "${url}" } } }`);
  await expectEnd('clusterctl test touch ran', 'unseen-data');
});

it('etcdctl in a test without members is refused, unless it has --endpoints', async () => {
  write('Procfile', 'app: exec sleep 1000');
  // Neither `version` nor a command with an unknown format connects to anything.
  const steps = [
    { etcdctl: `version --endpoints ${url}` },
    { run: 'clusterctl etcdctl get a -w unknown --endpoints x || :' },
  ];
  write('s.yaml', `cluster: { procfile: Procfile }\nsettle: 0s\nsteps:\n${stringify(steps)}`);
  await succeed('clusterctl chaos run s.yaml');

  write(
    's.yaml',
    'cluster: { procfile: Procfile }\nsteps: [{ run: clusterctl etcdctl get a -w unknown }, { run: touch ran }]',
  );
  await expectEnd('clusterctl chaos run s.yaml', 'default-endpoint');
  write('s.yaml', 'cluster: { procfile: Procfile }\nsteps: [{ etcdctl: version > ran }]');
  await expectEnd('clusterctl chaos run s.yaml', 'default-endpoint');
});

it('an etcdctl step in a test without members gets the ETCDCTL_ENDPOINTS of a declared service', async () => {
  write('Procfile', 'app: exec sleep 1000');
  write('.env', `ETCDCTL_ENDPOINTS=${url}`);
  write('clusterctl.yaml', 'services: { etcd: { env: ETCDCTL_ENDPOINTS, shareData: true } }');
  const steps = [{ etcdctl: 'version && echo "$ETCDCTL_ENDPOINTS" > reached' }];
  write('s.yaml', stringify({ cluster: { procfile: 'Procfile' }, settle: '0s', steps }));
  const server = createServer((socket) => socket.on('error', () => {}).resume()).listen(
    Number(new URL(url).port),
    '127.0.0.1',
  );
  onTestFinished(() => void server.close());

  expect(await succeed('clusterctl chaos run s.yaml')).not.toContain('warning');
  expect(readFileSync(join(cwd, 'reached'), 'utf8')).toBe(`${url}\n`);
});

it('test --endpoints does not advise start --endpoints, whose cluster a test would not use', async () => {
  await expectRefusal(`clusterctl test --endpoints ${url} touch ran`, 'it starts a run of its own');
});

it('commands reach the test, although .env and their flags name the running development cluster', async () => {
  write('Procfile', 'etcd: etcd');
  await succeed(`clusterctl start -f Procfile --members 1 --detach --client-port ${new URL(url).port}`);
  await succeed('clusterctl etcdctl put mine precious');
  write('.env', `ETCDCTL_ENDPOINTS=${url}`);
  const commands = [
    'etcdctl del mine',
    'clusterctl etcdctl del mine',
    'clusterctl exec etcdctl del mine',
    'clusterctl reset -f Procfile',
    `clusterctl etcdctl --endpoints ${url} get mine | grep precious`,
  ];
  write(
    's.yaml',
    JSON.stringify({ cluster: { procfile: 'Procfile' }, load: false, steps: commands.map((line) => ({ run: line })) }),
  );

  await succeed('clusterctl chaos run s.yaml');
  await succeed('clusterctl test', commands.join(' && '));
  const elsewhere = await run('sh -c', 'cd .. && clusterctl endpoints --shell');
  expect(elsewhere).toEqual({ code: 1, output: expect.stringContaining('no supervisor runs') });
});

describe('beside the development copies of its entries', () => {
  /** `web` keeps one connection to `db`, unless LAZY is set. */
  const stack = {
    'db.cjs': `require('net').createServer((c) => c.on('error', () => {}).resume()).listen(process.env.PORT, '127.0.0.1');`,
    'web.cjs': `const port = process.env.PEER?.split(':').at(-1) ?? process.env.CLUSTERCTL_PORT_DB;
      if (!process.env.LAZY) require('net').connect(port, '127.0.0.1').on('error', () => {}).resume();
      require('http').createServer((_, response) => response.end()).listen(process.env.PORT, '127.0.0.1');`,
    Procfile: 'db: node db.cjs\nweb: node web.cjs',
  };
  const settings = (db = 'ready: port', web = 'ready: port', rest = ''): void =>
    write('clusterctl.yaml', `basePort: auto\nprocesses: { db: { ${db} }, web: { ${web}, dependsOn: [db] } }\n${rest}`);
  const scenario = (more: string): void =>
    write(
      's.yaml',
      `cluster: { procfile: Procfile }\nsettle: 0s\nsteps: [{ fault: kill db, for: 100ms }, { wait: recovered }, { run: touch ran }]\n${more}`,
    );
  const processes = async (): Promise<RunStatus['processes']> =>
    JSON.parse(await succeed('clusterctl status --json')).processes;

  /** Resolves to the ports of development. `check` fails unless the development run still has the same processes. */
  async function develop(
    db?: string,
  ): Promise<{ db: number | null | undefined; web: number | null | undefined; check(): Promise<void> }> {
    for (const [file, text] of Object.entries(stack)) write(file, text);
    settings(db);
    await succeed('clusterctl start --detach');
    const before = await processes();
    const check = async (): Promise<void> =>
      expect((await processes()).map(({ pid, ready }) => [pid, ready])).toEqual(before.map(({ pid }) => [pid, true]));
    return { db: before[0]?.port, web: before[1]?.port, check };
  }

  it('each entry point refuses a ready check of the development server, and its stop command', async () => {
    const development = await develop('ready: port, stop: touch stopped');
    for (const line of entryPoints) await expectRefusal(line, 'its stop command may stop the development server');
    settings(`shareData: true, ready: { exec: 'true --port ${development.db}' }`);
    for (const line of entryPoints) await expectRefusal(line, `its ready check names port ${development.db}`);

    settings('autostart: false, stop: touch stopped');
    await expectRefusal('clusterctl test touch ran', 'its stop command may stop the development server');
    expect(existsSync(join(cwd, 'stopped'))).toBe(false);
    await development.check();
  }, 240_000);

  it('a test with its own ports says nothing, also if a check names the server of another entry', async () => {
    const development = await develop();
    settings('ready: port', `ready: { exec: 'true --port ${development.db} --timeout ${development.web}' }`);
    expect(await succeed('clusterctl test true')).toBe('');
    settings();
    scenario('probes: { page: { http: "http://127.0.0.1:$CLUSTERCTL_PORT_WEB/", outage: < 1m } }');
    expect(await succeed('clusterctl chaos run s.yaml')).not.toMatch(/warning|hint/);
    await development.check();
  });

  it('a suspended start gets only the hint unknown-development', async () => {
    await develop();
    const { pid }: RunStatus = JSON.parse(await succeed('clusterctl status --json'));
    process.kill(pid, 'SIGSTOP');
    const output = await succeed('clusterctl test true').finally(() => process.kill(pid, 'SIGCONT'));
    expect(output).toContain('hint: the test may reach development servers');
  });

  it('a scenario is inconclusive if a probe or an expectation names development', async () => {
    const { web } = await develop();
    const reason = `reaches localhost:${web}, which is web of clusterctl start`;
    scenario(`probes: { page: { http: "http://127.0.0.1:${web}/", outage: < 1m } }`);
    await expectRefusal('clusterctl chaos explore s.yaml --plan', `the probe page ${reason}`);
    expect(await run('clusterctl chaos run s.yaml')).toEqual({
      code: 3,
      output: expect.stringContaining('use $CLUSTERCTL_PORT_WEB'),
    });
    expect(existsSync(join(cwd, 'ran'))).toBe(false);

    scenario(`expect: { http: "http://127.0.0.1:${web}/" }`);
    // With a member, further checks follow the refusal.
    expect(await run('clusterctl chaos run s.yaml --members 1')).toEqual({
      code: 3,
      output: expect.stringContaining(reason),
    });
  });

  it('a process that calls development refuses each kind of test, unless the called server is a service', async () => {
    const { db } = await develop();
    const reason = `web reaches localhost:${db} (PEER), which is db of clusterctl start`;
    write('.env', `PEER=tcp://localhost:${db}`);
    scenario('');
    await expectRefusal('clusterctl chaos run s.yaml', reason);
    await expectRefusal('clusterctl chaos explore s.yaml --plan', reason);
    await expectRefusal('node library.mjs', reason);
    await succeed('env CLUSTERCTL_SHARE_DATA=1 clusterctl test true');
    await expectRefusal('env CLUSTERCTL_SHARE_DATA=1 clusterctl chaos run s.yaml', reason);
    await expectEnd('clusterctl test touch ran', 'reaches-development');

    write('.env', `PEER=tcp://localhost:${db}\nLAZY=1`);
    await expectRefusal('clusterctl chaos run s.yaml', `web may reach localhost:${db} (PEER)`);
    await expectEnd('clusterctl chaos run s.yaml', 'reaches-development');
    write('.env', `PEER=tcp://localhost:${db}`);
    settings(undefined, undefined, 'services: { shared: { env: PEER, shareData: true } }');
    expect(await succeed('clusterctl chaos run s.yaml')).not.toContain('clusterctl start');
  }, 240_000);
});

it('damage --wipe is refused for a member with --wal-dir', async () => {
  const line = 'clusterctl test --members 1 --etcd-flags=--wal-dir=wal clusterctl fault damage etcd1 --wipe --force';
  await expectRefusal(line, 'start it without --wal-dir');
});
