/** Decides whether a failed request may still have been carried out. */
import type { CallFailure } from '../../../etcd/client/call-failure.ts';
import { rpcErrors, statusCode } from '../../../etcd/grpc/status.ts';

export type OperationOutcome = 'ok' | 'failed' | 'unknown';

/**
 * The codes with which etcd refuses a request that it has not executed. After any other code, the request may have taken effect, or still may.
 * That includes RESOURCE_EXHAUSTED: a member that passes its quota applies the write and answers "database space exceeded" (etcd
 * server/etcdserver/apply, quotaApplierV3), and gRPC uses the code for an answer that is too large to send.
 */
const refusals: ReadonlySet<number> = new Set([
  statusCode.invalidArgument,
  statusCode.notFound,
  statusCode.alreadyExists,
  statusCode.permissionDenied,
  statusCode.failedPrecondition,
  statusCode.outOfRange,
  statusCode.unimplemented,
  statusCode.unauthenticated,
]);

/** Refusals whose codes also have other meanings. */
const refusalTexts: readonly string[] = [rpcErrors.tooManyRequests.message, rpcErrors.corrupt.message];

/** Returns `failed` only if the request has certainly changed nothing, and never will. */
export function outcomeOf({ code, message, origin, isUnprocessed }: CallFailure): OperationOutcome {
  const isRefused = origin === 'server' && (refusals.has(code) || refusalTexts.includes(message));
  return isUnprocessed || isRefused ? 'failed' : 'unknown';
}
