/** The metrics of a gRPC proxy. As in etcd, a member has them too, where they stay 0. */
import type { Registry } from '../registry.ts';

export function grpcProxyMetrics(registry: Registry) {
  const gauge = (name: string, help: string) =>
    registry.gauge(`etcd_grpc_proxy_${name}_total`, `In a gRPC proxy: ${help}`);
  return {
    cacheHitsTotal: gauge('cache_hits', 'serializable reads that the cache has answered.'),
    cacheKeysTotal: gauge('cache_keys', 'answers in the cache.'),
    cacheMissesTotal: gauge('cache_misses', 'serializable reads that went to a member.'),
    eventsCoalescingTotal: registry.counter(
      'etcd_grpc_proxy_events_coalescing_total',
      "In a gRPC proxy: responses with events that came from another watcher's watch on the cluster.",
    ),
    watchersCoalescingTotal: gauge('watchers_coalescing', "watchers that share another one's watch on the cluster."),
  };
}
