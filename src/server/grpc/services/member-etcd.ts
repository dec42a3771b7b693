/** The member's own API for one of its clients, as locks and elections use it. */
import { err, ok, type Result } from '../../../base/result.ts';
import { type RpcError, rpcErrors, statusCode } from '../../../etcd/grpc/status.ts';
import {
  type WatchCreateRequest,
  type WatchResponse,
  watchCreateRequest,
  watchRequest,
  watchResponse,
} from '../../../etcd/proto/etcdserverpb-watch.ts';
import { type MethodPath, messagesOf, type RequestOf, type ResponseOf } from '../../../etcd/proto/methods.ts';
import type { EtcdApi, KvWatch } from '../../concurrency/etcd-api.ts';
import type { CallContext } from '../call.ts';
import type { LocalServices, LocalStream } from '../local-services.ts';

export class MemberEtcd implements EtcdApi {
  readonly #services: LocalServices;
  readonly #client: CallContext;

  constructor(services: LocalServices, client: CallContext) {
    this.#services = services;
    this.#client = client;
  }

  async call<Path extends MethodPath>(
    path: Path,
    request: Partial<RequestOf<Path>>,
    { signal = null }: { readonly signal?: AbortSignal | null } = {},
  ): Promise<Result<Readonly<ResponseOf<Path>>, RpcError>> {
    const codec = messagesOf(path);
    const message = codec.request.encode(codec.request.create(request));
    const answer = await this.#services.call(this.#client, path, message, signal);
    return answer.ok ? ok(codec.response.decode(answer.value)) : err(answer.error);
  }

  watch(request: Partial<WatchCreateRequest>, signal: AbortSignal): KvWatch {
    const call = this.#services.stream(this.#client, '/etcdserverpb.Watch/Watch', signal);
    call.send(watchRequest.encode(watchRequest.create({ createRequest: watchCreateRequest.create(request) })));
    return new MemberWatch(call);
  }
}

class MemberWatch implements KvWatch {
  failure: RpcError | null = null;
  readonly #call: LocalStream;

  constructor(call: LocalStream) {
    this.#call = call;
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<{ readonly response: WatchResponse }> {
    for await (const message of this.#call.responses) {
      const response = watchResponse.decode(message);
      if (response.canceled) {
        this.failure = reasonOf(response);
        return;
      }
      yield { response };
    }
    this.failure = this.#call.error;
  }
}

/** Returns the error that etcd's client makes of the end of a watch. */
function reasonOf({ compactRevision, cancelReason }: WatchResponse): RpcError {
  return compactRevision === 0 ? { code: statusCode.failedPrecondition, message: cancelReason } : rpcErrors.compacted;
}
