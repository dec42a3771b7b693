/** What has gone wrong on macOS, in slim images and in other places. `npm run test:macos` runs this as if on a Mac. */
import { once } from 'node:events';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { execa } from 'execa';
import { beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { findOnPath } from '../../../src/supervisor/etcd/binary.ts';
import { freeClientPort, freePorts } from '../../support/machine/ports.ts';
import { isLinux, isRunning, setsid } from '../../support/machine/processes.ts';
import { DashboardTerminal, environmentIn } from '../ui/dashboard-terminal.ts';

const root = resolve(import.meta.dirname, '../../..');
const bin = join(root, 'bin/clusterctl');
let cwd = '';
beforeEach(() => {
  const folder = mkdtempSync(join(tmpdir(), 'clusterctl-os-'));
  cwd = folder;
  mkdirSync(join(cwd, 'run'), { mode: 0o700 });
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
});

type Variables = Readonly<Record<string, string | undefined>>;

/** Runs Node by its path. It ends with the test. */
function node(words: readonly string[], variables: Variables = {}) {
  const child = execa(process.execPath, words, {
    cwd,
    env: { ...environmentIn(cwd), ...variables },
    extendEnv: false,
    reject: false,
  });
  onTestFinished(async () => {
    child.kill();
    await child;
  });
  return child;
}

const clusterctl = (words: string, variables: Variables = {}) => node([bin, ...words.split(' ')], variables);

/** Starts one member at a port, and resolves when it leads. */
async function memberAt(port: number): Promise<void> {
  void clusterctl(`start --members 1 --client-port ${port} --exit-on-stop=false`);
  await expect.poll(async () => (await clusterctl('wait')).exitCode).toBe(0);
}

/** Returns a PATH with only these programs, each under its name. */
function pathWith(programs: Readonly<Record<string, string>>): string {
  const folder = mkdtempSync(join(cwd, 'path-'));
  for (const [name, file] of Object.entries(programs)) symlinkSync(file, join(folder, name));
  return folder;
}

const installed = (name: string) => findOnPath(name, process.env['PATH'] ?? '') ?? '';

describe('a cluster', () => {
  it('does not take the ports of a member of another one that is down', async () => {
    const port = await freeClientPort(1);
    await memberAt(port);
    expect((await clusterctl('run stop etcd1')).exitCode).toBe(0);
    const second = await clusterctl(`start --members 1 --client-port ${port} --state-dir other`);
    expect(second.stderr).toContain(`port ${port} for etcd1 is reserved by a running cluster`);
  });

  it('does not take the connections of a server that listens on all addresses', async () => {
    const [port = 0] = await freePorts(1);
    const server = createServer((socket) => socket.destroy()).listen(port, '0.0.0.0');
    onTestFinished(() => void server.close());
    await once(server, 'listening');
    const { stderr } = await clusterctl(`start --members 1 --client-port ${port}`);
    expect(stderr).toContain(`port ${port} for etcd1 is in use by process ${process.pid} (`);
  });

  it('is not ruined by etcdutl defrag, which waits until the member has ended', async () => {
    const port = await freeClientPort(1);
    await memberAt(port);
    const defrag = clusterctl('etcdutl defrag --data-dir .clusterctl/etcd1', { PATH: pathWith({}) });
    const [output] = await Promise.race([once(defrag.stderr, 'data'), defrag.then(() => ['it has not waited'])]);
    expect(String(output)).toContain('waiting for etcd to close and release its lock');
    await clusterctl('run stop etcd1');
    expect((await defrag).exitCode).toBe(0);
  });

  it('runs on the Node of its supervisor, whatever is on the PATH, and with a temporary folder like that of macOS', async () => {
    mkdirSync(join(cwd, 'private/folders/8f/T'), { recursive: true });
    symlinkSync('private', join(cwd, 'var'));
    const script = `require(${JSON.stringify(join(root, 'dist/index.js'))}).startCluster({ members: 1 }).then((one) => one.close())`;
    const variables = { TMPDIR: join(cwd, 'var/folders/8f/T/'), XDG_RUNTIME_DIR: undefined };
    for (const PATH of [pathWith({}), pathWith({ node: installed('false') })])
      expect(await node(['-e', script], { ...variables, PATH })).toMatchObject({ exitCode: 0, stderr: '' });
  });
});

it('a terminal that takes no output does not stop the supervisor', async () => {
  writeFileSync(join(cwd, 'Procfile'), 'web: exec sleep 60\n');
  const args = ['-c', 'tty > name; exec "$0" start', bin];
  const terminal = new DashboardTerminal({
    file: '/bin/sh',
    args,
    cwd,
    env: environmentIn(cwd),
    columns: 80,
    rows: 24,
  });
  onTestFinished(async () => {
    terminal.kill('SIGKILL');
    await terminal.ended;
  });
  await terminal.shows(/1\/1 up/);
  const flow = (action: string) =>
    execa('sh', ['-c', `perl -MPOSIX -e 'tcflow(0, ${action}) or die' < "$(cat name)"`], { cwd });
  await flow('TCOOFF');
  // Each of these changes the screen.
  for (const order of ['run restart web', 'run restart web', 'run status'])
    expect(await clusterctl(order)).toMatchObject({ exitCode: 0, stderr: '' });
  await flow('TCOON');
});

describe('in a slim image', () => {
  const strayIn = async (file: string) => {
    await expect.poll(() => existsSync(join(cwd, file)) && readFileSync(join(cwd, file), 'utf8')).toMatch(/\d\n/);
    return Number.parseInt(readFileSync(join(cwd, file), 'utf8'), 10);
  };

  it('without ps, a check that hangs leaves no child behind', async ({ skip }) => {
    skip(!isLinux, 'needs Linux');
    writeFileSync(join(cwd, 'Procfile'), 'web: exec sleep 60\n');
    const check = `${setsid} sleep 60 & echo $! >> strays; wait`;
    writeFileSync(join(cwd, 'clusterctl.yaml'), `processes: { web: { ready: { exec: '${check}', timeout: 1s } } }\n`);
    void clusterctl('start', { PATH: pathWith({ sleep: installed('sleep'), setsid: installed('setsid') }) });
    const stray = await strayIn('strays');
    await expect.poll(() => isRunning(stray)).toBe(false);
  });

  it("with busybox's tools, a killed supervisor leaves no daemon behind", async ({ skip }) => {
    skip(!isLinux || installed('busybox') === '', 'needs Linux and busybox');
    // Only its environment tells whose it is.
    const daemon = "require('child_process').spawn('sleep', ['60'], { detached: true, stdio: 'ignore' }).pid";
    writeFileSync(join(cwd, 'Procfile'), `web: node -e "fs.writeFileSync('stray', ${daemon} + os.EOL)"\n`);
    const tools = ['grep', 'ls', 'sed', 'rm', 'sleep'].map((name) => [name, installed('busybox')]);
    const run = clusterctl('start', { PATH: pathWith({ ...Object.fromEntries(tools), node: process.execPath }) });
    const stray = await strayIn('stray');
    run.kill('SIGKILL');
    await expect.poll(() => isRunning(stray)).toBe(false);
  });
});

it('Windows gets one sentence, from the command and from the library', async () => {
  writeFileSync(join(cwd, 'windows.cjs'), "Object.defineProperty(process, 'platform', { value: 'win32' });");
  const NODE_OPTIONS = `--require ${join(cwd, 'windows.cjs')}`;
  const sentence = 'Windows itself is not supported: use WSL (https://aka.ms/wsl)';
  expect(await clusterctl('start', { NODE_OPTIONS })).toMatchObject({ exitCode: 1, stderr: `clusterctl: ${sentence}` });
  const script = `require(${JSON.stringify(join(root, 'dist/index.js'))}).startCluster().catch(({ message }) => console.log(message))`;
  expect((await node(['-e', script], { CLUSTERCTL_NODE_OPTIONS: NODE_OPTIONS })).stdout).toBe(sentence);
});

it('etcdctl completes without the features that the bash of macOS lacks', async () => {
  const script = `enable -n mapfile compopt 2> /dev/null; eval "$(etcdctl completion bash)"
    COMP_LINE='etcdctl member li' COMP_POINT=17 COMP_WORDS=(etcdctl member li) COMP_CWORD=2
    _etcdctl; echo "\${COMPREPLY[*]}"; complete -p etcdctl`;
  const env = { PATH: `${join(root, 'dist/shims')}:${process.env['PATH']}` };
  expect(await execa('bash', ['-c', script], { env })).toMatchObject({
    stdout: 'list\ncomplete -o default -F _etcdctl etcdctl',
    stderr: '',
  });
});
