/**
 * Feeds the decoders with what no client should send: JSON, protobuf, headers, frames of HTTP/2 and WebSockets, and lists of revoked
 * certificates. FUZZ_RUNS is the number of inputs for each decoder, and FUZZ_SEED their seed.
 */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { finish } from '../../../src/base/async/work.ts';
import { ProtoError } from '../../../src/etcd/proto/codec.ts';
import { readJson } from '../../../src/etcd/proto/json.ts';
import { JsonValues } from '../../../src/etcd/proto/json-values.ts';
import { methods } from '../../../src/etcd/proto/methods.ts';
import type { AnyMessageCodec } from '../../../src/etcd/proto/table.ts';
import { FrameReader } from '../../../src/server/gateway/websocket-frames.ts';
import { RequestHead } from '../../../src/server/grpc/request-head.ts';
import { clientPreface, errorCode, frameType } from '../../../src/server/http2/frame.ts';
import { HpackDecoder, HpackError } from '../../../src/server/http2/hpack-decoder.ts';
import { isWellFormedRequest } from '../../../src/server/http2/request-check.ts';
import { revokedSerials } from '../../../src/server/tls/revocation-list.ts';
import { startPort } from '../../server/http2/port.ts';
import { frame, RawPeer, requestFields, settings } from '../../server/http2/raw-peer.ts';
import { printEncoded } from '../../support/member/print-encoded.ts';

const numRuns = Number(process.env['FUZZ_RUNS'] ?? 10_000);
const seed = Number(process.env['FUZZ_SEED'] ?? 20_261_219);

const tables: readonly AnyMessageCodec[] = Object.values(methods).flatMap(({ request, response }) => [
  request,
  response,
]);
const table = fc.constantFrom(...tables);
const chunkBytes = fc.integer({ min: 1, max: 99 });

/** Makes bytes of any kind, and others that consist of pieces which mean something to the decoder. */
function input(...pieces: readonly (string | number)[]): fc.Arbitrary<Buffer> {
  const bytes = pieces.map((piece) => (typeof piece === 'number' ? Buffer.from([piece]) : Buffer.from(piece)));
  return fc.oneof(
    fc.uint8Array({ maxLength: 200 }).map((any) => Buffer.from(any)),
    fc.array(fc.constantFrom(...bytes), { maxLength: 100 }).map((chosen) => Buffer.concat(chosen)),
  );
}

async function fuzz<Ts extends [unknown, ...unknown[]]>(property: fc.Property<Ts>): Promise<void> {
  await fc.assert(property, { seed, numRuns });
}

describe(`decoders, seed ${seed}`, () => {
  it('read any JSON or say what is wrong with it, and print what they have read', async () => {
    const words = [
      'null',
      'true',
      '"key"',
      '"value"',
      '"success"',
      '"request_txn"',
      '"compare"',
      '"YQ=="',
      '\\u',
      'd83d',
    ];
    const json = input(...'{}[]:,"\\01-.e \n', ...words, '18446744073709551615', '1e9999', 0xff, 0);
    await fuzz(
      fc.property(json, chunkBytes, table, (bytes, length, message) => {
        const values = new JsonValues(1000);
        for (let from = 0; ;) {
          const next = finish(values.next());
          if (next.type === 'value') {
            const read = finish(readJson(message, next.text));
            if (read.ok) JSON.parse(printEncoded(message, read.value));
            else expect(read.error).not.toBe('');
          } else if (next.type !== 'incomplete') return;
          else if (from >= bytes.length) values.finish();
          else {
            values.push(bytes.subarray(from, from + length));
            from += length;
          }
        }
      }),
    );
  });

  it('read any protobuf or throw ProtoError, and write what they have read', async () => {
    await fuzz(
      fc.property(
        input(0, 1, 2, 3, 5, 8, 0x0a, 0x10, 0x12, 0x18, 0x1a, 0x22, 0x7f, 0x80, 0xff),
        table,
        (bytes, message) => {
          try {
            const written = message.encode(message.decode(bytes));
            expect(message.encode(message.decode(written)).equals(written)).toBe(true);
            printEncoded(message, bytes);
          } catch (error) {
            if (!(error instanceof ProtoError)) throw error;
          }
        },
      ),
    );
  });

  it('read any frames of a WebSocket or say what is wrong with them', async () => {
    const frames = input(0, 1, 5, 125, 126, 0x80, 0x81, 0x82, 0x88, 0x89, 0xfd, 0xfe, 0xff);
    await fuzz(
      fc.property(frames, chunkBytes, (bytes, length) => {
        let received = 0;
        const reader = new FrameReader({
          payload: (part) => {
            received += part.length;
          },
          messageEnded: () => {},
          pinged: (payload) => expect(payload.length).toBeLessThanOrEqual(125),
          closed: () => {},
        });
        for (let at = 0; at < bytes.length; at += length)
          if (reader.read(bytes.subarray(at, at + length)) !== null) break;
        expect(received).toBeLessThanOrEqual(bytes.length);
      }),
    );
  });

  it('read any headers or throw HpackError, and say what they mean for gRPC', async () => {
    const names = ['grpc-timeout', 'content-type', 'application/grpc+', 'grpc-encoding', 'key-bin', '99999999H', 'YQ='];
    const texts = names.map((name) => String.fromCharCode(name.length) + name);
    const block = input(0, 0x10, 0x1f, 0x20, 0x3f, 0x40, 0x41, 0x7f, 0x80, 0x82, 0x83, 0xbe, 0xbf, 0xff, ...texts);
    await fuzz(
      fc.property(fc.array(block, { maxLength: 5 }), fc.constantFrom(0, 100, 4096), (blocks, tableBytes) => {
        const decoder = new HpackDecoder(tableBytes, 300);
        try {
          for (const bytes of blocks) {
            const list = decoder.decode(bytes, 0, bytes.length);
            expect(list.fields.length % 2).toBe(0);
            if (isWellFormedRequest(list))
              expect([200, 400, 405, 415]).toContain(httpStatus(new RequestHead(list, () => null)));
          }
        } catch (error) {
          if (!(error instanceof HpackError)) throw error;
        }
      }),
    );
  });

  it('read any list of revoked certificates or say what is wrong with it', async () => {
    const list = input(
      0x30,
      0x80,
      0x81,
      0x82,
      0x84,
      0x02,
      0x01,
      0x01,
      0x17,
      0x18,
      0,
      5,
      9,
      0xff,
      '\x02\x01\x01',
      '0\0',
    );
    await fuzz(
      fc.property(list, (bytes) => {
        const read = revokedSerials(bytes);
        if (read.ok) for (const serial of read.value) expect(serial).toMatch(/^([0-9a-f]{2})*$/);
        else expect(read.error).toMatch(/^x509: /);
      }),
    );
  });
});

const httpStatus = ({ refusal }: RequestHead): number => refusal?.httpStatus ?? 200;

describe(`the client port, seed ${seed}`, () => {
  it('survives any frames, and serves the next client', async () => {
    const { port } = await startPort();
    const anyFrame = fc
      .record({
        type: fc.integer({ min: 0, max: 10 }),
        flags: fc.constantFrom(0, 1, 4, 5, 8, 0x0d, 0x20, 0x25, 0xff),
        streamId: fc.constantFrom(0, 1, 1, 1, 3, 5, 2, 2 ** 31 - 1),
        payload: input(0, 1, 2, 3, 4, 5, 0xff, 0x82, 0x83, 0x86, '\0\0\0\0\x02hi', '\0\0\0\x04', '\0\x03\0\0\0\x01'),
      })
      .map(({ type, flags, streamId, payload }) => frame(type, flags, streamId, payload));
    const call = fc.constantFrom('/t.T/Echo', '/t.T/Stream', '/t.T/EchoStream', '/none');
    const property = fc.property(fc.array(anyFrame, { maxLength: 20 }), call, async (frames, path) => {
      const peer = await RawPeer.connect(port, Buffer.concat([Buffer.from(clientPreface), settings()]));
      peer.send(peer.headers(1, requestFields(path)), ...frames);
      peer.socket.end();
      await peer.untilClosed();
      for (const { type, payload } of peer.frames)
        if (type === frameType.goAway) expect(payload.readUInt32BE(4)).not.toBe(errorCode.internalError);
      const next = await RawPeer.connect(port);
      next.send(next.call(1, '/t.T/Echo', Buffer.from('next')));
      await next.end(1);
      expect(next.data(1).toString()).toContain('next');
      next.destroy();
    });
    // Each input needs two connections.
    await fc.assert(property, { seed, numRuns: numRuns / 10 });
  });
});
