/** The grpc_server_* metrics of go-grpc-prometheus. etcd's dashboards compute rates of requests and errors from them. */

import { codeNames } from '../../etcd/grpc/status.ts';
import type { Release } from '../../etcd/releases.ts';
import type { Counter, Histogram, Registry } from './registry.ts';

type StreamType = 'unary' | 'bidi_stream' | 'server_stream';

interface Method {
  readonly service: string;
  readonly name: string;
  readonly type: StreamType;
}

/** Methods that are printed at 0 before their first call. Lock and Election are missing because etcd registers them too late for that. */
const announced: readonly Method[] = [
  ...unary('etcdserverpb.KV', 'Compact DeleteRange Put Range Txn'),
  { service: 'etcdserverpb.Watch', name: 'Watch', type: 'bidi_stream' },
  ...unary('etcdserverpb.Lease', 'LeaseGrant LeaseLeases LeaseRevoke LeaseTimeToLive'),
  { service: 'etcdserverpb.Lease', name: 'LeaseKeepAlive', type: 'bidi_stream' },
  ...unary('etcdserverpb.Cluster', 'MemberAdd MemberList MemberPromote MemberRemove MemberUpdate'),
  ...unary('etcdserverpb.Maintenance', 'Alarm Defragment Downgrade Hash HashKV MoveLeader Status'),
  { service: 'etcdserverpb.Maintenance', name: 'Snapshot', type: 'server_stream' },
  ...unary('etcdserverpb.Auth', 'AuthDisable AuthEnable AuthStatus Authenticate'),
  ...unary('etcdserverpb.Auth', 'RoleAdd RoleDelete RoleGet RoleGrantPermission RoleList RoleRevokePermission'),
  ...unary('etcdserverpb.Auth', 'UserAdd UserChangePassword UserDelete UserGet UserGrantRole UserList UserRevokeRole'),
  ...unary('grpc.health.v1.Health', 'Check'),
  { service: 'grpc.health.v1.Health', name: 'Watch', type: 'server_stream' },
];

const rangeStream: Method = { service: 'etcdserverpb.KV', name: 'RangeStream', type: 'server_stream' };

const onUse: readonly Method[] = [
  ...unary('v3electionpb.Election', 'Campaign Leader Proclaim Resign'),
  { service: 'v3electionpb.Election', name: 'Observe', type: 'server_stream' },
  ...unary('v3lockpb.Lock', 'Lock Unlock'),
];

function unary(service: string, names: string): Method[] {
  return names.split(' ').map((name) => ({ service, name, type: 'unary' as const }));
}

/** The metrics of one method. Look them up once per call, or keep them. */
export interface GrpcMethodMetrics {
  readonly started: Counter;
  readonly received: Counter;
  readonly sent: Counter;
  /** Returns the counter of calls that ended with this gRPC code (0 to 16). */
  handled(code: number): Counter;
  /** Seconds from the start of a call to its end. Null unless --metrics=extensive is set. */
  readonly handlingSeconds: Histogram | null;
}

export interface GrpcMetrics {
  /** True if --metrics=extensive is set. */
  readonly timesCalls: boolean;
  /** Returns the metrics of the method at a path such as "/etcdserverpb.KV/Put". Null if etcd has no such method: it is not counted. */
  method(path: string): GrpcMethodMetrics | null;
}

/** Registers the families. The mode `extensive` adds latency histograms. */
export function registerGrpcMetrics(registry: Registry, mode: 'basic' | 'extensive', release: Release): GrpcMetrics {
  const fromStart = release.hasRangeStream ? [...announced, rangeStream] : announced;
  const names = ['grpc_type', 'grpc_service', 'grpc_method'];
  const started = registry.counters('grpc_server_started_total', 'Calls that clients started, by method.', names);
  const received = registry.counters(
    'grpc_server_msg_received_total',
    'Messages received from clients. A unary call has one, a stream may have many.',
    names,
  );
  const sent = registry.counters(
    'grpc_server_msg_sent_total',
    'Messages sent to clients. A unary call has one at most, a stream may have many.',
    names,
  );
  const handled = registry.counters(
    'grpc_server_handled_total',
    'Calls that have ended, by method and gRPC status code.',
    [...names, 'grpc_code'],
  );
  const handling =
    mode === 'basic'
      ? null
      : registry.histograms(
          'grpc_server_handling_seconds',
          'Seconds from the start of a call to its end, by method.',
          names,
          [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10],
        );

  const known = new Map([...fromStart, ...onUse].map((method) => [`/${method.service}/${method.name}`, method]));
  const used = new Map<string, GrpcMethodMetrics>();
  const make = (method: Method): GrpcMethodMetrics => {
    const labels = [method.type, method.service, method.name];
    const byCode: Counter[] = [];
    return {
      started: started.labels(...labels),
      received: received.labels(...labels),
      sent: sent.labels(...labels),
      handlingSeconds: handling === null ? null : handling.labels(...labels),
      handled(code) {
        byCode[code] ??= handled.labels(...labels, codeNames[code] ?? 'Unknown');
        return byCode[code];
      },
    };
  };
  const metrics: GrpcMetrics = {
    timesCalls: handling !== null,
    method(path) {
      const found = used.get(path);
      if (found !== undefined) return found;
      const method = known.get(path);
      if (method === undefined) return null;
      const made = make(method);
      used.set(path, made);
      return made;
    },
  };
  // These are about 700 counters. They are made at the first scrape, so that the member starts faster.
  let isAnnounced = false;
  registry.beforeScrape(() => {
    if (isAnnounced) return;
    isAnnounced = true;
    for (const { service, name } of fromStart) {
      const handles = metrics.method(`/${service}/${name}`);
      for (const code of codeNames.keys()) handles?.handled(code);
    }
  });
  return metrics;
}
