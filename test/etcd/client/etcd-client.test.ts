/** The client before servers that fail in the ways that etcds do. */

import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { constants, type IncomingHttpHeaders } from 'node:http2';
import { type AddressInfo, createConnection, createServer, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, describe, expect, it } from 'vitest';
import { nodeClock } from '../../../src/base/node-ports.ts';
import type { Clock } from '../../../src/base/ports.ts';
import type { FailedAttempt } from '../../../src/etcd/client/attempts.ts';
import { errorText } from '../../../src/etcd/client/call-failure.ts';
import { type ClientOptions, EtcdClient } from '../../../src/etcd/client/etcd-client.ts';
import { LeaseKeeper } from '../../../src/etcd/client/lease-keeper.ts';
import { ServerStream } from '../../../src/etcd/client/server-stream.ts';
import type { TlsSettings } from '../../../src/etcd/client/socket.ts';
import { snapshotResponse } from '../../../src/etcd/proto/etcdserverpb-maintenance.ts';
import { clientPreface, FrameDecoder, frameFlag, frameType } from '../../../src/server/http2/frame.ts';
import { HpackEncoder } from '../../../src/server/http2/hpack-encoder.ts';
import { dataFrame, frame, settings } from '../../server/http2/raw-peer.ts';
import { createAuthority } from '../../support/certificates/certificates.ts';
import { type AnsweringServer, answerWith, fail, grpcServer } from '../../support/clients/grpc-answers.ts';
import { nobodyListens } from '../../support/machine/nobody.ts';
import { ManualClock } from '../../support/manual-clock.ts';

const nobody = await nobodyListens();
afterAll(() => nobody.remove());

const closers: (() => void)[] = [];
afterEach(() => {
  for (const close of closers.splice(0).reverse()) close();
});

async function serve(answer: Parameters<typeof grpcServer>[0]): Promise<AnsweringServer> {
  const server = await grpcServer(answer);
  closers.push(server.close);
  return server;
}

function clientOf(endpoints: readonly string[], options: Partial<ClientOptions> = {}): EtcdClient {
  const client = new EtcdClient({ endpoints, ...options });
  closers.push(() => client.close());
  return client;
}

const key = Buffer.from('key');
const range = '/etcdserverpb.KV/Range';
const put = '/etcdserverpb.KV/Put';

/** Reads or writes, and returns the error's text, or the count in the answer. */
async function outcomeOf(client: EtcdClient, path: typeof range | typeof put, options = {}): Promise<string | number> {
  const answer = await client.call(path, { key }, options);
  if (!answer.ok) return errorText(answer.error);
  return 'count' in answer.value ? answer.value.count : 0;
}

describe('a call', () => {
  it('carries the fields of its message both ways', async () => {
    const heard: IncomingHttpHeaders[] = [];
    const { address } = await serve((stream, _path, headers) => {
      heard.push(headers);
      answerWith(stream, range, { count: 7 });
    });
    expect(await outcomeOf(clientOf([address]), range, { timeoutMs: 5000, requiresLeader: true })).toBe(7);
    expect(heard).toMatchObject([
      {
        ':path': range,
        'client-api-version': '3.6',
        hasleader: 'true',
        'grpc-timeout': expect.stringMatching(/^\d{4}m$/),
      },
    ]);
  });

  it('is repeated while the cluster has no leader, but only if it reads', async () => {
    const heard: string[] = [];
    const { address } = await serve((stream, path) => {
      heard.push(path);
      if (heard.length < 3) fail(stream, 14, 'etcdserver: no leader');
      else answerWith(stream, range, {});
    });
    const failed: FailedAttempt[] = [];
    const client = clientOf([address], { onFailedAttempt: (attempt) => failed.push(attempt) });
    expect(await outcomeOf(client, put)).toBe('etcdserver: no leader');
    expect(await outcomeOf(client, range)).toBe(0);
    expect(heard).toEqual([put, range, range]);
    expect(failed.map(({ attempt, path }) => `${attempt} ${path}`)).toEqual([`0 ${put}`, `0 ${range}`]);
  });

  it('is repeated if the server has not begun with it, even if it writes', async () => {
    let calls = 0;
    const { address } = await serve((stream) => {
      if (++calls === 1) stream.close(constants.NGHTTP2_REFUSED_STREAM);
      else answerWith(stream, put, {});
    });
    expect(await outcomeOf(clientOf([address]), put)).toBe(0);
    expect(calls).toBe(2);
  });

  it('fails if the connection breaks while it writes, because nobody knows whether it was carried out', async () => {
    let calls = 0;
    const { address } = await serve((stream) => {
      if (++calls === 1) stream.session?.destroy();
      else answerWith(stream, range, {});
    });
    const client = clientOf([address]);
    expect(await outcomeOf(client, put)).toMatch(
      /^rpc error: code = Unavailable desc = connection error: desc = "error reading from server: (?:EOF|.*reset.*)"$/,
    );
    expect(calls).toBe(1);
    expect(await outcomeOf(client, range)).toBe(0);
  });

  it('ends at its deadline, whether the server is silent or cannot be reached', async () => {
    const { address } = await serve(() => {});
    expect(await outcomeOf(clientOf([address]), range, { timeoutMs: 30 })).toBe('context deadline exceeded');
    const failed: FailedAttempt[] = [];
    const lost = clientOf([nobody.url], { onFailedAttempt: (attempt) => failed.push(attempt) });
    expect(await outcomeOf(lost, put, { timeoutMs: 500 })).toBe('context deadline exceeded');
    // The text is Go's.
    expect(failed[0]?.failure.message).toBe(
      `latest balancer error: connection error: desc = "transport: Error while dialing: dial unix ${nobody.socket}: connect: connection refused"`,
    );
  });

  it('ends at once when its signal is aborted, and tells the server', async () => {
    const controller = new AbortController();
    let cancelled = (_: number | undefined) => {};
    const code = new Promise((resolve) => {
      cancelled = resolve;
    });
    const { address } = await serve((stream) => {
      stream.on('close', () => cancelled(stream.rstCode));
      controller.abort();
    });
    const client = clientOf([address]);
    expect(await outcomeOf(client, range, { signal: controller.signal })).toBe('context canceled');
    expect(await code).toBe(constants.NGHTTP2_CANCEL);
    expect(await outcomeOf(client, range, { signal: controller.signal })).toBe('context canceled');
  });

  it('fails when the client is closed, and so do later ones', async () => {
    const client = clientOf([(await serve(() => client.close())).address]);
    const closing = 'rpc error: code = Canceled desc = grpc: the client connection is closing';
    expect(await outcomeOf(client, put)).toContain('the client connection is closing');
    expect(await outcomeOf(client, put)).toBe(closing);
  });

  it('takes messages of any size, up to the limits of the client', async () => {
    const value = Buffer.alloc(3_000_000, 'x');
    const { address } = await serve((stream) => {
      answerWith(stream, put, { prevKv: { key, createRevision: 1, modRevision: 1, version: 1, value, lease: 0n } });
    });
    const large = await clientOf([address], { sendBytesMax: 4_000_000 }).call(put, { key, value });
    expect(large.ok && large.value.prevKv?.value.length).toBe(value.length);
    const small = await clientOf([address]).call(put, { key, value });
    expect(small.ok ? '' : errorText(small.error)).toBe(
      'rpc error: code = ResourceExhausted desc = trying to send message larger than max (3000010 vs. 2097152)',
    );
    expect(await outcomeOf(clientOf([address], { receiveBytesMax: 1000 }), put)).toMatch(
      /^rpc error: code = ResourceExhausted desc = grpc: received message larger than max \(30000\d\d vs\. 1000\)$/,
    );
  });
});

describe('several endpoints', () => {
  it('share the calls, and the others take over from one that is lost', async () => {
    const servers = await Promise.all(
      [1, 2, 3].map((count) => serve((stream) => answerWith(stream, range, { count }))),
    );
    const client = clientOf(servers.map(({ address }) => address));
    const answers = async () => {
      const counts: (string | number)[] = [];
      for (let i = 0; i < 6; i++) counts.push(await outcomeOf(client, range));
      return counts.sort();
    };
    // The first calls go to whoever is ready first.
    const seen = new Set<string | number>();
    while (seen.size < 3) seen.add(await outcomeOf(client, range));
    expect(await answers()).toEqual([1, 1, 2, 2, 3, 3]);
    servers[0]?.close();
    expect(new Set(await answers())).toEqual(new Set([2, 3]));
  });

  it('share the first calls of new clients, such as those of etcdctl, whatever their order', async () => {
    const servers = await Promise.all(
      [0, 1, 2].map((count) => serve((stream) => answerWith(stream, range, { count }))),
    );
    const addresses = servers.map(({ address }) => address);
    const served = [];

    for (let draw = 0; draw < 30; draw++)
      served.push(await outcomeOf(clientOf(addresses, { random: { below: (bound) => draw % bound } }), range));

    // The server that is ready first gets the call, so a few may go elsewhere.
    for (const server of [0, 1, 2]) expect(served.filter((count) => count === server).length).toBeGreaterThan(6);
  });

  it('are tried in turn when one is a learner', async () => {
    const learner = await serve((stream) => fail(stream, 9, 'etcdserver: rpc not supported for learner'));
    const voter = await serve((stream) => answerWith(stream, put, {}));
    expect(await outcomeOf(clientOf([learner.address]), put)).toBe('etcdserver: rpc not supported for learner');
    const client = clientOf([learner.address, voter.address]);
    for (let i = 0; i < 4; i++) expect(await outcomeOf(client, put)).toBe(0);
  });
});

it('a server that could not be reached is tried again as soon as the client wants', async () => {
  const { address } = await serve((stream) => answerWith(stream, range, { count: 3 }));
  const [host = '', port = ''] = address.split(':');
  let callers = 0;
  const door = createServer((socket) => {
    if (++callers <= 3) socket.destroy();
    else socket.pipe(createConnection(Number(port), host)).pipe(socket);
  });
  await new Promise<void>((resolve) => door.listen(0, '127.0.0.1', resolve));
  closers.push(() => door.close());
  const failed: number[] = [];
  const reconnectDelayMs = (failures: number) => {
    failed.push(failures);
    return 1;
  };
  const client = clientOf([`127.0.0.1:${(door.address() as AddressInfo).port}`], { reconnectDelayMs });
  expect(await outcomeOf(client, range)).toBe(3);
  expect(failed).toEqual([1, 2, 3]);
});

describe('a user', () => {
  const user = { name: 'ann', password: 'secret' };

  /** Starts a server that takes only the token of the last login. */
  async function guarded(): Promise<{ readonly client: EtcdClient; readonly logins: () => number; expire(): void }> {
    let [logins, valid] = [0, ''];
    const { address } = await serve((stream, path, { token }) => {
      if (path === '/etcdserverpb.Auth/Authenticate') {
        valid = `token ${++logins}`;
        answerWith(stream, '/etcdserverpb.Auth/Authenticate', { token: valid });
      } else if (token === valid) answerWith(stream, put, {});
      else fail(stream, 16, 'etcdserver: invalid auth token');
    });
    const expire = () => {
      valid = 'none';
    };
    return { client: clientOf([address], { user }), logins: () => logins, expire };
  }

  it('logs in once, and again only when the token is refused, even for a write', async () => {
    const { client, logins, expire } = await guarded();
    const many = () => Promise.all(Array.from({ length: 5 }, () => outcomeOf(client, put)));
    expect(await many()).toEqual([0, 0, 0, 0, 0]);
    expect(logins()).toBe(1);
    expire();
    expect(await many()).toEqual([0, 0, 0, 0, 0]);
    expect(logins()).toBe(2);
  });

  it('is told if the password is wrong, and needs none while authentication is off', async () => {
    const wrong = 'etcdserver: authentication failed, invalid user ID or password';
    const strict = await serve((stream) => fail(stream, 3, wrong));
    expect(await outcomeOf(clientOf([strict.address], { user }), put)).toBe(wrong);
    const open = await serve((stream, path, { token }) => {
      if (path.endsWith('Authenticate')) fail(stream, 9, 'etcdserver: authentication is not enabled');
      else answerWith(stream, range, { count: token === undefined ? 1 : 2 });
    });
    expect(await outcomeOf(clientOf([open.address], { user }), range)).toBe(1);
  });

  it('who logs in only if asked does so for no call while authentication is off, and once for all streams', async () => {
    const heard: string[] = [];
    const { address } = await serve((stream, path) => {
      heard.push(path);
      if (path.endsWith('Authenticate')) fail(stream, 9, 'etcdserver: authentication is not enabled');
      else answerWith(stream, range, {});
    });
    const client = clientOf([address], { user: { ...user, onlyIfAsked: true } });
    const watch = '/etcdserverpb.Watch/Watch';
    await outcomeOf(client, range);
    for (let i = 0; i < 2; i++) expect((await client.stream(watch, { message() {}, end() {} })).ok).toBe(true);
    await outcomeOf(client, range);
    expect(heard.filter((path) => path !== watch)).toEqual([range, '/etcdserverpb.Auth/Authenticate', range]);
  });

  it('who logs in only if asked is asked once, also if the password is wrong at first', async () => {
    let [logins, isRight] = [0, false];
    const { address } = await serve((stream, path, { token }) => {
      if (path.endsWith('Authenticate')) {
        logins++;
        if (isRight) answerWith(stream, '/etcdserverpb.Auth/Authenticate', { token: 'of ann' });
        else fail(stream, 3, 'etcdserver: authentication failed, invalid user ID or password');
      } else if (token === 'of ann') answerWith(stream, put, {});
      else fail(stream, 3, 'etcdserver: user name is empty');
    });
    const client = clientOf([address], { user: { ...user, onlyIfAsked: true } });
    expect(await outcomeOf(client, put)).toContain('authentication failed');
    [logins, isRight] = [0, true];
    expect(await Promise.all(Array.from({ length: 5 }, () => outcomeOf(client, put)))).toEqual([0, 0, 0, 0, 0]);
    expect(logins).toBe(1);
  });
});

describe('a server that falls silent', () => {
  it('is found out by pings, and the call fails', async () => {
    let heard = () => {};
    const called = new Promise<void>((resolve) => {
      heard = resolve;
    });
    const { address } = await serve(() => heard());
    const [host = '', port = ''] = address.split(':');
    const sockets: Socket[] = [];
    const relay = createServer((near) => {
      const far = createConnection({ host, port: Number(port) });
      for (const socket of [near, far]) socket.on('error', () => {});
      near.pipe(far).pipe(near);
      sockets.push(near, far);
    });
    await new Promise<void>((resolve) => relay.listen(0, '127.0.0.1', resolve));
    closers.push(() => {
      relay.close();
      for (const socket of sockets) socket.destroy();
    });
    const at = relay.address();
    const endpoint = `127.0.0.1:${typeof at === 'object' ? at?.port : ''}`;
    const keepAlive = { timeMs: 20, timeoutMs: 40, withoutCalls: false };
    const outcome = outcomeOf(clientOf([endpoint], { keepAlive }), put);
    await called;
    for (const socket of sockets) socket.unpipe().pause();
    expect(await outcome).toContain('keepalive ping failed to receive ACK within timeout');
  });
});

describe('a server that answers no ping', () => {
  it('is kept while it sends something', async () => {
    const types: number[] = [];
    const sockets: Socket[] = [];
    const server = createServer((socket) => {
      const frames = new FrameDecoder({ frame: (type) => types.push(type) }, 1 << 24);
      let left = clientPreface.length;
      socket.on('error', () => {});
      socket.on('data', (bytes: Buffer) => {
        const skipped = Math.min(left, bytes.length);
        left -= skipped;
        frames.push(bytes.subarray(skipped));
      });
      socket.write(settings());
      sockets.push(socket);
    });
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    closers.push(() => {
      server.close();
      sockets[0]?.destroy();
    });
    const at = server.address();
    const endpoint = `127.0.0.1:${typeof at === 'object' ? at?.port : ''}`;
    const encoder = new HpackEncoder();
    const headers = (fields: readonly string[], flags = 0) =>
      frame(frameType.headers, flags | frameFlag.endHeaders, 1, encoder.encode({ fields, repeats: false }));
    const answer = dataFrame(1, snapshotResponse.encode(snapshotResponse.create({ blob: key })), 0);
    const send = (...frames: readonly Buffer[]) => sockets[0]?.write(Buffer.concat(frames));

    const clock = new ManualClock();
    const keepAlive = { timeMs: 1000, timeoutMs: 1000, withoutCalls: false };
    const stream = new ServerStream(
      clientOf([endpoint], { clock, keepAlive }),
      '/etcdserverpb.Maintenance/Snapshot',
      {},
    );
    const answers = stream[Symbol.asyncIterator]();
    await expect.poll(() => types).toContain(frameType.headers);
    send(headers([':status', '200', 'content-type', 'application/grpc']), answer);
    await answers.next();
    await clock.advance(1000);
    await expect.poll(() => types).toContain(frameType.ping);
    await clock.advance(500);
    send(answer);
    await answers.next();
    await clock.advance(500);
    send(headers(['grpc-status', '0'], frameFlag.endStream));
    expect((await answers.next()).done).toBe(true);
    expect(stream.failure).toBeNull();
  });
});

describe('a server that says goodbye', () => {
  it('gets no more calls, but finishes those that it has', async () => {
    const sessions: unknown[] = [];
    let finish = () => {};
    const { address } = await serve((stream, path) => {
      sessions.push(stream.session);
      if (path === range) return answerWith(stream, range, {});
      finish = () => answerWith(stream, put, {});
      stream.session?.goaway();
    });
    const client = clientOf([address]);
    const begun = outcomeOf(client, put);
    while (sessions[0] === undefined || sessions.at(-1) === sessions[0]) await outcomeOf(client, range);
    finish();
    expect(await begun).toBe(0);
  });
});

describe('TLS', () => {
  it('is trusted only with an authority that has signed the certificate', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'clusterctl-client-'));
    closers.push(() => rmSync(folder, { recursive: true }));
    const authority = createAuthority(folder);
    const { certFile, keyFile } = authority.issue('server', ['127.0.0.1']);
    const files = { cert: readFileSync(certFile), key: readFileSync(keyFile) };
    const server = await grpcServer((stream) => answerWith(stream, put, {}), files);
    closers.push(server.close);
    const tls = { cacert: authority.caFile, cert: null, key: null, isVerified: true, serverName: null };
    const failed: FailedAttempt[] = [];
    const outcome = (given: TlsSettings | null) => {
      const untilFailure = new AbortController();
      // When the client has failed to connect, it draws the time until it tries again. Among one endpoint, there is nothing to draw.
      const below = (bound: number) => {
        if (bound > 1) untilFailure.abort();
        return 0;
      };
      const client = clientOf([server.url], {
        tls: given,
        random: { below },
        onFailedAttempt: (one) => failed.push(one),
      });
      return outcomeOf(client, put, { signal: untilFailure.signal });
    };
    expect(await outcome(tls)).toBe(0);
    expect(await outcome({ ...tls, cacert: null, isVerified: false })).toBe(0);
    for (const refused of [null, { ...tls, serverName: 'other' }]) {
      expect(await outcome(refused)).toBe('context canceled');
      expect(failed.pop()?.failure.message).toContain('authentication handshake failed');
    }
  });
});

describe('a client with a certificate', () => {
  it('logs in before it is asked, because the server may take the name in the certificate for the user', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'clusterctl-client-'));
    closers.push(() => rmSync(folder, { recursive: true }));
    const authority = createAuthority(folder);
    const { certFile: cert, keyFile: key } = authority.issue('server', ['127.0.0.1']);
    const answer: Parameters<typeof grpcServer>[0] = (stream, path, { token }) => {
      if (path.endsWith('Authenticate')) answerWith(stream, '/etcdserverpb.Auth/Authenticate', { token: 'of ann' });
      else if (token === 'of ann') answerWith(stream, put, {});
      else fail(stream, 7, 'etcdserver: permission denied');
    };
    const server = await grpcServer(answer, { cert: readFileSync(cert), key: readFileSync(key) });
    closers.push(server.close);
    const tls = { cacert: authority.caFile, cert, key, isVerified: true, serverName: null };
    const user = { name: 'ann', password: 'secret', onlyIfAsked: true };
    expect(await outcomeOf(clientOf([server.url], { tls, user }), put)).toBe(0);
  });
});

describe('a lease that lasts for centuries', () => {
  it('is renewed without waiting longer than timers can', async () => {
    const { address } = await serve((stream) =>
      answerWith(stream, '/etcdserverpb.Lease/LeaseKeepAlive', { id: 1n, ttl: 9_000_000_000 }),
    );
    const delaysMs: number[] = [];
    const after: Clock['after'] = (delayMs, callback) => {
      delaysMs.push(delayMs);
      return nodeClock.after(Math.min(delayMs, 1000), callback);
    };
    const keeper = new LeaseKeeper(clientOf([address], { clock: { ...nodeClock, after } }));
    await new Promise<void>((renewed) => keeper.keep(1n, { renewed: () => renewed(), lost: () => {} }));
    await expect.poll(() => Math.max(...delaysMs)).toBe(2 ** 31 - 1);
  });
});

describe('a closed client', () => {
  it('keeps nothing alive', async () => {
    const { address } = await serve(() => {});
    const alive = () =>
      process.getActiveResourcesInfo().filter((type) => /^(?:Timeout|PipeWrap|TCPSocketWrap)$/.test(type));
    const before = alive().length;
    const client = clientOf([address, nobody.url], { keepAlive: { timeMs: 50, timeoutMs: 5000, withoutCalls: true } });
    const calls = [outcomeOf(client, put, { timeoutMs: 60_000 }), outcomeOf(client, range)];
    new LeaseKeeper(client).keep(1n, { lost: () => {} });
    await expect.poll(() => alive().length).toBeGreaterThan(before + 1);
    client.close();
    await Promise.all(calls);
    // The server's ends of the connections close, too. A poll has a timer of its own.
    await expect.poll(() => alive().length).toBeLessThanOrEqual(before + 1);
  });
});

describe('a stream of answers', () => {
  const snapshot = '/etcdserverpb.Maintenance/Snapshot';

  it('is opened again until the first answer, and waits for a slow reader', async () => {
    let calls = 0;
    const { address } = await serve((stream) => {
      if (++calls < 3) fail(stream, 14, 'etcdserver: no leader');
      else answerWith(stream, snapshot, { blob: key });
    });
    const stream = new ServerStream(clientOf([address]), snapshot, {});
    const blobs: string[] = [];
    for await (const { blob } of stream) blobs.push(Buffer.from(blob).toString());
    expect({ blobs, failure: stream.failure }).toEqual({ blobs: ['key'], failure: null });
  });

  it('ends although the server has finished it while the reader was behind', async () => {
    let isAnswered = false;
    const { address } = await serve((stream, path) => {
      if (path === range) return answerWith(stream, range, {});
      stream.resume().on('close', () => {
        isAnswered = true;
      });
      answerWith(stream, snapshot, { blob: key });
    });
    const client = clientOf([address]);
    const heard: unknown[] = [];
    const call = await client.stream(snapshot, { message: () => heard.push('blob'), end: (end) => heard.push(end) });
    if (!call.ok) throw new Error(call.error.message);
    call.value.pause();
    call.value.send({});
    call.value.finish();
    await expect.poll(() => isAnswered, { timeout: 10_000 }).toBe(true);
    await outcomeOf(client, range); // on the same connection, so the end has arrived
    call.value.resume();
    await expect.poll(() => heard, { timeout: 10_000 }).toEqual(['blob', null]);
  });

  it('says why it has broken off', async () => {
    const { address } = await serve((stream) => fail(stream, 13, 'broken'));
    const stream = new ServerStream(clientOf([address]), snapshot, {});
    for await (const _ of stream) throw new Error('an answer');
    expect(stream.failure?.message).toBe('broken');
  });
});
