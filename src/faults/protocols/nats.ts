/** Finds the messages and acknowledgements of a NATS connection. Pure. */
import type { CommandReader } from './decoder.ts';
import { FrameReader } from './frame-reader.ts';
import { labelledBytesMax } from './operation.ts';

export function natsCommands(): CommandReader {
  const frames = new FrameReader((bytes, start) => {
    const end = bytes.indexOf('\n', start) + 1;
    if (end === 0) return bytes.length - start > labelledBytesMax ? 'invalid' : 'incomplete';
    const [, payloadBytes] = /^h?pub\s.*\s(\d{1,10})\s*$/i.exec(bytes.toString('latin1', start, end)) ?? [];
    if (payloadBytes === undefined) return { bytes: end - start, headBytes: 0 };
    return { bytes: end - start + Number(payloadBytes) + '\r\n'.length, headBytes: end - start };
  });
  return {
    up(chunk, isCounted) {
      const published = frames.read(chunk);
      if (!isCounted) return [];
      return published.map(({ head, offset, bytes }) => {
        const [name = '', subject = ''] = head.toString('latin1').split(/\s+/, 2);
        return { name, message: { label: subject.startsWith('$JS.ACK.') ? 'ack' : 'publish', offset, bytes } };
      });
    },
  };
}
