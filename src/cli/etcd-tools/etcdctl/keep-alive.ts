/** Turns --keepalive-time and --keepalive-timeout into the pings of a client, with grpc-go's rules for missing, short and long times. Pure. */
import { timerMsMax } from '../../../base/ports.ts';
import type { KeepAlive } from '../../../etcd/client/grpc-connection.ts';

/** grpc-go sends no pings more often than this. An etcd takes a client that does for an attack, and closes its connection. */
const timeMsMin = 10_000;
const timeoutMsDefault = 20_000;

/** Returns null if no pings are wanted. */
export function keepAliveOf(timeMs: number, timeoutMs: number): KeepAlive | null {
  if (timeMs <= 0) return null;
  return {
    timeMs: Math.min(Math.max(timeMsMin, timeMs), timerMsMax),
    timeoutMs: Math.min(timeoutMs === 0 ? timeoutMsDefault : timeoutMs, timerMsMax),
    withoutCalls: false,
  };
}
