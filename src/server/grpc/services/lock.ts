/** v3lockpb.Lock. `src/server/concurrency` does the work. */
import { lock } from '../../concurrency/lock.ts';
import type { LocalServices } from '../local-services.ts';
import type { Admission } from './admission.ts';
import { recipeAdder } from './recipe.ts';
import type { MethodRegistry } from './registry.ts';

export function registerLock(server: MethodRegistry, local: LocalServices, admission: Admission): void {
  const addRecipe = recipeAdder(server, admission, local);
  addRecipe('/v3lockpb.Lock/Lock', (etcd, { name, lease }, signal) => lock(etcd, name, lease, signal));
  addRecipe('/v3lockpb.Lock/Unlock', (etcd, { key }, signal) =>
    etcd.call('/etcdserverpb.KV/DeleteRange', { key }, { signal }),
  );
}
