/** The tap's launcher, built with the address and undefined-behaviour sanitizers, between real processes and a relay in this one. */
import { once } from 'node:events';
import { chmodSync, mkdtempSync, readdirSync, readFileSync, readlinkSync, rmSync } from 'node:fs';
import { type AddressInfo, connect, createServer, Server } from 'node:net';
import { networkInterfaces, tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { ok } from '../../../src/base/result.ts';
import { Firewall } from '../../../src/faults/proxy/firewall.ts';
import { wholeLink } from '../../../src/faults/proxy/link-policy.ts';
import { LinkProxy } from '../../../src/faults/proxy/proxy.ts';
import { ownerOfSocket } from '../../../src/faults/proxy/tap/socket-owner.ts';
import { addressesMax, Tap } from '../../../src/faults/proxy/tap/tap.ts';
import recipes from '../../../src/run/programs/c-programs.json' with { type: 'json' };
import { isAlive } from '../../../src/supervisor/process/alive.ts';
import { type ProcessGroup, type Streams, startGroup } from '../../../src/supervisor/process/group.ts';
import { loadTerminals, usualSize } from '../../../src/supervisor/process/on-terminal.ts';
import { watchListeners, whyNoTap } from '../../support/faults/tap.ts';
import { settled, until } from '../../support/until.ts';

const source = fileURLToPath(new URL('../../../src/faults/proxy/tap/tap.c', import.meta.url));
const folder = mkdtempSync(join(tmpdir(), 'clusterctl-tap-test-'));
const [program, otherKernel] = [join(folder, 'tap'), join(folder, 'other-kernel')];
const library = join(folder, 'tap-retry.so');
afterAll(() => rmSync(folder, { recursive: true, force: true }));

/** Listens on all addresses, prints its port and then what each connection has sent, and echoes that. */
const server = `const server = net.createServer((s) => s.on('error', () => {}).on('data', (text) => { console.log('got ' + text); s.write(text); }));
  server.listen({ port: 0, backlog: 2000 }, () => console.log(server.address().port));`;

let relay: LinkProxy;
let tap: Tap;
let socketName: string;
/** Each test has its own, because connections of the one before may close late. */
let seen: ReadonlySet<string>;
let wrapper: readonly string[] = [];
const groups: ProcessGroup[] = [];

function start(name: string, command: string, streams: Streams = { pipes: null }) {
  const spec = { command, cwd: folder, launcher: [...wrapper, program, socketName, '', name] };
  const group = startGroup(spec, process.env, streams, (why) => expect.fail(JSON.stringify(why)));
  if (group === null) throw new Error(`${name} has not started`);
  groups.push(group);
  const { leader } = group;
  const exit = new Promise((resolve) => leader.once('exit', (code, signal) => resolve(signal ?? code)));
  const closed = Promise.all([leader.stdout, leader.stderr].map((stream) => stream && once(stream, 'end')));
  const started = { group, text: '', result: async () => (await Promise.all([exit, closed]))[0], exit };
  for (const stream of [leader.stdout, leader.stderr]) stream?.on('data', (chunk) => (started.text += chunk));
  return started;
}

const node = (script: string) => `'${process.execPath}' -e "${script}"`;

/** Resolves to all that a command prints, which includes the reports of the sanitizers. */
async function outputOf(name: string, command: string): Promise<string> {
  const started = start(name, command);
  expect(await started.result(), started.text).toBe(0);
  return started.text.trim();
}

/** Returns a command that prints the server's answer, or the error. */
function ask(port: number, host = '127.0.0.1'): string {
  return node(`net.connect(${port}, '${host}').end('hello').on('data', (text) => console.log('' + text))
    .on('error', (error) => console.log(error.code))`);
}

async function startDb(command = `exec ${node(server)}`) {
  const db = start('db', command);
  return { db, port: Number(await until(() => /^\d+$/m.exec(db.text)?.[0])) };
}

const calls = () => [...seen];

describe.skipIf(whyNoTap !== null)(`the launcher${whyNoTap ?? ''}`, () => {
  beforeAll(async () => {
    const strict = ['-Wall', '-Wextra', '-Wpedantic', '-Wshadow', '-Werror'];
    await execa('cc', [
      ...strict,
      '-O2',
      '-fsanitize=address,undefined',
      '-fno-sanitize-recover',
      '-o',
      program,
      ...readdirSync(dirname(source))
        .filter((name) => name.endsWith('.c') && new RegExp(recipes.tap.sources).test(name))
        .map((name) => join(dirname(source), name)),
    ]);
    await execa('cc', [
      ...strict,
      ...recipes['tap-retry.so'].flags,
      '-o',
      library,
      source.replace('tap.c', 'tap-retry.c'),
    ]);
    await execa('cc', ['-o', join(folder, 'client'), join(import.meta.dirname, '../../testdata/links/client.c')]);
    chmodSync(folder, 0o755);
    await execa('cc', ['-o', otherKernel, join(import.meta.dirname, '../../testdata/links/other-kernel.c')]);
  });

  beforeEach(async () => {
    wrapper = [];
    const calls = new Set<string>();
    seen = calls;
    relay = new LinkProxy({ below: () => 0 }, ({ caller, server }) => calls.add(`${caller}>${server}`));
    tap = new Tap(
      relay,
      // In a container, the supervisor may be unable to inspect a server.
      async (inode, launchers) => (wrapper.length > 0 ? null : ownerOfSocket(inode, launchers)),
      (message) => expect.fail(message),
      (name) => calls.add(`${name} missed`),
    );
    socketName = await tap.open({ relays: true, guards: false }, async () => ({ type: 'direct' }));
  });

  afterEach(() => {
    for (const group of groups.splice(0)) group.signal('SIGKILL');
    tap.close();
    relay.close();
  });

  describe.each([
    ['borrows', []],
    ['shares', [otherKernel, 'docker']],
  ])('where it %s sockets', (way, words) => {
    beforeEach(() => {
      wrapper = words;
    });

    it('says so', async () => {
      const [file = '', ...rest] = [...words, program, '--check'];
      expect(await execa(file, rest, { stdin: 'ignore' })).toMatchObject({ stdout: way, stderr: '' });
    });

    it('attributes each of 1,000 connections that write and close at once', async () => {
      const { db, port } = await startDb();
      const hasty = (name: string) =>
        node(
          `for (let n = 0; n < 500; n++) { const s = net.connect(${port}, '127.0.0.1', () => s.write('${name}', () => s.destroy())); }`,
        );
      const got = (name: string) => db.text.split(`got ${name}\n`).length - 1;
      relay.setRules([{ ...wholeLink('b', 'db'), cut: true }]);
      expect(await Promise.all(['a', 'b'].map((name) => outputOf(name, hasty(name))))).toEqual(['', '']);
      const counted = (name: string) => relay.observed().find(({ from }) => from === name);
      // A cut counts the connection, and then its bytes.
      await until(() => got('a') === 500 && counted('b')?.hit === 1_000);
      expect([counted('a'), counted('b'), got('b')]).toMatchObject([{ passed: 500, hit: 0 }, { passed: 0 }, 0]);
      relay.setRules([]);
      await until(() => got('b') === 500);
    });

    it('relays to every address of this machine, and never listens on all of them at once', async () => {
      const { port } = await startDb();
      const listeningAt = watchListeners();
      const own = Object.values(networkInterfaces()).flatMap((list) => list?.filter(({ scopeid }) => !scopeid) ?? []);
      const hosts = ['0.0.0.0', '127.0.0.2', ...own.map(({ address }) => address)];
      if (hosts.includes('::1')) hosts.push('::', '::ffff:127.0.0.1');
      const answers = await Promise.all(hosts.map((host) => outputOf(host, ask(port, host))));
      expect(answers).toEqual(hosts.map(() => 'hello'));
      expect(calls().sort()).toEqual(hosts.map((host) => `${host}>db`).sort());
      expect(listeningAt()).toEqual(['127.0.0.2', ...own.map(({ address }) => address)].sort());
    });

    it('relays a blocking call of a grandchild to a server that has become an orphan', async () => {
      const { port } = await startDb(`(${node(server)} &); sleep 1000`);
      const script = `exec 3<>/dev/tcp/127.0.0.1/${port}; echo hello >&3; head -n 1 <&3`;
      expect(await outputOf('web', `(bash -c '${script}'; true); true`)).toBe('hello');
      expect(calls()).toEqual(['web>db']);
    });
  });

  describe.each([
    ['with the library', `LD_PRELOAD=${library}`],
    ['without the library', ''],
  ])("under Docker's restrictions, %s", (_, preload) => {
    const asOtherUser = process.getuid?.() === 0 ? 'setpriv --reuid 65534 --regid 65534 --clear-groups' : '';
    beforeEach(() => {
      wrapper = [otherKernel, 'docker'];
    });

    it.each([
      ['keeps its options, its address and its place in epoll', '', 'open prepare connect verify connect echo'],
      ['belongs to another user', asOtherUser, 'open prepare connect verify echo'],
      ['takes the last free descriptor', 'prlimit --nofile=4', 'open connect echo'],
      ['was refused before', '', 'open refused connect echo'],
      ['has the port of one that was just closed', '', 'open bind close open bind connect echo'],
    ])('relays a socket that %s', async (_, prefix, steps) => {
      const { port } = await startDb();
      expect(await outputOf('web', `${preload} ${prefix} ./client ${port} ${steps}`)).toBe('ok');
      expect(calls()).toEqual(['web>db']);
    });

    it('applies a rule to root after a call of another user', async () => {
      const { port } = await startDb();
      relay.setRules([{ ...wholeLink('web', 'db'), cut: true, mode: 'reset', refuses: true }]);
      const clients = [asOtherUser, ''].map((user) => `! ${preload} ${user} ./client ${port} open connect`);
      expect(await outputOf('web', clients.join(' && '))).toMatch(/^(?:connect: Connection refused\n?){2}$/);
    });

    it('finds a server that has changed its user without exec', async () => {
      const { port } = await startDb(
        `${preload} ${node(`if (process.getuid() === 0) process.setuid(65534); ${server}`)}`,
      );
      expect([await outputOf('web', `./client ${port} open connect echo`), calls()]).toEqual(['ok', ['web>db']]);
    });

    it(`${preload ? 'relays' : 'reports'} the connection of a hidden process, and leaves its socket intact`, async () => {
      const { port } = await startDb();
      expect(await outputOf('web', `${preload} ./client ${port} hide open prepare connect verify echo`)).toMatch(
        /^ok$/m,
      );
      await expect.poll(calls).toEqual([preload ? 'web>db' : 'web missed']);
    });
  });

  it.runIf(process.arch === 'x64')('has a library that loads into a program without a C library', async () => {
    const input = 'void _start(void) { __asm__("syscall" : : "a"(60), "D"(0)); }';
    await execa('cc', ['-nostdlib', '-pie', '-fPIE', '-o', 'bare', '-xc', '-'], { cwd: folder, input });
    expect(await outputOf('web', `LD_PRELOAD=${library} ./bare`)).toBe('');
  });

  // pgx sends its cancel requests to the peer address of its connection.
  it('does not report the relay as an outside server when a client dials its peer address', async () => {
    const { port } = await startDb();
    const redial = `const first = net.connect(${port}, '127.0.0.1', () =>
      net.connect(first.remotePort, '127.0.0.1').end('cancel').on('data', (text) => { console.log('' + text); first.destroy(); }))`;
    expect(await outputOf('web', node(redial))).toBe('cancel');
    expect(tap.outsideCalls).toEqual([]);
  });

  it('closes the port of a dead server before a heal lets a waiting handshake reach it', async () => {
    const { db, port } = await startDb();
    expect(await outputOf('web', ask(port))).toBe('hello');
    const firewall = new Firewall('unused');
    const set = vi.spyOn(firewall, 'set').mockReturnValue(ok(undefined));
    const portGates = () => set.mock.lastCall?.[0].filter(({ socket }) => socket instanceof Server);
    relay.dropping = { firewall, ignoresMute: () => true, onFailed: (message) => expect.fail(message) };
    relay.setRules([{ ...wholeLink('web', 'db'), cut: true, mode: 'drop' }]);
    db.group.signal('SIGKILL');
    await db.result();
    expect(portGates()).toHaveLength(1);

    relay.setRules([]);
    expect(portGates()).toEqual([]);
  });

  it('refuses connections under a rule and to a dead server, but tells nothing across a black hole', async () => {
    const { db, port } = await startDb();
    relay.setRules([{ ...wholeLink('web', 'db'), cut: true, mode: 'reset', refuses: true }]);
    expect(await outputOf('web', ask(port))).toBe('ECONNREFUSED');
    expect(relay.observed().filter(({ hit }) => hit > 0)).toMatchObject([{ from: 'web', hit: 1 }]);
    relay.setRules([]);
    db.group.signal('SIGKILL');
    await db.exit;
    expect(await outputOf('web', ask(port))).toBe('ECONNREFUSED');
    relay.setRules([{ ...wholeLink('web', 'db'), cut: true }]);
    const web = start('web', ask(port));
    await until(() => relay.observed().some(({ hit }) => hit > 2));
    expect(await settled(() => web.text)).toBe('');
  });

  it('leaves alone what goes outside the run, to the process itself, or over UDP', async () => {
    const { port: dbPort } = await startDb();
    const outside = createServer((socket) => socket.end(String(socket.remotePort))).listen(0, '127.0.0.1');
    onTestFinished(() => void outside.close());
    await once(outside, 'listening');
    const script = `const s = net.connect(${(outside.address() as AddressInfo).port}, '127.0.0.1');
      s.on('data', (seen) => console.log(seen == s.localPort));
      const own = net.createServer((c) => { c.end(); own.close(); }).listen(0, () => net.connect(own.address().port, '127.0.0.1').resume());
      const u = dgram.createSocket('udp4');
      u.connect(${dbPort}, '127.0.0.1', () => { console.log(u.remoteAddress().port === ${dbPort}); u.close(); });`;
    expect(await outputOf('web', node(script))).toBe('true\ntrue');
    expect(calls()).toEqual([]);
  });

  it('lets datagrams flow again when the relay dies during a cut', async () => {
    const receiver = `const u = dgram.createSocket('udp4', (text) => console.log('got ' + text));
      u.bind(0, '127.0.0.1', () => console.log(u.address().port))`;
    const { db, port } = await startDb(node(receiver));
    await tap.launchers.setCuts([{ from: 'web', to: 'db' }]);
    start(
      'web',
      node(`const u = dgram.createSocket('udp4'); setInterval(() => u.send('hello', ${port}, '127.0.0.1'), 20)`),
    );
    await until(async () => (await tap.launchers.hitCuts()).length > 0, { everyMs: 20 });
    expect(db.text).toBe(`${port}\n`);
    tap.close();
    await until(() => db.text.includes('got hello'));
  });

  it('lets a call go ahead with a warning when the relay dies before it answers', async () => {
    const { port } = await startDb();
    tap.close();
    const dying = createServer((socket) => socket.once('data', () => socket.destroy()));
    onTestFinished(() => void dying.close());
    await once(dying.listen(`\0${socketName}`), 'listening');
    const warned = /^clusterctl: warning: faults miss connections of web: the relay does not answer.*$/m;
    const text = await outputOf('web', `${ask(port)}; ${ask(port)}`);
    expect(text.replace(warned, 'warned').split('\n').sort()).toEqual(['hello', 'hello', 'warned']);
  });

  it.each(['nonsense\n', '127.0.0.1 99999 1 0 web\n', 'x'.repeat(4_097)])('drops a bad request (%#)', async (text) => {
    const socket = connect(`\0${socketName}`).on('data', () => expect.fail('it has answered'));
    socket.write(text);
    await once(socket, 'close');
  });

  it('closes the port that was unused for the longest time when one more than the limit is needed', async () => {
    const { db, port } = await startDb();
    const files = `/proc/${db.group.id}/fd`;
    const links = readdirSync(files).flatMap((fd) => (Number(fd) > 2 ? readlinkSync(`${files}/${fd}`) : []));
    const [, inode] = /socket:\[(\d+)/.exec(links.join()) ?? [];
    const launcher = connect(`\0${socketName}`);
    const portFor = async (caller: number): Promise<number> => {
      launcher.write(`127.0.0.1 ${port} ${inode} 0 web.${caller}\n`);
      return (await once(launcher, 'data'))[0].readInt32BE();
    };
    const close = vi.spyOn(Server.prototype, 'close');
    onTestFinished(() => close.mockRestore());
    const first = await portFor(0);
    for (let caller = 1; caller < addressesMax; caller++) await portFor(caller);
    expect([await portFor(0), close.mock.calls.length]).toEqual([first, 0]);
    await portFor(addressesMax);
    expect([await portFor(0), close.mock.calls.length]).toEqual([first, 1]);
  });

  it.each([
    ['exit 7', 7],
    ['kill -TERM $$', 'SIGTERM'],
    ['kill -KILL $$', 'SIGKILL'],
    ['ulimit -c 0; kill -SEGV $$', 'SIGSEGV'],
    ['./missing', 127],
  ])('ends like `%s`', async (command, exit) => {
    expect(await start('web', command).result()).toBe(exit);
  });

  it('makes the command the leader of its session, and stays out of its group, its signals and its pauses', async () => {
    const web = start('web', `trap 'echo once; exit 3' TERM; echo $$; while :; do sleep 1 & wait; done`);
    const { id } = web.group;
    await until(() => web.text === `${id}\n`);
    const [, launcher, , session] = readFileSync(`/proc/${id}/stat`, 'utf8').split(') ')[1]?.split(' ') ?? [];
    expect([Number(session), web.group.findParts().includes(Number(launcher))]).toEqual([id, false]);
    web.group.pause();
    await until(() => web.group.isSuspended());
    web.group.signal('SIGTERM');
    expect([await web.result(), web.text]).toEqual([3, `${id}\nonce\n`]);
    await until(() => !isAlive(Number(launcher)), { what: 'the exit of the launcher' });
  });

  it('blocks no signal of the command, and passes it no descriptor', async () => {
    expect(await outputOf('web', 'grep SigBlk /proc/self/status')).toMatch(/^SigBlk:\s+0+$/);
    expect(await outputOf('web', 'ls -l /proc/self/fd')).not.toMatch(/ (?:[3-9]|\d\d) -> (?:socket|anon_inode)/);
  });

  it('hands the terminal to the command', async ({ skip }) => {
    if (!(await loadTerminals()).ok) skip('@lydell/node-pty is missing');
    const web = start('web', 'echo mine >/dev/tty; exec cat', { terminal: usualSize });
    await until(() => web.text.includes('mine'));
    web.group.terminal?.type('\x03');
    expect(await web.exit).toBe('SIGINT');
  });

  it('reports the end of the command at once, serves what it leaves behind, and then is gone', async () => {
    const { port } = await startDb();
    const web = start('web', `mkfifo go; (cat go; ${ask(port)}) & exit 5`);
    expect(await web.exit).toBe(5);
    await execa('sh', ['-c', ': > go'], { cwd: folder });
    await web.result();
    expect(web.text).toMatch(/^hello$/m);
  });

  it('runs inside itself', async () => {
    const inner = start('web', `${program} --check`);
    expect([await inner.result(), inner.text]).toEqual([0, 'borrows\n']);
  });
});
