/**
 * The metrics of etcd. Names, types, labels and buckets are etcd's, because dashboards and alerts rely on them. The help texts say
 * what this member measures; a metric that it does not measure stays 0, and its help text says so. There is one group of handles for
 * each subsystem.
 */

import type { Release } from '../../etcd/releases.ts';
import { type DiskMetrics, diskMetrics, type SnapMetrics, snapMetrics } from './families/disk.ts';
import { type GrpcProxyMetrics, grpcProxyMetrics } from './families/grpc-proxy.ts';
import { type NetworkMetrics, networkMetrics } from './families/network.ts';
import { type RequestMetrics, requestMetrics } from './families/requests.ts';
import { type ServerMetrics, serverMetrics } from './families/server.ts';
import { type LeaseMetrics, leaseMetrics, type MvccMetrics, mvccMetrics } from './families/state.ts';
import { type V2StoreMetrics, v2StoreMetrics } from './families/unused.ts';
import type { Registry } from './registry.ts';

export interface EtcdMetrics {
  readonly server: ServerMetrics;
  /** Null in a release without them. */
  readonly requests: RequestMetrics | null;
  readonly disk: DiskMetrics;
  readonly mvcc: MvccMetrics;
  readonly network: NetworkMetrics;
  readonly snap: SnapMetrics;
  readonly lease: LeaseMetrics;
  readonly v2Store: V2StoreMetrics;
  readonly grpcProxy: GrpcProxyMetrics;
}

/** Registers every etcd_* family. Call once per registry. */
export function registerEtcdMetrics(registry: Registry, release: Release): EtcdMetrics {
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
