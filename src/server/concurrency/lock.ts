/** Locks (etcd client/v3/concurrency/mutex.go). */
import { ok, type Result } from '../../base/result.ts';
import type { ResponseHeader } from '../../etcd/proto/etcdserverpb-kv.ts';
import type { ApiError, EtcdApi } from './etcd-api.ts';
import { failure, takeTurn } from './queue.ts';

export interface HeldLock {
  readonly header: ResponseHeader | null;
  /** The lock is held as long as this key exists. */
  readonly key: Uint8Array;
}

const lost = failure('mutex: session is expired');

/**
 * Resolves when the lease holds the lock. Without a lease (0n), there is a new one that lasts a minute. If the signal aborts before that,
 * the client leaves the queue.
 */
export async function lock(
  api: EtcdApi,
  name: Uint8Array,
  lease: bigint,
  signal: AbortSignal,
): Promise<Result<HeldLock, ApiError>> {
  const turn = await takeTurn(api, { name, lease, value: null, lost }, signal);
  return turn.ok ? ok({ header: turn.value.confirmed, key: turn.value.key }) : turn;
}
