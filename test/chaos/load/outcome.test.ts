import { expect, it } from 'vitest';
import { outcomeOf } from '../../../src/chaos/load/etcd/outcome.ts';
import {
  clientFailure,
  connectionFailure,
  deadlineFailure,
  serverFailure,
} from '../../../src/etcd/client/call-failure.ts';
import { rpcErrors, statusCode } from '../../../src/etcd/grpc/status.ts';

it('calls a write failed only if it can never happen any more', () => {
  const { leaseNotFound, tooManyRequests, requestTooLarge, corrupt } = rpcErrors;
  for (const { code, message } of [leaseNotFound, tooManyRequests, requestTooLarge, corrupt])
    expect(outcomeOf(serverFailure(code, message)), message).toBe('failed');
  expect(outcomeOf(connectionFailure('refused', null, true))).toBe('failed');
});

it('does not accuse a cluster at its quota, which applies the write that it answers with "database space exceeded"', () => {
  expect(outcomeOf(serverFailure(rpcErrors.noSpace.code, rpcErrors.noSpace.message))).toBe('unknown');
});

it('does not know what became of a write without an answer', () => {
  const open = [
    deadlineFailure(),
    connectionFailure('reset', null, false),
    serverFailure(statusCode.unavailable, 'etcdserver: request timed out'),
    serverFailure(statusCode.unavailable, 'etcdserver: leader changed'),
    serverFailure(statusCode.resourceExhausted, 'grpc: trying to send message larger than max'),
    clientFailure(statusCode.resourceExhausted, 'grpc: received message larger than max'),
  ];
  for (const failure of open) expect(outcomeOf(failure), failure.message).toBe('unknown');
});
