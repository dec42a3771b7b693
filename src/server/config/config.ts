/** The member's configuration: the checked settings from flags, environment or file, in the units that the code works in. */

import { isIP } from 'node:net';
import { timerMsMax } from '../../base/ports.ts';
import type { Duration } from '../../base/text/duration.ts';
import type { Shortcuts } from '../../etcd/recovery.ts';
import type { Release } from '../../etcd/releases.ts';
import type { LogConfig } from '../log/open.ts';
import type { CompactionPolicy } from './compaction.ts';
import { gateEnabled, type SetGates } from './feature-gates.ts';
import { allFlags, type EtcdFlagValues } from './flags.ts';
import type { EtcdUrl } from './urls.ts';

/** The TLS settings of one side. Paths are as the user wrote them, relative to the working directory. An empty path is not set. */
export interface TlsFiles {
  readonly certFile: string;
  readonly keyFile: string;
  readonly clientCertFile: string;
  readonly clientKeyFile: string;
  readonly trustedCaFile: string;
  readonly crlFile: string;
  readonly clientCertAuth: boolean;
  readonly allowedCommonNames: readonly string[];
  readonly allowedHostnames: readonly string[];
  readonly skipClientSanVerification: boolean;
  /** --auto-tls or --peer-auto-tls: the member makes its own certificate and uses it. */
  readonly auto: boolean;
}

export interface TlsConfig {
  readonly client: TlsFiles;
  readonly peer: TlsFiles;
  readonly cipherSuites: readonly string[];
  /** The TLS library chooses if this is ''. */
  readonly minVersion: string;
  readonly maxVersion: string;
  readonly selfSignedCertValidityYears: number;
}

export interface DiscoveryConfig {
  readonly url: string;
  readonly proxy: string;
  readonly srvDomain: string;
  readonly srvName: string;
  readonly token: string;
  readonly endpoints: readonly string[];
  readonly dialTimeoutMs: number;
  readonly requestTimeoutMs: number;
  readonly keepAliveTimeMs: number;
  readonly keepAliveTimeoutMs: number;
  readonly insecureTransport: boolean;
  readonly insecureSkipVerify: boolean;
  readonly certFile: string;
  readonly keyFile: string;
  readonly caFile: string;
  readonly user: string;
  readonly password: string;
}

/** How a member connects to its peers. Null leaves each to the peer's URL. */
export interface PeerDialling {
  /** The address that its connections come from. */
  readonly localAddress: string | null;
  /** The name that the peers' certificates must be for. */
  readonly serverName: string | null;
}

export interface EtcdConfig {
  /** The release of etcd that this member behaves like. */
  readonly release: Release;
  readonly shortcuts: Shortcuts;
  readonly name: string;
  /** Never empty. The default is `<name>.etcd`. */
  readonly dataDir: string;
  /** The directory of the WAL. Empty if it is inside the data directory. */
  readonly walDir: string;

  /** All URL lists are sorted by text and free of duplicates. */
  readonly listenPeerUrls: readonly EtcdUrl[];
  readonly listenClientUrls: readonly EtcdUrl[];
  /** If there are any, they serve HTTP only, and listenClientUrls serve gRPC only. */
  readonly listenClientHttpUrls: readonly EtcdUrl[];
  readonly listenMetricsUrls: readonly EtcdUrl[];
  readonly advertisePeerUrls: readonly EtcdUrl[];
  readonly advertiseClientUrls: readonly EtcdUrl[];

  /** "name=url,…" as the user wrote it. Ignored if the member already has a WAL. */
  readonly initialCluster: string;
  readonly initialClusterState: 'new' | 'existing';
  readonly initialClusterToken: string;
  readonly strictReconfigCheck: boolean;
  readonly forceNewCluster: boolean;
  readonly maxLearners: number;
  readonly discovery: DiscoveryConfig;

  readonly heartbeatIntervalMs: number;
  readonly electionTimeoutMs: number;
  readonly initialElectionTickAdvance: boolean;
  readonly preVote: boolean;
  /** As in etcd, both are at least their defaults. */
  readonly raftReadTimeoutMs: number;
  readonly raftWriteTimeoutMs: number;
  readonly peerDialling: PeerDialling;

  /** A snapshot is made after this many applied entries. */
  readonly snapshotCount: number;
  /** This many entries before a snapshot stay in memory, so that slow followers can catch up from the log. */
  readonly snapshotCatchupEntries: number;
  /** The number of files to keep. 0 keeps all. */
  readonly maxSnapshots: number;
  readonly maxWals: number;
  /** 0 means the default, 100 ms. */
  readonly backendBatchIntervalMs: number;
  /** 0 means the default, 10 000. */
  readonly backendBatchLimit: number;
  readonly bootstrapDefragThresholdMegabytes: number;
  /** 0 means the default of 2 GiB; negative means no quota. */
  readonly quotaBackendBytes: number;
  readonly unsafeNoFsync: boolean;

  readonly maxTxnOps: number;
  readonly maxRequestBytes: number;
  readonly maxConcurrentStreams: number;
  readonly grpcKeepAliveMinTimeMs: number;
  readonly grpcKeepAliveIntervalMs: number;
  readonly grpcKeepAliveTimeoutMs: number;
  readonly socketReusePort: boolean;
  readonly socketReuseAddress: boolean;
  readonly enableGrpcGateway: boolean;
  readonly corsOrigins: readonly string[];
  readonly hostWhitelist: readonly string[];
  readonly tls: TlsConfig;

  readonly authToken: string;
  readonly authTokenTtlS: number;
  readonly bcryptCost: number;

  readonly compaction: CompactionPolicy;
  /** 0 means the default, 1000 revisions. */
  readonly compactionBatchLimit: number;
  /** 0 means the default, 10 ms. */
  readonly compactionSleepIntervalMs: number;
  readonly compactHashCheckTimeMs: number;
  /** 0 turns the check off. */
  readonly corruptCheckTimeMs: number;
  /** 0 means the default, 10 minutes. */
  readonly watchProgressNotifyIntervalMs: number;
  readonly downgradeCheckTimeMs: number;
  readonly warningApplyDurationMs: number;
  readonly warningUnaryRequestDurationMs: number;

  readonly enablePprof: boolean;
  readonly metrics: 'basic' | 'extensive';
  readonly log: LogConfig;
  readonly featureGates: SetGates;
}

/** The settings that do not come straight from one flag. */
export interface Derived {
  readonly release: Release;
  readonly shortcuts: Shortcuts;
  readonly dataDir: string;
  readonly initialCluster: string;
  readonly advertiseClientUrls: readonly EtcdUrl[];
  readonly warningUnaryRequestDurationMs: number;
  readonly compaction: CompactionPolicy;
  readonly log: LogConfig;
}

function timerMs({ ms }: Duration): number {
  return Math.min(ms, timerMsMax);
}

/** Builds the configuration from checked flag values, and from the common names that clients may have, for which there is no flag. */
export function buildConfig(
  values: EtcdFlagValues,
  clientCommonNames: readonly string[],
  derived: Derived,
): EtcdConfig {
  return {
    name: values.name,
    walDir: values['wal-dir'],
    listenPeerUrls: values['listen-peer-urls'],
    listenClientUrls: values['listen-client-urls'],
    listenClientHttpUrls: values['listen-client-http-urls'],
    listenMetricsUrls: values['listen-metrics-urls'],
    advertisePeerUrls: values['initial-advertise-peer-urls'],
    initialClusterState: values['initial-cluster-state'],
    initialClusterToken: values['initial-cluster-token'],
    strictReconfigCheck: values['strict-reconfig-check'],
    forceNewCluster: values['force-new-cluster'],
    maxLearners: values['max-learners'],
    discovery: discoveryOf(values),
    heartbeatIntervalMs: values['heartbeat-interval'],
    electionTimeoutMs: values['election-timeout'],
    initialElectionTickAdvance: values['initial-election-tick-advance'],
    preVote: values['pre-vote'],
    raftReadTimeoutMs: Math.max(timerMs(values['raft-read-timeout']), allFlags['raft-read-timeout'].default.ms),
    raftWriteTimeoutMs: Math.max(timerMs(values['raft-write-timeout']), allFlags['raft-write-timeout'].default.ms),
    peerDialling: { localAddress: localAddressOf(values), serverName: null },
    // As in etcd, 0 means the default. Taken literally, each write would make a snapshot.
    snapshotCount: values['snapshot-count'] || allFlags['snapshot-count'].default,
    snapshotCatchupEntries: values['snapshot-catchup-entries'] || allFlags['snapshot-catchup-entries'].default,
    maxSnapshots: values['max-snapshots'],
    maxWals: values['max-wals'],
    backendBatchIntervalMs: timerMs(values['backend-batch-interval']),
    backendBatchLimit: values['backend-batch-limit'],
    bootstrapDefragThresholdMegabytes: values['bootstrap-defrag-threshold-megabytes'],
    quotaBackendBytes: values['quota-backend-bytes'],
    unsafeNoFsync: values['unsafe-no-fsync'],
    maxTxnOps: values['max-txn-ops'],
    maxRequestBytes: values['max-request-bytes'],
    maxConcurrentStreams: values['max-concurrent-streams'],
    grpcKeepAliveMinTimeMs: values['grpc-keepalive-min-time'].ms,
    grpcKeepAliveIntervalMs: timerMs(values['grpc-keepalive-interval']),
    grpcKeepAliveTimeoutMs: timerMs(values['grpc-keepalive-timeout']),
    socketReusePort: values['socket-reuse-port'],
    socketReuseAddress: values['socket-reuse-address'],
    enableGrpcGateway: values['enable-grpc-gateway'],
    corsOrigins: values.cors,
    hostWhitelist: values['host-whitelist'],
    tls: tlsOf(values, clientCommonNames),
    authToken: values['auth-token'],
    authTokenTtlS: values['auth-token-ttl'],
    bcryptCost: values['bcrypt-cost'],
    compactionBatchLimit: values['compaction-batch-limit'],
    compactionSleepIntervalMs: timerMs(values['compaction-sleep-interval']),
    compactHashCheckTimeMs: timerMs(values['compact-hash-check-time']),
    corruptCheckTimeMs: timerMs(values['corrupt-check-time']),
    watchProgressNotifyIntervalMs: timerMs(values['watch-progress-notify-interval']),
    downgradeCheckTimeMs: timerMs(values['downgrade-check-time']),
    warningApplyDurationMs: values['warning-apply-duration'].ms,
    enablePprof: values['enable-pprof'],
    metrics: values.metrics === 'extensive' ? 'extensive' : 'basic', // any other text means basic, as in etcd
    featureGates: values['feature-gates'],
    ...derived,
  };
}

/** With the feature gate SetMemberLocalAddr, returns the first advertised IP address that other machines can have. */
function localAddressOf(values: EtcdFlagValues): string | null {
  if (!gateEnabled(values['feature-gates'], 'SetMemberLocalAddr')) return null;
  const hosts = values['initial-advertise-peer-urls'].map(({ host }) => host);
  return hosts.find((host) => isIP(host) !== 0 && !/^(?:127\..*|0\.0\.0\.0|[0:]*:0*1?)$/.test(host)) ?? null;
}

function discoveryOf(values: EtcdFlagValues): DiscoveryConfig {
  return {
    url: values.discovery,
    proxy: values['discovery-proxy'],
    srvDomain: values['discovery-srv'],
    srvName: values['discovery-srv-name'],
    token: values['discovery-token'],
    endpoints: values['discovery-endpoints'],
    dialTimeoutMs: values['discovery-dial-timeout'].ms,
    requestTimeoutMs: values['discovery-request-timeout'].ms,
    keepAliveTimeMs: values['discovery-keepalive-time'].ms,
    keepAliveTimeoutMs: values['discovery-keepalive-timeout'].ms,
    insecureTransport: values['discovery-insecure-transport'],
    insecureSkipVerify: values['discovery-insecure-skip-tls-verify'],
    certFile: values['discovery-cert'],
    keyFile: values['discovery-key'],
    caFile: values['discovery-cacert'],
    user: values['discovery-user'],
    password: values['discovery-password'],
  };
}

function tlsOf(values: EtcdFlagValues, clientCommonNames: readonly string[]): TlsConfig {
  return {
    client: {
      certFile: values['cert-file'],
      keyFile: values['key-file'],
      clientCertFile: values['client-cert-file'],
      clientKeyFile: values['client-key-file'],
      trustedCaFile: values['trusted-ca-file'],
      crlFile: values['client-crl-file'],
      clientCertAuth: values['client-cert-auth'],
      allowedCommonNames: clientCommonNames,
      allowedHostnames: values['client-cert-allowed-hostname'],
      skipClientSanVerification: false,
      auto: values['auto-tls'],
    },
    peer: {
      certFile: values['peer-cert-file'],
      keyFile: values['peer-key-file'],
      clientCertFile: values['peer-client-cert-file'],
      clientKeyFile: values['peer-client-key-file'],
      trustedCaFile: values['peer-trusted-ca-file'],
      crlFile: values['peer-crl-file'],
      clientCertAuth: values['peer-client-cert-auth'],
      allowedCommonNames: values['peer-cert-allowed-cn'],
      allowedHostnames: values['peer-cert-allowed-hostname'],
      skipClientSanVerification: values['peer-skip-client-san-verification'],
      auto: values['peer-auto-tls'],
    },
    cipherSuites: values['cipher-suites'],
    minVersion: values['tls-min-version'],
    maxVersion: values['tls-max-version'],
    selfSignedCertValidityYears: values['self-signed-cert-validity'],
  };
}
