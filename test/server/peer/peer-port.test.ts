import { once } from 'node:events';
import { type AddressInfo, connect as connectPlain, createServer } from 'node:net';
import { afterAll, afterEach, describe, expect, it } from 'vitest';
import { messageType, newMessage } from '../../../src/etcd/proto/raftpb.ts';
import { encodeMessage } from '../../../src/etcd/proto/raftpb-message.ts';
import { requestSilenceMs } from '../../../src/server/peer/limits.ts';
import { createPeerPort } from '../../../src/server/peer/peer-port.ts';
import { nobodyListens } from '../../support/machine/nobody.ts';
import { ManualClock } from '../../support/manual-clock.ts';
import { until } from '../../support/until.ts';
import { ask, closeAll, startMember, type TestMember, testClusterId } from './harness.ts';

const nobody = await nobodyListens();
afterAll(() => nobody.remove());

afterEach(closeAll);

const cluster = testClusterId.toString(16);
const good = {
  'X-Server-From': 'b',
  'X-Server-Version': '3.5.21',
  'X-Min-Cluster-Version': '3.0.0',
  'X-Etcd-Cluster-ID': cluster,
  'X-PeerURLs': nobody.url,
};

async function member(): Promise<TestMember> {
  const started = await startMember(0xan);
  started.transport.addPeer(0xcn, [nobody.url]);
  started.removedIds.add(0xdn);
  return started;
}

describe('the peer port answers as etcd 3.6.5', () => {
  it.each([
    ['GET', '/raft', {}, 405, 'Method Not Allowed\n'],
    ['POST', '/raft', {}, 412, 'incompatible version\n'],
    ['POST', '/raft', { ...good, 'X-Server-Version': '2.3.8' }, 412, 'incompatible version\n'],
    ['POST', '/raft', { ...good, 'X-Min-Cluster-Version': '3.7.0' }, 412, 'incompatible version\n'],
    ['POST', '/raft', { ...good, 'X-Server-Version': 'nonsense' }, 412, 'incompatible version\n'],
    ['POST', '/raft', { ...good, 'X-Etcd-Cluster-ID': '1' }, 412, 'cluster ID mismatch\n'],
    ['POST', '/raft', { ...good, 'X-Etcd-Cluster-ID': `0${cluster}` }, 412, 'cluster ID mismatch\n'],
    ['POST', '/raft', good, 400, 'error unmarshalling raft message\n'],
    ['GET', '/raft/stream/msgapp', {}, 412, 'incompatible version\n'],
    ['POST', '/raft/stream/msgapp/c', good, 405, 'Method Not Allowed\n'],
    ['GET', '/raft/stream/msgappv2/c', good, 404, 'invalid path\n'],
    ['GET', '/raft/stream/msgapp/xyz', good, 404, 'invalid from\n'],
    ['GET', '/raft/stream/msgapp/d', good, 410, 'removed member\n'],
    ['GET', '/raft/stream/message/b', good, 404, 'error sender not found\n'],
    ['GET', '/raft/stream/message/c', { ...good, 'X-Raft-To': 'b' }, 412, 'to field mismatch\n'],
    ['GET', '/raft/snapshot', good, 405, 'Method Not Allowed\n'],
    ['POST', '/raft/snapshot', good, 400, 'failed to decode raft message (unexpected EOF)\n'],
    ['GET', '/raft/other', good, 404, '404 page not found\n'],
    ['GET', '/health', {}, 404, '404 page not found\n'],
    ['GET', '/members/', {}, 404, '404 page not found\n'],
    ['POST', '/members', {}, 405, 'Method Not Allowed\n'],
    ['POST', '/version', {}, 405, 'Method Not Allowed\n'],
  ])('%s %s %j: %i', async (method, path, headers, status, body) => {
    const { url } = await member();
    const sent =
      method === 'POST' ? { method, headers, body: Buffer.from('nonsense').subarray(0, 4) } : { method, headers };
    const answer = await ask(url + path, sent);
    expect([answer.status, answer.body]).toEqual([status, body]);
    expect(answer.headers['content-type']).toBe('text/plain; charset=utf-8');
    expect(answer.headers['x-content-type-options']).toBe('nosniff');
    if (status === 405) expect(answer.headers['allow']).toBe(method === 'GET' ? 'POST' : 'GET');
    else if (path.startsWith('/raft') && path !== '/raft/other')
      expect(answer.headers['x-etcd-cluster-id']).toBe(cluster);
    if (status !== 405 && path.startsWith('/raft/stream')) expect(answer.headers['x-server-version']).toBe('3.6.5');
  });

  it('takes a message and refuses those of removed members and for others', async () => {
    const started = await member();
    const post = (from: bigint, to: bigint) =>
      ask(`${started.url}/raft`, {
        method: 'POST',
        headers: good,
        body: encodeMessage(newMessage(messageType.heartbeat, from, to, { term: 1 })),
      });
    expect(await post(0xbn, 0xan)).toMatchObject({ status: 204, body: '', headers: { 'x-etcd-cluster-id': cluster } });
    expect(await post(0xdn, 0xan)).toMatchObject({ status: 500, body: 'error processing raft message\n' });
    expect(await post(0xbn, 0xcn)).toMatchObject({ status: 500, body: 'error processing raft message\n' });
    expect(started.received.length).toBe(1);
  });

  it('serves probes, the version and the members', async () => {
    const { url } = await member();
    const probe = await ask(`${url}/raft/probing`);
    expect(probe.status).toBe(200);
    expect(probe.headers['content-type']).toBe('text/plain; charset=utf-8');
    expect(probe.body).toMatch(/^\{"OK":true,"Now":"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d{1,3})?Z"\}\n$/);
    const version = await ask(`${url}/version`);
    expect(version.headers['content-type']).toBe('application/json');
    expect(version.body).toBe('{"etcdserver":"3.6.5","etcdcluster":"3.6.0","storage":"3.6.0"}');
    const members = await ask(`${url}/members?x=1`);
    expect(members.headers['x-etcd-cluster-id']).toBe(cluster);
    expect(members.body).toBe('[]\n');
  });

  it('warns of a refused peer once, not with each of its dials', async () => {
    const started = await member();
    for (let i = 0; i < 5; i++)
      await ask(`${started.url}/raft`, { method: 'POST', headers: { ...good, 'X-Etcd-Cluster-ID': '1' } });
    const lines = started.logged.filter((line) => line.includes('request cluster ID mismatch'));
    expect(lines.map((line) => line.split(' ')[0])).toEqual(['warn', 'debug', 'debug', 'debug', 'debug']);
  });
});

it('a request may take any time, unless its sender falls silent', async () => {
  const clock = new ManualClock();
  let arrived = '';
  const port = createPeerPort({
    clock,
    handler: (request, response) => {
      request.on('data', (chunk) => {
        arrived += chunk;
      });
      request.once('end', () => response.end());
      request.on('error', (problem) => {
        arrived += problem.message;
      });
    },
  });
  try {
    const socket = connectPlain({ host: '127.0.0.1', port: await port.listen('127.0.0.1', 0) });
    socket.on('error', () => {});
    socket.resume().write('POST /raft/snapshot HTTP/1.1\r\nHost: x\r\nContent-Length: 100\r\n\r\n');
    for (let i = 1; i <= 20; i++) {
      socket.write('.');
      await until(() => arrived.length === i);
      await clock.advance(requestSilenceMs / 2);
    }
    expect(socket.closed).toBe(false);
    const closed = once(socket, 'close');
    await clock.advance(2 * requestSilenceMs);
    await closed;
    expect(arrived).toMatch(/^\.{20}i\/o timeout$/);
  } finally {
    await port.close();
  }
});

it('a connection that says nothing, or half a request, is closed', async () => {
  const port = createPeerPort({ handler: (_, response) => response.end(), headersTimeoutMs: 50 });
  const number = await port.listen('127.0.0.1', 0);
  // As in a member, the connections are accepted elsewhere.
  const listener = createServer((socket) => port.accept(socket));
  try {
    await once(listener.listen(0, '127.0.0.1'), 'listening');
    for (const at of [number, (listener.address() as AddressInfo).port])
      for (const output of ['', 'GET /version HTTP/1.1\r\nHost: x\r\n']) {
        const socket = connectPlain({ host: '127.0.0.1', port: at });
        socket.resume().write(output);
        await once(socket, 'close');
      }
  } finally {
    listener.close();
    await port.close();
  }
});
