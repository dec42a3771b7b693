/** The relay's readers of writes hold a bounded part of a large message, and find the writes after it. */
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { expect, it } from 'vitest';
import {
  conversations,
  eof,
  grpc,
  http2,
  mysql,
  postgres,
  query,
  redis,
  uint32,
} from '../faults/calls/conversations.ts';
import { recorded, type Turn } from '../faults/calls/recorded.ts';

const totalBytes = 2 ** 30;
const kibibyte = 'x'.repeat(1_024);
const pieces = totalBytes / kibibyte.length;
const piecesPerChunk = 64;

setFlagsFromString('--expose-gc');
const collectGarbage: () => void = runInNewContext('gc');

function liveBytes(): number {
  // The second collection waits until the buffers of the first have been freed.
  collectGarbage();
  collectGarbage();
  const { heapUsed, external } = process.memoryUsage();
  return heapUsed + external;
}

const [select, selected] = query('select * from a', 'SELECT 1');
const length = `Content-Length: ${totalBytes}\r\n\r\n`;

it.each<[string, string, 'up' | 'down', Turn, string, Turn]>([
  ['PostgreSQL', 'rows', 'down', [select, ''], postgres('D', kibibyte), ['', selected]],
  ['PostgreSQL', 'one row', 'down', [select, `D${uint32(totalBytes + 4)}`], kibibyte, ['', selected]],
  ['PostgreSQL', 'one query', 'up', [`Q${uint32(totalBytes + 12)}select '`, ''], kibibyte, ['', selected]],
  [
    'MySQL',
    'rows',
    'down',
    [mysql(0, '\x03select 1'), mysql(1, '\x01') + mysql(2, 'def') + eof],
    mysql(4, kibibyte),
    ['', eof],
  ],
  ['Redis', 'items', 'down', [redis('LRANGE a 0 -1'), `*${pieces}\r\n`], `$1024\r\n${kibibyte}\r\n`, ['', '']],
  ['Redis', 'one string', 'down', [redis('GET a'), `$${totalBytes}\r\n`], kibibyte, ['', '\r\n']],
  ['SMTP', 'one line', 'up', ['DATA\r\n', '354 go\r\n'], kibibyte, ['\r\n.\r\n', '552 too large\r\n']],
  ['HTTP/1.1', 'a response', 'down', ['POST / HTTP/1.1\r\n\r\n', `HTTP/1.1 400 Bad\r\n${length}`], kibibyte, ['', '']],
  [
    'HTTP/1.1',
    'a request',
    'up',
    [`POST / HTTP/1.1\r\n${length}`, ''],
    kibibyte,
    ['', 'HTTP/1.1 413 Large\r\nContent-Length: 0\r\n\r\n'],
  ],
  [
    'etcd',
    'a response',
    'down',
    [grpc('/etcdserverpb.KV/Txn', '', '')[0], ''],
    http2(0, 0, kibibyte),
    ['', http2(0, 1, '')],
  ],
])(
  'the reader of %s holds less than 16 MiB of 1 GiB in %s',
  (protocol, _, direction, start, piece, end) => {
    const { opening, turns, committed } = conversations[protocol] ?? expect.fail();
    const relay = recorded();
    const connection = relay.connect();
    connection.play([...opening, start]);
    const [before, chunk] = [liveBytes(), piece.repeat(piecesPerChunk)];
    for (let sent = piecesPerChunk; sent < pieces; sent += piecesPerChunk) connection[direction](chunk);
    expect(liveBytes() - before).toBeLessThan(16 * 2 ** 20);
    connection[direction](chunk);
    connection.play([end, ...turns]);
    expect(relay.committed()).toEqual(committed);
  },
  300_000,
);
