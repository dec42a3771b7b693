/** Faults at a call, between Node's own clients and servers. */
import { once } from 'node:events';
import http from 'node:http';
import http2 from 'node:http2';
import { type AddressInfo, connect, createServer, type Server } from 'node:net';
import { text } from 'node:stream/consumers';
import tls from 'node:tls';
import { expect, it, onTestFinished, vi } from 'vitest';
import { seededRandom } from '../../../src/base/algorithms/prng.ts';
import { invariant } from '../../../src/base/assert.ts';
import { CallInterceptor } from '../../../src/faults/calls/interceptor.ts';
import { CallLedger } from '../../../src/faults/calls/ledger.ts';
import { OwnPorts } from '../../../src/faults/proxy/own-ports.ts';
import { LinkProxy } from '../../../src/faults/proxy/proxy.ts';
import { make, named, pairOf } from '../../support/certificates/any-certificate.ts';
import { faultOf } from '../../support/faults/fault-words.ts';
import { settled, until } from '../../support/until.ts';

const host = '127.0.0.1';
const links = [{ from: 'web', to: 'db' }];

async function relayTo(server: Server) {
  await once(server.listen(0, host), 'listening');
  const ledger = new CallLedger(seededRandom(1), () => 0);
  const hooks = { ledger, onHit: vi.fn(async () => {}), onSpent: vi.fn() };
  const proxy = new LinkProxy(seededRandom(1), () => {});
  proxy.callHooks = hooks;
  const ports = new OwnPorts(proxy, expect.fail);
  const port = await ports.portFor(
    { caller: 'web', server: 'db' },
    { host, port: (server.address() as AddressInfo).port },
  );
  await ports.setRunning('db', true);
  onTestFinished(async () => {
    server.close();
    await ports.close();
    proxy.close();
  });
  function arm(flags: string): void {
    const command = faultOf(`call --link web>db ${flags}`);
    invariant(command.type === 'call', 'the verb is call');
    ledger.add({ ...command, id: 1, links });
  }
  return { ...hooks, proxy, port, url: `http://${host}:${port}`, arm };
}

async function echoRelay() {
  const received: string[] = [];
  const relay = await relayTo(
    createServer((socket) =>
      socket
        .on('error', () => {})
        .on('data', (chunk) => received.push(String(chunk)))
        .pipe(socket),
    ),
  );
  function dial() {
    const socket = connect(relay.port, host).on('error', () => {});
    return (request: string) => {
      socket.write(request);
      return once(socket, 'data').then(String, ({ code }) => code);
    };
  }
  return { ...relay, received, dial, call: dial() };
}

async function httpRelay() {
  const received: unknown[] = [];
  const server = http.createServer((request, response) =>
    request.resume().on('end', () => {
      received.push(request.url);
      response.end('done');
    }),
  );
  return { ...(await relayTo(server)), received };
}

it.each([
  ['--lose-request', ['a', 'b']],
  ['--lose-response', ['a', 'b', 'c']],
])('%s hits the nth call on a connection that was already open', async (effect, expected) => {
  const { call, dial, arm, received, onSpent } = await echoRelay();
  await call('a');
  arm(`--nth 2 ${effect}`);
  expect([await call('b'), await call('c'), received]).toEqual(['b', 'ECONNRESET', expected]);
  expect(onSpent).toHaveBeenCalledOnce();
  expect(await dial()('d')).toBe('d');
});

it('--close ends the connection without a reset after the server has got the request', async () => {
  const { port, arm, received } = await echoRelay();
  arm('--close');
  const socket = connect(port, host);
  socket.write('a');
  expect([await text(socket), received]).toEqual(['', ['a']]);
});

it('--status-after replaces a pipelined response after the server has got the request', async () => {
  const { port, arm, received } = await httpRelay();
  arm('--nth 2 --status-after 504');
  const socket = connect(port, host);
  socket.write(['a', 'b'].map((path) => `GET /${path} HTTP/1.1\r\nHost: db\r\n\r\n`).join(''));
  expect((await text(socket)).match(/(?<=HTTP\/1.1 )\d+|done/g)).toEqual(['200', 'done', '504']);
  expect(received).toEqual(['/a', '/b']);
});

it('holds a request until the nested fault has taken effect', async () => {
  const { call, arm, received, onHit } = await echoRelay();
  const effect = Promise.withResolvers<void>();
  onHit.mockReturnValue(effect.promise);
  arm('--before compact');
  const response = call('a');
  await until(() => onHit.mock.calls.length > 0);
  expect(await settled(() => received.length)).toBe(0);
  effect.resolve();
  expect(await response).toBe('a');
});

it('holds a late response until the heal, and no other connection', async () => {
  const { call, dial, arm, onHit, proxy } = await echoRelay();
  arm('--late 1m');
  const response = call('a');
  await until(() => onHit.mock.calls.length > 0);
  expect(await Promise.race([response, dial()('b')])).toBe('b');
  proxy.removeCallRule(1);
  expect(await response).toBe('a');
});

it('a silenced connection stays silent after a heal, while new ones work', async () => {
  const { call, dial, proxy, received } = await echoRelay();
  await call('a');
  expect([proxy.silence(links), proxy.silence(links)]).toEqual([1, 0]);
  proxy.setRules([]);
  expect(await Promise.race([call('b'), dial()('c')])).toBe('c');
  expect(received).toEqual(['a', 'c']);
});

it('responds with a status to the next N matching requests, also during a large upload', async () => {
  const { url, arm, received } = await httpRelay();
  arm('--match /charge --status 429 --retry-after 2 --times 2');
  const responses = [];
  for (const path of ['/other', '/charge', '/charge', '/charge']) {
    const response = await fetch(url + path, { method: 'POST', body: 'x'.repeat(2_000_000) });
    responses.push(`${response.status} ${response.headers.get('retry-after')} ${await response.text()}`);
  }
  expect(responses).toEqual(['200 null done', '429 2 ', '429 2 ', '200 null done']);
  expect(received).toEqual(['/other', '/charge']);
});

it('hits about the given share of the calls', async () => {
  const { url, arm, received } = await httpRelay();
  arm('--status 503 --share 25%');
  for (let count = 0; count < 60; count++) await (await fetch(url)).text();
  expect(Math.abs(received.length - 45)).toBeLessThan(10);
});

it('keeps the order of pipelined responses', async () => {
  const { port, arm } = await httpRelay();
  arm('--nth 3 --status 503');
  const socket = connect(port, host);
  socket.write(['HEAD', 'GET', 'GET'].map((method) => `${method} / HTTP/1.1\r\nHost: db\r\n\r\n`).join(''));
  expect((await text(socket)).match(/(?<=HTTP\/1.1 )\d+|done/g)).toEqual(['200', '200', 'done', '503']);
});

it('does not treat 100 Continue as the final response', async () => {
  const { url, arm, received } = await httpRelay();
  arm('--lose-response');
  const request = http.request(url, { method: 'POST', headers: { Expect: '100-continue' } });
  await once(
    request.on('continue', () => request.end('body')),
    'error',
  );
  expect(received).toEqual(['/']);
});

it('counts gRPC requests on an old connection, but neither pings nor watches', async () => {
  const server = http2.createServer((request, response) => request.pipe(response));
  const { url, ledger, arm } = await relayTo(server);
  const session = http2.connect(url).on('error', () => {});
  const call = (method: string) =>
    text(
      session
        .request({ ':method': 'POST', ':path': `/etcdserverpb.${method}`, 'content-type': 'application/grpc' })
        .end('x'.repeat(40_000)),
    );
  await call('KV/Range');
  ledger.startTrace();
  arm('--nth 2 --lose-response');
  await new Promise((resolve) => session.ping(resolve));
  await Promise.all([call('Watch/Watch'), call('KV/Range')]);
  expect(await call('KV/Txn').catch(() => '')).toBe('');
  expect(ledger.trace().map(({ label, effect }) => [label, effect?.type])).toEqual([
    ['KV/Range', undefined],
    ['KV/Txn', 'lose-response'],
  ]);
});

function useFakeTimeouts(): void {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  onTestFinished(() => void vi.useRealTimers());
}

it('does not take a session ticket for the response if a stall delays reading it', () => {
  useFakeTimeouts();
  const ledger = new CallLedger(seededRandom(1), () => 0);
  const interceptor = new CallInterceptor(
    { caller: 'web', server: 'db' },
    { pass: vi.fn(), block: () => vi.fn(), reset: vi.fn(), end: vi.fn() },
    { ledger, onHit: vi.fn(), onSpent: vi.fn() },
  );
  const [clientHello, encrypted] = ['16030100020100', '1703030001ff'];
  ledger.startTrace();
  // The encrypted records are the Finished message and the request.
  interceptor.push('up', Buffer.from(clientHello + encrypted + encrypted, 'hex'));
  vi.runOnlyPendingTimers();
  interceptor.push('down', Buffer.from(encrypted, 'hex'));
  expect(ledger.trace()).toMatchObject([{ label: 'TLS', responseBytes: null }]);
});

it.each(['TLSv1.2', 'TLSv1.3'] as const)('the first call under %s is the first request', async (maxVersion) => {
  const received: string[] = [];
  const server = tls.createServer(pairOf([make({ subject: named('db'), extensions: null })]), (socket) =>
    socket
      .on('error', () => {})
      .on('data', (chunk) => received.push(String(chunk)))
      .pipe(socket),
  );
  const { port, arm, ledger } = await relayTo(server);
  ledger.startTrace();
  arm('--lose-response');
  // The relay's wait for session tickets ends only after they have passed, however slow the server is.
  useFakeTimeouts();
  const socket = tls.connect({ host, port, maxVersion, rejectUnauthorized: false });
  socket.write('charge');
  const response = once(socket, 'data').then(String, ({ code }) => code);
  await once(socket, 'session');
  await settled(() => socket.bytesRead);
  vi.runOnlyPendingTimers();
  expect(await response).toBe('ECONNRESET');
  expect([received, ledger.trace()]).toMatchObject([['charge'], [{ label: 'TLS' }]]);
});
