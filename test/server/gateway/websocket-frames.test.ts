import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { closeFrame, FrameReader, frameOf, opcode } from '../../../src/server/gateway/websocket-frames.ts';
import { clientFrame } from './websocket-client.ts';

/** Reads frames in chunks. Returns what the server makes of them. */
function read(frames: Uint8Array, chunkBytes = frames.length) {
  const seen = { messages: [''], pings: [] as string[], closed: [] as (number | null)[], fault: null as string | null };
  const reader = new FrameReader({
    payload: (bytes) => {
      seen.messages.push((seen.messages.pop() ?? '') + Buffer.from(bytes).toString('latin1'));
    },
    messageEnded: () => seen.messages.push(''),
    pinged: (payload) => seen.pings.push(payload.toString('latin1')),
    closed: (code) => seen.closed.push(code),
  });
  for (let at = 0; at < frames.length && seen.fault === null; at += chunkBytes)
    seen.fault = reader.read(frames.subarray(at, at + chunkBytes));
  return { ...seen, messages: seen.messages.slice(0, -1) };
}

const text = (value: string) => Buffer.from(value, 'latin1');

describe('messages', () => {
  it('arrive whole, however they are split, and whatever comes between their frames', async () => {
    const message = fc.array(fc.string({ maxLength: 300, unit: 'binary-ascii' }), { minLength: 1, maxLength: 4 });
    await fc.assert(
      fc.property(
        fc.array(message, { maxLength: 4 }),
        fc.integer({ min: 1, max: 90 }),
        fc.nat(2 ** 32 - 1),
        (messages, chunkBytes, mask) => {
          const frames = messages.flatMap((parts) =>
            parts.flatMap((part, at) => [
              clientFrame(opcode.ping, text('p'), { mask }),
              clientFrame(at === 0 ? opcode.text : opcode.continuation, text(part), {
                isFinal: at === parts.length - 1,
                mask,
              }),
            ]),
          );
          const seen = read(Buffer.concat(frames), chunkBytes);
          expect(seen).toMatchObject({ messages: messages.map((parts) => parts.join('')), fault: null });
          expect(seen.pings).toHaveLength(frames.length / 2);
        },
      ),
    );
  });

  it('may be longer than 64 KiB', () => {
    const long = 'x'.repeat(70_000);
    expect(read(clientFrame(opcode.binary, text(long)), 999).messages).toEqual([long]);
  });

  it('any other bytes are refused or wait for more, and cost no memory', async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 60 }), fc.integer({ min: 1, max: 9 }), (bytes, chunkBytes) => {
        const { messages, fault } = read(bytes, chunkBytes);
        expect(messages.join('').length).toBeLessThanOrEqual(bytes.length);
        expect(typeof fault === 'string' || fault === null).toBe(true);
      }),
      { numRuns: 1000 },
    );
  });
});

describe('a violation', () => {
  const faultOf = (...frames: Uint8Array[]) => read(Buffer.concat(frames)).fault;

  it('is named as by etcd', () => {
    const { text: textFrame, continuation, ping, close } = opcode;
    const nothing = Buffer.alloc(0);
    expect(faultOf(frameOf(textFrame, text('{}')))).toBe('incorrect mask flag');
    expect(faultOf(clientFrame(textFrame, nothing, { reserved: 0x40 }))).toBe('unexpected reserved bits 0x40');
    expect(faultOf(clientFrame(3, nothing))).toBe('unknown opcode 3');
    expect(faultOf(clientFrame(11, nothing))).toBe('unknown opcode 11');
    expect(faultOf(clientFrame(continuation, nothing))).toBe('continuation after final message frame');
    expect(faultOf(clientFrame(textFrame, nothing, { isFinal: false }), clientFrame(textFrame, nothing))).toBe(
      'message start before final message frame',
    );
    expect(faultOf(clientFrame(ping, Buffer.alloc(126)))).toBe('control frame length > 125');
    expect(faultOf(clientFrame(ping, nothing, { isFinal: false }))).toBe('control frame not final');
    expect(faultOf(clientFrame(close, Buffer.from([3, 237])))).toBe('invalid close code');
    expect(faultOf(clientFrame(close, Buffer.from([3, 232, 255])))).toBe('invalid utf8 payload in close frame');
    expect(faultOf(Buffer.from([0x81, 0xff, 0x80, 0, 0, 0, 0, 0, 0, 0, 1, 2, 3, 4]))).toBe('frame is too long');
  });
});

describe('a close frame', () => {
  it('ends the messages, with a code or without one', () => {
    const after = clientFrame(opcode.text, text('late'));
    const closing = Buffer.concat([clientFrame(opcode.close, Buffer.from([3, 232, 98, 121, 101])), after]);
    expect(read(closing)).toMatchObject({ closed: [1000], messages: [], fault: null });
    expect(read(clientFrame(opcode.close, Buffer.alloc(0))).closed).toEqual([null]);
  });

  it('of the server has at most 125 bytes', () => {
    expect(closeFrame(1002, 'why').toString('hex')).toBe('880503ea776879');
    expect(closeFrame(null).toString('hex')).toBe('8800');
    expect(closeFrame(1002, 'x'.repeat(200))).toHaveLength(127);
  });
});
