/** The header lists of responses. */

import type { RpcError } from '../../etcd/grpc/status.ts';
import type { HeaderTemplate } from '../http2/hpack-encoder.ts';
import { contentTypeOf, encodeStatusMessage } from './metadata.ts';

const plainHeaders: HeaderTemplate = {
  fields: [':status', '200', 'content-type', contentTypeOf('')],
  repeats: true,
};

/** The trailers of a successful call. */
export const okTrailers: HeaderTemplate = { fields: ['grpc-status', '0'], repeats: true };

/** Returns the headers before the first message. */
export function responseHeaders(subtype: string): HeaderTemplate {
  if (subtype === '') return plainHeaders;
  return { fields: [':status', '200', 'content-type', contentTypeOf(subtype)], repeats: false };
}

/** Returns the trailers of a call that failed after its headers were sent. */
export function errorTrailers(error: RpcError): HeaderTemplate {
  return {
    fields: ['grpc-status', String(error.code), 'grpc-message', encodeStatusMessage(error.message)],
    repeats: false,
  };
}

/** Returns a whole response in one header list: "Trailers-Only". */
export function trailersOnly(httpStatus: number, subtype: string, trailers: HeaderTemplate): HeaderTemplate {
  return {
    fields: [':status', String(httpStatus), 'content-type', contentTypeOf(subtype), ...trailers.fields],
    repeats: false,
  };
}
