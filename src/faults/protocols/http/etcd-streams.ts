/** Decodes a stream of etcd's messages, over gRPC or through the JSON gateway. Pure. */

import { finish } from '../../../base/async/work.ts';
import { parseObject } from '../../../base/json/json-check.ts';
import { MessageAssembler } from '../../../etcd/grpc/framing.ts';
import { ProtoError } from '../../../etcd/proto/codec.ts';
import { readJson } from '../../../etcd/proto/json.ts';
import { type JsonText, JsonValues } from '../../../etcd/proto/json-values.ts';
import type { MessageCodec } from '../../../etcd/proto/table.ts';

/** Returns a function that takes the bytes of a body. It throws ProtoError for a compressed or oversized message. */
export type StreamDecoder = <M>(
  codec: MessageCodec<M>,
  onMessage: (message: Readonly<M>) => void,
) => (bytes: Buffer) => void;

/** A watch that catches up gets many events in one message. */
const messageBytesMax = 64 * 1024 * 1024;

export const grpcStream: StreamDecoder = (codec, onMessage) => {
  const assembler = new MessageAssembler(messageBytesMax);
  return (bytes) => {
    for (assembler.pos = 0; assembler.pos < bytes.length;) {
      const taken = assembler.take(bytes, bytes.length);
      if (taken.type === 'more') return;
      if (taken.type === 'tooLarge' || taken.flags !== 0) throw new ProtoError('compressed or oversized message');
      onMessage(codec.decode(taken.message));
    }
  };
};

/** Skips errors, and the requests that etcd rejects. */
export const jsonStream: StreamDecoder = (codec, onMessage) => {
  const values = new JsonValues(messageBytesMax);
  return (bytes) => {
    values.push(bytes);
    for (let value = finish(values.next()); value.type !== 'incomplete'; value = finish(values.next())) {
      if (value.type !== 'value') throw new ProtoError('invalid or oversized JSON');
      const text = unwrapped(value.text);
      const encoded = text && finish(readJson(codec, text));
      if (encoded?.ok) onMessage(codec.decode(encoded.value));
    }
  };
};

/** The gateway wraps each response of a stream in `result` or `error`. Its 64-bit integers are strings. */
function unwrapped(text: JsonText): JsonText | null {
  const { result, error } = parseObject(Buffer.from(text).toString()) ?? {};
  if (error) return null;
  return result === undefined ? text : (new TextEncoder().encode(JSON.stringify(result)) as Uint8Array as JsonText); // valid by construction
}
