/**
 * The JSON gateway: HTTP requests below /v3/ become gRPC calls, as in grpc-gateway. The calls stay in this process and go to the handlers
 * that also answer gRPC clients, so a service needs nothing but its routes here.
 */

import { type RpcError, statusCode } from '../../etcd/grpc/status.ts';
import { methods } from '../../etcd/proto/methods.ts';
import type { GrpcServer } from '../grpc/server.ts';
import { callHead } from './call-head.ts';
import { type Exchange, type Headers, respond } from './exchange.ts';
import { errorAnswerOf } from './gateway-answer.ts';
import type { CallParts } from './gateway-call.ts';
import { routes } from './routes.ts';
import { StreamGateway } from './stream-gateway.ts';
import { UnaryGateway } from './unary-gateway.ts';

/** The methods whose clients send a stream. In JSON, its messages follow each other in the body. */
const clientStreams: ReadonlySet<string> = new Set(['/etcdserverpb.Watch/Watch', '/etcdserverpb.Lease/LeaseKeepAlive']);

const notFound: RpcError = { code: statusCode.notFound, message: 'Not Found' };
const wrongVerb: RpcError = { code: statusCode.unimplemented, message: 'Method Not Allowed' };

/** Answers a request whose decoded path begins with /v3/. */
export function serveGateway(server: GrpcServer, exchange: Exchange, path: string, common: Headers): void {
  const refuse = (error: RpcError) => respond(exchange, errorAnswerOf(error), common);
  const method = Object.hasOwn(routes, path) ? routes[path] : undefined;
  const found = method === undefined ? undefined : server.find(method);
  if (method === undefined || found === undefined) {
    refuse(notFound);
    return;
  }
  if (exchange.method !== 'POST') {
    refuse(wrongVerb);
    return;
  }
  const head = callHead(exchange.headers);
  if (!head.ok) {
    refuse(head.error);
    return;
  }
  const { request, response } = methods[method];
  const { handler, counters } = found;
  const parts: CallParts = {
    exchange,
    common,
    server,
    // Only a token says who the client is.
    head: { method, commonName: null, ...head.value },
    counters,
    request,
    response,
  };
  if (handler.type === 'unary') {
    exchange.listen(new UnaryGateway(parts, handler.call));
    return;
  }
  const stream = new StreamGateway(parts, handler.call);
  if (clientStreams.has(method)) stream.open();
  exchange.listen(stream);
}
