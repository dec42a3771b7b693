/** Why a call has failed, in gRPC's codes and words, and the texts that etcd's own client makes of them. */
import { codeNames, isKnownToClients, rpcErrors, statusCode } from '../grpc/status.ts';

export interface CallFailure {
  /** A gRPC status code. Servers may send any number. */
  readonly code: number;
  /** The text of the status. */
  readonly message: string;
  /**
   * Who ended the call: the server with a status, the caller with a deadline or an AbortSignal, or the client itself, because it lost the
   * connection or because a message is too long.
   */
  readonly origin: 'server' | 'caller' | 'client';
  /** True if the server has certainly not carried out the request. Then even a write can be sent again. */
  readonly isUnprocessed: boolean;
  /** What Node reported about the connection, for those who explain it to people. */
  readonly error: unknown;
}

export function serverFailure(code: number, message: string, isUnprocessed = false): CallFailure {
  return { code, message, origin: 'server', isUnprocessed, error: null };
}

/** A failure that the client has found itself. */
export function clientFailure(code: number, message: string): CallFailure {
  return { code, message, origin: 'client', isUnprocessed: false, error: null };
}

/** A call that lost its connection. `isUnprocessed` means that the request had not been sent. */
export function connectionFailure(message: string, error: unknown, isUnprocessed: boolean): CallFailure {
  return { ...clientFailure(statusCode.unavailable, message), isUnprocessed, error };
}

const deadlineText = 'context deadline exceeded';
const cancelledText = 'context canceled';

/** A call whose time is over. */
export function deadlineFailure(): CallFailure {
  return {
    code: statusCode.deadlineExceeded,
    message: deadlineText,
    origin: 'caller',
    isUnprocessed: false,
    error: null,
  };
}

/** A call that its caller has cancelled. */
export function cancelledFailure(): CallFailure {
  return { code: statusCode.canceled, message: cancelledText, origin: 'caller', isUnprocessed: false, error: null };
}

const refusals = [rpcErrors.userEmpty, rpcErrors.authFailed, rpcErrors.permissionDenied].map(({ message }) => message);

/** Whether the server refuses the user, and would do so again. */
export function isAboutRights({ message }: Pick<CallFailure, 'message'>): boolean {
  return refusals.includes(message);
}

/** Returns the failure as Go prints a gRPC status. */
export function statusText({ code, message }: CallFailure): string {
  return `rpc error: code = ${codeNames[code] ?? `Code(${code})`} desc = ${message}`;
}

/** Returns the text with which etcd's client reports the failure to its callers, and etcdctl to its users. */
export function errorText(failure: CallFailure): string {
  if (isKnownToClients(failure.message)) return failure.message;
  if (failure.origin !== 'caller') return statusText(failure);
  return failure.code === statusCode.deadlineExceeded ? deadlineText : cancelledText;
}
