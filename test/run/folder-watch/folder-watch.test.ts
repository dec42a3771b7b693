/** What a run does about its state folder and its temporary files. test/e2e/run/mishaps.slow.test.ts has real runs. */
import { execFileSync, spawn } from 'node:child_process';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  realpathSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import type { Notice } from '../../../src/base/notices/notice.ts';
import { system } from '../../../src/base/system/system.ts';
import { FolderWatch } from '../../../src/run/folder-watch/folder-watch.ts';
import { askDevelopment } from '../../../src/run/isolation/servers/development.ts';
import { defaultOptions } from '../../../src/run/options.ts';
import { makeCertificates } from '../../../src/run/state/certificates.ts';
import { StateFolder } from '../../../src/run/state/state-folder.ts';
import { chooseEtcd } from '../../../src/supervisor/etcd/binary.ts';
import { loadOrCreateCluster } from '../../../src/supervisor/etcd/cluster-state.ts';
import { ClusterStore, readClusters } from '../../../src/supervisor/etcd/clusters-file.ts';
import type { SupervisedProcess } from '../../../src/supervisor/process/process.ts';
import { installShims, renewShims } from '../../../src/supervisor/process/shims.ts';
import { needsGit } from '../../support/machine/git.ts';
import { until } from '../../support/until.ts';

const cwd = process.cwd();
const rules = '.clusterctl/.gitignore';
let root = '';
let notices: Notice[] = [];
const report = (notice: Notice): void => void notices.push(notice);
const git = (...args: string[]): string => execFileSync('git', args, { encoding: 'utf8' });
const clusterWith = (scheme: 'http' | 'https') =>
  ({
    token: 't',
    members: [{ name: 'etcd1', clientPort: 1, peerPort: 2 }],
    peers: { route: 'direct', scheme },
  }) as const;

function write(path: string, text = ''): void {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, text);
}

beforeEach(() => {
  root = realpathSync(mkdtempSync(join(tmpdir(), 'ctl-')));
  notices = [];
  mkdirSync(join(root, 'shop/app'), { recursive: true });
  process.chdir(join(root, 'shop/app'));
  for (const name of ['HOME', 'XDG_RUNTIME_DIR', 'XDG_STATE_HOME', 'XDG_CONFIG_HOME']) vi.stubEnv(name, root);
});
afterEach(() => {
  vi.unstubAllEnvs();
  process.chdir(cwd);
  rmSync(root, { recursive: true });
});

describe('the state folder', () => {
  const start = (stateDir: string | null = null) => new StateFolder({ ...defaultOptions, stateDir }, report).restore();

  it('that exists already is hidden from git at the next start, and the rules of the project stay', (test) => {
    needsGit(test);
    git('init', '-q', '..');
    write('.clusterctl/certificates/member.key');
    start();
    expect([git('status', '--short', '--untracked-files=all'), readdirSync('..'), notices]).toEqual([
      '',
      ['.git', 'app'],
      [],
    ]);
  });

  it('ignores itself when an export saves a cluster there, and outside a repository', () => {
    new StateFolder(defaultOptions).clusters.save('etcd', clusterWith('http'));
    expect(readFileSync(rules, 'utf8')).toMatch(/^\*$/m);
  });

  it("gets no rules if the user has named or linked the folder, and keeps the user's own rules", () => {
    start('.clusterctl');
    expect(readdirSync('.clusterctl')).toEqual([]);
    renameSync('.clusterctl', 'data');
    symlinkSync('data', '.clusterctl');
    start();
    expect(readdirSync('data')).toEqual([]);
    rmSync('.clusterctl');
    write(rules, 'own');
    start();
    expect(readFileSync(rules, 'utf8')).toBe('own');
  });

  it.for([
    ['README', []],
    ['certificates/member.key', [{ text: expect.stringContaining('git rm -r --cached') }]],
  ] as const)('gets no rules while git tracks %s there, even if the folder is deleted', ([file, expected], test) => {
    needsGit(test);
    git('init', '-q', '..');
    write(`.clusterctl/${file}`);
    git('add', '.');
    rmSync('.clusterctl', { recursive: true });
    start();
    expect(existsSync(rules)).toBe(false);
    expect(notices).toMatchObject(expected);
    git('rm', '-rq', '--cached', '.clusterctl');
    start();
    expect(existsSync(rules)).toBe(true);
  });

  it('gets rules only if the folder is empty, when git cannot tell which files are tracked', () => {
    write('../.git', 'gitdir: nowhere');
    write('.clusterctl/clusters.json');
    start();
    expect(existsSync(rules)).toBe(false);
    rmSync('.clusterctl', { recursive: true });
    start();
    expect(existsSync(rules)).toBe(true);
  });
});

it.each(['', '<<<<<<< HEAD', JSON.stringify({ etcd: { ...clusterWith('https'), token: 'other' } })])(
  'a run keeps its cluster if git leaves the file as %j',
  async (text) => {
    const store = new ClusterStore('.clusterctl');
    const load = () => loadOrCreateCluster(store, 'etcd', ['etcd1'], [], { route: 'direct', scheme: 'http' });
    const first = await load();
    if (text === '') rmSync('.clusterctl', { recursive: true });
    else write('.clusterctl/clusters.json', text);
    expect(await load()).toEqual(first);
  },
);

it('a run that saves its cluster keeps the cluster that another run has added since', () => {
  const [one, other] = [new ClusterStore('.clusterctl'), new ClusterStore('.clusterctl')];
  for (const [store, name] of [
    [one, 'a'],
    [other, 'b'],
    [one, 'a'],
  ] as const)
    store.save(name, clusterWith('http'));
  expect(readClusters('.clusterctl')).toMatchObject({ value: { a: {}, b: {} } });
});

describe('a run with a member', () => {
  function running(scheme: 'http' | 'https') {
    const stateFolder = new StateFolder(defaultOptions);
    stateFolder.clusters.save('etcd', clusterWith(scheme));
    if (scheme === 'https') makeCertificates(stateFolder.path);
    const processOf = (name: string, generated: object | null) =>
      ({
        spec: { name, command: name, generated, endpoint: null },
        state: { type: 'running' },
        starts: 1,
        containers: { renewSockets() {} },
      }) as unknown as SupervisedProcess; // no other field is read
    const [member, web] = [processOf('etcd1', {}), processOf('web', null)];
    const processes = () => [member, web];
    const watch = new FolderWatch({ stateFolder, etcds: { restore: () => null }, isTest: false, processes, report });
    onTestFinished(() => watch.close());
    watch.check();
    const pollTwice = () => [watch.poll(), watch.poll()];
    return { watch, member, web, pollTwice };
  }

  it('says once that its state folder is gone, and lets git bring the folder back', () => {
    const { watch, member, web, pollTwice } = running('http');
    renameSync('.clusterctl', 'stash');
    pollTwice();
    expect(notices).toMatchObject([
      { code: 'lost-folder', text: expect.stringMatching(/etcd1 is lost.*snapshot save/) },
    ]);
    expect([watch.restartProblem([web]), existsSync('.clusterctl')]).toEqual([null, false]);
    expect(watch.restartProblem([web, member])).toContain('etcd1 is not restarted');

    renameSync('stash', '.clusterctl');
    expect([watch.warning(), watch.restartProblem([member])]).toEqual([null, null]);
  });

  it('writes its cluster again when a process creates the folder, and warns until the member has exited', () => {
    const { watch, member, pollTwice } = running('http');
    rmSync('.clusterctl', { recursive: true });
    write('.clusterctl/web/data');
    pollTwice();
    expect(readdirSync('.clusterctl')).toEqual(['.gitignore', 'clusters.json', 'web']);
    expect(watch.warning()).toContain('etcd1');
    Object.assign(member, { starts: 2 });
    expect(watch.warning()).toMatch(/with all data in it/);
  });

  it('notices a state folder that is replaced between two checks', () => {
    const { watch, member } = running('http');
    const text = readFileSync('.clusterctl/clusters.json', 'utf8');
    rmSync('.clusterctl', { recursive: true });
    write('.clusterctl/clusters.json', text);
    expect(watch.restartProblem([member])).toContain('etcd1 is not restarted');
  });

  it('kills the member after a rename, once another checkout has data at the old path', () => {
    const { member, pollTwice } = running('http');
    const dataDir = join(root, 'shop/app/.clusterctl/etcd1');
    const kill = vi.fn();
    Object.assign(member, { spec: { ...member.spec, generated: { dataDir } }, kill, note() {} });
    renameSync(join(root, 'shop'), join(root, 'renamed'));
    pollTwice();
    expect(kill).not.toHaveBeenCalled();
    mkdirSync(dataDir, { recursive: true });
    pollTwice();
    expect(kill).toHaveBeenCalled();
  });

  it('brings back the same certificates, with private keys', () => {
    const { pollTwice } = running('https');
    const key = '.clusterctl/certificates/client.key';
    const before = readFileSync(key, 'utf8');
    rmSync('.clusterctl', { recursive: true });
    pollTwice();
    expect([readFileSync(key, 'utf8'), statSync(key).mode & 0o777]).toEqual([before, 0o600]);
  });

  it('follows a renamed parent, and touches nothing at the old path', () => {
    const { watch, web, pollTwice } = running('https');
    renameSync(join(root, 'shop'), join(root, 'renamed'));
    mkdirSync(join(root, 'shop/app'), { recursive: true });
    pollTwice();
    expect(watch.currentPath(join(root, 'shop/Procfile'))).toBe(join(root, 'renamed/Procfile'));
    expect(watch.currentPath(join(root, 'shopping'))).toBe(join(root, 'shopping'));
    expect(notices).toMatchObject([{ code: 'lost-folder', text: expect.stringContaining('has moved') }]);
    expect([watch.startProblem(web.spec), watch.prepareChange().ok]).toEqual([watch.warning(), false]);
    expect(readdirSync(join(root, 'shop/app'))).toEqual([]);

    rmSync(join(root, 'shop'), { recursive: true });
    symlinkSync('renamed', join(root, 'shop'));
    expect(watch.warning()).toBeNull();
  });
});

describe('in the temporary folder', () => {
  it('a run writes a shim again that is deleted, or old enough for a cleaner', () => {
    // The text is unique, so the folder belongs to this test alone.
    const folder = installShims({ probe: `# ${root}` }) ?? expect.unreachable();
    const shim = join(folder, 'probe');
    onTestFinished(() => rmSync(folder, { recursive: true }));
    rmSync(folder, { recursive: true });
    renewShims();
    utimesSync(shim, 0, 0);
    renewShims();
    expect(statSync(shim)).toMatchObject({ mode: 0o100755, mtimeMs: expect.closeTo(Date.now(), -6) });
  });

  it('a chosen etcd gets its link again, and does not start while the program is missing', () => {
    writeFileSync('etcd', '#!/bin/sh\n', { mode: 0o755 });
    const chosen = chooseEtcd('./etcd', { first: root, last: root }, '', process.cwd());
    const etcd = chosen.ok ? chosen.value : expect.unreachable();
    onTestFinished(() => etcd.close());
    const [folder = ''] = etcd.path.split(':');
    rmSync(folder, { recursive: true });
    expect([etcd.restore(), readdirSync(folder)]).toEqual([null, ['etcd']]);
    rmSync('etcd');
    expect(etcd.restore()).toContain('app/etcd is missing');
  });

  it('a suspended run cannot replace its socket, and a test still knows of the run', async () => {
    const child = spawn('sleep', ['1000']);
    onTestFinished(() => void child.kill('SIGKILL'));
    const { pid = 0 } = child;
    child.kill('SIGSTOP');
    await until(() => system.status(pid)?.isSuspended);
    const entry = { type: 'procfile', file: join(process.cwd(), 'Procfile'), pid, folders: [], cwd: root, inode: null };
    const list = (startedAt: unknown) =>
      write(
        join(root, `clusterctl/runs/${pid}.json`),
        JSON.stringify({ ...entry, socket: join(root, 'clusterctl/a.sock'), startedAt }),
      );
    mkdirSync(join(root, 'clusterctl'), { mode: 0o700 });

    list(system.status(pid)?.startedAt);
    expect(await askDevelopment('Procfile')).toMatchObject([{ pid, hasProcfile: true, holdings: 'silent' }]);
    list('the start of an earlier process with this id');
    expect(await askDevelopment('Procfile')).toEqual([]);
  });
});
