/** A proxy's watches before members that lag, each by its own amount, and before clients that stop reading. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { statusCode } from '../../../src/etcd/grpc/status.ts';
import { responseHeader } from '../../../src/etcd/proto/etcdserverpb-header.ts';
import {
  type WatchCreateRequest,
  type WatchRequest,
  type WatchResponse,
  watchCreateRequest,
  watchRequest,
  watchResponse,
} from '../../../src/etcd/proto/etcdserverpb-watch.ts';
import { keyValue } from '../../../src/etcd/proto/mvccpb.ts';
import type { Credentials } from '../../../src/server/proxy/credentials.ts';
import { fragmentBytesMax, queuedBytesMax, WatchCall } from '../../../src/server/proxy/watch-call.ts';
import { type SourceListener, WatchFeeds } from '../../../src/server/proxy/watch-feeds.ts';
import { sweep } from '../../support/sweep.ts';
import { credentials, FakeCall } from './fake-call.ts';

interface Source {
  readonly key: string;
  readonly token: string;
  readonly listener: SourceListener;
  next: number;
  isCreated: boolean;
  isAsked: boolean;
}

const response = (revision: number, fields: Partial<WatchResponse> = {}) =>
  watchResponse.create({ header: responseHeader.create({ revision }), ...fields });

/** A cluster whose watches move only when the test says so. The value of each event is the token that it was sent to. */
class Rig {
  /** The key that each revision has written. */
  readonly history = ['', ''];
  readonly sources: Source[] = [];
  compactRevision = 0;
  readonly feeds = new WatchFeeds((request, { metadata }, listener) => {
    const key = Buffer.from(request.key).toString();
    const source = {
      key,
      token: metadata['token'] ?? '',
      listener,
      next: request.startRevision,
      isCreated: false,
      isAsked: false,
    };
    this.sources.push(source);
    return {
      requestProgress: () => Object.assign(source, { isAsked: true }),
      close: () => this.sources.splice(this.sources.indexOf(source), 1),
    };
  });

  get revision(): number {
    return this.history.length - 1;
  }

  client(token = 'ann'): Client {
    return new Client(credentials('token', token), this.feeds);
  }

  /** Lets a watch say its next thing, at a member that is `lag` revisions behind. Returns false if it has nothing to say. */
  step(source: Source, lag = 0, eventsMax = 1000): boolean {
    const revision = Math.max(1, this.revision - lag, this.compactRevision);
    const { listener } = source;
    if (!source.isCreated) {
      source.isCreated = true;
      source.next ||= revision + 1;
      listener.update({ type: 'created', response: response(revision, { created: true }) });
      return true;
    }
    const revisions = this.written(source.key, source.next, revision).slice(0, eventsMax);
    if (source.next < this.compactRevision) {
      listener.ended({
        type: 'cancelled',
        response: response(0, { canceled: true, compactRevision: this.compactRevision }),
      });
    } else if (revisions.length > 0) {
      source.next = (revisions.at(-1) ?? 0) + 1;
      const events = revisions.map((modRevision) => event(modRevision, Buffer.from(source.token)));
      listener.update({ type: 'events', response: response(revision, { events }) });
    } else if (source.isAsked && source.next <= revision + 1) {
      Object.assign(source, { isAsked: false, next: revision + 1 });
      listener.update({ type: 'progress', response: response(revision, { watchId: -1n }) });
    } else return false;
    return true;
  }

  settle(): void {
    while (this.sources.some((source) => this.step(source)));
  }

  written(key: string, from: number, to = this.revision): number[] {
    return this.history.flatMap((one, revision) =>
      one === key && revision >= from && revision <= to ? [revision] : [],
    );
  }
}

function event(modRevision: number, value: Uint8Array) {
  return { type: 0, kv: keyValue.create({ modRevision, value }), prevKv: null };
}

class Client {
  readonly call = new FakeCall();
  readonly token: string;
  readonly asked: { readonly key: string; readonly startRevision: number }[] = [];

  constructor(own: Credentials, feeds: WatchFeeds) {
    this.token = own.metadata['token'] ?? '';
    new WatchCall(this.call, own, feeds);
  }

  get responses(): readonly WatchResponse[] {
    return this.call.written.map((bytes) => watchResponse.decode(bytes));
  }

  watch(key: string, fields: Partial<WatchCreateRequest> = {}): void {
    this.asked.push({ key, startRevision: fields.startRevision ?? 0 });
    this.send({ createRequest: watchCreateRequest.create({ key: Buffer.from(key), ...fields }) });
  }

  send(request: Partial<WatchRequest>): void {
    this.call.send(watchRequest.encode(watchRequest.create(request)));
  }
}

/** Checks everything that a client was told against the history. */
function check(rig: Rig, client: Client, cancelled: ReadonlySet<bigint>): void {
  const open = new Map<bigint, { readonly key: string; next: number }>();
  const asked = [...client.asked];
  let lastEvent = 0;
  for (const { header, watchId, created, canceled, compactRevision, events } of client.responses) {
    const revision = header?.revision ?? 0;
    const watcher = open.get(watchId);
    if (created) {
      const { key, startRevision } = asked.shift() ?? expect.unreachable();
      open.set(watchId, { key, next: startRevision || revision + 1 });
    } else if (canceled) {
      if (compactRevision === 0) expect(cancelled).toContain(watchId);
      else
        expect(watcher?.next, 'a compaction ends only watchers that need what it took').toBeLessThan(compactRevision);
      open.delete(watchId);
    } else if (watchId === -1n) {
      for (const { key, next } of open.values())
        expect(rig.written(key, next, revision), 'events before progress').toEqual([]);
      expect(revision, 'progress goes back behind no event').toBeGreaterThanOrEqual(lastEvent);
    } else {
      if (watcher === undefined) expect.unreachable('events for a watcher that does not exist');
      const revisions = events.map(({ kv }) => kv?.modRevision ?? 0);
      expect(revisions).toEqual(rig.written(watcher.key, watcher.next, revisions.at(-1)));
      for (const { kv } of events) expect(Buffer.from(kv?.value ?? []).toString()).toBe(client.token);
      watcher.next = (revisions.at(-1) ?? 0) + 1;
      lastEvent = Math.max(lastEvent, watcher.next - 1);
    }
  }
  expect(asked, 'watches that were never created').toEqual([]);
  for (const { key, next } of open.values()) expect(rig.written(key, next), 'events that never came').toEqual([]);
}

it('every watcher gets each of its events once, in order, from a watch with its own token', async () => {
  const kinds =
    'put put put put step step step step step step watch watch past cancel progress progress stall drain compact'.split(
      ' ',
    );
  const action = fc.tuple(fc.constantFrom(...kinds), fc.nat(59), fc.nat(3));
  const property = fc.property(fc.array(action, { minLength: 60, maxLength: 150 }), (actions) => {
    const rig = new Rig();
    const clients = ['ann', 'ann', 'bob'].map((token) => rig.client(token));
    const cancelled = new Set<bigint>();
    for (const [kind, any, few] of actions) {
      const client = clients[any % 3] ?? expect.unreachable();
      const key = any % 4 === 0 ? 'b' : 'a';
      const source = rig.sources[any % rig.sources.length];
      if (kind === 'put') rig.history.push(key);
      else if (kind === 'step' && source !== undefined) rig.step(source, few, 1 + (any % 3));
      else if (kind === 'watch') client.watch(key);
      else if (kind === 'past') client.watch(key, { startRevision: 1 + (any % (rig.revision + 3)) });
      else if (kind === 'progress') client.send({ progressRequest: {} });
      else if (kind === 'stall') client.call.queuedBytes = queuedBytesMax;
      else if (kind === 'drain') client.call.drain();
      else if (kind === 'compact' && few === 0) rig.compactRevision = rig.revision;
      else if (kind === 'cancel') {
        cancelled.add(BigInt(few));
        client.send({ cancelRequest: { watchId: BigInt(few) } });
      }
    }
    for (const { call } of clients) call.drain();
    rig.settle();
    for (const client of clients) check(rig, client, cancelled);
    for (const { call } of clients) call.cancel();
    expect(rig.sources).toEqual([]);
  });
  await fc.assert(property, { numRuns: sweep(800) });
});

describe('watches at a proxy', () => {
  it('share one watch on the cluster only if they have the same keys, options and token', () => {
    const rig = new Rig();
    for (const token of ['ann', 'ann', 'ann', 'bob']) rig.client(token).watch('a');
    rig.client().watch('a', { prevKv: true });
    rig.client().watch('b');
    rig.settle();
    expect(rig.sources.map(({ token, key }) => `${token} ${key}`)).toEqual(['ann a', 'bob a', 'ann a', 'ann b']);
    expect(rig.feeds.coalescedWatchers).toBe(2);
  });

  it('join a shared watch when they have caught up with it', () => {
    const rig = new Rig();
    rig.history.push('a', 'a');
    rig.client().watch('a');
    rig.client().watch('a', { startRevision: 1 });
    rig.settle();
    expect(rig.sources).toHaveLength(1);
  });

  it('do not join a shared watch when the member refuses them', () => {
    const rig = new Rig();
    const [first, second] = [rig.client(), rig.client()];
    first.watch('a');
    rig.settle();
    second.watch('a');
    const refusal = { watchId: -1n, created: true, canceled: true, cancelReason: 'permission denied' };
    rig.sources[1]?.listener.ended({ type: 'cancelled', response: response(1, refusal) });
    rig.history.push('a');
    rig.settle();
    expect(second.responses).toEqual([response(1, refusal)]);
  });

  it('are not cancelled by a compaction that only the shared watch has missed', () => {
    const rig = new Rig();
    const [early, late] = [rig.client(), rig.client()];
    early.watch('a');
    rig.settle();
    rig.history.push('b', 'b');
    late.watch('a');
    rig.settle();
    rig.compactRevision = rig.history.push('a') - 1;
    rig.settle();
    expect(early.responses.at(-1)).toMatchObject({ canceled: true, compactRevision: 4 });
    expect(late.responses.at(-1)).toMatchObject({ events: [{ kv: { modRevision: 4 } }] });
  });

  it('get nothing while their client does not read, and hold up no other client', () => {
    const rig = new Rig();
    const [slow, quick] = [rig.client(), rig.client()];
    for (const client of [slow, quick]) client.watch('a');
    rig.settle();
    slow.call.queuedBytes = queuedBytesMax;
    for (let i = 0; i < 10; i++) {
      rig.history.push('a');
      rig.settle();
    }
    expect([slow.responses.length, quick.responses.length]).toEqual([2, 11]);
  });

  it('answer a request for progress once, for all of a stream', () => {
    const rig = new Rig();
    const client = rig.client();
    for (const key of ['a', 'b']) client.watch(key);
    rig.settle();
    rig.history.push('c', 'c');
    client.send({ progressRequest: {} });
    rig.settle();
    expect(client.responses.slice(2)).toEqual([response(3, { watchId: -1n })]);
  });

  it('get periodic progress only if they have asked for it', () => {
    const rig = new Rig();
    const client = rig.client();
    for (const progressNotify of [false, true]) client.watch('a', { progressNotify });
    rig.settle();
    rig.sources[0]?.listener.update({ type: 'progress', response: response(7) });
    expect(client.responses.slice(2)).toEqual([response(7, { watchId: 1n })]);
  });

  it('keep the ids that clients choose, and refuse one that is taken', () => {
    const rig = new Rig();
    const client = rig.client();
    for (const watchId of [1n, 0n, 0n, 1n]) client.watch('a', { watchId });
    rig.settle();
    expect(client.responses.map(({ watchId }) => watchId)).toEqual([1n, 0n, 2n, -1n]);
  });

  it('come in fragments if they allow it', () => {
    const rig = new Rig();
    const client = rig.client();
    for (const fragment of [true, false]) client.watch('a', { fragment });
    rig.settle();
    const events = Array.from({ length: 3 }, () => event(2, Buffer.alloc(0.4 * fragmentBytesMax)));
    rig.sources[0]?.listener.update({ type: 'events', response: response(2, { events }) });
    const shapes = client.responses.slice(2).map((one) => `${one.watchId} ${one.events.length} ${one.fragment}`);
    expect(shapes).toEqual(['0 2 true', '0 1 false', '1 3 false']);
  });

  it('break their stream if the next member refuses their token, so that the client logs in and continues', () => {
    const rig = new Rig();
    const client = rig.client();
    client.watch('a');
    rig.settle();
    rig.sources[0]?.listener.ended({
      type: 'cancelled',
      response: response(1, { canceled: true, cancelReason: 'old' }),
    });
    expect(client.call.outcome).toEqual({ code: statusCode.unavailable, message: 'old' });
  });
});
