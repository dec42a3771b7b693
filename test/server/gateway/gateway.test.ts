import { describe, expect, it } from 'vitest';
import { rpcErrors } from '../../../src/etcd/grpc/status.ts';
import { encodeRangeResponse } from '../../../src/etcd/proto/etcdserverpb-kv-responses.ts';
import { rangeRequest } from '../../../src/etcd/proto/etcdserverpb-kv-tables.ts';
import { leaseKeepAliveRequest, leaseKeepAliveResponse } from '../../../src/etcd/proto/etcdserverpb-lease.ts';
import { snapshotResponse } from '../../../src/etcd/proto/etcdserverpb-maintenance.ts';
import { methods } from '../../../src/etcd/proto/methods.ts';
import { encodeDeletedKeyValue, encodeEventField, encodeKeyValue, eventType } from '../../../src/etcd/proto/mvccpb.ts';
import { serveGateway } from '../../../src/server/gateway/gateway.ts';
import { routes } from '../../../src/server/gateway/routes.ts';
import { GrpcServer, type StreamCall, type UnaryCall } from '../../../src/server/grpc/server.ts';
import { ManualClock } from '../../support/manual-clock.ts';
import { MemoryExchange } from './memory-exchange.ts';

const rangePath = '/etcdserverpb.KV/Range';
const keepAlivePath = '/etcdserverpb.Lease/LeaseKeepAlive';

/** Begins a request to a path. The calls that reach a handler are collected. */
function begin(path: string, headers: Readonly<Record<string, string>> = {}, method = 'POST') {
  const clock = new ManualClock();
  const server = new GrpcServer({ clock, maxRecvBytes: 1000 });
  const unary: { readonly request: Buffer; readonly call: UnaryCall }[] = [];
  const streams: StreamCall[] = [];
  server.addUnary(rangePath, (request, call) => {
    call.admitted();
    unary.push({ request: Buffer.from(request), call });
  });
  for (const stream of [keepAlivePath, '/etcdserverpb.Watch/Watch', '/etcdserverpb.Maintenance/Snapshot'])
    server.addStream(stream, (call) => void streams.push(call));
  const exchange = new MemoryExchange(headers, method);
  serveGateway(server, exchange, path, { Common: 'header' });
  return { clock, server, unary, streams, exchange };
}

describe('routes', () => {
  it('reach every method of etcd', () => {
    const expected = Object.keys(methods).filter(
      (path) => !path.startsWith('/grpc.health') && !path.endsWith('/RangeStream'),
    );
    expect([...new Set(Object.values(routes))].sort()).toEqual(expected.sort());
  });

  it('exist for POST only', () => {
    const { exchange } = begin('/v3/kv/range', {}, 'GET');
    expect(exchange).toMatchObject({ status: 501, body: '{"code":12,"message":"Method Not Allowed"}' });
    expect(begin('/v3/kv/nope').exchange).toMatchObject({ status: 404, body: '{"code":5,"message":"Not Found"}' });
    expect(begin('constructor').exchange.status).toBe(404);
  });
});

describe('a unary call', () => {
  it('has the request and the metadata of the HTTP request', () => {
    const headers = {
      authorization: 'token.1',
      'grpc-metadata-hasleader': 'true',
      'grpc-timeout': '5S',
      cookie: 'a=b',
    };
    const { exchange, unary } = begin('/v3/kv/range', headers);
    exchange.send('{"key":"Zm9v","li');
    expect(unary).toHaveLength(0);
    exchange.send('mit":"7"} what follows is ignored');
    exchange.finish();
    expect(unary).toHaveLength(1);
    const [{ request, call } = expect.fail('no call')] = unary;
    expect(request).toEqual(rangeRequest.encode(rangeRequest.create({ key: Buffer.from('foo'), limit: 7 })));
    expect([...call.metadata.entries()]).toEqual([
      ['authorization', 'token.1'],
      ['hasleader', 'true'],
    ]);
    expect(call).toMatchObject({ deadlineMs: 5000, commonName: null, method: rangePath });
  });

  it('is answered in JSON, with a length', () => {
    const { exchange, unary, server } = begin('/v3/kv/range');
    exchange.finish();
    unary[0]?.call.respond(encodeRangeResponse({ header: null, kvs: [], more: false, count: 3 }));
    expect(exchange).toMatchObject({ status: 200, body: '{"count":"3"}', hasEnded: true });
    expect(exchange.responseHeaders).toEqual({
      Common: 'header',
      'Content-Type': 'application/json',
      'Grpc-Metadata-Content-Type': 'application/grpc',
      'Content-Length': '13',
    });
    expect(server.find(rangePath)?.counters).toMatchObject({ started: 1, messagesReceived: 1, messagesSent: 1 });
  });

  it('fails with the HTTP status of its code', () => {
    const { exchange, unary, server } = begin('/v3/kv/range');
    exchange.finish();
    unary[0]?.call.fail(rpcErrors.invalidAuthToken);
    expect(server.find(rangePath)?.counters).toMatchObject({ messagesReceived: 1, messagesSent: 1 });
    expect(exchange).toMatchObject({ status: 401, body: '{"code":16,"message":"etcdserver: invalid auth token"}' });
    expect(exchange.responseHeaders['Www-Authenticate']).toBe('etcdserver: invalid auth token');
  });

  it('ends when the client has gone', () => {
    const { exchange, unary, server } = begin('/v3/kv/range');
    exchange.finish();
    let isCancelled = false;
    unary[0]?.call.onCancel(() => {
      isCancelled = true;
    });
    exchange.leave();
    expect(isCancelled).toBe(true);
    unary[0]?.call.respond(Buffer.alloc(0));
    expect(exchange.status).toBe(0);
    expect(server.find(rangePath)?.counters.handled[1]).toBe(1);
  });

  it('ends at its deadline', () => {
    const { exchange, unary, clock } = begin('/v3/kv/range', { 'grpc-timeout': '20m' });
    exchange.finish();
    clock.jump(40);
    expect(unary[0]?.call.cancelled).toBe(true);
    expect(exchange).toMatchObject({ status: 504, body: '{"code":4,"message":"context deadline exceeded"}' });
  });

  it('has no deadline if the timeout is 0', () => {
    const { exchange, unary } = begin('/v3/kv/range', { 'grpc-timeout': '0S' });
    exchange.finish();
    expect(unary[0]?.call).toMatchObject({ cancelled: false, deadlineMs: null });
  });

  it('is refused if the request is too large, malformed or never complete', () => {
    const large = begin('/v3/kv/range');
    large.exchange.send(`{"key":"${'AAAA'.repeat(400)}"}`);
    expect(large.exchange).toMatchObject({ status: 429 });
    expect(large.exchange.body).toContain('grpc: received message larger than max (1203 vs. 1000)');

    const longer = begin('/v3/kv/range');
    longer.exchange.send(`{"key":"${'A'.repeat(3990)}`);
    expect(longer.server.heldBytes).toBe(3998);
    longer.exchange.send('AAA');
    expect(longer.exchange).toMatchObject({ status: 429 });
    expect(longer.server.heldBytes).toBe(0);

    const slow = begin('/v3/kv/range');
    slow.exchange.send('{');
    slow.clock.jump(300_020);
    expect(slow.exchange).toMatchObject({ status: 504, hasEnded: true });
    expect(slow.server.heldBytes).toBe(0);
  });

  it('sends a long response only as fast as it is read', async () => {
    const { exchange, unary } = begin('/v3/kv/range');
    exchange.finish();
    exchange.isRead = false;
    const value = Buffer.alloc(3_000_000 / 100);
    const kv = encodeKeyValue({ key: value, createRevision: 1, modRevision: 1, version: 1, value, lease: 0n });
    unary[0]?.call.respond(encodeRangeResponse({ header: null, kvs: Array(100).fill(kv), more: false, count: 100 }));
    for (let reads = 0; !exchange.hasEnded; reads++) {
      expect(reads).toBeLessThan(50);
      expect(exchange.queuedBytes).toBeLessThan(1_250_000);
      exchange.drain();
      await new Promise(setImmediate);
    }
    expect(exchange.responseHeaders).not.toHaveProperty('Content-Length');
    expect(JSON.parse(exchange.body).kvs).toHaveLength(100);
  });
});

describe('a stream', () => {
  const answer = (id: bigint) => leaseKeepAliveResponse.encode({ header: null, id, ttl: 5 });

  it('has a line for each response, and takes requests until the body ends', () => {
    const { exchange, streams } = begin('/v3/lease/keepalive');
    const ids: bigint[] = [];
    const [call = expect.fail('no call')] = streams;
    call.onMessage((message) => {
      ids.push(leaseKeepAliveRequest.decode(message).id);
      call.write(answer(ids.at(-1) ?? 0n));
    });
    call.onHalfClose(() => call.end());
    exchange.send('{"ID":"1"}{"I');
    exchange.send('D":2}\n');
    expect(exchange.body).toBe('{"result":{"ID":"1","TTL":"5"}}\n{"result":{"ID":"2","TTL":"5"}}\n');
    expect(exchange.hasEnded).toBe(false);
    exchange.finish();
    expect(exchange.hasEnded).toBe(true);
    expect(ids).toEqual([1n, 2n]);
  });

  it('gets no more requests while its handler is busy', () => {
    const { exchange, streams, server } = begin('/v3/lease/keepalive');
    const ids: bigint[] = [];
    let hasEnded = false;
    const [call = expect.fail('no call')] = streams;
    call.onMessage((message) => {
      ids.push(leaseKeepAliveRequest.decode(message).id);
      call.pause();
    });
    call.onHalfClose(() => {
      hasEnded = true;
    });
    exchange.send('{"ID":"1"}{"ID":"2"}{"ID":"3"}');
    exchange.finish();
    expect([ids, exchange.isPaused, hasEnded]).toEqual([[1n], true, false]);
    call.resume();
    call.resume();
    expect([ids, hasEnded]).toEqual([[1n, 2n, 3n], false]);
    call.resume();
    expect([hasEnded, server.heldBytes]).toEqual([true, 0]);
  });

  it('tells its handler when the client reads too slowly, and when it has caught up', () => {
    const { exchange, streams } = begin('/v3/lease/keepalive');
    const [call = expect.fail('no call')] = streams;
    let drains = 0;
    call.onDrain(() => drains++);
    exchange.isRead = false;
    let writes = 0;
    while (call.write(answer(1n))) writes++;
    expect(exchange.queuedBytes).toBeGreaterThanOrEqual(1 << 20);
    expect(exchange.queuedBytes).toBeLessThan((1 << 20) + 100);
    expect(writes).toBeGreaterThan(1000);
    exchange.drain();
    exchange.drain();
    expect(drains).toBe(1);
  });

  const deletion = { type: eventType.delete, kv: encodeDeletedKeyValue(Buffer.alloc(1_000), 7), prevKv: null };
  const deletions = (count: number) => Buffer.concat(Array(count).fill(encodeEventField(deletion)));

  it('sends each response as one chunk, however long, and prints only a little in each turn', async () => {
    const clients = Array.from({ length: 20 }, () => begin('/v3/watch'));
    for (const { streams } of clients) {
      streams[0]?.write(deletions(200));
      streams[0]?.write(deletions(1));
      streams[0]?.fail(rpcErrors.noLeader);
    }
    const printed = () => clients.reduce((sum, { exchange }) => sum + exchange.body.length, 0);
    expect(printed()).toBe(0);
    while (clients.some(({ exchange }) => !exchange.hasEnded)) {
      const before = printed();
      await new Promise(setImmediate);
      expect(printed() - before).toBeLessThan(600_000);
    }
    for (const { exchange } of clients) {
      const [long, short, error] = exchange.chunks.map((chunk) => JSON.parse(chunk));
      expect(long.result.events).toHaveLength(200);
      expect(short.result.events).toHaveLength(1);
      expect(error.error.code).toBe(rpcErrors.noLeader.code);
    }
  });

  it('tells its handler when a long response is printed', async () => {
    const { exchange, streams } = begin('/v3/watch');
    const [call = expect.fail('no call')] = streams;
    const drained = new Promise<void>((done) => call.onDrain(done));
    expect(call.write(deletions(1_100))).toBe(false);
    await drained;
    expect(JSON.parse(exchange.body).result.events).toHaveLength(1_100);
  });

  it('ends its call when the client has gone', () => {
    const { exchange, streams } = begin('/v3/lease/keepalive');
    exchange.leave();
    expect(streams[0]?.cancelled).toBe(true);
  });

  it('ends its call when a request is too large', () => {
    for (const bytes of [1600, 4000]) {
      const { exchange, streams } = begin('/v3/watch');
      exchange.send(`{"create_request":{"key":"${'A'.repeat(bytes)}"}}`);
      expect(exchange).toMatchObject({ status: 429, hasEnded: true });
      expect(streams[0]?.cancelled).toBe(true);
    }
  });

  it('says why it has failed: in the status before the first response, in a line after it', () => {
    const early = begin('/v3/lease/keepalive');
    early.streams[0]?.fail(rpcErrors.noLeader);
    const line = '{"error":{"code":14,"message":"etcdserver: no leader"}}\n';
    expect(early.exchange).toMatchObject({ status: 503, body: line, hasEnded: true });
    const late = begin('/v3/lease/keepalive');
    late.streams[0]?.write(answer(1n));
    late.streams[0]?.fail(rpcErrors.noLeader);
    expect(late.exchange.status).toBe(200);
    expect(late.exchange.body).toBe(`{"result":{"ID":"1","TTL":"5"}}\n${line}`);
  });

  it('with a single request begins when that is complete', () => {
    const { exchange, streams } = begin('/v3/maintenance/snapshot');
    expect(streams).toHaveLength(0);
    exchange.send('{}');
    streams[0]?.write(snapshotResponse.encode(snapshotResponse.create({ blob: Buffer.from('foo') })));
    streams[0]?.end();
    expect(exchange).toMatchObject({ body: '{"result":{"blob":"Zm9v"}}\n', hasEnded: true });
    const malformed = begin('/v3/maintenance/snapshot');
    malformed.exchange.send('nope');
    expect(malformed.exchange).toMatchObject({ status: 400 });
    expect(malformed.streams).toHaveLength(0);
  });

  it('takes malformed JSON for the end of the requests, as etcd does', () => {
    const { exchange, streams } = begin('/v3/lease/keepalive');
    streams[0]?.onHalfClose(() => streams[0]?.end());
    exchange.send('{bad');
    expect(exchange).toMatchObject({ status: 200, body: '', hasEnded: true, responseHeaders: { Common: 'header' } });
  });
});

describe('headers that cannot become metadata', () => {
  const refusal = (headers: Readonly<Record<string, string>>): string => begin('/v3/kv/range', headers).exchange.body;

  it('are refused in the words of etcd', () => {
    expect(refusal({ 'grpc-timeout': '1x' })).toContain('invalid grpc-timeout: 1x');
    expect(refusal({ 'grpc-timeout': '9999999999999999999S' })).toContain('invalid grpc-timeout: 9999999999999999999S');
    expect(refusal({ 'grpc-metadata-x-bin': '!!!' })).toContain(
      'invalid binary header Grpc-Metadata-X-Bin: illegal base64 data at input byte 0',
    );
    expect(refusal({ 'grpc-metadata-x-bin': 'AAE', 'grpc-metadata-x': '\xe9' })).toBe('');
  });
});
