import { expect, it } from 'vitest';
import { keepaliveOptions } from '../../src/server/grpc/keepalive-options.ts';

it.each([
  [7_200_000, 5_000, 20_000, { pings: 5_000, keepaliveMs: 7_200_000, keepaliveTimeoutMs: 20_000 }],
  [10, 100, 3_000, { pings: 100, keepaliveMs: 1_000, keepaliveTimeoutMs: 3_000 }],
  [0, 0, 20_000, { pings: 300_000 }],
  [5_000, 5_000, 0, { pings: 5_000 }],
])('an interval of %i ms, pings every %i ms and a time-out of %i ms', (interval, minTime, timeout, expected) => {
  const { pings, ...rest } = keepaliveOptions({
    grpcKeepAliveIntervalMs: interval,
    grpcKeepAliveMinTimeMs: minTime,
    grpcKeepAliveTimeoutMs: timeout,
  });
  expect({ pings: pings.minTimeMs, ...rest }).toEqual(expected);
  expect(pings.permitWithoutStream).toBe(false);
});
