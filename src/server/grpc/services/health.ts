/** grpc.health.v1.Health as in etcd. It has a single entry with an empty name, for the server as a whole. */

import { type RpcError, statusCode } from '../../../etcd/grpc/status.ts';
import { healthCheckRequest, healthCheckResponse, servingStatus } from '../../../etcd/proto/healthpb.ts';
import type { MemberApi } from '../../member/api.ts';
import { Admission } from './admission.ts';
import type { MethodRegistry } from './registry.ts';
import { ServingStatus } from './serving-status.ts';
import { noRequest, streamDecodeError, unary } from './unary.ts';

const wholeServer = '';
const unknownService: RpcError = { code: statusCode.notFound, message: 'unknown service' };

export function registerHealth(
  server: MethodRegistry,
  member: MemberApi,
  admission = new Admission(member),
  status = new ServingStatus(),
): void {
  const statusOf = (serves: boolean) => (serves ? servingStatus.serving : servingStatus.notServing);
  server.addUnary(
    '/grpc.health.v1.Health/Check',
    unary(admission, {
      decode: healthCheckRequest.decode,
      answer: (request, call) => {
        if (request.service === wholeServer)
          call.respond(healthCheckResponse.encode({ status: statusOf(status.serves()) }));
        else call.fail(unknownService);
      },
    }),
  );
  server.addStream('/grpc.health.v1.Health/Watch', (call) => {
    const refusal = admission.refuse('stream', call, false);
    if (refusal !== null) {
      call.fail(refusal);
      return;
    }
    let answered = false;
    call.onMessage((bytes) => {
      if (answered) return;
      answered = true;
      try {
        const { service } = healthCheckRequest.decode(bytes);
        if (service !== wholeServer) {
          // The service never becomes known, so there will be no other answer. The stream stays open.
          call.write(healthCheckResponse.encode({ status: servingStatus.serviceUnknown }));
          return;
        }
        const tell = (serves: boolean): void => {
          call.write(healthCheckResponse.encode({ status: statusOf(serves) }));
        };
        tell(status.serves());
        call.onCancel(status.watch(tell));
      } catch (error) {
        call.fail(streamDecodeError(error));
      }
    });
    call.onHalfClose(() => {
      if (!answered) call.fail(noRequest);
    });
  });
}
