/** The gateway over real connections: WebSockets, and HTTP/2 behind TLS. */
import { EventEmitter, once } from 'node:events';
import { type ClientHttp2Session, connect as connectHttp2, type IncomingHttpHeaders } from 'node:http2';
import { type AddressInfo, connect, createServer } from 'node:net';
import { text } from 'node:stream/consumers';
import { afterEach, describe, expect, it } from 'vitest';
import { rangeResponse } from '../../../src/etcd/proto/etcdserverpb-kv-tables.ts';
import { leaseKeepAliveResponse } from '../../../src/etcd/proto/etcdserverpb-lease.ts';
import { keyValue } from '../../../src/etcd/proto/mvccpb.ts';
import type { Exchange } from '../../../src/server/gateway/exchange.ts';
import { answerClient } from '../../../src/server/gateway/http.ts';
import { http1Pages } from '../../../src/server/gateway/http1-exchange.ts';
import { http2Pages } from '../../../src/server/gateway/http2-exchange.ts';
import { opcode } from '../../../src/server/gateway/websocket-frames.ts';
import { createClientPort } from '../../../src/server/grpc/client-port.ts';
import { GrpcServer, type StreamCall, type UnaryCall } from '../../../src/server/grpc/server.ts';
import { options } from './page-options.ts';
import { clientFrame } from './websocket-client.ts';

const closers: (() => Promise<void> | void)[] = [];
afterEach(async () => {
  for (const close of closers.splice(0).reverse()) await close();
});

/** Serves a port whose connections may pass for TLS. Each request for a renewal is answered at once. */
async function serve({ isSecure = false } = {}) {
  const grpc = new GrpcServer();
  const streams: StreamCall[] = [];
  grpc.addUnary('/etcdserverpb.KV/Put', (_request, call) => call.respond(Buffer.alloc(0)));
  grpc.addUnary('/etcdserverpb.KV/Range', (_request, call) =>
    call.respond(
      rangeResponse.encode(
        rangeResponse.create({ kvs: Array(50).fill(keyValue.create({ value: Buffer.alloc(20_000) })) }),
      ),
    ),
  );
  grpc.addStream('/etcdserverpb.Lease/LeaseKeepAlive', (call) => {
    streams.push(call);
    call.onMessage(() => call.write(leaseKeepAliveResponse.encode({ header: null, id: 7n, ttl: 5 })));
  });
  const calls = new EventEmitter();
  for (const path of ['/etcdserverpb.KV/DeleteRange', '/v3lockpb.Lock/Lock'])
    grpc.addUnary(path, (_request, call) => calls.emit('call', call));
  const given = options('healthy', { gateway: { server: grpc, hasAuth: () => false } });
  const answer = (exchange: Exchange) => answerClient(given, exchange);
  const client = createClientPort({ grpc, http1: http1Pages(answer), http2: http2Pages(answer) });
  closers.push(() => client.close(0));
  const server = createServer({ allowHalfOpen: true }, (socket) =>
    client.accept(isSecure ? Object.assign(socket, { encrypted: true }) : socket),
  );
  await new Promise<void>((listening) => server.listen(0, '127.0.0.1', listening));
  closers.push(() => void server.close());
  return { port: (server.address() as AddressInfo).port, streams, calls, grpc, client };
}

/** Sends a request for a WebSocket. `until` resolves with everything received so far, once that contains a text. */
function ask(port: number, path: string, headers = 'Sec-WebSocket-Version: 13') {
  const socket = connect(port, '127.0.0.1');
  closers.push(() => void socket.destroy());
  let seen = '';
  let look = (): void => {};
  socket.on('data', (chunk) => {
    seen += chunk.toString('latin1');
    look();
  });
  socket.on('end', () => {
    seen += '<end>';
    look();
  });
  socket.write(
    `GET ${path} HTTP/1.1\r\nHost: localhost\r\nConnection: keep-alive, Upgrade\r\nUpgrade: WebSocket\r\n` +
      `Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n${headers}\r\n\r\n`,
  );
  const until = (text: string): Promise<string> =>
    new Promise((done) => {
      look = () => {
        if (!seen.includes(text)) return;
        done(seen);
        seen = '';
        look = () => {};
      };
      look();
    });
  return { socket, until };
}

const renewed = '{"result":{"ID":"7","TTL":"5"}}';

describe('a WebSocket', () => {
  it('has a message for each line of a stream, until the client closes it', async () => {
    const { port, streams } = await serve();
    const { socket, until } = ask(port, '/v3/lease/keepalive');
    expect(await until('\r\n\r\n')).toContain('Sec-WebSocket-Accept: s3pPLMBiTxaQ9kYGzzhZRbK+xOo=');
    for (let sent = 0; sent < 2; sent++) {
      socket.write(clientFrame(opcode.text, Buffer.from('{"ID":"7"}')));
      expect(await until('}}')).toBe(`\x81\x1f${renewed}`);
    }
    socket.write(clientFrame(opcode.ping, Buffer.from('hi')));
    expect(await until('hi')).toBe('\x8a\x02hi');
    socket.write(clientFrame(opcode.close, Buffer.from([3, 232])));
    expect(await until('<end>')).toBe('\x88\x02\x03\xe8<end>');
    expect(streams[0]?.cancelled).toBe(true);
  });

  it('ends with the answer to a unary call, and after a violation', async () => {
    const { port } = await serve();
    const put = ask(port, '/v3beta/kv/put');
    await put.until('\r\n\r\n');
    put.socket.write(clientFrame(opcode.text, Buffer.from('{}')));
    expect(await put.until('<end>')).toBe('\x81\x02{}<end>');
    const wrong = ask(port, '/v3/watch');
    await wrong.until('Not Found"}<end>');
    const bad = ask(port, '/v3/lease/keepalive');
    await bad.until('\r\n\r\n');
    bad.socket.write(Buffer.from([0x81, 0x01, 0x61]));
    expect(await bad.until('<end>')).toBe('\x88\x15\x03\xeaincorrect mask flag<end>');
  });

  it('sends a long answer as one message of several frames', async () => {
    const { port } = await serve();
    const { socket, until } = ask(port, '/v3/kv/range');
    await until('\r\n\r\n');
    socket.write(clientFrame(opcode.text, Buffer.from('{}')));
    const frames = Buffer.from((await until('<end>')).slice(0, -5), 'latin1');
    expect(textOf(frames).length).toBeGreaterThan(1_200_000);
    expect(JSON.parse(textOf(frames)).kvs).toHaveLength(50);
  });

  it('takes a token from its protocols or from a cookie', async () => {
    const { port, streams } = await serve();
    const protocols = ask(
      port,
      '/v3/lease/keepalive',
      'Sec-WebSocket-Version: 13\r\nSec-WebSocket-Protocol: Bearer, a.1',
    );
    expect(await protocols.until('\r\n\r\n')).toContain('Sec-WebSocket-Protocol: Bearer\r\n');
    await ask(port, '/v3/lease/keepalive', 'Sec-WebSocket-Version: 13\r\nCookie: x=y; token=b.2').until('\r\n\r\n');
    expect(streams.map(({ metadata }) => metadata.get('authorization'))).toEqual(['Bearer a.1', 'Bearer b.2']);
  });

  it('is refused without the right version, and exists only below /v3', async () => {
    const { port } = await serve();
    const refused = await ask(port, '/v3/watch', 'Sec-WebSocket-Version: 8').until('<end>');
    expect(refused).toMatch(/^HTTP\/1.1 400 Bad Request\r\n[\s\S]*Sec-Websocket-Version: 13\r\n/);
    expect(await ask(port, '/version').until('<end>')).toMatch(/^HTTP\/1.1 200 OK\r\n[\s\S]*"etcdserver":"3.6.5"/);
  });
});

it('handles the requests of an HTTP/1.1 connection one after the other', async () => {
  const { port, streams } = await serve();
  const socket = connect(port, '127.0.0.1');
  closers.push(() => void socket.destroy());
  const renewal = 'POST /v3/lease/keepalive HTTP/1.1\r\nHost: localhost\r\nContent-Length: 10\r\n\r\n{"ID":"7"}';
  socket.write(renewal + renewal);
  await once(socket, 'data');
  expect(streams).toHaveLength(1);
  streams[0]?.end();
  while (streams.length < 2) await once(socket, 'data');
});

/** Sends a request over HTTP/1.1. `answer` resolves with everything received, when the member has closed the connection. */
function send(port: number, path: string, body: string) {
  const socket = connect(port, '127.0.0.1');
  closers.push(() => void socket.destroy());
  socket.write(`POST ${path} HTTP/1.1\r\nHost: localhost\r\nContent-Length: ${body.length}\r\n\r\n${body}`);
  return { socket, answer: text(socket) };
}

describe('a client that closes its side of the connection', () => {
  it('gets an answer that comes later', async () => {
    const { port, calls } = await serve();
    const { socket, answer } = send(port, '/v3/kv/deleterange', '{}');
    const [call] = (await once(calls, 'call')) as [UnaryCall];
    await once(socket.end(), 'finish');
    // The member has seen that end when it answers a later connection.
    const later = send(port, '/v3/kv/put', '{}');
    later.socket.end();
    await later.answer;
    call.respond(Buffer.alloc(0));
    expect(await answer).toMatch(/^HTTP\/1.1 200 OK\r\n.*\r\n\r\n\{\}$/s);
  });

  it('does not wait for a lock, because it may be gone', async () => {
    const { port, calls } = await serve();
    const { socket, answer } = send(port, '/v3/lock/lock', '{}');
    const [call] = (await once(calls, 'call')) as [UnaryCall];
    socket.end();
    expect(await answer).toMatch(/^HTTP\/1.1 499 .*\{"code":1,"message":"context canceled"\}$/s);
    expect(call.cancelled).toBe(true);
  });

  it('gets the responses of a stream, and then its end', async () => {
    const { port, streams, grpc } = await serve();
    const { socket, answer } = send(port, '/v3/lease/keepalive', '{"ID":"7"}');
    socket.end();
    const cancelled = '{"error":{"code":1,"message":"context canceled"}}';
    expect(await answer).toContain(`${renewed}\n\r\n32\r\n${cancelled}\n\r\n0\r\n\r\n`);
    expect([streams[0]?.cancelled, grpc.gatewayCalls.size]).toEqual([true, 0]);
  });
});

it('ends streams with an error line and a complete answer when the member stops, whatever carries them', async () => {
  const { port, grpc, client } = await serve({ isSecure: true });
  const http1 = send(port, '/v3/lease/keepalive', '{"ID":"7"}');
  await once(http1.socket, 'readable');
  const webSocket = ask(port, '/v3/lease/keepalive');
  await webSocket.until('\r\n\r\n');
  const session = connectHttp2(`http://127.0.0.1:${port}`);
  closers.push(() => session.destroy());
  const http2 = session.request({ ':path': '/v3/lease/keepalive', ':method': 'POST' }).end('{"ID":"7"}');
  await once(http2, 'response');
  // Node 24 may drop what nobody has read when the connection closes.
  const overHttp2 = text(http2);

  await client.drain({ graceMs: 0, callsMs: 0, isHopeless: () => true });
  grpc.endGatewayCalls();
  const line = '{"error":{"code":14,"message":"error reading from server: EOF"}}';
  expect(await http1.answer).toContain(`\r\n41\r\n${line}\n\r\n0\r\n\r\n`);
  expect(await webSocket.until('<end>')).toBe(`\x81\x40${line}<end>`);
  expect(await overHttp2).toBe(`${renewed}\n${line}\n`);
});

/** Joins the payloads of frames, each with a length of two bytes or fewer. */
function textOf(frames: Buffer): string {
  let text = '';
  for (let at = 0; at < frames.length;) {
    const short = frames.readUInt8(at + 1);
    const start = at + (short === 126 ? 4 : 2);
    const length = short === 126 ? frames.readUInt16BE(at + 2) : short;
    text += frames.toString('latin1', start, start + length);
    at = start + length;
  }
  return text;
}

describe('HTTP/2', () => {
  function open(port: number): ClientHttp2Session {
    const session = connectHttp2(`http://127.0.0.1:${port}`);
    closers.push(() => session.destroy());
    return session;
  }

  function post(session: ClientHttp2Session, path: string, body: string, headers = {}) {
    const stream = session.request({ ':path': path, ':method': 'POST', ...headers });
    stream.end(body);
    const chunks: string[] = [];
    stream.setEncoding('utf8');
    stream.on('data', (chunk: string) => chunks.push(chunk));
    return new Promise<{ readonly headers: IncomingHttpHeaders; readonly body: string }>((done, fail) => {
      let seen = {};
      stream.on('response', (received) => {
        seen = received;
      });
      stream.on('error', fail);
      stream.on('end', () => done({ headers: seen, body: chunks.join('') }));
    });
  }

  it('behind TLS serves the gateway, pages and gRPC', async () => {
    const { port } = await serve({ isSecure: true });
    const session = open(port);
    const put = await post(session, '/v3/kv/put', '{"key":"Zm9v"}');
    expect(put).toMatchObject({ body: '{}', headers: { ':status': 200, 'content-length': '2' } });
    expect(put.headers).toHaveProperty('date');
    const range = await post(session, '/v3/kv/range', '{}');
    expect(JSON.parse(range.body).kvs).toHaveLength(50);
    expect(range.headers).not.toHaveProperty('content-length');
    expect((await post(session, '/nope', '')).headers[':status']).toBe(404);
    const grpc = await post(session, '/etcdserverpb.KV/Put', '\0\0\0\0\0', { 'content-type': 'application/grpc' });
    expect(grpc).toMatchObject({ body: '\0\0\0\0\0', headers: { 'content-type': 'application/grpc' } });
  });

  it('behind TLS stays open however often the client pings, as in etcd', async () => {
    const { port } = await serve({ isSecure: true });
    const session = open(port);
    await once(session, 'connect');
    for (let i = 0; i < 10; i++)
      await new Promise<void>((done, fail) => session.ping((error) => (error === null ? done() : fail(error))));
    expect((await post(session, '/v3/kv/put', '{"key":"Zm9v"}')).body).toBe('{}');
  });

  it('cancels the call of a stream that the client resets', async () => {
    const { port, streams } = await serve({ isSecure: true });
    const stream = open(port).request({ ':path': '/v3/lease/keepalive', ':method': 'POST' });
    stream.write('{"ID":"7"}');
    expect(String(await new Promise((done) => stream.once('data', done)))).toBe(`${renewed}\n`);
    const cancelled = new Promise<void>((done) => streams[0]?.onCancel(done));
    stream.close();
    await cancelled;
  });

  it('without TLS serves only gRPC, as in etcd', async () => {
    const { port } = await serve();
    expect((await post(open(port), '/v3/kv/put', '{}')).headers[':status']).toBe(415);
  });
});
