/** The gRPC methods of a proxy. Whatever needs no special treatment goes to a member as the bytes in which it came. */
import { CallLimit } from '../../etcd/client/call-limit.ts';
import type { EtcdClient } from '../../etcd/client/etcd-client.ts';
import { methods } from '../../etcd/proto/methods.ts';
import type { CallContext, GrpcServer, StreamCall, UnaryCall } from '../grpc/server.ts';
import { decodeError, noRequest, streamDecodeError } from '../grpc/services/unary.ts';
import { type Credentials, credentialsOf } from './credentials.ts';
import { type Forward, rpcErrorOf } from './forward.ts';
import { LeaseStreams } from './lease-streams.ts';
import type { Namespace } from './namespace.ts';
import { WatchCall } from './watch-call.ts';
import type { WatchFeeds } from './watch-feeds.ts';

export interface ProxyParts {
  readonly client: EtcdClient;
  readonly namespace: Namespace;
  readonly forward: Forward;
  readonly feeds: WatchFeeds;
  /** Hears of each call as it begins. */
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
  for (const path of serverStreams) streams.set(path, (call, credentials) => relay(parts, call, credentials));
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

/** Passes on one request, and then its answers as fast as the client reads them. A stream that breaks is not repeated. */
function relay({ client, namespace }: ProxyParts, call: StreamCall, { metadata }: Credentials): void {
  const translation = namespace.translationOf(call.method);
  const ask = async (request: Uint8Array): Promise<void> => {
    const limit = new CallLimit(client.clock, limitOf(call));
    const started = await client.caller.channel.call(call.method, metadata, limit, {
      message: (bytes) => {
        if (!call.write(translation.response(bytes)) && started.ok) started.value.pause();
      },
      end: (failure) => {
        limit.release();
        if (failure === null) call.end();
        else call.fail(rpcErrorOf(failure));
      },
    });
    if (!started.ok) {
      limit.release();
      return call.fail(rpcErrorOf(started.error));
    }
    call.onDrain(() => started.value.resume());
    started.value.send(request);
    started.value.finish();
  };
  call.onHalfClose(() => call.fail(noRequest));
  call.onMessage((message) => {
    call.onMessage(() => {});
    call.onHalfClose(() => {});
    try {
      void ask(translation.request(Buffer.from(message)));
    } catch (error) {
      call.fail(streamDecodeError(error));
    }
  });
}

/** Returns the limit of the call to the member, which ends with the client's call. A write that nobody waits for is then withdrawn. */
function limitOf(call: CallContext): { readonly timeoutMs: number | null; readonly signal: AbortSignal } {
  const cancelled = new AbortController();
  call.onCancel(() => cancelled.abort());
  return { timeoutMs: call.deadlineMs, signal: cancelled.signal };
}
