/** Defragments the database for a client, with etcd's log lines. */

import { err, ok, type Result } from '../../../base/result.ts';
import { Duration } from '../../../base/text/duration.ts';
import { humanBytes } from '../../../base/text/human-bytes.ts';
import { type RpcError, statusCode } from '../../../etcd/grpc/status.ts';
import type { Backend } from '../../storage/backend/backend.ts';
import type { Environment } from '../ports.ts';
import { databaseSizes } from '../state/log-lines.ts';

/** `path` is the path of the database, for the log. */
export async function defragment(
  { clock, logger, metrics }: Pick<Environment, 'clock' | 'logger' | 'metrics'>,
  backend: Backend,
  path: string,
): Promise<Result<void, RpcError>> {
  const before = { size: backend.size(), inUse: backend.inUse(), atMs: clock.monotonicMs() };
  logger.info('starting defragment');
  logger.info('defragmenting', { path, ...databaseSizes(backend) });
  metrics.maintenance.defragmenting.set(1);
  try {
    await backend.defragment();
  } catch (problem) {
    const error = problem instanceof Error ? problem.message : String(problem);
    logger.warn('failed to defragment', { error });
    return err({ code: statusCode.unknown, message: error });
  } finally {
    metrics.maintenance.defragmenting.set(0);
  }
  const [size, inUse] = [backend.size(), backend.inUse()];
  logger.info('finished defragmenting directory', {
    path,
    'current-db-size-bytes-diff': size - before.size,
    'current-db-size-bytes': size,
    'current-db-size': humanBytes(size),
    'current-db-size-in-use-bytes-diff': inUse - before.inUse,
    'current-db-size-in-use-bytes': inUse,
    'current-db-size-in-use': humanBytes(inUse),
    took: Duration.fromMs(clock.monotonicMs() - before.atMs),
  });
  logger.info('finished defragment');
  return ok(undefined);
}
