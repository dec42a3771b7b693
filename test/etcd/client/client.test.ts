import type { ServerHttp2Stream } from 'node:http2';
import { type AddressInfo, createConnection, createServer, type Server } from 'node:net';
import { afterAll, afterEach, describe, expect, it } from 'vitest';
import { answerBytesMax, MemberCalls } from '../../../src/etcd/client/member-calls.ts';
import { MemberProbe } from '../../../src/etcd/client/member-probe.ts';
import { getPage, pageBytesMax } from '../../../src/etcd/client/member-socket.ts';
import { plainEndpoint } from '../../../src/etcd/member-endpoint.ts';
import { statusResponse } from '../../../src/etcd/proto/etcdserverpb-maintenance.ts';
import { fail, grpcServer as startGrpcServer, succeed } from '../../support/clients/grpc-answers.ts';
import { nobodyListens } from '../../support/machine/nobody.ts';

const nobody = await nobodyListens();
afterAll(() => nobody.remove());

const closers: (() => void)[] = [];
afterEach(() => {
  for (const close of closers.splice(0).reverse()) close();
});

async function listen(server: Server): Promise<string> {
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  closers.push(() => server.close());
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

async function grpcServer(answer: (stream: ServerHttp2Stream, path: string) => void): Promise<string> {
  const server = await startGrpcServer(answer);
  closers.push(server.close);
  return server.url;
}

function connection(url: string, socket: string | null = null): MemberCalls {
  const made = new MemberCalls({ ...plainEndpoint(url), socket });
  closers.push(() => made.close());
  return made;
}

describe('MemberCalls', () => {
  it('gives the answer, and calls again over the same connection', async () => {
    const url = await grpcServer((stream) => succeed(stream, Buffer.from('hello')));
    const client = connection(url);
    expect(await client.call('/a.B/C', Buffer.from('x'), 5_000)).toEqual({ ok: true, value: Buffer.from('hello') });
    expect((await client.call('/a.B/C', new Uint8Array(0), 5_000)).ok).toBe(true);
  });

  it('says the code and the message of a failure', async () => {
    const url = await grpcServer((stream) => fail(stream, 14, 'etcdserver: no leader'));
    expect(await connection(url).call('/a.B/C', new Uint8Array(0), 5_000)).toEqual({
      ok: false,
      error: { type: 'other', text: 'code 14: etcdserver: no leader' },
    });
  });

  it('gives up in time on one that does not answer, and can be used again', async () => {
    let silent = true;
    const url = await grpcServer((stream) => {
      if (!silent) succeed(stream, Buffer.from('back'));
    });
    const client = connection(url);
    expect(await client.call('/a.B/C', new Uint8Array(0), 50)).toMatchObject({
      error: { text: 'no answer within 0.05 s' },
    });
    silent = false;
    expect((await client.call('/a.B/C', new Uint8Array(0), 5_000)).ok).toBe(true);
  });

  it('refuses an answer that is too long, cut off or no gRPC, and a port where nobody is', async () => {
    const errorOf = async (answer: (stream: ServerHttp2Stream) => void) => {
      const outcome = await connection(await grpcServer(answer)).call('/a.B/C', new Uint8Array(0), 5_000);
      return outcome.ok ? null : outcome.error.text;
    };
    expect(await errorOf((stream) => succeed(stream, Buffer.alloc(answerBytesMax)))).toBeNull();
    expect(await errorOf((stream) => succeed(stream, Buffer.alloc(answerBytesMax + 1)))).toBe(
      `grpc: received message larger than max (${answerBytesMax + 1} vs. ${answerBytesMax})`,
    );
    expect(await errorOf((stream) => stream.respond({ ':status': 404 }, { endStream: true }))).toBe(
      'unexpected HTTP status code received from server: 404 (Not Found); malformed header: missing HTTP content-type',
    );
    const cut = await errorOf((stream) => {
      stream.respond({ ':status': 200, 'content-type': 'application/grpc' }, { waitForTrailers: true });
      stream.on('wantTrailers', () => stream.sendTrailers({ 'grpc-status': '0' }));
      stream.end(Buffer.from([0, 0, 0, 0, 9, 1]));
    });
    expect(cut).toBe('unexpected EOF');
    const outcome = await connection(nobody.url, nobody.socket).call('/a.B/C', new Uint8Array(0), 5_000);
    expect(outcome).toMatchObject({ error: { type: 'unreachable', text: expect.stringContaining('ECONNREFUSED') } });
  });
});

describe('MemberProbe', () => {
  it('reads a status, ids as etcd logs them', async () => {
    const status = statusResponse.encode({
      ...statusResponse.create(),
      header: { clusterId: 0xcdf818194e3a8c32n, memberId: 0xan, revision: 5, raftTerm: 3 },
      version: '3.6.5',
      leader: 0xffffffffffffffffn,
      raftTerm: 3,
      raftIndex: 12,
      raftAppliedIndex: 11,
      dbSize: 100,
      dbSizeInUse: 60,
    });
    const paths: string[] = [];
    const url = await grpcServer((stream, path) => {
      paths.push(path);
      succeed(stream, path.endsWith('Status') ? status : new Uint8Array(0));
    });
    const probe = new MemberProbe();
    closers.push(() => probe.close());
    expect(await probe.status(plainEndpoint(url), 5_000)).toEqual({
      ok: true,
      value: {
        memberId: 'a',
        clusterId: 'cdf818194e3a8c32',
        version: '3.6.5',
        term: 3,
        leader: 'ffffffffffffffff',
        isLearner: false,
        errors: [],
        raftIndex: 12,
        appliedIndex: 11,
        dbBytes: 100,
        dbInUseBytes: 60,
      },
    });
    expect(await probe.health(plainEndpoint(url), 5_000)).toMatchObject({ ok: true });
    expect(paths).toEqual(['/etcdserverpb.Maintenance/Status', '/etcdserverpb.KV/Range']);
  });

  /** Starts an etcd that refuses every call, and answers requests for pages. Resolves to its URL, and to the paths of these pages. */
  async function guardedEtcd(
    code: number,
    refusal: string,
    page: string,
    firstRefusal = refusal,
  ): Promise<{ url: string; paths: string[] }> {
    const paths: string[] = [];
    const http = createServer((socket) => {
      socket.on('error', () => {});
      socket.once('data', (chunk) => {
        paths.push(String(chunk.toString().split(' ')[1]));
        socket.end(`HTTP/1.0 ${page}\r\n\r\n{}`);
      });
      closers.push(() => socket.destroy());
    });
    let calls = 0;
    const grpc = await grpcServer((stream) => fail(stream, code, calls++ === 0 ? firstRefusal : refusal));
    // One port serves both, as in etcd: connections that begin like HTTP/2 go to one server, all others to the other.
    const { port: inner } = new URL(grpc);
    const { port: outer } = new URL(await listen(http));
    const front = createServer((socket) => {
      socket.on('error', () => {});
      closers.push(() => socket.destroy());
      socket.once('data', (chunk) => {
        const back = createConnection({
          host: '127.0.0.1',
          port: Number(chunk.toString().startsWith('PRI') ? inner : outer),
        });
        back.on('error', () => {});
        back.write(chunk);
        socket.pipe(back).pipe(socket);
      });
    });
    return { url: await listen(front), paths };
  }

  it('asks one that wants a user name how it is itself', async () => {
    const { url, paths } = await guardedEtcd(3, 'etcdserver: user name is empty', '200 OK');
    const probe = new MemberProbe();
    closers.push(() => probe.close());
    expect((await probe.health(plainEndpoint(url), 5_000)).ok).toBe(true);
    expect(paths).toEqual(['/health']);
  });

  it('asks a learner that wants a user name, too', async () => {
    const refusals = ['etcdserver: user name is empty', 'etcdserver: rpc not supported for learner'] as const;
    const { url, paths } = await guardedEtcd(3, refusals[0], '200 OK', refusals[1]);
    const probe = new MemberProbe();
    closers.push(() => probe.close());
    expect((await probe.health(plainEndpoint(url), 5_000)).ok).toBe(true);
    expect(paths).toEqual(['/health']);
  });

  it.each([
    ['user name is empty', 3],
    ['permission denied', 7],
  ])('takes one that refuses its status (%s) for healthy if its /health says so', async (refusal, code) => {
    const probe = new MemberProbe();
    closers.push(() => probe.close());
    const healthy = await guardedEtcd(code, `etcdserver: ${refusal}`, '200 OK');
    expect(await probe.takesPart(plainEndpoint(healthy.url), 5_000)).toEqual({ ok: true, value: [] });
    expect(healthy.paths).toEqual(['/health']);
    const { url } = await guardedEtcd(code, `etcdserver: ${refusal}`, '503 Service Unavailable');
    expect(await probe.takesPart(plainEndpoint(url), 5_000)).toMatchObject({ error: `${url}: /health answers 503` });
  });

  it('takes one that may not read the key for healthy', async () => {
    const url = await grpcServer((stream) => fail(stream, 7, 'etcdserver: permission denied'));
    const probe = new MemberProbe();
    closers.push(() => probe.close());
    expect((await probe.health(plainEndpoint(url), 5_000)).ok).toBe(true);
  });
});

describe('getPage', () => {
  async function httpServer(answer: string | null): Promise<string> {
    const server = createServer((socket) => {
      socket.on('error', () => {});
      socket.once('data', () => {
        if (answer !== null) socket.end(answer);
      });
      closers.push(() => socket.destroy());
    });
    return listen(server);
  }

  it('gives status and body', async () => {
    const url = await httpServer('HTTP/1.0 200 OK\r\nContent-Type: text/plain\r\n\r\nfoo\r\n\r\nbar');
    expect(await getPage(plainEndpoint(url), '/version', 5_000)).toEqual({
      ok: true,
      value: { status: 200, body: 'foo\r\n\r\nbar' },
    });
  });

  it('says why there is no answer', async () => {
    expect(await getPage(plainEndpoint(await httpServer('SSH-2.0\r\n')), '/', 5_000)).toEqual({
      ok: false,
      error: expect.stringContaining('no HTTP response from 127.0.0.1:'),
    });
    expect(await getPage(plainEndpoint(await httpServer(null)), '/', 50)).toEqual({
      ok: false,
      error: 'no answer within 0.05 s',
    });
    const long = await httpServer(`HTTP/1.0 200 OK\r\n\r\n${'x'.repeat(pageBytesMax + 1)}`);
    expect(await getPage(plainEndpoint(long), '/', 5_000)).toEqual({
      ok: false,
      error: `the response is longer than ${pageBytesMax} bytes`,
    });
    const refused = await getPage({ ...plainEndpoint(nobody.url), socket: nobody.socket }, '/', 5_000);
    expect(refused.ok ? '' : refused.error).toContain('ECONNREFUSED');
  });
});
