/** What a new user types first: commands beside a run that they have not named, and files that were written for other tools. */
import { mkdirSync, mkdtempSync, realpathSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { isAlive } from '../../../src/supervisor/process/alive.ts';
import { freeClientPort, freePorts } from '../../support/machine/ports.ts';
import { builtIn, type Installation, Run } from '../supervisor-harness.ts';

let installation: Installation;
let cwd: string;
const supervisors: number[] = [];

beforeEach(() => {
  installation = builtIn(realpathSync(mkdtempSync(join(tmpdir(), 'clusterctl-first-'))));
  cwd = join(installation.folder, 'project');
  mkdirSync(cwd);
});
afterEach(async () => {
  for (const pid of supervisors.filter(isAlive)) process.kill(pid);
  await expect.poll(() => supervisors.filter(isAlive)).toEqual([]);
  supervisors.length = 0;
  installation.remove();
});

function write(files: Readonly<Record<string, string>>): void {
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(cwd, name)), { recursive: true });
    writeFileSync(join(cwd, name), text);
  }
}

async function type(line: string | readonly string[], env: Readonly<Record<string, string>> = {}, folder = cwd) {
  const run = new Run(installation, { cwd: folder, args: typeof line === 'string' ? line.split(' ') : line, env });
  const { code } = await run.ended;
  const stdout = run.stdout.toString();
  const [, pid] = /under supervisor (\d+)/.exec(stdout) ?? [];
  if (pid !== undefined) supervisors.push(Number(pid));
  return { code, stdout, stderr: run.stderr };
}

const quiet = { code: 0, stderr: '' };

describe('the only run that was started from a folder', () => {
  it('is the run of that folder, and of no other', async () => {
    write({ 'Procfile.dev': 'web: echo hello; exec sleep 300\n' });
    expect((await type('start --detach')).stderr).toContain('Procfile: no such file: did you mean -f Procfile.dev?');
    expect(await type('start -f Procfile.dev --detach')).toMatchObject(quiet);
    for (const line of ['status', 'run restart web', 'wait']) expect(await type(line)).toMatchObject(quiet);
    expect((await type('stop', {}, installation.folder)).code).toBe(1);
    expect((await type('stop', { CLUSTERCTL_RUN: '/another/run' })).code).toBe(1);
    expect(await type('stop')).toMatchObject(quiet);
    expect(await type('logs --since 2d')).toMatchObject({ ...quiet, stdout: expect.stringContaining('web | hello') });
  });

  it('is not guessed among several', async () => {
    write({ 'a/Procfile': 'a: sleep 300\n', 'Procfile.b': 'b: sleep 300\n' });
    for (const line of ['-d a', '-f Procfile.b']) await type(`start --detach ${line}`);
    const refusal = /several runs were started from this folder.*(?:\n {2}-f (?:a\/Procfile|Procfile\.b) .*){2}/;
    for (const line of ['stop', 'logs'])
      expect(await type(line)).toMatchObject({ code: 1, stderr: expect.stringMatching(refusal) });
    expect((await type('etcdctl get a')).stderr).toContain('several runs');
    await type('stop -f Procfile.b');
    expect((await type('run list')).stdout).toBe('a\n');
  });
});

describe('a generated cluster', () => {
  it('is found by etcdctl with its certificates, and another one begins with its snapshot', async () => {
    const port = await freeClientPort(1);
    expect((await type(`start --members 1 --client-port ${port} --tls --detach`)).stdout).toMatch(
      /\nclients connect to https:\/\/127.0.0.1:\d+\nwith ETCDCTL_CACERT=/,
    );
    expect(await type('etcdctl put foo bar')).toMatchObject({ ...quiet, stdout: 'OK\n' });
    expect((await type('etcdctl snapshot save backup.db')).code).toBe(0);
    expect((await type('endpoints --shell')).stdout).toContain(' ETCDCTL_KEY=');
    const closed = `127.0.0.1:${await freePorts(1)}`;
    expect((await type(`etcdctl get foo --command-timeout 100ms --endpoints ${closed}`)).code).toBe(1);
    await type('stop');

    const again = 'start --members 1 --detach --snapshot';
    expect((await type(`${again} backup.db`)).stderr).toContain('already has data');
    expect(await type(`${again} nothing.db --fresh`)).toMatchObject({
      code: 1,
      stderr: expect.stringMatching(/^clusterctl: nothing.db cannot be restored.*\n$/),
    });
    write({ Procfile: 'db: etcd\n' });
    const get = [installation.bin, 'etcdctl', 'get', 'foo'];
    expect(await type(['test', '--tls', '--snapshot', 'backup.db', ...get])).toMatchObject({
      ...quiet,
      stdout: 'foo\nbar\n',
    });
  });

  it('is needed for --tls', async () => {
    write({ Procfile: 'web: true\n' });
    expect(await type('start --tls')).toMatchObject({
      code: 2,
      stderr: expect.stringContaining('--tls needs a generated'),
    });
  });
});

it('`leader` and the name of an etcd stand for its process', async () => {
  const [client, peer] = (await freePorts(2)).map((port) => `http://127.0.0.1:${port}`);
  const urls = `--listen-client-urls ${client} --advertise-client-urls ${client} --listen-peer-urls ${peer}`;
  write({ Procfile: `db: etcd --name infra1 ${urls}\nweb: false\n` });
  expect((await type('start infra1 --detach')).stdout).toContain(`clients connect to ${client}\n`);
  for (const line of ['logs -n 1 leader', 'logs -n 1 infra1']) expect((await type(line)).stdout).toContain(' db | ');
  expect((await type('fault pause infra1')).stdout).toContain('db is paused');
  expect((await type('fault resume infra1')).stdout).toBe('f1 healed: `pause db` is undone\n');
  for (const line of ['wait leader', 'run restart leader', 'wait infra1'])
    expect(await type(line)).toMatchObject(quiet);
  expect((await type('run stop nobody')).stderr).toContain('unknown proc: nobody');
  await type('stop');
  expect((await type('logs -n 1 infra1')).stdout).toContain(' db | ');
  write({ 's.yaml': 'cluster: { procfile: Procfile }\nsteps:\n  - { fault: throttle infra1 0.5, for: 1s }\n' });
  expect(await type('chaos lint s.yaml')).toMatchObject({
    code: 2,
    stderr: expect.stringContaining('s.yaml:3: 0.5 is'),
  });
  write({
    Procfile: `db: etcd --name infra1 ${urls}\n`,
    's.yaml':
      'cluster: { procfile: Procfile }\nload: false\nprobes: { mute: { never: ., in: infra1 } }\nsteps: [{ wait: leader }]\n',
  });
  expect(await type('chaos run s.yaml --report out')).toMatchObject({
    code: 1,
    stdout: expect.stringContaining('Cause: probe mute'),
  });
});

describe('files for other tools', () => {
  it('get a hint if they call etcd by a path where there is none', async () => {
    write({ Procfile: 'etcd1: bin/etcd --version\netcd2: bin/etcd --version\n' });
    const hint =
      'clusterctl: warning: there is no bin/etcd: write `etcd` in its place in the Procfile, to run the bundled one\n';
    expect((await type('check')).stderr).toBe(hint);
    expect((await type('start --detach')).stderr).toContain(hint);
  });

  it("are read by overmind's rules, or said to be ignored", async () => {
    write({
      Procfile: 'web: echo production $PORT\n',
      'Procfile.dev': 'web: echo development $PORT $A $B\n',
      '.overmind.env':
        'OVERMIND_PROCFILE=Procfile.dev\nOVERMIND_PORT=3000\nOVERMIND_ENV=.env.local,.missing\nOVERMIND_TITLE=x\n',
      '.env': 'A=file\nB=first\n',
      '.env.local': 'B=$A-$C\n',
    });
    const ignored = await type('start');
    expect(ignored.stdout).toContain('production 5000');
    expect(ignored.stderr).toContain('warning: .overmind.env is ignored: --env-rules overmind reads it\n');
    const read = await type('start --env-rules overmind', { A: 'shell', C: 'shell' });
    expect(read.stdout).toContain('development 3000 file file-shell');
    expect(read.stderr).toContain(
      '.overmind.env:4: warning: OVERMIND_TITLE is ignored, because clusterctl does not support it\n',
    );
  });

  it('get a warning from env and check if a $NAME vanishes', async () => {
    write({ Procfile: 'web: true\n', '.env': 'A=1\nDATA=$NOT_SET\n' });
    for (const line of ['env', 'check'])
      expect((await type(line)).stderr).toContain('.env:2:1: warning: DATA is empty');
  });
});

describe('messages', () => {
  it('have no warning of Node, with many processes and contradicting colours', async () => {
    write({ Procfile: 'p: sleep 300\n' });
    expect(await type('test -m p=11 true', { CLUSTERCTL_NODE_OPTIONS: '--trace-warnings' })).toMatchObject(quiet);
    expect(await type('exec true', { NO_COLOR: '1', FORCE_COLOR: '1' })).toMatchObject(quiet);
  });

  it('name the limit of open files, not a missing program', async () => {
    write({ Procfile: 'p: sleep 300\n' });
    const { stderr } = await type(['exec', `ulimit -n 100; exec '${installation.bin}' test -m p=40 true`]);
    expect(stderr).toMatch(/p\.\d+ cannot start: too many open files \(raise the limit with ulimit -n\)/);
    expect(stderr).not.toMatch(/EMFILE|code 127/);
  });

  it('say what to do if the system has no etcd', async () => {
    write({ Procfile: 'db: etcd --version\n', '.env': 'PATH=/nowhere\n' });
    const { stdout } = await type('start --etcd system --env-rules foreman');
    expect(stdout).toContain('db | etcd is not on the PATH: install it, or choose the bundled one');
  });

  it('lead from a mistyped or foreign command to the right one', async () => {
    expect(await type('run restrat web')).toMatchObject({
      code: 127,
      stderr: expect.stringMatching(/one of list, status, .*\nDid you mean run restart web\?\n$/),
    });
    expect((await type('heal --all')).stderr).toContain('Did you mean fault heal --all?');
    expect((await type('fault loss 0.05')).stderr).toContain('0.05 is taken as 0.05%');
  });
});
