/** v3lockpb.Lock. `src/server/concurrency` does the work. */
import { lockRequest, lockResponse, unlockRequest, unlockResponse } from '../../../etcd/proto/v3lockpb.ts';
import { lock } from '../../concurrency/lock.ts';
import type { LocalServices } from '../local-services.ts';
import type { Admission } from './admission.ts';
import { recipe } from './recipe.ts';
import type { MethodRegistry } from './registry.ts';

export function registerLock(server: MethodRegistry, local: LocalServices, admission: Admission): void {
  server.addUnary(
    '/v3lockpb.Lock/Lock',
    recipe(
      admission,
      local,
      lockRequest,
      lockResponse,
      (etcd, { name, lease }, signal) => lock(etcd, name, lease, signal),
      true,
    ),
  );
  server.addUnary(
    '/v3lockpb.Lock/Unlock',
    recipe(admission, local, unlockRequest, unlockResponse, (etcd, { key }, signal) =>
      etcd.call('/etcdserverpb.KV/DeleteRange', { key }, { signal }),
    ),
  );
}
