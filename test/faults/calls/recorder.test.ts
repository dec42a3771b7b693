import { createHash } from 'node:crypto';
import * as fc from 'fast-check';
import { describe, expect, it, vi } from 'vitest';
import { tracedCallsMax } from '../../../src/faults/calls/ledger.ts';
import { keyPattern } from '../../../src/faults/protocols/labels.ts';
import {
  conversations,
  grpc,
  http,
  http2Preface,
  mysql,
  mysqlLogin,
  ok,
  postgres,
  postgresLogin,
  query,
  redis,
  uint32,
} from './conversations.ts';
import { recorded, type Turn } from './recorded.ts';

describe.each(Object.entries(conversations))('the record of %s', (_, { opening, turns, committed }) => {
  it.each([1, 2, 7, 1_000])('has the committed writes and no value, with chunks of %i bytes', (size) => {
    const relay = recorded();
    const { play, up, down } = relay.connect();
    play(opening);
    for (const [request, response] of turns) {
      for (let at = 0; at < request.length; at += size) up(request.slice(at, at + size));
      for (let at = 0; at < response.length; at += size) down(response.slice(at, at + size));
    }
    expect([relay.committed(), relay.unchecked()]).toEqual([committed, []]);
    expect(JSON.stringify(relay.ledger.trace())).not.toContain('hunter2');
  });

  it('passes every byte unchanged when messages are corrupt', async () => {
    const inserted = fc.oneof(
      fc.uint8Array({ maxLength: 4 }).map((bytes) => String.fromCharCode(...bytes)),
      fc.constantFrom(...'\'"`();$*-\n', '/*', '99999999999'),
    );
    const edits = fc.array(fc.tuple(fc.noBias(fc.nat()), fc.noBias(fc.nat()), inserted, fc.boolean()), {
      minLength: 1,
      maxLength: 4,
    });
    const property = fc.property(edits, (changes) => {
      const texts = [...opening, ...turns].flat();
      for (const [index, position, bytes, overwrites] of changes) {
        const text = texts[index % texts.length] ?? '';
        const at = position % (text.length + 1);
        texts[index % texts.length] = text.slice(0, at) + bytes + text.slice(at + (overwrites ? bytes.length : 1));
      }
      const [relay, passed] = [recorded(), [] as Buffer[]];
      const { up, down } = relay.connect({ pass: (_direction, bytes) => passed.push(bytes) });
      for (const [index, text] of texts.entries()) if (text !== '') (index % 2 === 0 ? up : down)(text);
      expect(Buffer.concat(passed).toString('latin1')).toBe(texts.join(''));
      expect(relay.writes().filter(({ count }) => !(count > 0))).toEqual([]);
    });
    const { FUZZ_RUNS = '100', FUZZ_SEED } = process.env;
    await fc.assert(property, { numRuns: Number(FUZZ_RUNS), ...(FUZZ_SEED && { seed: Number(FUZZ_SEED) }) });
  }, 600_000);
});

it('records a value for the delete of a Redis member, and none for that of a key', () => {
  const relay = recorded();
  relay.connect().play([[redis('SREM team a', 'DEL team'), ':1\r\n:1\r\n']]);
  expect(relay.writes().map(({ value }) => typeof value)).toEqual(['string', 'undefined']);
});

describe('a transaction', () => {
  const start = [postgresLogin, query('begin', 'BEGIN', 'T'), query('delete from a', 'DELETE 1', 'T')];
  const [commit, response] = query('commit', 'COMMIT');

  it('has its id on each call, and its writes on the commit', () => {
    const relay = recorded();
    relay.connect().play([...start, [commit, response], query('begin; rollback', 'BEGIN, ROLLBACK')]);
    const trace = relay.ledger.trace();
    expect(trace.map(({ transaction }) => transaction)).toEqual([undefined, 1, 1, 1, 2]);
    expect(trace.slice(2)).toMatchObject([
      { executed: [{}] },
      { committed: trace[2]?.executed },
      { isRolledBack: true },
    ]);
  });

  it('is neither committed nor unchecked when the request to commit is lost', () => {
    const relay = recorded();
    relay.arm('--label commit --lose-request');
    relay.connect().play([...start, [commit, '']]);
    expect([relay.committed(), relay.unchecked()]).toEqual([[], []]);
  });

  it('is committed when its lost response comes in two chunks', async () => {
    const [relay, closed] = [recorded(), Promise.withResolvers<void>()];
    const reset = vi.fn(() => closed.resolve());
    const { play, down } = relay.connect({ reset });
    relay.arm('--label commit --lose-response');
    play([...start, [commit, response.slice(0, 3)]]);
    expect(reset).not.toHaveBeenCalled();
    down(response.slice(3));
    await closed.promise;
    expect([relay.committed(), relay.unchecked()]).toEqual([['delete a 1'], []]);
  });

  it.each(['begin', 'lock tables a write', 'unlock tables', 'set autocommit = 1', 'SET @@SESSION.AUTOCOMMIT=ON'])(
    'is committed by %s in MySQL when the response before it in a pipeline is lost',
    async (statement) => {
      const [relay, closed] = [recorded(), Promise.withResolvers<void>()];
      const reset = vi.fn(() => closed.resolve());
      const { play, down } = relay.connect({ reset });
      play([...mysqlLogin(), [mysql(0, '\x03begin'), ok(0, 1)]]);
      relay.arm('--lose-response');
      play([[mysql(0, '\x03delete from a') + mysql(0, `\x03${statement}`), ok(1, 1)]]);
      expect(reset).not.toHaveBeenCalled();
      down(ok(0, statement === 'begin' ? 1 : 0));
      await closed.promise;
      expect([relay.committed(), relay.unchecked()]).toEqual([['delete a 1'], []]);
    },
  );

  it('is committed in the trace in which its response comes', () => {
    const relay = recorded();
    const { play, down } = relay.connect();
    play([...start, [commit, '']]);
    expect(relay.ledger.startTrace().at(-1)).toMatchObject({ unchecked: [{ reason: 'outcome' }] });
    down(response);
    expect(relay.ledger.trace()).toMatchObject([{ wasPending: true, committed: [{ target: 'a' }] }]);
  });
});

it.each<[string, string, readonly Turn[]]>([
  [
    'TLS',
    'a ClientHello',
    [
      ['\x16\x03\x01\0\x01\x02', 'x'],
      ['\x17\x03\x03\0\x01x', ''],
    ],
  ],
  ['MySQL with TLS', 'MySQL', mysqlLogin('\0\x0a\0\0')],
  [
    'TLS',
    'SMTP',
    [
      ['EHLO a\r\n', '250 ok\r\n'],
      ['STARTTLS\r\n', '220 go\r\n'],
    ],
  ],
  ['MySQL with compression', 'MySQL', mysqlLogin('\x20\x02\0\0')],
  ['an unsupported protocol', 'NATS', [['CONNECT {}\r\n', '']]],
  ['an unsupported protocol', 'memcached', [['get a\r\n', 'END\r\n']]],
  ['a Lua script', 'Redis', [[redis('EVALSHA abc 0'), ':1\r\n']]],
  ['the command FLUSHALL', 'Redis', [[redis('FLUSHALL'), '+OK\r\n']]],
  ['POST /charges with the status 500', 'HTTP', [http('POST /charges', 500)]],
  [
    'the gRPC method Shop/GetOrAdd',
    'gRPC',
    [http2Preface, grpc('/a.Shop/GetOrder', '', ''), grpc('/a.Shop/GetOrAdd', '', '')],
  ],
  [
    'the gRPC method Payments/Charge',
    'a package named grpc',
    [http2Preface, grpc('/grpc.health.v1.Health/Check', '', ''), grpc('/grpc.Payments/Charge', '', '')],
  ],
  [
    'an unsupported protocol',
    "Kafka's Metadata",
    [[`${uint32(19)}\0\x03\0\x01${uint32(1)}\0\x05kafka${uint32(0)}`, '']],
  ],
  ['the gRPC method Shop/Buy', 'gRPC', [http2Preface, grpc('/a.Shop/GetCart', '', ''), grpc('/a.Shop/Buy', '', '')]],
  [
    'a write that etcd may commit despite its error',
    'etcd',
    [http2Preface, grpc('/etcdserverpb.KV/Put', '', '', '14')],
  ],
  [
    'a write without a response',
    'an implicit commit of MySQL',
    [...mysqlLogin(), [mysql(0, '\x03delete from a'), ok(1, 1)], [mysql(0, '\x03begin'), '']],
  ],
  ['a write without a response', 'PostgreSQL', [postgresLogin, [postgres('Q', 'delete from a\0'), '']]],
])('the record lists %s as unchecked in %s', (what, _, turns) => {
  const relay = recorded();
  relay.connect().play(turns);
  expect([relay.committed(), relay.unchecked()]).toEqual([[], [what]]);
});

it('a full trace says that it misses writes', () => {
  const relay = recorded();
  relay.connect().play([...Array<Turn>(tracedCallsMax).fill(['PING\r\n', '+PONG\r\n']), [redis('INCR a'), ':1\r\n']]);
  expect(relay.unchecked()).toEqual(['calls and writes beyond the limit of a trace']);
});

it('a key pattern has no address, capitalized name, or credential that looks like a word', () => {
  const relay = recorded();
  relay.ledger.credentials = ['correcthorse'];
  relay.connect().play([[redis('SET token:correcthorse:bob@example.org:Smith 1 EX 9'), '+OK\r\n']]);
  expect(relay.writes()).toMatchObject([{ target: 'token:id:id:id', expires: true }]);
});

it('the slashes of a hash in base64 do not change the pattern of its key', () => {
  const hashes = Array.from({ length: 50 }, (_, at) => createHash('sha256').update(String(at)).digest('base64'));
  expect([...new Set(hashes.map((hash) => keyPattern(`limits:${hash}`)))]).toEqual(['limits:id']);
});
