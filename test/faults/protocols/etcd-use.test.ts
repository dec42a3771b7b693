import { expect, it } from 'vitest';
import { EtcdClientState } from '../../../src/faults/protocols/http/etcd-client-state.ts';
import { EtcdUseReader } from '../../../src/faults/protocols/http/etcd-use-reader.ts';

function newConnection(time = { ms: 0 }, client = new EtcdClientState(() => time.ms), member = 'etcd1') {
  const reader = new EtcdUseReader(client, member);
  return {
    client,
    holds: () => client.holdingsOn(member, reader.watches),
    time,
    reader,
    another: (to = member) => newConnection(time, client, to),
    use: () => client.use('web', reader.watches),
    request(path: string, body: object) {
      const text = JSON.stringify(body);
      reader.read('up', Buffer.from(`POST /v3/${path} HTTP/1.1\r\ncontent-length: ${text.length}\r\n\r\n${text}`));
      reader.read('down', Buffer.from('HTTP/1.1 200 OK\r\ntransfer-encoding: chunked\r\n\r\n'));
    },
    respond(result: object) {
      const text = JSON.stringify({ result });
      for (const byte of `${text.length.toString(16)}\r\n${text}\r\n`) reader.read('down', Buffer.from(byte));
    },
  };
}

it('follows a watch from its creation until a compaction cancels it', () => {
  const { request, respond, use, time } = newConnection();
  request('watch', { create_request: { key: btoa('c'), range_end: btoa('d') } });
  respond({ created: true });
  expect(use()).toMatchObject({
    features: ['watch'],
    coveredKeys: ['clusterctl-scratch'],
    watches: { open: 1, lasting: 0 },
  });
  time.ms = 2_000;
  respond({ events: [{ kv: { key: btoa('c') } }] });
  expect(use()).toMatchObject({ watchEvents: 1, watches: { lasting: 1 } });
  respond({ canceled: true, compact_revision: '7' });
  expect(use().watches).toEqual({ open: 0, lasting: 0, released: 0 });
});

it('notes the read with which a process reacts to an event', () => {
  const { request, respond, use, another } = newConnection();
  const read = { request_range: { key: btoa('c') } };
  request('watch', { create_request: { key: btoa('c') } });
  another().request('kv/range', read.request_range);
  expect(use().readAfterEvent).toBeUndefined();
  respond({ events: [{ kv: { key: btoa('c') } }] });
  another().request('kv/txn', { success: [read] });
  another().request('kv/range', read.request_range);
  expect(use().readAfterEvent).toBe('Txn');
});

it('keeps a lease for its TTL after the last renewal', () => {
  const { request, respond, use, time } = newConnection();
  request('lease/keepalive', { ID: '9007199254740993' });
  respond({ ID: '9007199254740993', TTL: '5' });
  time.ms = 4_999;
  expect(use()).toMatchObject({ features: ['renewal'], ttls: [5], leases: { renewed: 1 } });
  time.ms = 5_000;
  expect(use().leases.open).toBe(0);
});

it.each([
  ['auth/authenticate', {}, ['login']],
  ['lock/lock', {}, ['lock']],
  ['election/campaign', {}, ['election']],
  ['kv/txn', { compare: [{ target: 'CREATE' }], success: [{ request_put: { lease: '1' } }] }, ['lock']],
  ['kv/txn', { compare: [{ target: 'CREATE' }], success: [{ request_put: {} }] }, []],
])('reads %s %j as %j', (path, body, features) => {
  const { request, use } = newConnection();
  request(path, body);
  expect(use()).toMatchObject({ features, hasResponse: true, unreadable: undefined });
});

it('says that it cannot read TLS', () => {
  const { reader, use } = newConnection();
  reader.read('up', Buffer.from([0x16, 3, 1]));
  expect(use().unreadable).toBe('TLS');
});

function renew({ another }: ReturnType<typeof newConnection>, member: string, id = '26') {
  const connection = another(member);
  connection.request('lease/keepalive', { ID: id });
  connection.respond({ ID: id, TTL: '5' });
  return connection;
}

it('has a watch on its member, and a lease on the member that has last renewed it', () => {
  const first = newConnection();
  first.request('watch', { create_request: { key: btoa('c') } });
  first.respond({ created: true });
  const granting = first.another('etcd2');
  granting.request('lease/grant', { TTL: '5' });
  granting.respond({ ID: '26', TTL: '5' });
  expect([first.holds(), granting.holds()]).toEqual([['watch'], []]);

  renew(first, 'etcd1');
  expect([first.holds(), granting.holds()]).toEqual([['lease', 'watch'], []]);
  renew(first, 'etcd2');
  expect([first.holds(), granting.holds()]).toEqual([['watch'], ['lease']]);
  first.time.ms = 5_000;
  expect(granting.holds()).toEqual([]);
});

it.each([
  ['etcd2', ['lease']],
  ['etcd1', []],
  [null, []],
])('after the exit of %s, a lease on etcd1 is %j', (member, holds) => {
  const connection = renew(newConnection(), 'etcd1');
  connection.client.detachLeases(member);
  expect(connection.holds()).toEqual(holds);
});

const lockKey = btoa('job/1a');
it.each([
  [
    'kv/txn',
    { compare: [{ target: 'CREATE' }], success: [{ request_put: { key: lockKey, lease: '26' } }] },
    'kv/deleterange',
    { key: lockKey },
  ],
  ['lock/lock', { name: btoa('job'), lease: '26' }, 'lock/unlock', { key: lockKey }],
  ['election/campaign', { name: btoa('job'), lease: '26' }, 'election/resign', { leader: { key: lockKey } }],
])('a lease is a lock from %s on, whichever member gets that request', (take, taking, release, releasing) => {
  const renewing = renew(newConnection(), 'etcd1');
  const other = () => renewing.another('etcd2');
  other().request(take, taking);
  expect([renewing.holds(), other().holds()]).toEqual([['lock'], []]);
  other().request(release, releasing);
  expect(renewing.holds()).toEqual(['lease']);
});
