/** The relay between real sockets: a caller `web`, and a server `db` whose side of each connection the test holds. */
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { ok } from '../../../src/base/result.ts';
import type { LinkRule } from '../../../src/faults/model/link-backend.ts';
import { Firewall } from '../../../src/faults/proxy/firewall.ts';
import { laneBytesMax } from '../../../src/faults/proxy/lane.ts';
import { wholeLink } from '../../../src/faults/proxy/link-policy.ts';
import { OwnPorts } from '../../../src/faults/proxy/own-ports.ts';
import { LinkProxy } from '../../../src/faults/proxy/proxy.ts';
import type { CallFacts } from '../../../src/supervisor/observe/model.ts';
import { watchListeners } from '../../support/faults/tap.ts';
import { settled, until } from '../../support/until.ts';

const host = '127.0.0.1';
const call = { caller: 'web', server: 'db' };
const up = (rule: Partial<LinkRule>): LinkRule => ({ ...wholeLink('web', 'db'), ...rule });
const down = (rule: Partial<LinkRule>): LinkRule => ({ ...wholeLink('db', 'web'), ...rule });

let proxy: LinkProxy;
let ports: OwnPorts;
let lastCall: CallFacts | null;
let server: Server;
let port: number;
const sockets: Socket[] = [];

beforeEach(async () => {
  lastCall = null;
  proxy = new LinkProxy({ below: () => 0 }, (facts) => (lastCall = facts));
  ports = new OwnPorts(proxy, (message) => expect.fail(message));
  server = createServer({ allowHalfOpen: true }, (socket) => sockets.push(socket.on('error', () => {}))).listen(
    0,
    host,
  );
  await once(server, 'listening');
  port = await ports.portFor(call, addressOf(server));
  await ports.setRunning('db', true);
});

afterEach(async () => {
  for (const socket of sockets.splice(0)) socket.destroy();
  server.close();
  await ports.close();
  proxy.close();
});

function setRules(rules: readonly LinkRule[]): Promise<void> {
  proxy.setRules(rules);
  return ports.applyRules();
}

function addressOf(listener: Server) {
  return { host, port: (listener.address() as AddressInfo).port };
}

/** Notes what arrives at a socket, and how it ends. */
function watched(socket: Socket) {
  const end = { socket, text: '', fate: 'open' };
  sockets.push(socket);
  socket.on('data', (chunk) => (end.text += chunk));
  socket.on('end', () => (end.fate = 'ended'));
  socket.on('error', (error: NodeJS.ErrnoException) => (end.fate = error.code ?? ''));
  return end;
}

function dial(at = port) {
  return watched(connect({ host, port: at, allowHalfOpen: true }));
}

async function pair(at = port) {
  const web = dial(at);
  const [socket] = await once(server, 'connection');
  return { web, db: watched(socket) };
}

async function fateOf(end: { readonly fate: string }): Promise<string> {
  await until(() => end.fate !== 'open');
  return end.fate;
}

function hits(from: string): number {
  return proxy.observed().find((link) => link.from === from)?.hit ?? 0;
}

it('carries an answer to a caller that has closed its sending side, and then forgets the connection', async () => {
  const { web, db } = await pair();
  web.socket.end('question');
  expect([await fateOf(db), db.text]).toEqual(['ended', 'question']);
  expect([proxy.openCalls(), lastCall]).toEqual([[call], { ...call, connections: 1, protocol: 'other' }]);
  db.socket.end('answer');
  expect([await fateOf(web), web.text]).toEqual(['ended', 'answer']);
  await until(() => proxy.openCalls().length === 0);
  expect(lastCall).toEqual({ ...call, connections: 0, protocol: 'other' });
});

it('holds one direction of one caller, and delivers its bytes and its end after the heal', async () => {
  const { web, db } = await pair();
  const other = await pair(await ports.portFor({ caller: 'worker', server: 'db' }, addressOf(server)));
  await setRules([up({ cut: true })]);
  web.socket.end('held');
  await until(() => hits('web') > 0);
  db.socket.write('back');
  other.web.socket.write('free');
  await until(() => web.text === 'back' && other.db.text === 'free');
  expect([db.text, db.fate]).toEqual(['', 'open']);
  await setRules([]);
  expect([await fateOf(db), db.text]).toEqual(['ended', 'held']);
});

it('delivers a request that the kernel has acknowledged while the firewall was being set', async () => {
  const { web, db } = await pair();
  const firewall = new Firewall('');
  vi.spyOn(firewall, 'set')
    .mockReturnValue(ok(undefined))
    .mockImplementationOnce(() => ok(void web.socket.write('question')));
  proxy.dropping = { firewall, ignoresMute: () => false, onFailed: expect.fail };
  const rules = [up({ cut: true, mode: 'drop' })];
  await proxy.prepareCuts(rules);
  await setRules(rules);
  await until(() => db.text === 'question');
});

it('delays bytes, and sends them at once when the delay is healed', async () => {
  const { web, db } = await pair();
  await setRules([down({ delayMs: 60_000 })]);
  db.socket.write('late');
  await until(() => hits('db') === 1);
  expect(await settled(() => web.text)).toBe('');
  await setRules([]);
  await until(() => web.text === 'late');
});

it('lets a request arrive, and cuts its answer short after the bytes that may pass from then on', async () => {
  const { web, db } = await pair();
  db.socket.write('hello ');
  await until(() => web.text === 'hello ');
  await setRules([down({ cutAfterBytes: 3 })]);
  web.socket.write('question');
  await until(() => db.text === 'question');
  db.socket.write('ans');
  await until(() => web.text === 'hello ans');
  expect([hits('db'), web.fate]).toEqual([0, 'open']);
  db.socket.write('wer');
  expect([await fateOf(web), await fateOf(db), web.text]).toEqual(['ECONNRESET', 'ECONNRESET', 'hello ans']);
  expect(hits('db')).toBe(1);
});

it('never carries more than the rate allows, and delivers the rest after the heal', async () => {
  const { web, db } = await pair();
  const startMs = performance.now();
  await setRules([up({ bytesPerSecond: 1_000 })]);
  const text = '0123456789'.repeat(10_000);
  web.socket.end(text);
  await until(() => db.text.length >= 100);
  expect(db.text.length).toBeLessThanOrEqual(performance.now() - startMs + 51);
  await setRules([]);
  expect([await fateOf(db), db.text === text]).toEqual(['ended', true]);
});

it('resets open connections and new ones', async () => {
  const { web, db } = await pair();
  web.socket.write('hello');
  await until(() => db.text === 'hello');
  await setRules([up({ cut: true, mode: 'reset' })]);
  expect(await Promise.all([web, db, dial()].map(fateOf))).toEqual(['ECONNRESET', 'ECONNRESET', 'ECONNRESET']);
});

it('refuses connections until the heal, and then accepts connections at the same port', async () => {
  await setRules([up({ cut: true, mode: 'reset', refuses: true })]);
  expect(await fateOf(dial())).toBe('ECONNREFUSED');
  await setRules([]);
  await pair();
});

it.each([
  ['both directions', [up({ cut: true }), down({ cut: true })]],
  ['only the way there', [up({ cut: true })]],
])('refuses connections to a dead server, but tells nothing of its death across a cut of %s', async (_, rules) => {
  server.close();
  await ports.setRunning('db', false);
  expect(await fateOf(dial())).toBe('ECONNREFUSED');
  await setRules(rules);
  const web = dial();
  await until(() => hits('web') > 0);
  expect(await settled(() => web.fate)).toBe('open');
  await setRules([]);
  expect(await fateOf(web)).toBe('ECONNRESET');
});

it('stops reading when a held direction is full, and loses nothing', async () => {
  const { web, db } = await pair();
  await setRules([up({ cut: true })]);
  const size = 24 * laneBytesMax;
  web.socket.end(Buffer.alloc(size, 'x'));
  await until(() => hits('web') > 0);
  await settled(() => hits('web'));
  expect(web.socket.writableLength).toBeGreaterThan(0);
  await setRules([]);
  expect([await fateOf(db), db.text.length]).toEqual(['ended', size]);
});

it.each([
  ['behind a cut', [up({ cut: true })]],
  ['under a delay', [up({ delayMs: 60_000 })]],
  ['under a rate limit', [up({ bytesPerSecond: 1 })]],
  ['for a server that does not read', []],
])('keeps little more than a MiB of a flood %s', async (_, rules) => {
  const carry = vi.spyOn(proxy, 'carry');
  const { web, db } = await pair();
  const [, source, target] = carry.mock.calls[0] ?? expect.fail('nothing is carried');
  db.socket.pause();
  await setRules(rules);
  web.socket.write(Buffer.alloc(64 * laneBytesMax));
  await until(() => source.isPaused());
  const kept = await settled(() => source.bytesRead - target.bytesWritten + target.writableLength);
  expect(kept).toBeLessThan(1.25 * laneBytesMax);
});

it('listens only on loopback', async () => {
  const listeningAt = watchListeners();
  await ports.portFor(call, { host: '0.0.0.0', port: addressOf(server).port });
  expect(listeningAt()).toEqual([host]);
});

it('resets a connection beyond the limit, unless an abandoned connection can make room', async () => {
  const relay = new LinkProxy({ below: () => 0 }, () => {}, 1);
  const front = createServer({ allowHalfOpen: true }, (socket) =>
    relay.carry(call, socket, connect({ ...addressOf(server), allowHalfOpen: true })),
  ).listen(0, host);
  await once(front, 'listening');
  const at = addressOf(front).port;
  const first = await pair(at);
  expect(await fateOf(dial(at))).toBe('ECONNRESET');
  relay.setRules([up({ cut: true })]);
  first.web.socket.end();
  await settled(() => first.web.socket.writableFinished);
  const next = dial(at);
  expect([await fateOf(first.db), next.fate]).toEqual(['ECONNRESET', 'open']);
  relay.close();
  front.close();
});

it('closes the port of a dead server before a heal lets a waiting handshake reach the port', async () => {
  const firewall = new Firewall('unused');
  const set = vi.spyOn(firewall, 'set').mockReturnValue(ok(undefined));
  proxy.dropping = { firewall, ignoresMute: () => true, onFailed: (message) => expect.fail(message) };
  await setRules([up({ cut: true, mode: 'drop' })]);
  await ports.setRunning('db', false);
  expect(set).toHaveBeenLastCalledWith([expect.objectContaining({ isDeaf: true })]);

  await setRules([]);
  expect(set).toHaveBeenLastCalledWith([]);
});
