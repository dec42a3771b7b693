/** Sends one request and waits for its answer, or for its stream of answers. */

import { err, ok, type Result } from '../../base/result.ts';
import { statusCode } from '../grpc/status.ts';
import { type CallFailure, clientFailure } from './call-failure.ts';
import type { CallLimit } from './call-limit.ts';
import type { Channel } from './channel.ts';
import type { GrpcCall } from './grpc-call.ts';

/** Resolves to the bytes of the answer, or to the reason why there is none. Never rejects. */
export async function callOnce(
  channel: Channel,
  path: string,
  headers: Readonly<Record<string, string>>,
  request: Uint8Array,
  limit: CallLimit,
): Promise<Result<Buffer, CallFailure>> {
  const answers: Buffer[] = [];
  const failure = await streamOnce(channel, path, headers, request, limit, (answer) => {
    answers[0] ??= answer;
  });
  if (failure !== null) return err(failure);
  return answers[0] === undefined ? err(noAnswer) : ok(answers[0]);
}

/** Resolves after the last answer: to the reason why the call has failed, or to null. Never rejects. */
export function streamOnce(
  channel: Channel,
  path: string,
  headers: Readonly<Record<string, string>>,
  request: Uint8Array,
  limit: CallLimit,
  onAnswer: (answer: Buffer, call: GrpcCall) => void,
): Promise<CallFailure | null> {
  return new Promise((end) => {
    let call: GrpcCall;
    void channel.call(path, headers, limit, { message: (answer) => onAnswer(answer, call), end }).then((started) => {
      if (!started.ok) return end(started.error);
      call = started.value;
      call.send(request);
      call.finish();
    });
  });
}

const noAnswer = clientFailure(
  statusCode.internal,
  'cardinality violation: received no response message from non-server-streaming RPC',
);
