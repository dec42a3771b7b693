/** grpc.health.v1: the gRPC health-checking protocol. */
import { enumOf, message, single, string } from './table.ts';

export const servingStatus = { unknown: 0, serving: 1, notServing: 2, serviceUnknown: 3 } as const;

export const healthCheckRequest = message('HealthCheckRequest', { service: single(1, 'service', string) });

export const healthCheckResponse = message('HealthCheckResponse', {
  status: single(1, 'status', enumOf('UNKNOWN', 'SERVING', 'NOT_SERVING', 'SERVICE_UNKNOWN')),
});
