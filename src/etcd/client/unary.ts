/** Sends one request and waits for its one answer. */

import { err, ok, type Result } from '../../base/result.ts';
import { statusCode } from '../grpc/status.ts';
import { type CallFailure, clientFailure } from './call-failure.ts';
import type { CallLimit } from './call-limit.ts';
import type { Channel } from './channel.ts';

/** Resolves to the bytes of the answer, or to the reason why there is none. Never rejects. */
export async function callOnce(
  channel: Channel,
  path: string,
  headers: Readonly<Record<string, string>>,
  request: Uint8Array,
  limit: CallLimit,
): Promise<Result<Buffer, CallFailure>> {
  return new Promise((resolve) => {
    let answer: Buffer | null = null;
    const handler = {
      message: (bytes: Buffer) => {
        answer ??= bytes;
      },
      end: (failure: CallFailure | null) => {
        if (failure !== null) resolve(err(failure));
        else resolve(answer === null ? err(noAnswer) : ok(answer));
      },
    };
    void channel.call(path, headers, limit, handler).then((call) => {
      if (!call.ok) return resolve(err(call.error));
      call.value.send(request);
      call.value.finish();
    });
  });
}

const noAnswer = clientFailure(
  statusCode.internal,
  'cardinality violation: received no response message from non-server-streaming RPC',
);
