/** The stream that a proxy's watches share. The test plays the member. */
import { describe, expect, it } from 'vitest';
import { ok } from '../../../src/base/result.ts';
import { type CallFailure, connectionFailure, serverFailure } from '../../../src/etcd/client/call-failure.ts';
import type { CallOptions, EtcdClient, StreamHandler } from '../../../src/etcd/client/etcd-client.ts';
import { rpcErrors } from '../../../src/etcd/grpc/status.ts';
import { responseHeader } from '../../../src/etcd/proto/etcdserverpb-header.ts';
import {
  type WatchRequest,
  type WatchResponse,
  watchCreateRequest,
  watchResponse,
} from '../../../src/etcd/proto/etcdserverpb-watch.ts';
import { keyValue } from '../../../src/etcd/proto/mvccpb.ts';
import { reopenMs } from '../../../src/server/proxy/forward.ts';
import { progressRetryMs, sharedWatchStreams } from '../../../src/server/proxy/watch-streams.ts';
import { ManualClock } from '../../support/manual-clock.ts';
import { credentials } from './fake-call.ts';

class MemberStream {
  readonly options: CallOptions;
  readonly end: (failure: CallFailure) => void;
  readonly #answer: (revision: number, fields: Partial<WatchResponse>) => void;
  readonly #requests: string[] = [];
  #nextId = 0n;

  constructor({ message, end }: StreamHandler<WatchResponse>, options: CallOptions) {
    this.options = options;
    this.end = end;
    this.#answer = (revision, fields) =>
      message(watchResponse.create({ header: responseHeader.create({ revision }), ...fields }));
  }

  send({ createRequest: create, cancelRequest: cancel }: Partial<WatchRequest>): void {
    if (create) this.#requests.push(`watch ${create.key} from ${create.startRevision || 'now'}`);
    else this.#requests.push(cancel ? `cancel ${cancel.watchId}` : 'progress');
  }

  /** Returns the requests since the last call. */
  requests = () => this.#requests.splice(0);
  created = (revision: number) => this.#answer(revision, { created: true, watchId: this.#nextId++ });
  refused = () => this.#answer(1, { created: true, canceled: true, watchId: -1n });
  compacted = (watchId: bigint) => this.#answer(0, { watchId, canceled: true, compactRevision: 3 });
  progress = (revision: number) => this.#answer(revision, { watchId: -1n });
  event = (watchId: bigint, modRevision: number) =>
    this.#answer(modRevision, { watchId, events: [{ type: 0, kv: keyValue.create({ modRevision }), prevKv: null }] });
}

function rig() {
  const clock = new ManualClock();
  const streams: MemberStream[] = [];
  const stream = async (_: string, handler: StreamHandler<WatchResponse>, options: CallOptions) =>
    ok(streams[streams.push(new MemberStream(handler, options)) - 1]);
  // Only Watch is called, and nothing but `send` of its stream.
  const open = sharedWatchStreams({ clock, stream: stream as unknown as EtcdClient['stream'] }, () => true);
  const watch = (key: string, startRevision = 0, token = 'ann') => {
    const told: string[] = [];
    const request = watchCreateRequest.create({ key: Buffer.from(key), startRevision });
    const source = open(request, credentials('token', token), {
      update: ({ type, response }) => told.push(`${type} ${response.header?.revision}`),
      ended: ({ type }) => told.push(type),
    });
    return { ...source, told };
  };
  /** Resolves to the newest stream, after a broken one was opened again. */
  const member = async () => {
    await clock.advance(reopenMs);
    return streams.at(-1) ?? expect.unreachable();
  };
  return { clock, streams, watch, member };
}

describe("a proxy's watches", () => {
  it('share one stream for each token, which ends with the last of them', async () => {
    const { streams, watch, member } = rig();
    const [bobs, a, b] = [watch('c', 0, 'bob'), watch('a'), watch('b')];
    const anns = await member();
    expect(streams.map(({ options }) => options.metadata?.['token'])).toEqual(['bob', 'ann']);
    anns.created(1);
    anns.created(1);
    anns.event(1n, 2);
    expect([bobs.told, a.told, b.told]).toEqual([[], ['created 1'], ['created 1', 'events 2']]);
    a.close();
    expect(anns.requests()).toEqual(['watch a from now', 'watch b from now', 'cancel 0']);
    b.close();
    expect(streams.map(({ options }) => options.signal?.aborted)).toEqual([false, true]);
  });

  it('leave nothing on the member when they are refused, compacted or closed early', async () => {
    const { watch, member } = rig();
    const [refused, compacted, closed, kept] = [watch('a'), watch('b'), watch('c'), watch('d')];
    const stream = await member();
    stream.requests();
    closed.close();
    stream.refused();
    for (const _ of 'bcd') stream.created(5);
    stream.compacted(0n);
    expect(stream.requests()).toEqual(['cancel 1', 'cancel 0']);
    expect([refused, compacted, closed, kept].map(({ told }) => told)).toEqual([
      ['cancelled'],
      ['created 5', 'cancelled'],
      [],
      ['created 5'],
    ]);
  });

  it("never start in the member's future, where they would keep progress from the others", async () => {
    const { watch, member } = rig();
    const [future, past] = [watch('a', 7), watch('b', 5)];
    const stream = await member();
    for (const _ of 'abb') stream.created(5);
    expect(stream.requests()).toEqual(['watch a from now', 'watch b from now', 'cancel 1', 'watch b from 5']);
    for (const watchId of [0n, 1n]) stream.event(watchId, 6);
    stream.event(0n, 7);
    expect([future.told, past.told]).toEqual([['created 5', 'events 7'], ['created 5']]);
  });

  it.each([
    [connectionFailure('lost', null, false)],
    [serverFailure(rpcErrors.learnerNotSupported.code, rpcErrors.learnerNotSupported.message)],
  ])('continue where they were after %j, also on a member that lags', async (failure) => {
    const { watch, member } = rig();
    const { told, requestProgress } = watch('a');
    const first = await member();
    first.created(4);
    first.event(0n, 5);
    requestProgress();
    first.end(failure);
    const second = await member();
    second.created(3);
    for (const revision of [5, 6]) second.event(0n, revision);
    second.progress(6);
    expect(told).toEqual(['created 4', 'events 5', 'events 6', 'progress 6']);
  });

  it('all end when the member has no leader', async () => {
    const { streams, watch, member } = rig();
    const watches = [watch('a'), watch('b')];
    (await member()).end(serverFailure(rpcErrors.noLeader.code, rpcErrors.noLeader.message));
    await member();
    expect([watches.map(({ told }) => told), streams.length]).toEqual([[['failed'], ['failed']], 1]);
  });

  it('ask for progress again when the member has dropped the request', async () => {
    const { clock, watch, member } = rig();
    const { told, requestProgress } = watch('a');
    const stream = await member();
    stream.created(4);
    requestProgress();
    await clock.advance(progressRetryMs);
    stream.progress(4);
    await clock.advance(progressRetryMs);
    expect(stream.requests()).toEqual(['watch a from now', 'progress', 'progress']);
    expect(told).toEqual(['created 4', 'progress 4']);
  });

  it('get no progress that was reported before they were created', async () => {
    const { clock, watch, member } = rig();
    const early = watch('a');
    const stream = await member();
    stream.created(9);
    early.requestProgress();
    const late = watch('b', 2);
    stream.created(9);
    late.requestProgress();
    await clock.advance(progressRetryMs);
    stream.progress(9);
    stream.event(1n, 3);
    stream.progress(9);
    expect(early.told).toEqual(['created 9', 'progress 9']);
    expect(late.told).toEqual(['created 9', 'events 3', 'progress 9']);
  });
});
