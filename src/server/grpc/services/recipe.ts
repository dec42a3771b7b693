/** Builds the handlers of the Lock and Election services, which are clients of the other services. */
import type { Result } from '../../../base/result.ts';
import { isKnownToClients, type RpcError, rpcErrors, type StatusCode, statusCode } from '../../../etcd/grpc/status.ts';
import { type MethodPath, messagesOf, type RequestOf, type ResponseOf } from '../../../etcd/proto/methods.ts';
import type { ApiError, EtcdApi } from '../../concurrency/etcd-api.ts';
import type { LocalServices } from '../local-services.ts';
import type { UnaryHandler } from '../unary-call.ts';
import type { Admission } from './admission.ts';
import { MemberEtcd } from './member-etcd.ts';
import type { MethodRegistry } from './registry.ts';
import { unary } from './unary.ts';

type Work<Path extends MethodPath> = (
  etcd: EtcdApi,
  request: Readonly<RequestOf<Path>>,
  signal: AbortSignal,
) => Promise<Result<Partial<ResponseOf<Path>>, ApiError>>;

const waitingMethods: readonly MethodPath[] = ['/v3lockpb.Lock/Lock', '/v3electionpb.Election/Campaign'];

/** Returns a function that adds a method to `server`. */
export function recipeAdder(server: MethodRegistry, admission: Admission, local: LocalServices) {
  return <Path extends MethodPath>(path: Path, work: Work<Path>) =>
    server.addUnary(path, recipe(admission, local, path, work));
}

/**
 * Returns a handler that answers with the fields of what `work` resolves to. The signal aborts when nobody waits for the answer any more, or
 * when the member stops and `work` may have to wait for other clients.
 */
function recipe<Path extends MethodPath>(
  admission: Admission,
  local: LocalServices,
  path: Path,
  work: Work<Path>,
): UnaryHandler {
  const { request, response } = messagesOf(path);
  const waitsForOthers = waitingMethods.includes(path);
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
