/** Finds the messages and acknowledgements of an AMQP connection. Pure. */

import type { CommandReader } from './decoder.ts';
import { FrameReader } from './frame-reader.ts';

/** AMQP 0-9-1 §4.2: a frame has a type, a channel, a size, its payload and an end byte. */
const amqp = {
  protocolStart: 0x41,
  protocolBytes: 8,
  headerBytes: 7,
  methodFrame: 1,
  methodEnd: 11,
  basicClass: 60,
} as const;
const amqpBasicMethods: Readonly<Record<number, string>> = { 40: 'publish', 80: 'ack', 90: 'reject', 120: 'reject' };

export function amqpCommands(): CommandReader {
  const frames = new FrameReader((bytes, start) => {
    if (bytes[start] === amqp.protocolStart) return { bytes: amqp.protocolBytes, headBytes: 0 };
    if (bytes.length - start < amqp.headerBytes) return 'incomplete';
    const size = amqp.headerBytes + bytes.readUInt32BE(start + 3) + 1;
    return { bytes: size, headBytes: bytes[start] === amqp.methodFrame && size > amqp.methodEnd ? amqp.methodEnd : 0 };
  });
  return {
    up: (chunk) =>
      frames.read(chunk).flatMap(({ head, offset, bytes }) => {
        const isBasic = head.readUInt16BE(amqp.headerBytes) === amqp.basicClass;
        const label = isBasic ? amqpBasicMethods[head.readUInt16BE(amqp.headerBytes + 2)] : undefined;
        return label === undefined ? [] : { name: label, message: { label, offset, bytes } };
      }),
  };
}
