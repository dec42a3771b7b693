/** Puts together everything that GET /metrics prints. */

import { defaultRelease, type Release } from '../../etcd/releases.ts';
import { type EtcdMetrics, registerEtcdMetrics } from './etcd.ts';
import { expose } from './exposition.ts';
import { type GrpcMetrics, registerGrpcMetrics } from './grpc.ts';
import { registerProcessMetrics } from './process.ts';
import { Registry } from './registry.ts';
import { registerRuntimeMetrics } from './runtime.ts';

export interface AllMetrics {
  readonly registry: Registry;
  readonly etcd: EtcdMetrics;
  readonly grpc: GrpcMetrics;
  /** Returns the body of GET /metrics, and counts the scrape as answered. */
  scrape(): string;
}

export interface MetricsOptions {
  /** Decides which families and methods there are. Default: 3.6. */
  readonly release?: Release;
  /** The value of --metrics. */
  readonly mode: 'basic' | 'extensive';
  /** Every feature gate, for etcd_server_feature_enabled. */
  readonly features: readonly { readonly name: string; readonly stage: string; readonly enabled: boolean }[];
}

/** Creates all metrics of a process at 0; the subsystems update them. Observes the garbage collector from this call on. */
export function createMetrics(options: MetricsOptions): AllMetrics {
  const { release = defaultRelease } = options;
  const registry = new Registry();
  const etcd = registerEtcdMetrics(registry, release);
  const grpc = registerGrpcMetrics(registry, options.mode, release);
  const { threads } = registerProcessMetrics(registry);
  registerRuntimeMetrics(registry, threads);
  for (const { name, stage, enabled } of options.features) {
    etcd.server.featureEnabled.labels(name, stage).set(enabled ? 1 : 0);
  }

  const inFlight = registry.gauge(
    'promhttp_metric_handler_requests_in_flight',
    'Always 1: the scrape that reads this. Scrapes are answered one at a time.',
  );
  const requests = registry.counters(
    'promhttp_metric_handler_requests_total',
    'Finished answers to /metrics, by HTTP status.',
    ['code'],
  );
  for (const code of ['200', '500', '503']) requests.labels(code);
  const scrape = (): string => {
    inFlight.add(1);
    const text = expose(registry);
    inFlight.add(-1);
    requests.labels('200').inc();
    return text;
  };
  return { registry, etcd, grpc, scrape };
}
