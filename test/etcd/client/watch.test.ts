/** Watches and leases whose server is lost. */
import type { ServerHttp2Stream } from 'node:http2';
import { afterEach, describe, expect, it } from 'vitest';
import { EtcdClient } from '../../../src/etcd/client/etcd-client.ts';
import { LeaseKeeper } from '../../../src/etcd/client/lease-keeper.ts';
import { renewOnce } from '../../../src/etcd/client/lease-renewal.ts';
import { Watch, type WatchOptions, type WatchUpdate } from '../../../src/etcd/client/watch.ts';
import { leaseKeepAliveRequest, leaseKeepAliveResponse } from '../../../src/etcd/proto/etcdserverpb-lease.ts';
import {
  type WatchRequest,
  type WatchResponse,
  watchRequest,
  watchResponse,
} from '../../../src/etcd/proto/etcdserverpb-watch.ts';
import { answerWith, fail, framed, grpcServer } from '../../support/clients/grpc-answers.ts';

const closers: (() => void)[] = [];
afterEach(() => {
  for (const close of closers.splice(0).reverse()) close();
});

/** Starts a server that gives each message of a stream to `take`, without its prefix. Each comes in a piece of its own. */
async function clientBefore(take: (stream: ServerHttp2Stream, message: Buffer) => void): Promise<EtcdClient> {
  const { address, close } = await grpcServer((stream) => {
    stream.on('data', (chunk: Buffer) => {
      for (let rest = chunk; rest.length > 0;) {
        const end = 5 + rest.readUInt32BE(1);
        take(stream, rest.subarray(5, end));
        rest = rest.subarray(end);
      }
    });
  });
  const client = new EtcdClient({ endpoints: [address] });
  closers.push(close, () => client.close());
  return client;
}

function send(stream: ServerHttp2Stream, message: Buffer): void {
  if (!stream.headersSent) stream.respond({ ':status': 200, 'content-type': 'application/grpc' });
  stream.write(framed(message));
}

type Serve = (
  request: WatchRequest,
  answer: (revision: number, fields?: Partial<WatchResponse>) => void,
  stream: ServerHttp2Stream,
) => void;

async function watching(serve: Serve, options: WatchOptions = {}): Promise<Watch> {
  const client = await clientBefore((stream, message) => {
    const answer = (revision: number, fields: Partial<WatchResponse> = {}) => {
      const header = { clusterId: 1n, memberId: 1n, revision, raftTerm: 1 };
      send(stream, watchResponse.encode(watchResponse.create({ header, ...fields })));
    };
    serve(watchRequest.decode(message), answer, stream);
  });
  return new Watch(client, { key: Buffer.from('k'), startRevision: 5 }, options);
}

function eventAt(modRevision: number): WatchResponse['events'][number] {
  const key = Buffer.from('k');
  return { type: 0, kv: { key, createRevision: 1, modRevision, version: 1, value: key, lease: 0n }, prevKv: null };
}

async function updatesOf(watch: Watch): Promise<string[]> {
  const seen: string[] = [];
  for await (const { type, response } of watch) seen.push(`${type} ${response.events.map((e) => e.kv?.modRevision)}`);
  return seen;
}

describe('a watch', () => {
  it('continues after the last event when its server is lost', async () => {
    const starts: number[] = [];
    const watch = await watching((request, answer, stream) => {
      const start = request.createRequest?.startRevision ?? 0;
      starts.push(start);
      answer(20, { created: true });
      answer(20, { events: [eventAt(start), eventAt(start + 1)] });
      answer(20, { events: [eventAt(start + 2)], fragment: true });
      if (starts.length < 3) setImmediate(() => stream.session?.destroy());
      else answer(0, { canceled: true, compactRevision: 15 });
    });
    expect(await updatesOf(watch)).toEqual(['created ', 'events 5,6', 'events 7,8', 'events 9,10']);
    expect(starts).toEqual([5, 7, 9]);
    expect(watch.failure?.message).toBe('etcdserver: mvcc: required revision has been compacted');
    expect(watch.compactRevision).toBe(15);
  });

  it('of a user continues when a login was not answered in time', async () => {
    // On a busy machine, other logins may take too long as well.
    let [streams, laterLogins] = [0, 0];
    const { address, close } = await grpcServer((stream, path) => {
      if (path === '/etcdserverpb.Auth/Authenticate') {
        if (streams === 0 || ++laterLogins > 1) answerWith(stream, path, { token: 'of ann' });
        return;
      }
      streams++;
      send(stream, watchResponse.encode(watchResponse.create({ created: streams === 1, canceled: streams > 1 })));
      if (streams === 1) setImmediate(() => stream.session?.destroy());
    });
    const client = new EtcdClient({ endpoints: [address], user: { name: 'ann', password: 'x' }, loginTimeoutMs: 200 });
    closers.push(close, () => client.close());
    const watch = new Watch(client, { key: Buffer.from('k') });
    expect(await updatesOf(watch)).toEqual(['created ']);
    expect([streams, laterLogins > 1]).toEqual([2, true]);
  });

  it('ends without a failure when its caller is done with it', async () => {
    const serve: Serve = (_, answer) => answer(20, { created: true });
    const leaving = await watching(serve);
    for await (const _ of leaving) break;
    expect(leaving.failure).toBeNull();
    const controller = new AbortController();
    const aborted = await watching(serve, { signal: controller.signal });
    const updates = updatesOf(aborted);
    controller.abort();
    await updates;
    expect(aborted.failure).toBeNull();
  });

  it('fails if its server has no leader and it wants one', async () => {
    const watch = await watching((_request, _answer, stream) => fail(stream, 14, 'etcdserver: no leader'));
    expect(await updatesOf(watch)).toEqual([]);
    expect(watch.failure?.message).toBe('etcdserver: no leader');
  });

  it('asks for progress as soon as it has begun', async () => {
    const watch = await watching((request, answer) => {
      if (request.createRequest !== null) answer(20, { created: true });
      else answer(20, { watchId: -1n });
    });
    watch.requestProgress();
    const seen: WatchUpdate['type'][] = [];
    for await (const { type } of watch) if (seen.push(type) === 2) break;
    expect(seen).toEqual(['created', 'progress']);
  });

  it('asks a new server for progress only once that has created the watch', async () => {
    let creations = 0;
    const watch: Watch = await watching((request, answer, stream) => {
      if (request.createRequest === null) return answer(5, { watchId: -1n });
      if (++creations === 1) {
        answer(4, { created: true });
        return stream.session?.ping(() => stream.session?.destroy());
      }
      watch.requestProgress();
      // etcd holds the events back until it has confirmed the watch, but answers a request for progress at once.
      stream.session?.ping(() =>
        stream.session?.ping(() => {
          answer(4, { created: true });
          answer(5, { events: [eventAt(5)] });
        }),
      );
    });
    const seen: WatchUpdate['type'][] = [];
    for await (const { type } of watch) if (seen.push(type) === 3) break;
    expect(seen).toEqual(['created', 'events', 'progress']);
  });
});

describe('a lease', () => {
  it('is renewed on another connection when the first one is lost, until it is gone', { tags: 'slow' }, async () => {
    let renewals = 0;
    const client = await clientBefore((stream, message) => {
      const { id } = leaseKeepAliveRequest.decode(message);
      renewals++;
      if (renewals === 2) stream.session?.destroy();
      else
        send(stream, leaseKeepAliveResponse.encode(leaseKeepAliveResponse.create({ id, ttl: renewals < 4 ? 3 : 0 })));
    });
    const keeper = new LeaseKeeper(client);
    const answers: number[] = [];
    await new Promise<void>((lost) => keeper.keep(7n, { renewed: ({ ttl }) => answers.push(ttl), lost }));
    expect(answers).toEqual([3, 3]);
    expect(await renewOnce(client, 7n)).toMatchObject({
      ok: false,
      error: { message: 'etcdserver: requested lease not found' },
    });
  });
});
