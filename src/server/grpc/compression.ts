/** Decompresses request messages. Node's zlib is loaded for the first compressed message, because clients rarely compress. */

import { goQuoteOctets } from '../../base/go/quote.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { type RpcError, statusCode } from '../../etcd/grpc/status.ts';

/** Returns whether messages with an encoding can be read. `encoding` is the header `grpc-encoding`, or '' without one. */
export function isKnownEncoding(encoding: string): boolean {
  return encoding === '' || encoding === 'identity' || encoding === 'gzip';
}

export function unknownEncoding(encoding: string): RpcError {
  return {
    code: statusCode.unimplemented,
    message: `grpc: Decompressor is not installed for grpc-encoding ${goQuoteOctets(encoding)}`,
  };
}

/** Decodes a message whose prefix has these flags. The encoding must be known. The result may be the input itself. */
export function decodeMessage(
  flags: number,
  encoding: string,
  message: Buffer,
  bytesMax: number,
): Result<Buffer, RpcError> {
  if (flags === 0) return ok(message);
  if (flags !== 1) return err(internal(`grpc: received unexpected payload format ${flags}`));
  if (encoding !== 'gzip') return err(internal('grpc: compressed flag set with identity or empty encoding'));
  return gunzip(message, bytesMax);
}

function gunzip(message: Buffer, bytesMax: number): Result<Buffer, RpcError> {
  if (message.length === 0) return err(internal('grpc: failed to decompress the message: EOF'));
  const zlib = process.getBuiltinModule('node:zlib');
  try {
    return ok(zlib.gunzipSync(message, { maxOutputLength: bytesMax }));
  } catch (error) {
    if (error instanceof RangeError) {
      return err({
        code: statusCode.resourceExhausted,
        message: `grpc: received message after decompression larger than max ${bytesMax}`,
      });
    }
    return err(internal('grpc: failed to decompress the message: gzip: invalid header'));
  }
}

function internal(message: string): RpcError {
  return { code: statusCode.internal, message };
}
