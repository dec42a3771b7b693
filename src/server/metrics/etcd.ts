/**
 * The metrics of etcd. Names, types, labels and buckets are etcd's, because dashboards and alerts rely on them. The help texts say
 * what this member measures; a metric that it does not measure stays 0, and its help text says so. There is one group of handles for
 * each subsystem.
 */

import type { Release } from '../../etcd/releases.ts';
import { diskMetrics, snapMetrics } from './families/disk.ts';
import { grpcProxyMetrics } from './families/grpc-proxy.ts';
import { networkMetrics } from './families/network.ts';
import { requestMetrics } from './families/requests.ts';
import { serverMetrics } from './families/server.ts';
import { leaseMetrics, mvccMetrics } from './families/state.ts';
import { v2StoreMetrics } from './families/unused.ts';
import type { Registry } from './registry.ts';

/** `requests` is null in a release without them. */
export type EtcdMetrics = Readonly<ReturnType<typeof registerEtcdMetrics>>;

/** Registers every etcd_* family. Call once per registry. */
export function registerEtcdMetrics(registry: Registry, release: Release) {
  return {
    server: serverMetrics(registry),
    requests: release.timesRequests ? requestMetrics(registry) : null,
    disk: diskMetrics(registry),
    mvcc: mvccMetrics(registry),
    network: networkMetrics(registry),
    snap: snapMetrics(registry),
    lease: leaseMetrics(registry),
    v2Store: v2StoreMetrics(registry),
    grpcProxy: grpcProxyMetrics(registry),
  };
}
