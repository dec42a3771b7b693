/**
 * Every flag of etcd 3.6.5 with its default, sorted by name, and the flags of 3.4 that 3.6 dropped. The names of the environment
 * variables (ETCD_…) and the keys of the configuration file come from the same table.
 */

import {
  boolFlag,
  durationFlag,
  enumFlag,
  type FlagError,
  type FlagValues,
  ignoredFlag,
  intFlag,
  type ParsedFlags,
  parseFlags,
  stringFlag,
  uintFlag,
} from '../../base/go/flags.ts';
import { ok, type Result } from '../../base/result.ts';
import { defaultRelease, type Release } from '../../etcd/releases.ts';
import {
  corsFlag,
  featureGatesFlag,
  stringsFlag,
  uint32Flag,
  uniqueStringsFlag,
  urlsFlag,
  v2DeprecationFlag,
} from './flag-kinds.ts';

/** The flags that `etcd` 3.6.5 accepts. */
export const etcdFlags = {
  'advertise-client-urls': urlsFlag('http://localhost:2379'),
  'auth-token': stringFlag('simple'),
  'auth-token-ttl': uintFlag(300),
  'auto-compaction-mode': stringFlag('periodic'),
  'auto-compaction-retention': stringFlag('0'),
  'auto-tls': boolFlag(false),
  'backend-batch-interval': durationFlag('0s'),
  'backend-batch-limit': intFlag(0),
  'backend-bbolt-freelist-type': stringFlag(''),
  'bcrypt-cost': uintFlag(10),
  'bootstrap-defrag-threshold-megabytes': uintFlag(0),
  'cert-file': stringFlag(''),
  'cipher-suites': stringsFlag(),
  'client-cert-allowed-hostname': stringsFlag(),
  'client-cert-auth': boolFlag(false),
  'client-cert-file': stringFlag(''),
  'client-crl-file': stringFlag(''),
  'client-key-file': stringFlag(''),
  'cluster-active-size': ignoredFlag(),
  'cluster-remove-delay': ignoredFlag(),
  'cluster-sync-interval': ignoredFlag(),
  'compact-hash-check-time': durationFlag('1m0s'),
  'compaction-batch-limit': intFlag(0),
  'compaction-sleep-interval': durationFlag('0s'),
  config: ignoredFlag(),
  'config-file': stringFlag(''),
  'corrupt-check-time': durationFlag('0s'),
  cors: corsFlag(),
  'data-dir': stringFlag(''),
  discovery: stringFlag(''),
  'discovery-cacert': stringFlag(''),
  'discovery-cert': stringFlag(''),
  'discovery-dial-timeout': durationFlag('2s'),
  'discovery-endpoints': uniqueStringsFlag(),
  'discovery-fallback': enumFlag('exit', 'proxy'),
  'discovery-insecure-skip-tls-verify': boolFlag(false),
  'discovery-insecure-transport': boolFlag(true),
  'discovery-keepalive-time': durationFlag('2s'),
  'discovery-keepalive-timeout': durationFlag('6s'),
  'discovery-key': stringFlag(''),
  'discovery-password': stringFlag(''),
  'discovery-proxy': stringFlag(''),
  'discovery-request-timeout': durationFlag('5s'),
  'discovery-srv': stringFlag(''),
  'discovery-srv-name': stringFlag(''),
  'discovery-token': stringFlag(''),
  'discovery-user': stringFlag(''),
  'distributed-tracing-address': stringFlag('localhost:4317'),
  'distributed-tracing-instance-id': stringFlag(''),
  'distributed-tracing-sampling-rate': intFlag(0),
  'distributed-tracing-service-name': stringFlag('etcd'),
  'downgrade-check-time': durationFlag('5s'),
  'election-timeout': uintFlag(1000),
  'enable-distributed-tracing': boolFlag(false),
  'enable-grpc-gateway': boolFlag(true),
  'enable-log-rotation': boolFlag(false),
  'enable-pprof': boolFlag(false),
  'experimental-bootstrap-defrag-threshold-megabytes': uintFlag(0),
  'experimental-compact-hash-check-enabled': boolFlag(false),
  'experimental-compact-hash-check-time': durationFlag('1m0s'),
  'experimental-compaction-batch-limit': intFlag(0),
  'experimental-compaction-sleep-interval': durationFlag('0s'),
  'experimental-corrupt-check-time': durationFlag('0s'),
  'experimental-distributed-tracing-address': stringFlag('localhost:4317'),
  'experimental-distributed-tracing-instance-id': stringFlag(''),
  'experimental-distributed-tracing-sampling-rate': intFlag(0),
  'experimental-distributed-tracing-service-name': stringFlag('etcd'),
  'experimental-downgrade-check-time': durationFlag('5s'),
  'experimental-enable-distributed-tracing': boolFlag(false),
  'experimental-enable-lease-checkpoint': boolFlag(false),
  'experimental-enable-lease-checkpoint-persist': boolFlag(false),
  'experimental-initial-corrupt-check': boolFlag(false),
  'experimental-memory-mlock': boolFlag(false),
  'experimental-peer-skip-client-san-verification': boolFlag(false),
  'experimental-snapshot-catchup-entries': uintFlag(5000),
  'experimental-stop-grpc-service-on-defrag': boolFlag(false),
  'experimental-txn-mode-write-with-shared-buffer': boolFlag(true),
  'experimental-warning-apply-duration': durationFlag('0s'),
  'experimental-warning-unary-request-duration': durationFlag('0s'),
  'experimental-watch-progress-notify-interval': durationFlag('0s'),
  'feature-gates': featureGatesFlag(defaultRelease),
  force: ignoredFlag(),
  'force-new-cluster': boolFlag(false),
  'grpc-keepalive-interval': durationFlag('2h0m0s'),
  'grpc-keepalive-min-time': durationFlag('5s'),
  'grpc-keepalive-timeout': durationFlag('20s'),
  'heartbeat-interval': uintFlag(100),
  'host-whitelist': uniqueStringsFlag('*'),
  'initial-advertise-peer-urls': urlsFlag('http://localhost:2380'),
  'initial-cluster': stringFlag('default=http://localhost:2380'),
  'initial-cluster-state': enumFlag('new', 'existing'),
  'initial-cluster-token': stringFlag('etcd-cluster'),
  'initial-election-tick-advance': boolFlag(true),
  'key-file': stringFlag(''),
  'listen-client-http-urls': urlsFlag(),
  'listen-client-urls': urlsFlag('http://localhost:2379'),
  'listen-metrics-urls': urlsFlag(),
  'listen-peer-urls': urlsFlag('http://localhost:2380'),
  'log-format': stringFlag('json'),
  'log-level': stringFlag('info'),
  'log-outputs': uniqueStringsFlag('default'),
  'log-rotation-config-json': stringFlag(
    '{"maxsize": 100, "maxage": 0, "maxbackups": 0, "localtime": false, "compress": false}',
  ),
  logger: stringFlag('zap'),
  'max-concurrent-streams': uint32Flag(4_294_967_295),
  'max-learners': intFlag(1),
  'max-request-bytes': uintFlag(1_572_864),
  'max-result-buffer': ignoredFlag(),
  'max-retry-attempts': ignoredFlag(),
  'max-snapshots': uintFlag(5),
  'max-txn-ops': uintFlag(128),
  'max-wals': uintFlag(5),
  'memory-mlock': boolFlag(false),
  metrics: stringFlag('basic'),
  name: stringFlag('default'),
  'peer-auto-tls': boolFlag(false),
  'peer-cert-allowed-cn': stringsFlag(),
  'peer-cert-allowed-hostname': stringsFlag(),
  'peer-cert-file': stringFlag(''),
  'peer-client-cert-auth': boolFlag(false),
  'peer-client-cert-file': stringFlag(''),
  'peer-client-key-file': stringFlag(''),
  'peer-crl-file': stringFlag(''),
  'peer-election-timeout': ignoredFlag(),
  'peer-heartbeat-interval': ignoredFlag(),
  'peer-key-file': stringFlag(''),
  'peer-skip-client-san-verification': boolFlag(false),
  'peer-trusted-ca-file': stringFlag(''),
  'pre-vote': boolFlag(true),
  'quota-backend-bytes': intFlag(0),
  'raft-read-timeout': durationFlag('5s'),
  'raft-write-timeout': durationFlag('5s'),
  'retry-interval': ignoredFlag(),
  'self-signed-cert-validity': uintFlag(1),
  snapshot: ignoredFlag(),
  'snapshot-catchup-entries': uintFlag(5000),
  'snapshot-count': uintFlag(10_000),
  'socket-reuse-address': boolFlag(false),
  'socket-reuse-port': boolFlag(false),
  'strict-reconfig-check': boolFlag(true),
  'test.coverprofile': ignoredFlag(),
  'test.outputdir': ignoredFlag(),
  'tls-max-version': stringFlag(''),
  'tls-min-version': stringFlag('TLS1.2'),
  'trusted-ca-file': stringFlag(''),
  'unsafe-no-fsync': boolFlag(false),
  v: ignoredFlag(),
  'v2-deprecation': v2DeprecationFlag(defaultRelease),
  version: boolFlag(false),
  vv: ignoredFlag(),
  'wal-dir': stringFlag(''),
  'warning-apply-duration': durationFlag('100ms'),
  'warning-unary-request-duration': durationFlag('0s'),
  'watch-progress-notify-interval': durationFlag('0s'),
} as const;

/** Flags of etcd 3.4 that 3.6 rejects as unknown. This member accepts them with a warning, so that old Procfiles keep working. */
export const legacyFlags = {
  debug: boolFlag(false),
  'enable-v2': boolFlag(false),
  'experimental-backend-bbolt-freelist-type': stringFlag(''),
  'experimental-enable-v2v3': stringFlag(''),
  'log-output': uniqueStringsFlag('default'),
  'log-package-levels': stringFlag(''),
  proxy: enumFlag('off', 'readonly', 'on'),
  'proxy-dial-timeout': uintFlag(1000),
  'proxy-failure-wait': uintFlag(5000),
  'proxy-read-timeout': uintFlag(0),
  'proxy-refresh-interval': uintFlag(30_000),
  'proxy-write-timeout': uintFlag(5000),
} as const;

/** All flags that this member accepts as some release. */
export const allFlags = { ...etcdFlags, ...legacyFlags } as const;

export type FlagName = keyof typeof allFlags;
export type EtcdFlagValues = FlagValues<typeof allFlags>;

/** Returns whether a release accepts a flag. */
export function hasFlag({ hasOldFlags }: Release, name: string): boolean {
  if (!Object.hasOwn(allFlags, name)) return false;
  return (
    hasOldFlags || !(Object.hasOwn(legacyFlags, name) || /^(?:experimental-.*|discovery|discovery-proxy)$/.test(name))
  );
}

/** Returns all flags, with the values that a release accepts for them. */
export function flagsOf(release: Release): typeof allFlags {
  return { ...allFlags, 'feature-gates': featureGatesFlag(release), 'v2-deprecation': v2DeprecationFlag(release) };
}

/** Parses a command line as a release does. The flags that it lacks are errors there, and have their defaults in the result. */
export function parseEtcdFlags(
  release: Release,
  args: readonly string[],
): Result<ParsedFlags<typeof allFlags>, FlagError> {
  const table = flagsOf(release);
  const known = Object.fromEntries(Object.entries(table).filter(([name]) => hasFlag(release, name)));
  const checked = release.hasOldFlags ? ok(null) : parseFlags(known, args);
  return checked.ok ? parseFlags(table, args) : checked;
}

/** Returns the environment variable that sets a flag, such as ETCD_INITIAL_CLUSTER for initial-cluster. */
export function environmentName(flag: string): string {
  return `ETCD_${flag.toUpperCase().replaceAll('-', '_')}`;
}
