/** Metrics of what a member does not have or does not count. They are there for dashboards, and stay 0. */
import type { Registry } from '../registry.ts';

const v2Store = 'Always 0: clients have no access to the v2 store.';
const grpcProxy = 'Always 0: a member is not a gRPC proxy.';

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

export type V2StoreMetrics = ReturnType<typeof v2StoreMetrics>;

/** The gRPC proxy. */
export function grpcProxyMetrics(registry: Registry) {
  return {
    cacheHitsTotal: registry.gauge('etcd_grpc_proxy_cache_hits_total', grpcProxy),
    cacheKeysTotal: registry.gauge('etcd_grpc_proxy_cache_keys_total', grpcProxy),
    cacheMissesTotal: registry.gauge('etcd_grpc_proxy_cache_misses_total', grpcProxy),
    eventsCoalescingTotal: registry.counter('etcd_grpc_proxy_events_coalescing_total', grpcProxy),
    watchersCoalescingTotal: registry.gauge('etcd_grpc_proxy_watchers_coalescing_total', grpcProxy),
  };
}

export type GrpcProxyMetrics = ReturnType<typeof grpcProxyMetrics>;
