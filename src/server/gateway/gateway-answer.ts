/** What the JSON gateway answers apart from messages: headers, and errors with the HTTP status that goes with their gRPC code. */

import { type RpcError, type StatusCode, statusCode } from '../../etcd/grpc/status.ts';
import { quoteForHtml } from '../../etcd/proto/json-printer.ts';
import type { HttpAnswer } from './answer.ts';

const httpStatuses: Readonly<Record<StatusCode, number>> = {
  [statusCode.ok]: 200,
  [statusCode.canceled]: 499,
  [statusCode.unknown]: 500,
  [statusCode.invalidArgument]: 400,
  [statusCode.deadlineExceeded]: 504,
  [statusCode.notFound]: 404,
  [statusCode.alreadyExists]: 409,
  [statusCode.permissionDenied]: 403,
  [statusCode.resourceExhausted]: 429,
  [statusCode.failedPrecondition]: 400,
  [statusCode.aborted]: 409,
  [statusCode.outOfRange]: 400,
  [statusCode.unimplemented]: 501,
  [statusCode.internal]: 500,
  [statusCode.unavailable]: 503,
  [statusCode.dataLoss]: 500,
  [statusCode.unauthenticated]: 401,
};

export const errorHeaders = { 'Content-Type': 'application/json' } as const;

/** The headers of a response with a message. The second one is a header of the gRPC response. */
export const messageHeaders = { ...errorHeaders, 'Grpc-Metadata-Content-Type': 'application/grpc' } as const;

export function httpStatusOf({ code }: RpcError): number {
  return httpStatuses[code];
}

/** Returns the whole answer to a request that has failed. */
export function errorAnswerOf(error: RpcError): HttpAnswer {
  const { code, message } = error;
  const headers =
    code === statusCode.unauthenticated ? { ...errorHeaders, 'Www-Authenticate': headerValue(message) } : errorHeaders;
  return { status: httpStatusOf(error), headers, body: JSON.stringify({ code, message }) };
}

/** Returns the last line of a stream that has failed. */
export function errorLineOf({ code, message }: RpcError): string {
  return `{"error":{"code":${code},"message":${quoteForHtml(message)}}}\n`;
}

function headerValue(text: string): string {
  return text.replace(/[^\x20-\x7e]/g, ' ');
}
