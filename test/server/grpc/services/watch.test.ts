import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { watchCreateRequest, watchRequest, watchResponse } from '../../../../src/etcd/proto/etcdserverpb-watch.ts';
import { jitteredMs, progressIntervalMs } from '../../../../src/server/grpc/services/watch.ts';
import { frameType } from '../../../../src/server/http2/frame.ts';
import { TestClient } from '../../../support/clients/client.ts';
import { type ServedMember, serveFakeMember } from '../../../support/member/served-member.ts';
import { dataFrame, frame, RawPeer, requestFields } from '../../http2/raw-peer.ts';

let served: ServedMember;
let client: TestClient;
beforeEach(async () => {
  served = await serveFakeMember();
  client = new TestClient(`http://${served.address}`);
});
afterEach(async () => {
  client.close();
  await served.close();
});

const polling = { timeout: 10_000 };

interface Response {
  readonly watch_id: string;
  readonly created: boolean;
  readonly header: { readonly revision: string };
  readonly events: readonly { readonly kv: { readonly key: Buffer; readonly mod_revision: string } }[];
}

const watchOf = (key: string, fields: object = {}) => ({ create_request: { key: Buffer.from(key), ...fields } });

function open() {
  const stream = client.stream('etcdserverpb.Watch/Watch');
  const ended = new Promise<string>((done) => {
    stream.on('error', (error: Error & { code: number; details: string }) => done(`${error.code} ${error.details}`));
  });
  const responses: Response[] = [];
  const read = (): void => {
    stream.on('data', (response) => responses.push(response as unknown as Response));
  };
  return { stream, ended, responses, read };
}

const requestFor = (key: string) =>
  watchRequest.create({ createRequest: watchCreateRequest.create({ key: Buffer.from(key) }) });

/** Opens a stream over a connection whose windows stay as they are. */
async function connect(): Promise<RawPeer> {
  const peer = await RawPeer.connect(Number(served.address.split(':')[1]));
  peer.send(peer.headers(1, requestFields('/etcdserverpb.Watch/Watch')));
  return peer;
}

function messagesIn(data: Buffer): Buffer[] {
  const messages: Buffer[] = [];
  for (let pos = 0; pos < data.length;) {
    const end = pos + 5 + data.readUInt32BE(pos + 1);
    messages.push(data.subarray(pos + 5, end));
    pos = end;
  }
  return messages;
}

describe('a stream of watches', () => {
  it('brings an event to thousands of watchers, each with its id', async () => {
    const { stream, responses, read } = open();
    read();
    const count = 1_000;
    for (let i = 0; i < count; i++) stream.write(watchOf('a'));
    await expect.poll(() => responses.length, polling).toBe(count);
    await client.put('a', 'v');
    await expect.poll(() => responses.length, polling).toBe(2 * count);
    const ids = responses.slice(count).map(({ watch_id }) => Number(watch_id));
    expect(ids.sort((a, b) => a - b)).toEqual(Array.from({ length: count }, (_, i) => i));
    stream.cancel();
    await expect.poll(() => served.member.watchable).toMatchObject({ streams: 0, watchers: 0 });
  });

  it('keeps little for a client that does not read, and then sends it everything', async () => {
    const peer = await connect();
    peer.send(dataFrame(1, watchRequest.encode(requestFor('a')), 0));
    await expect.poll(() => served.member.watchable.watchers).toBe(1);
    const count = 120;
    for (let i = 0; i < count; i++) await client.put('a', 'v'.repeat(20_000));
    expect(served.member.watchable.slowWatchers).toBe(1);
    expect(served.member.watchable.eventsSent).toBeLessThan(5);
    const room = Buffer.alloc(4);
    room.writeUInt32BE(1 << 24);
    peer.send(frame(frameType.windowUpdate, 0, 0, room), frame(frameType.windowUpdate, 0, 1, room));
    peer.answersPings = true;
    peer.answer((await peer.until(({ type, flags }) => type === frameType.ping && flags === 0)).payload);
    await expect.poll(() => served.member.watchable.slowWatchers).toBe(0);
    await peer.sync();
    const events = messagesIn(peer.data(1)).flatMap((message) => watchResponse.decode(message).events);
    expect(events.map(({ kv }) => kv?.modRevision)).toEqual(Array.from({ length: count }, (_, i) => i + 2));
    peer.destroy();
  });

  it('is not told of progress all the time if the interval is very long', () => {
    // A timer that waits for longer fires a thousand times a second.
    for (const days of [23, 24, 24.8]) {
      const intervalMs = progressIntervalMs(days * 86_400_000);
      expect(jitteredMs(intervalMs, { below: (bound) => bound - 1 })).toBeLessThan(2 ** 31);
    }
  });

  it('tells a quiet watcher of progress, if it asks for that', async () => {
    const { stream, responses, read } = open();
    read();
    stream.write(watchOf('a', { progress_notify: true }));
    stream.write(watchOf('a'));
    await expect.poll(() => responses.length).toBe(2);
    await client.put('b', 'v');
    await expect.poll(() => responses.at(-1)).toMatchObject({ watch_id: '0', header: { revision: '2' }, events: [] });
    expect(responses.slice(2).every(({ watch_id }) => watch_id === '0')).toBe(true);
    stream.cancel();
  });

  it('ends with a request that does not decode, which is counted', async () => {
    const peer = await connect();
    peer.send(dataFrame(1, watchRequest.encode(requestFor('a')), 0), dataFrame(1, Buffer.from('08', 'hex'), 0));
    expect((await peer.end(1)).fields.join(' ')).toMatch(/^grpc-status 13 .* wrong wireType/);
    expect(served.events).toEqual(['failed to receive']);
    expect(served.member.watchable).toMatchObject({ streams: 0, watchers: 0 });
    peer.destroy();
  });

  it('is refused by a learner', async () => {
    served.member.learner = true;
    expect(await open().ended).toBe('9 etcdserver: rpc not supported for learner');
  });
});
