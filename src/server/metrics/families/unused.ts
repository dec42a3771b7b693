/** Metrics of what a member does not have or does not count. They are there for dashboards, and stay 0. */
import type { Registry } from '../registry.ts';

const v2Store = 'Always 0: clients have no access to the v2 store.';

/** The v2 store, which holds only the membership. */
export function v2StoreMetrics(registry: Registry) {
  const metrics = {
    expiresTotal: registry.counter('etcd_debugging_store_expires_total', v2Store),
    readsFailedTotal: registry.counters('etcd_debugging_store_reads_failed_total', v2Store, ['action']),
    readsTotal: registry.counters('etcd_debugging_store_reads_total', v2Store, ['action']),
    watchRequestsTotal: registry.counter('etcd_debugging_store_watch_requests_total', v2Store),
    watchers: registry.gauge('etcd_debugging_store_watchers', v2Store),
    writesFailedTotal: registry.counters('etcd_debugging_store_writes_failed_total', v2Store, ['action']),
    writesTotal: registry.counters('etcd_debugging_store_writes_total', v2Store, ['action']),
  };
  // A family without labels is not printed. These are the ones that every member of etcd has.
  metrics.readsTotal.labels('getRecursive');
  for (const action of ['create', 'set']) metrics.writesTotal.labels(action);
  return metrics;
}
