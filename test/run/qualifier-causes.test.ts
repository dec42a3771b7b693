/**
 * Plants each cause that the files or the machine of a test can have, and reads the code of the resulting qualifier. No
 * process starts.
 */

import { once } from 'node:events';
import { mkdirSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { build } from 'esbuild';
import { afterEach, beforeEach, expect, it, onTestFinished, vi } from 'vitest';
import { isQualifier, type Notice } from '../../src/base/notices/notice.ts';
import { type QualifierCode, qualifier } from '../../src/base/notices/qualifier.ts';
import { err, ok } from '../../src/base/result.ts';
import * as bind from '../../src/base/system/bind.ts';
import { ProxyThread } from '../../src/faults/proxy/thread.ts';
import { openRelay } from '../../src/run/faults/open-relay.ts';
import { noOutput } from '../../src/run/headless.ts';
import * as etcdctlEnv from '../../src/run/isolation/routing/etcdctl-env.ts';
import { defaultPort } from '../../src/run/isolation/routing/run-addresses.ts';
import { openRun } from '../../src/run/open-run.ts';
import { defaultOptions, type RunOptions } from '../../src/run/options.ts';
import * as cPrograms from '../../src/run/programs/c-program.ts';
import { planRun } from '../../src/run/project/plan.ts';
import { reportAll } from '../../src/run/report.ts';
import type { Run } from '../../src/run/run.ts';
import { freePorts } from '../support/machine/ports.ts';

type Files = Readonly<Record<string, string>>;

const [clientPort = 0, peerPort = 0, port = 0, otherPort = 0] = await freePorts(4);
const etcd = `db: etcd --listen-client-urls http://127.0.0.1:${clientPort} --listen-peer-urls http://127.0.0.1:${peerPort}`;
const cwd = process.cwd();
let root = '';
let codes: QualifierCode[] = [];
const runs: Run[] = [];

const report = (notice: Notice): void => {
  if (isQualifier(notice)) codes.push(notice.code);
};

beforeEach(() => {
  root = realpathSync(mkdtempSync(join(tmpdir(), 'ctl-')));
  codes = [];
  mkdirSync(join(root, 'app'));
  process.chdir(join(root, 'app'));
  for (const name of ['XDG_STATE_HOME', 'XDG_RUNTIME_DIR', 'TMPDIR']) vi.stubEnv(name, root);
  for (const name of [
    'ETCDCTL_ENDPOINTS',
    'PORT',
    'http_proxy',
    'HTTP_PROXY',
    'no_proxy',
    'NO_PROXY',
    'CLUSTERCTL_TAP',
  ])
    vi.stubEnv(name, undefined);
  vi.stubEnv('PATH', `${process.cwd()}/bin:/usr/bin:/bin`);
  vi.spyOn(cPrograms, 'openCProgram').mockResolvedValue(err('no compiler'));
  vi.spyOn(bind, 'answers').mockResolvedValue(false);
  write({ 'bin/etcd': '#!/bin/sh\n', Procfile: 'web: serve' });
});
afterEach(async () => {
  await Promise.all(runs.splice(0).map((run) => run.close()));
  vi.unstubAllEnvs();
  vi.restoreAllMocks();
  process.chdir(cwd);
  rmSync(root, { recursive: true });
});

function write(files: Files): void {
  for (const [file, text] of Object.entries(files)) {
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, text, { mode: 0o755 });
  }
}

async function open(wanted: Partial<RunOptions> = {}): Promise<Run | string> {
  const options = {
    ...defaultOptions,
    etcd: 'system',
    basePort: port,
    stateDir: join(root, 'state'),
    isIsolated: true,
  };
  const reader = { report, checkKeys: () => [] };
  const plan = await planRun({ ...options, ...wanted }, reader);
  const run = plan.ok ? await openRun(plan.value, { ...reader, output: noOutput(), style: 'ndjson' }) : plan;
  if (run.ok) runs.push(run.value);
  return run.ok ? run.value : run.error;
}

async function opened(wanted: Partial<RunOptions> = {}): Promise<Run> {
  const run = await open(wanted);
  if (typeof run === 'string') throw new Error(`the run was not opened: ${run}`);
  return run;
}

it.each<[QualifierCode, Files, Partial<RunOptions>?]>([
  ['ignored-file', { '.overmind.env': 'A=1' }],
  ['env-line', { '.env': 'PATH=/nowhere' }],
  ['unset-variable', { '.env': 'A=$MISSING' }],
  ['unset-variable', { Procfile: 'web: serve $CLUSTERCTL_PORT_DB' }],
  ['ignored-setting', { Procfile: etcd }, { fresh: true }],
  ['missing-program', { Procfile: 'tool: tools/etcdctl version' }],
  ['no-tracer', {}, { disks: true }],
])('%s is the code for %j, and the test goes on', async (code, files, options = {}) => {
  write(files);
  await opened(options);
  expect(codes).toEqual([code]);
});

it.each<[QualifierCode, Files]>([
  ['ignored-file', { 'clusterctl.yaml': '{}', 'clusterctl.yml': '{}' }],
  ['procfile-line', { Procfile: 'web: serve\nweb: again' }],
])('%s is the code for %j under start, and a test does not start', async (code, files) => {
  write(files);
  expect([await open(), codes]).toEqual(['usage', []]);
  await opened({ isIsolated: false });
  expect(codes).toEqual([code]);
});

it('the processes and the command of a test send no local request to a proxy, and npm looks for no update', async () => {
  vi.stubEnv('http_proxy', `http://127.0.0.1:${peerPort}`);
  vi.stubEnv('no_proxy', '');
  vi.stubEnv('NO_PROXY', 'example.com');
  const run = await opened();
  const hosts = 'example.com,localhost,127.0.0.1';
  for (const env of [run.supervisor.processes[0]?.spec.env, run.isolation.commandEnvironment(process.env)])
    expect(env).toMatchObject({ no_proxy: hosts, NO_PROXY: hosts, npm_config_update_notifier: 'false' });
});

it.each<[QualifierCode, Files]>([
  ['changes-data', { 'clusterctl.yaml': 'processes: { web: { data: kept } }', 'kept/rows': 'a' }],
  ['changes-data', { Procfile: `${etcd} --data-dir data`, 'data/member/snap/db': 'a fixture' }],
])('%s is the code for %j, and no process starts', async (code, files) => {
  write(files);
  expect([await open(), codes]).toEqual(['failed', [code]]);
});

it.each([
  [true, ['stray-etcdctl']],
  [false, []],
])('stray-etcdctl: no shim can run, and a server on the default port is %s', async (isTaken, expected) => {
  write({ Procfile: etcd });
  vi.spyOn(etcdctlEnv, 'pathWithEtcdctl').mockReturnValue(null);
  vi.spyOn(bind, 'answers').mockImplementation(async (_, asked) => isTaken && asked === defaultPort);
  expect([(await open()) === 'failed', codes]).toEqual([isTaken, expected]);
});

it('port-in-use: another server has the PORT of a process', async () => {
  vi.mocked(bind.answers).mockRestore(); // macOS finds a listener by connecting to it
  const server = createServer().listen(port, '127.0.0.1');
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  expect([await open(), codes]).toEqual(['failed', ['port-in-use']]);
});

it('other-run: a second run with the same state folder ends before it starts a process', async () => {
  await (await opened({ history: null })).start([]);
  const second = await opened({ history: null });
  await second.start();
  await second.ended;
  expect([codes, second.refusal !== null, second.supervisor.processes[0]?.starts]).toEqual([['other-run'], true, 0]);
});

it('not-saved: the folder of the log history cannot be created', async () => {
  vi.stubEnv('XDG_STATE_HOME', join(root, 'app/Procfile'));
  await (await opened()).start([]);
  expect(codes).toEqual(['not-saved']);
});

it('no-control: files are in the place of the folders for sockets', async () => {
  write({ [join(root, 'clusterctl')]: '', [join(root, `clusterctl-${process.getuid?.()}`)]: '' });
  await (await opened({ history: null })).start([]);
  expect(codes).toEqual(['no-control', 'no-control']);
});

it('missing-member: an earlier run has left the note of a removal', async () => {
  const cluster = 'clusters: { kv: { members: [web], command: role, leader: leader } }';
  write({ 'clusterctl.yaml': cluster, [join(root, 'state/web.missing')]: '' });
  await (await opened()).start([]);
  expect(codes).toEqual(['missing-member']);
});

it('no-tap and http-proxy: start with link faults has no tap, and a proxy variable', async () => {
  vi.stubEnv('http_proxy', `http://127.0.0.1:${peerPort}`);
  vi.spyOn(ProxyThread.prototype, 'ask').mockResolvedValue(ok(undefined));
  await opened({ links: true, isIsolated: false });
  expect(codes).toEqual(['no-tap', 'http-proxy']);
});

it('interrupted-connect: the tap lacks only its library', async () => {
  const program = ok({ path: 'tap', folder: null, output: '', close() {} });
  vi.spyOn(cPrograms, 'openCProgram').mockImplementation(async (_, name) =>
    name.endsWith('.so') ? err('noexec') : program,
  );
  await openRelay({ ask: async () => ok('socket') } as unknown as ProxyThread, { relays: true, guards: false }, report);
  expect(codes).toEqual(['interrupted-connect']);
});

it('relay-error: the thread of the proxy reports a problem', async () => {
  const channel = JSON.stringify(join(cwd, 'src/faults/proxy/channel.ts'));
  const contents = `import { parentPort } from 'node:worker_threads'; import { Channel } from ${channel};
    const supervisor = new Channel(parentPort, { launchers: () => supervisor.ask('warn', 'too many files'), close() {} });`;
  await build({
    stdin: { contents, resolveDir: cwd },
    bundle: true,
    platform: 'node',
    outfile: join(root, 'proxy.cjs'),
  });
  const proxy = new ProxyThread(join(root, 'proxy.cjs'), report);
  await proxy.ask('launchers').finally(() => proxy.close());
  expect(codes).toEqual(['relay-error']);
});

it('replaced-endpoints and default-port: the shell or a server outside the test has other addresses', async () => {
  write({ Procfile: etcd });
  vi.spyOn(bind, 'answers').mockImplementation(async (_, asked) => asked === defaultPort);
  vi.stubEnv('ETCDCTL_ENDPOINTS', `127.0.0.1:${otherPort}`);
  await (await opened()).isolation.watchDevelopment('test', {});
  expect(codes).toEqual(['replaced-endpoints', 'default-port']);
});

it('cleanup: clusterctl is process 1', async () => {
  const { pid } = process;
  Object.defineProperty(process, 'pid', { value: 1 });
  await opened().finally(() => Object.defineProperty(process, 'pid', { value: pid }));
  expect(codes).toEqual(['cleanup']);
});

it('a screenful of warnings does not hide a warning with another code', () => {
  const many = Array.from({ length: 25 }, (_, at) => qualifier('env-line', `${at}`));
  reportAll([...many, qualifier('unset-variable', 'a')], report);
  expect(codes).toEqual([...Array(20).fill('env-line'), 'unset-variable']);
});
