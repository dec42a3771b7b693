/** Kinds of input that can grow. Each returns what a client sends on a connection, for a size `n` in bytes or about that. */
import type { Random } from '../../../src/base/ports.ts';
import { Writer } from '../../../src/etcd/proto/codec.ts';
import { opcode } from '../../../src/server/gateway/websocket-frames.ts';
import { clientPreface, frameFlag, frameType, writeFrameHeader } from '../../../src/server/http2/frame.ts';
import { HpackEncoder } from '../../../src/server/http2/hpack-encoder.ts';
import { clientFrame } from '../gateway/websocket-client.ts';

/** One character for each byte. */
export type Input = (n: number, random: Random) => string;

const fill = (unit: string, n: number) => unit.repeat(Math.ceil(n / unit.length));
const times = (count: number, make: (index: number) => string) =>
  Array.from({ length: count }, (_, index) => make(index)).join('');

function get(target: string, headers = ''): string {
  return `GET ${target} HTTP/1.1\r\nHost: x\r\n${headers}\r\n`;
}

function post(path: string, body: string, headers = ''): string {
  return `POST /v3/${path} HTTP/1.1\r\nHost: x\r\n${headers}Content-Length: ${body.length}\r\n\r\n${body}`;
}

function webSocket(headers = ''): string {
  const upgrade = 'Connection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\nSec-WebSocket-Key: a\r\n';
  return get('/v3/watch', upgrade + headers);
}

const masked = (kind: number, text: string) => clientFrame(kind, Buffer.from(text)).toString('latin1');

function frame(type: number, flags: number, id: number, payload: string): string {
  const header = Buffer.alloc(9);
  writeFrameHeader(header, 0, payload.length, type, flags, id);
  return header.toString('latin1') + payload;
}

const frameBytes = 16_384;
const greeting = clientPreface + frame(frameType.settings, 0, 0, '');

/** Opens a call. `block` is appended to its encoded headers. */
function open(id: number, method: string, fields: readonly string[] = [], block = ''): string {
  const usual = [':method', 'POST', ':scheme', 'http', ':path', `/etcdserverpb.${method}`];
  const all = [...usual, 'content-type', 'application/grpc', ...fields];
  const whole = Buffer.from(new HpackEncoder().encode({ fields: all, repeats: false })).toString('latin1') + block;
  const count = Math.ceil(whole.length / frameBytes);
  return times(count, (at) => {
    const type = at === 0 ? frameType.headers : frameType.continuation;
    return frame(type, at === count - 1 ? frameFlag.endHeaders : 0, id, whole.substr(at * frameBytes, frameBytes));
  });
}

function call(method: string, message: string, count = 1): string {
  const prefix = Buffer.alloc(5);
  prefix.writeUInt32BE(message.length, 1);
  const data = (prefix.toString('latin1') + message).repeat(count);
  const piece = (at: number) => frame(frameType.data, 0, 1, data.substr(at * frameBytes, frameBytes));
  return greeting + open(1, method) + times(Math.ceil(data.length / frameBytes), piece);
}

/** Returns a field of protobuf with bytes or a message. */
function field(number: number, body: string): string {
  const writer = Writer.sized(10);
  writer.varint(number * 8 + 2);
  writer.varint(body.length);
  return writer.bytes.toString('latin1', 0, writer.pos) + body;
}

/** Returns operations of a transaction within `depth` others. */
function nested(depth: number, ops: string, branch = 2): string {
  return depth === 0 ? ops : field(branch, field(4, nested(depth - 1, ops, branch)));
}

const key = (random: Random) => field(1, `${random.below(2 ** 31)}.${random.below(2 ** 31)}`);
const put = (random: Random, rest = '') => field(2, field(2, key(random) + rest));
const remove = (random: Random) => field(2, field(3, key(random)));

const jsonAtoms = ['0', '1', '.', 'e', '-', '=', 'A', ' ', '\\n', '\\u0041', '\\ud83d\\ude00', '\xc3\xa9'];
const headerAtoms = [...' ,;=/.%:[]"a0-\xff', 'token=', 'Bearer', 'websocket'];
const urlAtoms = [...'a0:/@[]%?#.', '\xe2\x80\xa8'];

/** Returns a long run of a random pattern between two short ones. */
function run(atoms: readonly string[], n: number, random: Random): string {
  const some = (count: number) => times(count, () => atoms[random.below(atoms.length)] ?? '');
  return some(random.below(4)) + fill(some(1 + random.below(2)), n) + some(random.below(4));
}

/** Inputs that the member reads in slices. */
export const sliced: Readonly<Record<string, Input>> = {
  'a long fraction': (n) => post('kv/range', `{"limit":1.${fill('0', n)}1}`),
  'a long exponent': (n) => post('kv/range', `{"limit":1e${fill('0', n)}1}`),
  'many surrogate pairs': (n) => post('kv/range', `{"x":"${fill('\\ud83d\\ude00', n)}"}`),
  'base64 in short lines': (n) => post('kv/range', `{"key":"${fill('AAAA\\r\\n', n)}"}`),
  'an error after many lines': (n) => post('kv/range', `{${fill('\n', n)}"key":1}`),
  'a wide unknown value': (n) => post('kv/range', `{"x":[${fill('0,', n)}0]}`),
  'a deep unknown value': (n) => post('kv/range', `{"x":${fill('[', n / 40)}${fill(']', n / 40)}}`),
  'a long list of filters': (n) => post('watch', `{"create_request":{"filters":[${fill('0,', n)}0]}}`),
  'many JSON requests in a stream': (n) => post('watch', fill('{}', n / 4)),
  'many pipelined requests': (n) => fill(get('/version'), n / 4),
  'many WebSocket messages': (n) => webSocket() + fill(masked(opcode.text, '{}'), n / 2),
  'many WebSocket pings': (n) => webSocket() + fill(masked(opcode.ping, ''), n),
  'many gRPC messages in a stream': (n) => call('Watch/Watch', field(1, ''), n / 8),
  'many HTTP/2 streams': (n) => greeting + times(n / 100, (at) => open(1 + 2 * at, 'Watch/Watch')),
  'many settings for many streams': (n) =>
    greeting +
    times(n / 200, (at) => open(1 + 2 * at, 'Watch/Watch')) +
    frame(frameType.settings, 0, 0, '\0\x04\0\x01\0\0'.repeat(n / 200)),
  'headers that repeat a long entry of the table': (n) =>
    greeting +
    open(1, 'KV/Range', [], `\x40\x05a-bin\x7f\x81\x07${fill('!', 1024)}`) +
    times(n / 2000, (at) => open(3 + 2 * at, 'KV/Range', [], fill('\xbe', 60))),
};

/** Inputs that the member reads at once. They have limits instead. */
export const whole: Readonly<Record<string, Input>> = {
  'a deep path': (n) => get(fill('/a/./b/..', n / 4)),
  'long binary metadata': (n) => greeting + open(1, 'KV/Range', ['a-bin', fill('\xff', n)]),
  'much metadata': (n) => greeting + open(1, 'KV/Range', fill('ab', n / 20).split('')),
  'a long time-out': (n) => post('kv/range', '{}', `Grpc-Timeout: ${fill('0', n)}x\r\n`),
  'deep unknown groups': (n) => call('KV/Put', fill('\x7b', n / 2) + fill('\x7c', n / 2)),
  // Both sizes are too small for their elements to be counted, which is more work than decoding these.
  'a field that is repeated': (n) => call('Watch/Watch', fill(field(1, ''), n / 8)),
  'a wide transaction in JSON': (n) => post('kv/txn', `{"compare":[${fill('{},', n / 4)}{}]}`),
  'a deep transaction in JSON': (n) =>
    post('kv/txn', `${'{"success":[{"request_txn":'.repeat(n / 500)}{}${'}]}'.repeat(n / 500)}`),
  'a deep and wide transaction': (n, random) =>
    call(
      'KV/Txn',
      nested(
        n / 1000,
        times(n / 2000, () =>
          nested(
            1,
            times(20, () => put(random)),
          ),
        ),
      ),
    ),
  'a deep transaction in the other branch': (n, random) =>
    call(
      'KV/Txn',
      nested(
        n / 1000,
        times(n / 2000, () =>
          nested(
            1,
            times(20, () => put(random)),
          ),
        ),
        3,
      ),
    ),
  'nested transactions that put and delete': (n, random) =>
    call(
      'KV/Txn',
      times(n / 400, () => nested(1, put(random) + times(5, () => remove(random)))),
    ),
  'many peer URLs': (n, random) =>
    call(
      'Cluster/MemberAdd',
      times(n / 200, () => field(1, `unix:${random.below(1e9)}`)),
    ),
  'a long peer URL': (n) => call('Cluster/MemberAdd', field(1, `http://${fill('a', n / 25)}?\xe2\x80\xa8a`)),
};

/** Places for texts of random patterns. */
export const patterned: Readonly<Record<string, Input>> = {
  'a JSON integer': (n, random) => post('kv/range', `{"limit":"1${run(jsonAtoms, n, random)}"}`),
  'JSON bytes': (n, random) => post('kv/range', `{"key":"${run(jsonAtoms, n, random)}"}`),
  'a path': (n, random) => get(`/${run([...'/.?&=a%', '..', '%2f'], n, random)}`),
  'a Host header': (n, random) => `GET / HTTP/1.1\r\nHost: ${run(headerAtoms, n, random)}\r\n\r\n`,
  'an Upgrade header': (n, random) => get('/', `Connection: Upgrade\r\nUpgrade: ${run(headerAtoms, n, random)}\r\n`),
  'a cookie': (n, random) => webSocket(`Cookie: ${run(headerAtoms, n, random)}\r\n`),
  'WebSocket protocols': (n, random) => webSocket(`Sec-WebSocket-Protocol: ${run(headerAtoms, n, random)}\r\n`),
  metadata: (n, random) => post('kv/range', '{}', `Grpc-Metadata-A-Bin: ${run(headerAtoms, n, random)}\r\n`),
  'a peer URL': (n, random) => call('Cluster/MemberAdd', field(1, `http://${run(urlAtoms, n, random)}`)),
};

/** A megabyte of elements, each of which would become an object. */
export const crowded: Readonly<Record<string, string>> = {
  comparisons: call('KV/Txn', fill(field(1, ''), 1e6)),
  'nested transactions': call('KV/Txn', fill(nested(1, fill(nested(1, ''), 2000)), 1e6)),
  'repetitions of a field': call('Watch/Watch', fill(field(1, ''), 1e6)),
  'unknown fields': call('KV/Put', fill('\x78\0', 1e6)),
  'unknown groups': call('KV/Put', fill('\x7b', 5e5) + fill('\x7c', 5e5)),
  filters: call('Watch/Watch', field(1, field(5, fill('\x01', 1e6)))),
};
