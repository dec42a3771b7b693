/** The gRPC methods of a proxy. Whatever needs no special treatment goes to a member as the bytes in which it came. */
import { Attempts } from '../../etcd/client/attempts.ts';
import { type CallFailure, cancelledFailure } from '../../etcd/client/call-failure.ts';
import { CallLimit } from '../../etcd/client/call-limit.ts';
import type { EtcdClient } from '../../etcd/client/etcd-client.ts';
import { isTokenRefused } from '../../etcd/client/retry.ts';
import { streamOnce } from '../../etcd/client/unary.ts';
import { methods } from '../../etcd/proto/methods.ts';
import type { CallContext, GrpcServer, StreamCall, UnaryCall } from '../grpc/server.ts';
import { decodeError, noRequest, streamDecodeError } from '../grpc/services/unary.ts';
import { type Credentials, credentialsOf } from './credentials.ts';
import { type Forward, rpcErrorOf } from './forward.ts';
import { LeaseStreams } from './lease-streams.ts';
import type { Namespace } from './namespace.ts';
import type { Ordering } from './ordering.ts';
import { WatchCall } from './watch-call.ts';
import type { WatchFeeds } from './watch-feeds.ts';

export interface ProxyParts {
  readonly client: EtcdClient;
  readonly namespace: Namespace;
  /** Null unless reads are kept in order. */
  readonly ordering: Ordering | null;
  readonly forward: Forward;
  readonly feeds: WatchFeeds;
  /** Is called when a call begins. */
  called(call: CallContext): void;
}

/** The methods that answer one request with a stream. Members before 3.7 refuse RangeStream themselves. */
const serverStreams = [
  '/etcdserverpb.KV/RangeStream',
  '/etcdserverpb.Maintenance/Snapshot',
  '/v3electionpb.Election/Observe',
];

/** Registers all of etcd's methods. As in etcd, a proxy has no gRPC health service. */
export function registerProxyServices(server: GrpcServer, parts: ProxyParts): void {
  const admit = (call: UnaryCall | StreamCall, serve: (credentials: Credentials) => void): void => {
    call.admitted();
    parts.called(call);
    const credentials = credentialsOf(call.metadata);
    if (credentials.ok) serve(credentials.value);
    else call.fail(credentials.error);
  };
  const leases = new LeaseStreams(parts.client);
  const streams = new Map<string, (call: StreamCall, credentials: Credentials) => void>([
    ['/etcdserverpb.Watch/Watch', (call, credentials) => new WatchCall(call, credentials, parts.feeds)],
    ['/etcdserverpb.Lease/LeaseKeepAlive', (call, credentials) => leases.serve(call, credentials)],
  ]);
  for (const path of serverStreams) streams.set(path, (call, credentials) => serveStream(parts, call, credentials));
  for (const [path, serve] of streams)
    server.addStream(path, (call) => admit(call, (credentials) => serve(call, credentials)));
  for (const path of Object.keys(methods).filter((one) => !streams.has(one) && !one.startsWith('/grpc.health.'))) {
    server.addUnary(path, (request, call) =>
      admit(call, (credentials) => void answer(parts.forward, Buffer.from(request), call, credentials)),
    );
  }
}

async function answer(forward: Forward, request: Buffer, call: UnaryCall, credentials: Credentials): Promise<void> {
  try {
    const answered = await forward({ path: call.method, request, credentials, limit: limitOf(call) });
    if (answered.ok) call.respond(answered.value);
    else call.fail(rpcErrorOf(answered.error));
  } catch (error) {
    call.fail(decodeError(error));
  }
}

/** Serves a method that answers one request with a stream. */
function serveStream(parts: ProxyParts, call: StreamCall, credentials: Credentials): void {
  call.onHalfClose(() => call.fail(noRequest));
  call.onMessage((message) => {
    call.onMessage(() => {});
    call.onHalfClose(() => {});
    const limit = new CallLimit(parts.client.clock, limitOf(call));
    relay(parts, call, Buffer.from(message), credentials, limit)
      .then((failure) => (failure === null ? call.end() : call.fail(rpcErrorOf(failure))))
      .catch((error) => call.fail(streamDecodeError(error)))
      .finally(() => limit.release());
  });
}

/**
 * Passes on the request, and then its answers as fast as the client reads them. Until the first answer, the call is repeated like any other.
 * Resolves to how it has ended. Rejects with ProtoError if the request cannot be decoded.
 */
async function relay(
  { client, namespace, ordering }: ProxyParts,
  call: StreamCall,
  message: Buffer,
  { metadata }: Credentials,
  limit: CallLimit,
): Promise<CallFailure | null> {
  const path = call.method;
  const translation = namespace.translationOf(path);
  const attempts = new Attempts(client.caller, path, limit);
  let request = translation.request(message);
  for (;;) {
    const sent = request;
    const check = ordering?.begin(path, sent);
    let isAnswered = false;
    const failure = await streamOnce(client.caller.channel, path, metadata, sent, limit, (answer, stream) => {
      if (!isAnswered) request = check?.(answer) ?? sent;
      if (request !== sent) return stream.cancel(cancelledFailure());
      if (!isAnswered) call.onDrain(() => stream.resume());
      isAnswered = true;
      ordering?.note(path, answer);
      if (!call.write(translation.response(answer))) stream.pause();
    });
    if (request !== sent) continue;
    if (failure === null || isAnswered || isTokenRefused(failure)) return failure;
    const final = await attempts.after(failure, '');
    if (final !== null) return final;
  }
}

/** Returns the limit of the call to the member, which ends with the client's call. A write that nobody waits for is then withdrawn. */
function limitOf(call: CallContext): { readonly timeoutMs: number | null; readonly signal: AbortSignal } {
  const cancelled = new AbortController();
  call.onCancel(() => cancelled.abort());
  return { timeoutMs: call.deadlineMs, signal: cancelled.signal };
}
