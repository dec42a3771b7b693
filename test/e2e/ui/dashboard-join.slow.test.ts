/** `clusterctl dashboard` and a second `start`, on a run that another process supervises. */

import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { afterEach, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import type { RunStatus } from '../../../src/supervisor/control/protocol.ts';
import { DashboardTerminal, environmentIn } from './dashboard-terminal.ts';

const bin = fileURLToPath(new URL('../../../bin/clusterctl', import.meta.url));
const worker = 'worker: echo started | tee -a starts; exec sleep 600\n';
const terminals: DashboardTerminal[] = [];
let cwd: string;

beforeEach(() => {
  cwd = mkdtempSync(join(tmpdir(), 'clusterctl-join-'));
  mkdirSync(join(cwd, 'run'), { mode: 0o700 });
});
afterEach(async () => {
  for (const terminal of terminals) terminal.kill('SIGTERM');
  await Promise.all(terminals.splice(0).map(({ ended }) => ended));
  await clusterctl('stop');
  rmSync(cwd, { recursive: true, force: true });
});

function clusterctl(...args: string[]) {
  return execa(bin, args, { cwd, env: environmentIn(cwd), extendEnv: false, reject: false });
}

function onTerminal(...args: string[]): DashboardTerminal {
  // Tests put a stub for the browser into the folder.
  const env = { ...environmentIn(cwd), PATH: `${cwd}:${process.env['PATH']}` };
  const terminal = new DashboardTerminal({ file: bin, args, cwd, env, columns: 100, rows: 30 });
  terminals.push(terminal);
  return terminal;
}

async function startDetached(procfile: string, config = '{}', ...args: string[]): Promise<void> {
  writeFileSync(join(cwd, 'Procfile'), procfile);
  writeFileSync(join(cwd, 'clusterctl.yaml'), config);
  expect(await clusterctl('start', '--detach', ...args)).toMatchObject({ exitCode: 0 });
}

async function status(): Promise<RunStatus> {
  return JSON.parse((await clusterctl('status', '--json')).stdout);
}

describe("the run's warnings", () => {
  it('stand whole in the log pane and in logs, with a count, also in a joined dashboard', async () => {
    writeFileSync(join(cwd, 'Procfile'), worker);
    writeFileSync(join(cwd, '.env'), 'PATH=./bin');
    const whole = /1 warning[\s\S]*clusterctl .*PATH is not used[\s\S]*bin:\$PATH/;
    await onTerminal('start', '--set-ports=false').shows(whole);
    await onTerminal('dashboard').shows(whole);
    expect((await clusterctl('logs')).stdout).toMatch(/clusterctl \| warning: .*PATH is not used.*bin:\$PATH/);
  });

  it('about a lost state folder stand in the question before quitting', async () => {
    const terminal = onTerminal('start', '--members', '1');
    await terminal.shows(/★/);
    await clusterctl('wait');
    rmSync(join(cwd, '.clusterctl'), { recursive: true });
    await terminal.shows(/1 warning/);
    terminal.type('q');
    await terminal.shows(/quit\?[\s\S]*│ the state folder[\s\S]*snapshot[\s\S]*stops them/);
  });

  it('about a renamed folder reach a joined dashboard, whose keys still reach the run', async () => {
    mkdirSync(join(cwd, 'before'));
    writeFileSync(join(cwd, 'before/Procfile'), worker);
    await clusterctl('start', '--detach', '--set-ports=false', '-d', 'before');
    const terminal = onTerminal('dashboard', '-d', 'before');
    await terminal.shows(/1\/1 up/);
    renameSync(join(cwd, 'before'), join(cwd, 'after'));
    try {
      await terminal.shows(/1 warning[\s\S]*has moved/);
      await clusterctl('status', '-d', 'after');
      terminal.type('r');
      await terminal.shows(/✗ .*has moved/);
    } finally {
      await clusterctl('stop', '-d', 'after');
    }
  });
});

describe('clusterctl dashboard', () => {
  it('shows logs, timeline, faults and load in two terminals, and leaving stops nothing', async () => {
    await startDetached('etcd: etcd\n', 'keys: { kill-leader: X }', '-m', 'etcd=3');
    const [first, second] = [onTerminal('dashboard'), onTerminal('dashboard')];
    for (const terminal of [first, second])
      await terminal.shows(/3\/3 up {2}★[\s\S]*leads in term[\s\S]*Logs .* \d\d+ lines/);
    first.type('X');
    await second.shows(/1 fault[\s\S]*down, SIGKILL[\s\S]*silent, \S+ yes/);
    second.type('w');
    await second.shows(/Writing clusterctl\/load/);
    await expect
      .poll(async () => (await clusterctl('etcdctl', 'get', 'clusterctl/load')).stdout, { timeout: 20_000 })
      .not.toBe('');
    first.type('\x03');
    expect(await first.ended).toBe(0);
    expect(first.bytes).toContain('the run continues; clusterctl stop ends it');
    expect((await status()).faults).toHaveLength(1);
    second.type('H');
    await second.shows(/3\/3 up/);
    await clusterctl('stop');
    expect(await second.ended).toBe(0);
    expect(second.bytes).toContain('the run has ended');
  });

  it('shows the screen of a process, types into it and resizes it, also after a restart', async () => {
    await startDetached(`console: PS1='ready> ' sh -i\n`, 'defaults: { tty: true }', '--grace', '100ms');
    const terminal = onTerminal('dashboard');
    await terminal.shows(/console +ready>/);
    terminal.type('astty size\r');
    await terminal.shows(/^23 100$/m);
    terminal.resize(80, 24);
    await terminal.shows(/^━━ Screen of console ━{59}$/m);
    terminal.type('stty size\r');
    await terminal.shows(/^17 80$/m);
    terminal.type('\x1dr');
    await terminal.shows(/Screen of console.*\nready>\n\n/);
  });

  it.each(['dashboard', 'start'])('%s shows and opens the port on which a process really listens', async (command) => {
    for (const opener of ['open', 'xdg-open'])
      writeFileSync(join(cwd, opener), '#!/bin/sh\nprintf %s "$1" > opened\n', { mode: 0o755 });
    const server = `net.createServer().listen(0, '127.0.0.1', function () { console.log('bound ' + this.address().port) })`;
    const procfile = `web: node -e "${server}"\n${worker}`;
    if (command === 'dashboard') await startDetached(procfile);
    else writeFileSync(join(cwd, 'Procfile'), procfile);
    const terminal = onTerminal(command);
    await terminal.shows(/web +● running.* :(\d+)\n +worker .* -\n[\s\S]*bound \1/);
    const [, port] = /bound (\d+)/.exec(terminal.screen) ?? [];
    terminal.type('o');
    const opened = () => readFileSync(join(cwd, 'opened'), 'utf8');
    await expect.poll(opened, { timeout: 20_000 }).toBe(`http://localhost:${port}/`);
    terminal.type('\x1b[Bo');
    await terminal.shows(/worker is not listening/);
  });

  it('shows the state of a service, and cuts and heals its links', async () => {
    const db = createServer((socket) => socket.on('error', () => {}).resume()).listen(0, '127.0.0.1');
    onTestFinished(() => void db.close());
    await once(db, 'listening');
    writeFileSync(join(cwd, '.env'), `DB_URL=tcp://127.0.0.1:${(db.address() as AddressInfo).port}\n`);
    const client = `const { port, hostname } = new URL(process.env.DB_URL);
      let last;
      const report = (state) => state === last || console.log((last = state));
      const connect = () => require('node:net').connect(port, hostname, () => report('connected'));
      setInterval(() => connect().end().on('error', ({ code }) => report(code)), 100);`;
    writeFileSync(join(cwd, 'client.cjs'), client);
    await startDetached('web: node client.cjs\n', 'services: { db: { env: DB_URL } }', '--links');
    const terminal = onTerminal('dashboard');
    await terminal.shows(/db +● service, up[\s\S]*connected/);
    terminal.type('\x1b[BX');
    await terminal.shows(/db is a service outside the run/);
    terminal.type('x2');
    await terminal.shows(/db +! service, partition[\s\S]*ECONNREFUSED/);
    terminal.type('h');
    await terminal.shows(/service, up[\s\S]*ECONNREFUSED[\s\S]*connected/);
    db.close();
    await terminal.shows(/db +✗ service, down/);
  });

  it('reports a supervisor that is suspended, and fails when it is killed', async () => {
    await startDetached(worker);
    const { pid } = await status();
    const terminal = onTerminal('dashboard');
    await terminal.shows(/q leave/);
    process.kill(pid, 'SIGSTOP');
    await terminal.shows(/is not responding/).finally(() => process.kill(pid, 'SIGKILL'));
    expect(await terminal.ended).toBe(1);
    expect(terminal.bytes).toContain(`lost the connection to the supervisor (process ${pid})`);
  });

  it('needs a terminal and a run', async () => {
    expect(await clusterctl('dashboard')).toMatchObject({ exitCode: 2, stderr: expect.stringContaining('terminal') });
    const terminal = onTerminal('dashboard');
    expect(await terminal.ended).toBe(1);
    expect(terminal.bytes).toContain('no supervisor runs');
  });
});

describe('a second start', () => {
  const starts = () => readFileSync(join(cwd, 'starts'), 'utf8').match(/started/g)?.length;

  async function answer(input: string, ...args: string[]): Promise<DashboardTerminal> {
    const terminal = onTerminal('start', ...args);
    await terminal.wrote(/Procfile is already running[\s\S]*Join that run/);
    terminal.type(input);
    return terminal;
  }

  it('offers to join, and runs nothing twice unless the user asks for it', async () => {
    await startDetached(worker);
    const joined = await answer('\r');
    await joined.shows(/worker +started[\s\S]*q leave/);
    joined.type('q');
    expect(await joined.ended).toBe(0);
    expect(await (await answer('what\rn\r', 'worker')).ended).toBe(1);
    expect(await (await answer('\x04')).ended).toBe(1);
    await (await answer('\x03')).ended;
    await (await answer('y\r', '--tui=false')).wrote(/worker.*started/);
    expect(starts()).toBe(1);
    await (await answer('s\r')).shows(/q quit/);
    await expect.poll(starts, { timeout: 20_000 }).toBe(2);
  });

  it('offers to start a stopped process in the existing run', async () => {
    await startDetached(worker);
    await clusterctl('stop', 'worker');
    for (const [input, code, count] of [
      ['n\r', 1, 1],
      ['\r', 0, 2],
    ] as const) {
      const terminal = onTerminal('start', 'worker');
      await terminal.wrote(/Start worker in that run\?/);
      terminal.type(input);
      expect(await terminal.ended).toBe(code);
      await expect.poll(starts).toBe(count);
    }
    expect((await clusterctl('status')).stdout).toMatch(/worker +running/);
  });

  it('does not ask about an entry that the run has left out', async () => {
    await startDetached(`${worker}web: exec sleep 600\n`, '{}', 'web');
    await onTerminal('start', 'worker').shows(/worker +● running[\s\S]*q quit/);
  });

  it('does not ask in a script', async () => {
    await startDetached('job: echo started >> starts\n', '{}', '--exit-on-stop=false');
    expect(await clusterctl('start')).toMatchObject({ exitCode: 0 });
    await expect.poll(starts).toBe(2);
  });
});

it('leaves neither the alternate screen nor mouse reports after SIGKILL', async () => {
  await startDetached(worker);
  // The shell keeps the terminal open.
  const args = ['-c', `sh -c 'echo $$ > pid; exec "$0" dashboard' '${bin}'; exec sleep 600`];
  const terminal = new DashboardTerminal({
    file: '/bin/sh',
    args,
    cwd,
    env: environmentIn(cwd),
    columns: 100,
    rows: 30,
  });
  terminals.push(terminal);
  await terminal.shows(/1\/1 up/);
  process.kill(Number(readFileSync(join(cwd, 'pid'), 'utf8')), 'SIGKILL');
  await expect.poll(() => terminal.bytes).toContain('\x1b[?1049l');
  expect(terminal.bytes).toContain('\x1b[?1006l');
});
