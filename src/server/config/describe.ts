/** The configuration in the form of etcd's log line "starting an etcd server". Operators and test suites read settings from that line. */
import { Duration } from '../../base/text/duration.ts';
import type { LogFields } from '../log/record.ts';
import type { CompactionPolicy } from './compaction.ts';
import type { EtcdConfig } from './config.ts';
import { gateEnabled, gatesText } from './feature-gates.ts';
import type { EtcdUrl } from './urls.ts';

/** The quota in bytes if --quota-backend-bytes is 0: 2 GiB. */
const quotaDefaultBytes = 2 * 1024 * 1024 * 1024;

/** Facts that the line shows and the configuration does not have. */
export interface StartContext {
  readonly memberInitialized: boolean;
  /** The number of processors that this process may use. */
  readonly processors: number;
}

/** Returns the fields of the line in etcd's order. */
export function startFields(config: EtcdConfig, context: StartContext): LogFields {
  const { discovery, compaction } = config;
  const { hasOldFlags } = config.release;
  const retention = retentionOf(compaction);
  return {
    'etcd-version': config.release.version,
    'git-sha': 'none (clusterctl)',
    'go-version': `none (Node.js ${process.version})`,
    'go-os': process.platform,
    'go-arch': process.arch === 'x64' ? 'amd64' : process.arch,
    'max-cpu-set': context.processors,
    'max-cpu-available': context.processors,
    'member-initialized': context.memberInitialized,
    name: config.name,
    'data-dir': config.dataDir,
    'wal-dir': config.walDir,
    'wal-dir-dedicated': config.walDir,
    'member-dir': `${config.dataDir}/member`,
    'force-new-cluster': config.forceNewCluster,
    'heartbeat-interval': Duration.fromMs(config.heartbeatIntervalMs),
    'election-timeout': Duration.fromMs(config.electionTimeoutMs),
    'initial-election-tick-advance': config.initialElectionTickAdvance,
    'snapshot-count': config.snapshotCount,
    'max-wals': config.maxWals,
    'max-snapshots': config.maxSnapshots,
    'snapshot-catchup-entries': config.snapshotCatchupEntries,
    ...addressFields(config),
    [hasOldFlags ? 'experimental-local-address' : 'local-address']: config.peerDialling.localAddress ?? '',
    cors: config.corsOrigins,
    'host-whitelist': config.hostWhitelist,
    // A member that has a log does not read these any more.
    'initial-cluster': context.memberInitialized ? '' : config.initialCluster.split(',').sort().join(','),
    'initial-cluster-state': config.initialClusterState,
    'initial-cluster-token': context.memberInitialized ? '' : config.initialClusterToken,
    'quota-backend-bytes': config.quotaBackendBytes === 0 ? quotaDefaultBytes : config.quotaBackendBytes,
    'max-request-bytes': config.maxRequestBytes,
    'max-concurrent-streams': config.maxConcurrentStreams,
    'pre-vote': config.preVote,
    'feature-gates': gatesText(config.featureGates),
    'initial-corrupt-check': gateEnabled(config.featureGates, 'InitialCorruptCheck'),
    'corrupt-check-time-interval': Duration.fromMs(config.corruptCheckTimeMs),
    'compact-check-time-interval': Duration.fromMs(config.compactHashCheckTimeMs),
    'auto-compaction-mode': compaction.mode === 'revision' ? 'revision' : 'periodic',
    'auto-compaction-retention': retention,
    'auto-compaction-interval': retention,
    ...(hasOldFlags && { 'discovery-url': discovery.url, 'discovery-proxy': discovery.proxy }),
    'discovery-token': discovery.token,
    'discovery-endpoints': discovery.endpoints.join(','),
    'discovery-dial-timeout': Duration.fromMs(discovery.dialTimeoutMs),
    'discovery-request-timeout': Duration.fromMs(discovery.requestTimeoutMs),
    'discovery-keepalive-time': Duration.fromMs(discovery.keepAliveTimeMs),
    'discovery-keepalive-timeout': Duration.fromMs(discovery.keepAliveTimeoutMs),
    'discovery-insecure-transport': discovery.insecureTransport,
    'discovery-insecure-skip-tls-verify': discovery.insecureSkipVerify,
    'discovery-cert': discovery.certFile,
    'discovery-key': discovery.keyFile,
    'discovery-cacert': discovery.caFile,
    'discovery-user': discovery.user,
    'downgrade-check-interval': Duration.fromMs(config.downgradeCheckTimeMs),
    'max-learners': config.maxLearners,
    'v2-deprecation': 'write-only',
  };
}

/** etcd shows a number of revisions as nanoseconds. */
function retentionOf(compaction: CompactionPolicy): Duration {
  if (compaction.mode === 'revision') return new Duration(BigInt(compaction.retentionRevisions));
  return Duration.fromMs(compaction.mode === 'periodic' ? compaction.retentionMs : 0);
}

/** Returns the URLs of a member as etcd logs them. */
export function addressFields(config: EtcdConfig): LogFields {
  return {
    'initial-advertise-peer-urls': texts(config.advertisePeerUrls),
    'listen-peer-urls': texts(config.listenPeerUrls),
    'advertise-client-urls': texts(config.advertiseClientUrls),
    'listen-client-urls': texts(config.listenClientUrls),
    'listen-metrics-urls': texts(config.listenMetricsUrls),
  };
}

function texts(urls: readonly EtcdUrl[]): readonly string[] {
  return urls.map((url) => url.text);
}
