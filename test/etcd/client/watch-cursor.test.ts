/** A watch that changes servers at any moment, even between the fragments of a response, gets every event once. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { WatchCursor } from '../../../src/etcd/client/watch-cursor.ts';
import { type WatchResponse, watchCreateRequest, watchResponse } from '../../../src/etcd/proto/etcdserverpb-watch.ts';

type Event = WatchResponse['events'][number];

function response(revision: number, fields: Partial<WatchResponse>): WatchResponse {
  return watchResponse.create({ header: { clusterId: 1n, memberId: 1n, revision, raftTerm: 1 }, ...fields });
}

function eventOf(revision: number, index: number): Event {
  const key = Buffer.from(`${revision}/${index}`);
  const kv = { key, createRevision: revision, modRevision: revision, version: 1, value: key, lease: 0n };
  return { type: 0, kv, prevKv: null };
}

const textOf = (event: Event) => Buffer.from(event.kv?.key ?? '').toString();

/** A server's side of a watch: the responses that it would send, one after the other. */
function* served(start: number, current: () => number, perRevision: number): Generator<WatchResponse> {
  for (let revision = start; ; revision++) {
    while (revision > current()) yield response(current(), { watchId: -1n });
    const events = Array.from({ length: perRevision }, (_, i) => eventOf(revision, i));
    for (const [i, event] of events.entries()) {
      yield response(current(), { events: [event], fragment: i + 1 < events.length });
    }
  }
}

const step = fc.constantFrom('write', 'receive', 'receive', 'receive', 'lose');

describe('a watch', () => {
  it.each([
    ['from now on', 0],
    ['from a revision', 3],
    ['from a revision to come', 9],
  ])('%s gets each event once, in order, whole revisions at a time', async (_, startRevision) => {
    const run = fc.record({
      steps: fc.array(step, { maxLength: 60 }),
      raced: fc.integer({ min: 0, max: 3 }),
      losesFirst: fc.boolean(),
    });
    await fc.assert(
      fc.property(run, ({ steps, raced, ...lost }) => {
        let { losesFirst } = lost;
        let revision = 5;
        let first = startRevision;
        const cursor = new WatchCursor(watchCreateRequest.create({ startRevision }));
        const received: string[] = [];
        const connect = () => {
          const request = cursor.resume();
          const start = request.startRevision === 0 ? revision + 1 : request.startRevision;
          revision += raced; // others write before the server has said that it watches
          const isLost = losesFirst && first === 0;
          losesFirst = false;
          if (!isLost) {
            cursor.take(response(revision, { created: true }));
            if (first === 0) first = revision + 1;
          }
          return served(start, () => revision, 2);
        };
        const receive = (): void => {
          const news = cursor.take(server.next().value);
          if (news.type === 'events') received.push(...news.response.events.map(textOf));
        };
        let server = connect();
        if (first === 0) server = connect();
        for (const next of steps) {
          if (next === 'write') revision++;
          else if (next === 'lose') server = connect();
          else receive();
        }
        const expected = received.map((_text, i) => `${first + Math.floor(i / 2)}/${i % 2}`);
        expect(received).toEqual(expected);
        expect(received.length % 2).toBe(0);
      }),
    );
  });

  it('from now on continues after the revision at which it was created, wherever that server had begun', () => {
    const cursor = new WatchCursor(watchCreateRequest.create({}));
    expect(cursor.resume().startRevision).toBe(0);
    expect(cursor.take(response(6, { created: true })).type).toBe('created');
    expect(cursor.resume().startRevision).toBe(7);
    expect(cursor.take(response(8, { events: [eventOf(6, 0)] })).type).toBe('none');
    expect(cursor.resume().startRevision).toBe(7);
    const news = cursor.take(response(8, { events: [eventOf(6, 0), eventOf(7, 0), eventOf(7, 1)] }));
    expect(news).toMatchObject({ type: 'events', response: { events: [eventOf(7, 0), eventOf(7, 1)] } });
    expect(cursor.resume().startRevision).toBe(8);
  });

  it('does not hide that its server splits a revision or repeats itself', () => {
    const cursor = new WatchCursor(watchCreateRequest.create({ startRevision: 3 }));
    for (const event of [eventOf(3, 0), eventOf(3, 1), eventOf(3, 1)]) {
      expect(cursor.take(response(3, { events: [event] }))).toMatchObject({
        type: 'events',
        response: { events: [event] },
      });
    }
    expect(cursor.resume().startRevision).toBe(4);
  });

  it.each([
    [{ canceled: true, compactRevision: 7 }, 7, 'etcdserver: mvcc: required revision has been compacted'],
    [{ canceled: true }, null, 'etcdserver: mvcc: required revision is a future revision'],
    [{ canceled: true, created: true, cancelReason: 'denied' }, null, 'denied'],
  ])('says why its server has ended it: %j', (fields, compactRevision, message) => {
    const news = new WatchCursor(watchCreateRequest.create({})).take(response(9, fields));
    expect(news).toMatchObject({ type: 'cancelled', compactRevision, failure: { message } });
  });
});
