/** How a server pings its clients, and how often they may ping it. */
import type { ConnectionOptions } from '../http2/connection-host.ts';

/** grpc-go sends no pings more often than this. */
const keepaliveMsMin = 1_000;
/** The shortest interval of a client's pings if etcd sets none. */
const pingIntervalMsDefault = 5 * 60_000;

type Flags = Readonly<Record<'grpcKeepAliveIntervalMs' | 'grpcKeepAliveMinTimeMs' | 'grpcKeepAliveTimeoutMs', number>>;

/** Turns the flags --grpc-keepalive-… into the options of connections, with grpc-go's rules for missing and short times. */
export function keepaliveOptions({
  grpcKeepAliveIntervalMs: intervalMs,
  grpcKeepAliveMinTimeMs: minTimeMs,
  grpcKeepAliveTimeoutMs: timeoutMs,
}: Flags): Pick<ConnectionOptions, 'pings'> & Partial<ConnectionOptions> {
  const pings = { minTimeMs: minTimeMs > 0 ? minTimeMs : pingIntervalMsDefault, permitWithoutStream: false };
  if (intervalMs <= 0 || timeoutMs <= 0) return { pings };
  return { pings, keepaliveMs: Math.max(keepaliveMsMin, intervalMs), keepaliveTimeoutMs: timeoutMs };
}
