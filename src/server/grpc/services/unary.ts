/** Builds the handlers of unary methods, which decode and check a request before the service answers it. */

import { type RpcError, statusCode } from '../../../etcd/grpc/status.ts';
import { ProtoError } from '../../../etcd/proto/codec.ts';
import { type MethodPath, messagesOf, type RequestOf } from '../../../etcd/proto/methods.ts';
import type { UnaryCall, UnaryHandler } from '../unary-call.ts';
import type { Admission } from './admission.ts';
import type { MethodRegistry } from './registry.ts';

/** Answers one decoded request. `raw` contains the original bytes. Both are valid only during the call. */
export type Answer<Request> = (request: Request, call: UnaryCall, raw: Uint8Array) => void;

export interface UnaryMethod<Request> {
  /** Throws ProtoError. */
  readonly decode: (bytes: Uint8Array) => Request;
  readonly answer: Answer<Request>;
  /** Returns whether a learner may answer this request. Default: no. */
  readonly learnerMayAnswer?: (request: Request) => boolean;
  /** Whether it does not matter who the caller is. Then a token that this member does not know yet, or never will, holds up nothing. */
  readonly isForAnyone?: boolean;
  /**
   * Returns whether the member must catch up before it looks at the caller. This is for changes whose token is not checked again when they
   * are applied: a member that lags would accept the token of a password that has been changed. Default: no.
   */
  readonly needsLatestUsers?: (request: Request) => boolean;
  /** Returns why the caller may not make this request, or null. Default: whatever `answer` checks. */
  readonly refuse?: (call: UnaryCall, request: Request) => RpcError | null;
}

/** Returns a function that adds a method to `server`. The table of methods says how its requests are decoded. */
export function unaryAdder(server: MethodRegistry, admission: Admission) {
  return <Path extends MethodPath>(
    path: Path,
    method: Omit<UnaryMethod<Readonly<RequestOf<Path>>>, 'decode'>,
  ): void => {
    server.addUnary(path, unary(admission, { decode: messagesOf(path).request.decode, ...method }));
  };
}

/** Returns a handler that follows etcd's order: it decodes the request, asks whether the member accepts the call, and then answers. */
export function unary<Request>(admission: Admission, method: UnaryMethod<Request>): UnaryHandler {
  const { decode, learnerMayAnswer = never, isForAnyone = false, needsLatestUsers = never, refuse = nothing } = method;
  const answer: Answer<Request> = (request, call, raw) => {
    const refusal = refuse(call, request);
    if (refusal === null) method.answer(request, call, raw);
    else call.fail(refusal);
  };
  const answerLater =
    (call: UnaryCall, raw: Uint8Array) =>
    (error: RpcError | null): void => {
      if (error === null) answer(decode(raw), call, raw);
      else call.fail(error);
    };
  const { rights } = admission;
  return (raw, call) => {
    let request: Request;
    try {
      request = decode(raw);
    } catch (error) {
      call.fail(decodeError(error));
      return;
    }
    const refusal = admission.refuse('unary', call, learnerMayAnswer(request));
    if (refusal !== null) call.fail(refusal);
    else if (rights.count && needsLatestUsers(request)) rights.whenUpToDate(answerLater(call, Buffer.from(raw)));
    else if (!isForAnyone && rights.mayKnowLater(call)) rights.whenKnown(call, answerLater(call, Buffer.from(raw)));
    else answer(request, call, raw);
  };
}

export function always(): boolean {
  return true;
}

function never(): boolean {
  return false;
}

function nothing(): null {
  return null;
}

/** The error of a call with one request whose client ends it without sending one. */
export const noRequest: RpcError = { code: statusCode.unknown, message: 'EOF' };

/** Returns gRPC's error for the request of a unary call that cannot be decoded. Any other exception is a bug and is thrown again. */
export function decodeError(error: unknown): RpcError {
  return undecodable('grpc: error unmarshalling request', error);
}

/** Does the same for a message in a stream. */
export function streamDecodeError(error: unknown): RpcError {
  return undecodable('grpc: failed to unmarshal the received message', error);
}

function undecodable(text: string, error: unknown): RpcError {
  if (!(error instanceof ProtoError)) throw error;
  return { code: statusCode.internal, message: `${text}: ${error.message}` };
}
