/**
 * What locks and elections need of an etcd. The member offers it in process, on behalf of one of its clients, and etcdctl over the network.
 */
import type { Result } from '../../base/result.ts';
import type { WatchCreateRequest, WatchResponse } from '../../etcd/proto/etcdserverpb-watch.ts';
import type { MethodPath, RequestOf, ResponseOf } from '../../etcd/proto/methods.ts';

/** A gRPC code and its text. */
export interface ApiError {
  readonly code: number;
  readonly message: string;
}

export interface EtcdApi {
  /** Calls a unary method. Never rejects. The request is handed over before this returns. If the signal aborts, the call fails at once. */
  call<Path extends MethodPath>(
    path: Path,
    request: Partial<RequestOf<Path>>,
    options?: { readonly signal?: AbortSignal },
  ): Promise<Result<Readonly<ResponseOf<Path>>, ApiError>>;
  /** Watches until the signal aborts or the caller leaves the loop. */
  watch(request: Partial<WatchCreateRequest>, signal: AbortSignal): KvWatch;
}

export interface KvWatch extends AsyncIterable<{ readonly response: WatchResponse }> {
  /** Why the watch has ended, once it has. Null if its caller has ended it. */
  readonly failure: ApiError | null;
}
