import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import type { Operation } from '../../../src/faults/model/call.ts';
import { Http1Decoder } from '../../../src/faults/protocols/http/http1-decoder.ts';
import { Http2Decoder } from '../../../src/faults/protocols/http/http2-decoder.ts';
import { httpLabel } from '../../../src/faults/protocols/labels.ts';
import { operationOf } from '../../../src/faults/protocols/recognize.ts';
import { sqlOperation } from '../../../src/faults/protocols/sql/calls.ts';
import { TurnDecoder } from '../../../src/faults/protocols/turn-decoder.ts';

const bytes = (text: string) => Buffer.from(text, 'latin1');
const postgres = (type: string, body: string) => `${type}\0\0\0${String.fromCharCode(body.length + 4)}${body}`;
const mysql = (sequence: number, body: string) => String.fromCharCode(body.length, 0, 0, sequence) + body;
const redis = (...words: string[]) =>
  `*${words.length}\r\n${words.map((word) => `$${word.length}\r\n${word}\r\n`).join('')}`;

it.each([
  ['INSERT INTO "orders" (card) VALUES (\'secret\')', 'insert into orders'],
  ['/* user=secret */ UPDATE `stock` SET n = 4', 'update stock'],
  ['SELECT "a"."id" FROM "public"."a" WHERE id = 7', 'select from public.a'],
  ["select 'it\\'s from secret' from t", 'select'],
  ['select $$ from secret $$', 'select'],
  ['select "a note from secret"', 'select'],
  ["ALTER USER bob PASSWORD 'secret'", 'alter'],
  ['secret', 'query'],
])('labels the statement %s as %s', (statement, label) => {
  expect(sqlOperation(statement).label).toBe(label);
});

it.each([
  ['/v1/payment_intents/pi_3Abc/confirm?key=secret', '/v1/payment_intents/:id/confirm'],
  ['http://bob:secret@host/users/bob@example.com;session=secret', '/users/:id'],
  ['/hooks/xKqPzRtWvB/sendMessage', '/hooks/:id/sendMessage'],
])('labels the target %s as %s', (target, path) => {
  expect(httpLabel('POST', target)).toBe(`POST ${path}`);
});

it.each([
  [postgres('Q', 'COMMIT\0'), 'commit'],
  [postgres('p', 'select\0'), 'connect'],
  [postgres('X', ''), null],
  [mysql(0, '\x03\0\x01delete from carts'), 'delete from carts'],
  [mysql(1, 'secret'), 'connect'],
  [redis('AUTH', 'secret'), 'connect'],
  [redis('multi') + redis('set', 'key', redis('secret')) + redis('exec'), 'MULTI, SET, EXEC'],
  [`${'\0'.repeat(12)}\xdd\x07${'\0'.repeat(11)}\x02insert\0\x07\0\0\0orders\0`, 'insert orders'],
  ['PUB secret 1\r\n', 'PUB'],
  ['SECRET word\r\n', 'data'],
])('labels the request %j as %s', (request, label) => {
  expect(labelOf(bytes(request))).toBe(label);
});

it('remembers the label of a prepared statement', () => {
  const prepared = new Map<string, Operation>();
  expect(labelOf(bytes(postgres('P', 's1\0update stock set n = $1\0') + postgres('S', '')), prepared)).toBe(
    'prepare update stock',
  );
  expect(labelOf(bytes(postgres('B', '\0s1\0secret')), prepared)).toBe('update stock');
});

it('gives a query one label, however many of its messages are in the first chunk', () => {
  const messages = [
    postgres('P', '\0select 1 from links\0'),
    postgres('B', '\0\0'),
    postgres('E', '\0'),
    postgres('S', ''),
  ];
  for (let count = 1; count <= messages.length; count++)
    expect(labelOf(bytes(messages.slice(0, count).join('')))).toBe('select from links');
});

it('finds the same HTTP/1.1 requests wherever the bytes are split', () => {
  const requests = [
    'POST /a HTTP/1.1\r\nContent-Length: 21\r\n\r\nGET /no HTTP/1.1\r\n\r\nx',
    'PUT /b HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nhi\r\n0\r\n\r\n',
    `GET /c HTTP/1.1\r\n${'A: b\r\n'.repeat(40)}\r\n`,
  ];
  const all = bytes(requests.join(''));
  expect(new Http1Decoder().up(all).map(({ offset }) => offset)).toEqual(requests.map((text) => all.indexOf(text)));
  for (let split = 1; split < all.length; split++) {
    const decoder = new Http1Decoder();
    const marks = [...decoder.up(all.subarray(0, split)), ...decoder.up(all.subarray(split))];
    expect(marks).toMatchObject(['POST /a', 'PUT /b', 'GET /c'].map((label) => ({ call: { label } })));
  }
});

it('no decoder throws, or marks a position outside its chunk', async () => {
  const byte = fc.oneof(fc.constantFrom(0, 0, 0, 1, 3, 4, 22, 23, 80), fc.nat(255));
  const chunks = fc.array(fc.tuple(fc.constantFrom('up', 'down'), fc.array(byte, { minLength: 1, size: 'medium' })));
  await fc.assert(
    fc.property(chunks, (sequence) =>
      [new TurnDecoder(), new Http1Decoder(), new Http2Decoder(() => true)].every((decoder) =>
        sequence.every(([direction, chunk]) =>
          decoder[direction](Buffer.from(chunk)).every(({ offset }) => offset >= 0 && offset <= chunk.length),
        ),
      ),
    ),
  );
});

it.each([
  ['*2\r\n$3\r\nget\r\n$1\r\na\r\n', 'read'],
  ['*2\r\n$3\r\nget\r\n$1\r\na\r\n*2\r\n$4\r\nincr\r\n$1\r\na\r\n', 'write'],
  ['*2\r\n$5\r\nblpop\r\n$1\r\na\r\n', 'unknown'],
  [`*2\r\n$3\r\nget\r\n$9000\r\n${'a'.repeat(9_000)}\r\n`, 'unknown'],
  ['\x10\0\0\0\x03select * from a', 'read'],
  ['\x0b\0\0\0\x03select f()', 'unknown'],
  ['\x0e\0\0\0\x03delete from a', 'write'],
  ['\x0e\0\0\0\x16delete from a', 'read'],
  ['PUB a 0\r\n', 'write'],
  ['anything', 'unknown'],
])('reports whether request %# reads or writes', (request, access) => {
  expect(operationOf(bytes(request), new Map())?.access).toBe(access);
});

function labelOf(request: Buffer, prepared = new Map<string, Operation>()): string | null {
  return operationOf(request, prepared)?.label ?? null;
}
