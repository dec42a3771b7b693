/** Builds the handlers of the Lock and Election services, which are clients of the other services. */
import type { Result } from '../../../base/result.ts';
import { isKnownToClients, type RpcError, rpcErrors, type StatusCode, statusCode } from '../../../etcd/grpc/status.ts';
import type { MessageCodec } from '../../../etcd/proto/table.ts';
import type { ApiError, EtcdApi } from '../../concurrency/etcd-api.ts';
import type { LocalServices } from '../local-services.ts';
import type { UnaryHandler } from '../unary-call.ts';
import type { Admission } from './admission.ts';
import { MemberEtcd } from './member-etcd.ts';
import { unary } from './unary.ts';

/**
 * Returns a handler that answers with the fields of what `work` resolves to. The signal aborts when nobody waits for the answer any more, or
 * when the member stops and `work` may have to wait for other clients.
 */
export function recipe<Request, Response>(
  admission: Admission,
  local: LocalServices,
  request: MessageCodec<Request>,
  response: MessageCodec<Response>,
  work: (
    etcd: EtcdApi,
    request: Readonly<Request>,
    signal: AbortSignal,
  ) => Promise<Result<Partial<Response>, ApiError>>,
  waitsForOthers = false,
): UnaryHandler {
  return unary(admission, {
    // The bytes of a request are valid only while its handler runs.
    decode: (raw) => request.decode(Buffer.from(raw)),
    answer: (decoded, call) => {
      const controller = new AbortController();
      call.onCancel(() => controller.abort());
      let mustLeave = false;
      const leave = () => {
        mustLeave = true;
        controller.abort();
      };
      const isOver = waitsForOthers ? local.standInLine(leave) : () => undefined;
      void work(new MemberEtcd(local, call), decoded, controller.signal).then((outcome) => {
        isOver();
        if (outcome.ok) call.respond(response.encode(response.create(outcome.value)));
        else call.fail(mustLeave ? rpcErrors.stopped : asServed(outcome.error));
      });
    },
  });
}

/**
 * Returns an error as these services send it. They are clients of the member, and etcd's client makes an error of its own of each text that
 * it knows. For such an error gRPC has no code.
 */
function asServed({ code, message }: ApiError): RpcError {
  // The other codes come from the member's own services.
  return { code: isKnownToClients(message) ? statusCode.unknown : (code as StatusCode), message };
}
