/** The log line about a call with one answer that took longer than --warning-unary-request-duration. At the level debug, all calls get one. */

import type { Clock } from '../../base/ports.ts';
import { Duration } from '../../base/text/duration.ts';
import type { Logger } from './logger.ts';

/** Returns what to call with the time that a call of the method has taken. Unlike etcd, a member never logs keys and values. */
export function slowCallLog(
  logger: Logger,
  clock: Clock,
  method: string,
  expectedMs: number,
): (tookMs: number) => void {
  const level = logger.enabled('debug') ? 'debug' : 'warn';
  return (tookMs) => {
    if (tookMs <= expectedMs && level === 'warn') return;
    logger[level]('request stats', {
      'start time': new Date(clock.now() - tookMs).toISOString(),
      'time spent': Duration.fromMs(tookMs),
      'response type': method,
    });
  };
}
