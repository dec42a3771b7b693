import { createServer } from 'node:net';
import { afterEach, describe, expect, it, vi } from 'vitest';
import type { LinkRule } from '../../../src/faults/model/link-backend.ts';
import { laneBytesMax } from '../../../src/faults/proxy/lane.ts';
import { wholeLink } from '../../../src/faults/proxy/link-policy.ts';
import { settled, until } from '../../support/until.ts';
import { chunkOf, type End, FakeCluster, handshakeBytes, post } from './fabric-harness.ts';

let cluster: FakeCluster;
afterEach(() => cluster.close());

function cut(from: string, to: string, mode: LinkRule['mode'] = 'hold'): LinkRule {
  return { ...wholeLink(from, to), cut: true, mode };
}

function cutBoth(a: string, b: string, mode: LinkRule['mode'] = 'hold'): LinkRule[] {
  return [cut(a, b, mode), cut(b, a, mode)];
}

function set(rules: readonly LinkRule[]): void {
  cluster.setRules(rules);
}

function counters(from: string, to: string) {
  const link = cluster.proxy.observed().find((one) => one.from === from && one.to === to);
  return link ?? { passed: 0, hit: 0, released: 0 };
}

function hitsOfOthers(from: string, to: string): number {
  const others = cluster.proxy.observed().filter((one) => one.from !== from || one.to !== to);
  return others.reduce((sum, one) => sum + one.hit, 0);
}

describe('a fabric between members', () => {
  it.each([3, 5])('cuts and heals each directed link of %i members alone', async (count) => {
    cluster = await FakeCluster.start(count);
    const links = new Map<string, { stream: { dialer: End; server: End }; posts: { dialer: End; server: End } }>();
    for (const [from, to] of cluster.pairs) {
      const stream = await cluster.stream(from, to);
      links.set(`${from} ${to}`, { stream, posts: await cluster.connect(from, to) });
    }
    const sendAll = (text: string) => {
      for (const { stream, posts } of links.values()) {
        stream.server.socket.write(chunkOf(text));
        posts.dialer.socket.write(post(text));
      }
    };
    const arrived = (text: string) =>
      [...links].flatMap(([link, { stream, posts }]) => [
        ...(stream.dialer.text.includes(text) ? [`${link} stream`] : []),
        ...(posts.server.text.includes(text) ? [`${link} post`] : []),
      ]);
    const all = [...links.keys()].flatMap((link) => [`${link} stream`, `${link} post`]);
    for (const [from, to] of cluster.pairs) {
      const link = `${from} ${to}`;
      const lost = all.filter((one) => one.startsWith(link));
      const before = counters(from, to);
      const othersBefore = hitsOfOthers(from, to);
      set([cut(from, to)]);
      const text = `while ${link} is cut;`;
      sendAll(text);
      const others = [...links].filter(([name]) => name !== link);
      for (const [, { stream, posts }] of others) {
        await Promise.all([stream.dialer.until(text), posts.server.until(text)]);
      }
      // The cut has taken effect: two messages were held, and none has passed.
      await until(() => counters(from, to).hit === before.hit + 2);
      expect(counters(from, to).passed).toBe(before.passed);
      expect(arrived(text)).toEqual(all.filter((one) => !lost.includes(one)));
      expect(hitsOfOthers(from, to)).toBe(othersBefore);
      expect(counters(from, to).released).toBe(before.released);
      set([]);
      expect(counters(from, to).released).toBe((before.released ?? 0) + 2);
      await Promise.all([links.get(link)?.stream.dialer.until(text), links.get(link)?.posts.server.until(text)]);
      expect(arrived(text)).toEqual(all);
    }
  });

  it('lets a new connection wait while both directions are held, and go on after', async () => {
    cluster = await FakeCluster.start(2);
    set(cutBoth('m1', 'm2'));
    const waiting = cluster.connect('m1', 'm2');
    const leaving = await cluster.greet('m1', '192.0.2.2', cluster.member('m2').port);
    leaving.socket.end();
    await leaving.ended;
    await until(() => counters('m1', 'm2').hit >= 2);
    set([]);
    set([]);
    const { dialer, server } = await waiting;
    server.socket.write('hello');
    await dialer.until(handshakeBytes + 5);
  });

  it('connects when one direction is cut: what the connection is for is not known yet', async () => {
    cluster = await FakeCluster.start(2);
    set([cut('m1', 'm2')]);
    const { stream, posts } = { stream: await cluster.stream('m2', 'm1'), posts: await cluster.connect('m1', 'm2') };
    stream.server.socket.write(chunkOf('passes'));
    await stream.dialer.until('passes');
    posts.dialer.socket.write('GET /raft/probing HTTP/1.1\r\n\r\n');
    await posts.server.until('probing');
    posts.dialer.socket.write(post('held'));
    await until(() => counters('m1', 'm2').hit > 0);
    expect(posts.server.text).not.toContain('POST');
    set([]);
    await posts.server.until('held');
  });

  it('resets what carries messages of a link, and refuses more of it', async () => {
    cluster = await FakeCluster.start(2);
    const there = await cluster.stream('m1', 'm2');
    const back = await cluster.stream('m2', 'm1');
    set([cut('m1', 'm2', 'reset')]);
    await there.dialer.ended;
    expect(there.dialer.over).toBe('reset');
    expect(counters('m1', 'm2').hit).toBe(1);
    back.server.socket.write(chunkOf('alive'));
    await back.dialer.until('alive');

    const again = await cluster.connect('m1', 'm2');
    again.dialer.socket.write(post('never'));
    await again.dialer.ended;
    expect(again.server.text).toBe('');
    expect(counters('m1', 'm2').hit).toBe(2);

    set(cutBoth('m1', 'm2', 'reset'));
    await back.dialer.ended;
    const refused = await cluster.greet('m1', '192.0.2.2', cluster.member('m2').port);
    await refused.until(handshakeBytes);
    expect(refused.received[5]).toBe(5);
    set([]);
    await cluster.connect('m1', 'm2');
  });

  it('treats TLS as packets: each direction alone', async () => {
    cluster = await FakeCluster.start(2);
    const { dialer, server } = await cluster.connect('m1', 'm2');
    const hello = Buffer.from([0x16, 3, 1, 0, 1, 9]);
    dialer.socket.write(hello);
    await server.until(hello.length);
    set([cut('m1', 'm2')]);
    dialer.socket.write('up');
    server.socket.write('down');
    await dialer.until('down');
    await until(() => counters('m1', 'm2').hit > 0);
    expect(server.received.equals(hello)).toBe(true);
    set([cut('m2', 'm1')]);
    await server.until('up');
    server.socket.write('later');
    await until(() => counters('m2', 'm1').hit > 0);
    expect(dialer.text).not.toContain('later');
    set([]);
    await dialer.until('later');
  });

  it('holds a bounded number of bytes, and loses none of them', async () => {
    cluster = await FakeCluster.start(2);
    const { dialer, server } = await cluster.connect('m1', 'm2');
    dialer.socket.write('SSH-2.0');
    await server.until('SSH');
    set([cut('m2', 'm1')]);
    const sent = Buffer.alloc(16 * laneBytesMax, 'etcd 3.6.5 ');
    server.socket.write(sent);
    await until(() => counters('m2', 'm1').hit > 0);
    await settled(() => counters('m2', 'm1').hit);
    expect(server.socket.writableLength).toBeGreaterThan(0);
    set([]);
    await dialer.until(handshakeBytes + sent.length);
    expect(dialer.received.subarray(handshakeBytes).equals(sent)).toBe(true);
  });

  it('delays each direction by its own rule, in order, and no more once healed', async () => {
    cluster = await FakeCluster.start(2);
    const { dialer, server } = await cluster.stream('m2', 'm1');
    set([{ ...wholeLink('m2', 'm1'), delayMs: 60, jitterMs: 20 }]);
    const startMs = performance.now();
    for (let at = 0; at < 10; at++) server.socket.write(chunkOf(`message ${at}`));
    await dialer.until('message 9');
    expect(performance.now() - startMs).toBeGreaterThan(39);
    const order = [...dialer.text.matchAll(/message (\d)/g)].map(([, at]) => Number(at));
    expect(order).toEqual([0, 1, 2, 3, 4, 5, 6, 7, 8, 9]);
    expect(counters('m2', 'm1')).toMatchObject({ passed: 0, hit: 10 });

    set([{ ...wholeLink('m2', 'm1'), delayMs: 3_600_000 }]);
    server.socket.write(chunkOf('much later'));
    await until(() => counters('m2', 'm1').hit === 11);
    // Another fault delays the link as well, and stays.
    set([{ ...wholeLink('m2', 'm1'), delayMs: 1 }]);
    await dialer.until('much later');
  });

  it('delays bytes that are no Raft messages as well', async () => {
    cluster = await FakeCluster.start(2);
    const { dialer, server } = await cluster.connect('m1', 'm2');
    set([{ ...wholeLink('m1', 'm2'), delayMs: 60_000 }]);
    dialer.socket.write('GET /version HTTP/1.1\r\n\r\n');
    expect(await settled(() => server.text)).toBe('');
    set([]);
    await server.until('/version');
  });

  it('probes a link on which nothing is said, and the probe meets the rules', async () => {
    cluster = await FakeCluster.start(2);
    for (const type of ['message', 'msgapp'] as const) {
      const { dialer } = await cluster.stream('m1', 'm2', type);
      const before = counters('m1', 'm2');
      set([cut('m1', 'm2')]);
      cluster.proxy.probe([{ from: 'm2', to: 'm1' }]);
      expect(counters('m1', 'm2')).toEqual(before);
      cluster.proxy.probe([{ from: 'm1', to: 'm2' }]);
      expect(counters('m1', 'm2').hit).toBe(before.hit + 1);
      expect(counters('m1', 'm2').passed).toBe(before.passed);
      set([{ ...wholeLink('m1', 'm2'), loss: 1 }]);
      cluster.proxy.probe([{ from: 'm1', to: 'm2' }]);
      expect(counters('m1', 'm2').hit).toBe(before.hit + 2);
      set([]);
      const frame = type === 'msgapp' ? '\0' : `${'\0'.repeat(7)}\x06\x08\x08\x10\0\x18\0`;
      await dialer.until(`\r\n\r\n${frame.length.toString(16)}\r\n${frame}\r\n`);
      dialer.socket.destroy();
      await dialer.ended;
    }
  });

  it('loses whole messages of a stream', async () => {
    cluster = await FakeCluster.start(2);
    const { dialer, server } = await cluster.stream('m1', 'm2');
    set([{ ...wholeLink('m1', 'm2'), loss: 0.5 }]);
    for (let at = 0; at < 200; at++) server.socket.write(chunkOf(`message ${at};`));
    await until(() => counters('m1', 'm2').hit + counters('m1', 'm2').passed === 200);
    const { hit } = counters('m1', 'm2');
    expect(hit).toBeGreaterThan(60);
    expect(hit).toBeLessThan(140);
    set([]);
    server.socket.write(chunkOf('the end'));
    await dialer.until('the end');
    expect([...dialer.text.matchAll(/message \d+;/g)].length).toBe(200 - hit);
  });

  it('delivers what a member said before it went, after the cut', async () => {
    cluster = await FakeCluster.start(2);
    const { dialer, server } = await cluster.connect('m1', 'm2');
    set([cut('m1', 'm2')]);
    dialer.socket.end(post('last words'));
    await until(() => counters('m1', 'm2').hit > 0);
    set([]);
    await server.until('last words');
    await new Promise((resolve) => (server.over === null ? server.socket.once('end', resolve) : resolve(null)));
  });

  it.each(['dialer', 'server'] as const)('forgets a connection whose %s gives up on held messages', async (side) => {
    cluster = await FakeCluster.start(2);
    const carry = vi.spyOn(cluster.proxy, 'carry');
    const ends = await (side === 'dialer' ? cluster.stream('m1', 'm2') : cluster.connect('m1', 'm2'));
    const [, ...sockets] = carry.mock.calls[0] ?? expect.fail('nothing is carried');
    set([cut('m1', 'm2')]);
    if (side === 'dialer') ends.server.socket.write(chunkOf('held'));
    else ends.dialer.socket.write(post('held'));
    await until(() => counters('m1', 'm2').hit > 0);
    ends[side].socket.end();
    await until(() => sockets.every(({ closed }) => closed));
  });

  it('tells nothing of a crashed member until a cut of both directions is healed', async () => {
    cluster = await FakeCluster.start(2);
    const { dialer, server } = await cluster.stream('m1', 'm2');
    set(cutBoth('m1', 'm2'));
    server.socket.resetAndDestroy();
    expect(await settled(() => dialer.over)).toBeNull();
    set([]);
    await dialer.ended;
    expect(dialer.over).toBe('reset');
  });

  it('passes the end of either side on', async () => {
    cluster = await FakeCluster.start(2);
    for (const side of ['dialer', 'server'] as const) {
      const ends = await cluster.stream('m1', 'm2');
      ends[side].socket.destroy();
      await ends[side === 'dialer' ? 'server' : 'dialer'].ended;
    }
  });

  it('says no to strangers, and to addresses of no member', async () => {
    cluster = await FakeCluster.start(1);
    const stranger = await cluster.greet('m1', '192.0.2.1', cluster.member('m1').port, 'guess');
    await stranger.ended;
    const nowhere = await cluster.greet('m1', '192.0.2.9', 2380);
    await nowhere.ended;
    expect([stranger.received[5], nowhere.received[5]]).toEqual([5, 4]);
  });

  it('relays members to everybody else', async () => {
    cluster = await FakeCluster.start(1);
    const other = createServer((socket) => socket.end('hello')).listen(0, '127.0.0.1');
    await new Promise((resolve) => other.once('listening', resolve));
    const address = other.address();
    const port = typeof address === 'object' && address !== null ? address.port : 0;
    const dialer = await cluster.greet('m1', '127.0.0.1', port);
    await dialer.until('hello');
    await dialer.ended;
    await new Promise((resolve) => other.close(resolve));
    const refused = await cluster.greet('m1', '127.0.0.1', port);
    await refused.ended;
    expect(refused.received[5]).toBe(4);
  });
});
