/** The log line by which operators notice an overloaded etcd (etcd server/etcdserver/txn/util.go). */
import { Duration } from '../../base/text/duration.ts';
import type { Logger } from './logger.ts';

export interface SlowApply {
  readonly tookMs: number;
  /** What `tookMs` exceeds: --warning-apply-duration. */
  readonly expectedMs: number;
  /** What kind of request it is, in etcd's words. Empty for entries of the log. */
  readonly prefix: '' | 'read-only range ' | 'read-only txn ';
  /** The type of the request. Unlike etcd, a member never logs keys and values. */
  readonly request: string;
  readonly error?: string;
}

export function logSlowApply(logger: Logger, { tookMs, expectedMs, prefix, request, error }: SlowApply): void {
  logger.warn('apply request took too long', {
    took: Duration.fromMs(tookMs),
    'expected-duration': Duration.fromMs(expectedMs),
    prefix,
    request,
    response: '',
    ...(error !== undefined && { error }),
  });
}
