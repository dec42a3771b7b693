/** Connects the metrics to what they measure. Some are updated with each event, the others are refreshed when metrics are requested. */

import type { Clock } from '../base/ports.ts';
import { Duration } from '../base/text/duration.ts';
import { statusCode } from '../etcd/grpc/status.ts';
import { defaultQuotaBytes } from './apply/quota.ts';
import { formatId } from './cluster/ids.ts';
import { alarmNames, type HealthCounters } from './gateway/health.ts';
import type { CallTimer } from './grpc/method-table.ts';
import type { GrpcServer } from './grpc/server.ts';
import type { ObserveRange } from './grpc/services/range-timer.ts';
import type { Logger } from './log/logger.ts';
import type { LocalMember } from './member/member.ts';
import type { ApplyMetrics, MaintenanceMetrics, MemberMetrics, ObserveRequest } from './member/member-metrics.ts';
import type { EtcdMetrics } from './metrics/etcd.ts';
import type { Counter, Family, Gauge, Histogram, Registry } from './metrics/registry.ts';
import type { AllMetrics } from './metrics/scrape.ts';
import type { PeerMetrics } from './peer/metrics.ts';
import type { TimedAction } from './storage/backend/backend.ts';
import type { WalOptions } from './storage/wal/options.ts';

/** Syncs that take longer than this are logged (etcd's warnSyncDuration). */
const slowSyncMs = 1_000;

/** Times the work on the database's file. etcd's dashboards warn of slow commits. */
export function backendHook({ disk, mvcc }: EtcdMetrics): (action: TimedAction, tookMs: number) => void {
  const histograms: Readonly<Record<TimedAction, Histogram>> = {
    commit: disk.backendCommitDurationSeconds,
    snapshot: disk.backendSnapshotDurationSeconds,
    hash: mvcc.hashDurationSeconds,
    defragment: disk.backendDefragDurationSeconds,
  };
  return (action, tookMs) => histograms[action].observe(tookMs / 1000);
}

/** Counts transfers in progress, successes and failures, and times the successes. */
function transfers(
  inflights: Family<Gauge>,
  successes: Family<Counter>,
  failures: Family<Counter>,
  seconds: Family<Histogram>,
): (peer: string) => (succeeded: boolean) => void {
  return (peer) => {
    const begunMs = performance.now();
    const inflight = inflights.labels(peer);
    inflight.set(inflight.value + 1);
    return (succeeded) => {
      inflight.set(inflight.value - 1);
      (succeeded ? successes : failures).labels(peer).inc();
      if (succeeded) seconds.labels(peer).observe((performance.now() - begunMs) / 1000);
    };
  };
}

function maintenanceMetrics({ server, disk, mvcc, snap, network }: EtcdMetrics): MaintenanceMetrics {
  return {
    defragmenting: disk.defragInflight,
    applyingSnapshot: server.snapshotApplyInProgressTotal,
    compactionMs: mvcc.dbCompactionTotalDurationMilliseconds,
    compactionPauseMs: mvcc.dbCompactionPauseDurationMilliseconds,
    compacted: (nowMs) => mvcc.dbCompactionLast.set(Math.floor(nowMs / 1000)),
    hashRevisionSeconds: mvcc.hashRevDurationSeconds,
    snapshotSaveSeconds: {
      // Nearly all of this time is the sync.
      observe: (seconds) => {
        snap.saveTotalDurationSeconds.observe(seconds);
        snap.fsyncDurationSeconds.observe(seconds);
      },
    },
    databaseSaveSeconds: snap.dbSaveTotalDurationSeconds,
    sendingSnapshot: transfers(
      network.snapshotSendInflightsTotal,
      network.snapshotSendSuccess,
      network.snapshotSendFailures,
      network.snapshotSendTotalDurationSeconds,
    ),
    receivingSnapshot: transfers(
      network.snapshotReceiveInflightsTotal,
      network.snapshotReceiveSuccess,
      network.snapshotReceiveFailures,
      network.snapshotReceiveTotalDurationSeconds,
    ),
  };
}

/** Keeps the handles, because this is called once per entry. */
function applyMetrics({ server }: EtcdMetrics): ApplyMetrics {
  const succeeded = new Map<string, Histogram>();
  const refused = new Map<string, Histogram>();
  const handleOf = (type: string, isGood: boolean): Histogram => {
    // Only PUT writes to the v2 store.
    const [version, op] = type === 'v2' ? ['v2', 'PUT'] : ['v3', goName(type)];
    const handle = server.applyDurationSeconds.labels(version, op, `${isGood}`);
    (isGood ? succeeded : refused).set(type, handle);
    return handle;
  };
  return {
    applied: (type, isGood, seconds) => {
      const handle = (isGood ? succeeded : refused).get(type) ?? handleOf(type, isGood);
      handle.observe(seconds);
    },
    slow: server.slowApplyTotal,
  };
}

/** Returns the name of a kind of request in etcd's labels. */
function goName(type: string): string {
  return `${type.slice(0, 1).toUpperCase()}${type.slice(1)}`;
}

/** Returns what times the requests, if the release does that. It keeps the handles, because it is called once per request. */
export function requestObserver({ requests }: EtcdMetrics): ObserveRequest | undefined {
  if (requests === null) return undefined;
  const successes = new Map<string, Histogram>();
  return (type, tookMs, succeeded) => {
    const handle = (succeeded ? successes.get(type) : undefined) ?? requests.labels(goName(type), `${succeeded}`);
    if (succeeded) successes.set(type, handle);
    handle.observe(tookMs / 1000);
  };
}

/** Keeps the handles, because this is called once per read. */
export function rangeObserver({ server }: EtcdMetrics): ObserveRange {
  const handles = new Map<boolean, Histogram>();
  return (succeeded, seconds) => {
    let handle = handles.get(succeeded);
    if (handle === undefined) {
      handle = server.rangeDurationSeconds.labels(`${succeeded}`);
      handles.set(succeeded, handle);
    }
    handle.observe(seconds);
  };
}

export function memberMetrics(metrics: EtcdMetrics): MemberMetrics {
  const { server, lease } = metrics;
  return {
    apply: applyMetrics(metrics),
    requestEnded: requestObserver(metrics),
    maintenance: maintenanceMetrics(metrics),
    leases: {
      granted: lease.grantedTotal,
      grantedSeconds: lease.ttlTotal,
      revoked: lease.revokedTotal,
      renewed: lease.renewedTotal,
      expired: server.leaseExpiredTotal,
    },
    proposalsFailed: server.proposalsFailedTotal,
    slowReadIndexes: server.slowReadIndexesTotal,
    readIndexesFailed: server.readIndexesFailedTotal,
    leaderChanges: server.leaderChangesSeenTotal,
    lateHeartbeats: server.heartbeatSendFailuresTotal,
    learnerPromotions: {
      succeeded: server.learnerPromoteSuccesses,
      failed: (reason) => server.learnerPromoteFailures.labels(reason).inc(),
    },
  };
}

export function walHooks({ disk }: EtcdMetrics, logger: Logger): WalOptions {
  const log = logger.at('storage/wal/wal.ts');
  return {
    onSync: (durationMs) => {
      disk.walFsyncDurationSeconds.observe(durationMs / 1000);
      if (durationMs > slowSyncMs) {
        log.warn('slow fdatasync', {
          took: Duration.fromMs(durationMs),
          'expected-duration': Duration.fromMs(slowSyncMs),
        });
      }
    },
    onWrite: (bytes, durationMs) => {
      disk.walWriteBytesTotal.add(bytes);
      disk.walWriteDurationSeconds.observe(durationMs / 1000);
    },
  };
}

export function peerMetrics({ network }: EtcdMetrics): PeerMetrics {
  return {
    peerActive: (local, remote, active) => network.activePeers.labels(local, remote).set(active ? 1 : 0),
    peerDisconnected: (local, remote) => network.disconnectedPeersTotal.labels(local, remote).inc(),
    sentBytes: (to, bytes) => network.peerSentBytesTotal.labels(to).add(bytes),
    receivedBytes: (from, bytes) => network.peerReceivedBytesTotal.labels(from).add(bytes),
    sentFailure: (to) => network.peerSentFailuresTotal.labels(to).inc(),
    receivedFailure: (from) => network.peerReceivedFailuresTotal.labels(from).inc(),
    roundTripSeconds: (to, seconds) => network.peerRoundTripTimeSeconds.labels(to).observe(seconds),
  };
}

export function healthCounters({ server }: EtcdMetrics, logger: Logger): HealthCounters {
  return {
    logger: logger.at('gateway/health.ts'),
    health: (healthy) => (healthy ? server.healthSuccess : server.healthFailures).inc(),
    check: (type, name, healthy) => {
      server.healthcheck.labels(type, name).set(healthy ? 1 : 0);
      server.healthchecksTotal.labels(type, name, healthy ? 'success' : 'error').inc();
    },
  };
}

/** etcd counts these as Unavailable when their deadline passes. Its alerts leave out Canceled, so they would miss a lost quorum. */
const writes = ['Put', 'DeleteRange', 'Txn', 'Compact', 'LeaseGrant', 'LeaseRevoke'];

/** Copies the gRPC server's own counts into the metrics each time metrics are requested. */
export function measureGrpc({ registry, grpc, etcd }: AllMetrics, server: GrpcServer): void {
  const methods = [...server.methods()].map(({ service, name, counters }) => {
    const path = `/${service}/${name}`;
    if (grpc.timesCalls) counters.timer = callTimer(server.options.clock, () => grpc.method(path)?.handlingSeconds);
    if (writes.includes(name)) counters.expiredAs = statusCode.unavailable;
    return { path, counters };
  });
  const { clientGrpcReceivedBytesTotal, clientGrpcSentBytesTotal } = etcd.network;
  registry.beforeScrape(() => {
    raise(clientGrpcReceivedBytesTotal, server.receivedBytes);
    raise(clientGrpcSentBytesTotal, server.sentBytes);
    for (const { path, counters } of methods) {
      // Asking for the metrics of a method makes them appear.
      const metrics = counters.started === 0 ? null : grpc.method(path);
      if (metrics === null) continue;
      raise(metrics.started, counters.started);
      raise(metrics.received, counters.messagesReceived);
      raise(metrics.sent, counters.messagesSent);
      for (const [code, count] of counters.handled.entries()) {
        if (count > 0) raise(metrics.handled(code), count);
      }
    }
  });
}

function callTimer(clock: Clock, seconds: () => Histogram | null | undefined): CallTimer {
  return {
    begin: () => clock.monotonicMs(),
    end: (begunMs) => seconds()?.observe((clock.monotonicMs() - begunMs) / 1000),
  };
}

/** Raises a counter to a total that is counted elsewhere. */
function raise(counter: Counter, total: number): void {
  counter.add(total - counter.value);
}

/** Reads the member's state into its gauges each time metrics are requested. */
export function measureMember(registry: Registry, metrics: EtcdMetrics, member: LocalMember): void {
  const { server, mvcc } = metrics;
  const id = formatId(member.memberId);
  server.id.labels(id).set(1);
  server.version.labels(member.release.version).set(1);
  server.goVersion.labels(`nodejs ${process.version}`).set(1);
  registry.beforeScrape(() => {
    const { store, watchable } = member;
    server.authRevision.set(member.auth.revision);
    server.hasLeader.set(member.leaderId() === 0n ? 0 : 1);
    server.isLeader.set(member.isLeader() ? 1 : 0);
    server.isLearner.set(member.isLearner() ? 1 : 0);
    server.proposalsAppliedTotal.set(member.appliedIndex());
    server.proposalsCommittedTotal.set(member.committedIndex());
    server.proposalsPending.set(member.pendingProposals());
    const version = member.clusterVersion();
    server.clusterVersion.clear();
    if (version !== null) server.clusterVersion.labels(version.replace(/\.0$/, '')).set(1);
    server.alarms.clear();
    for (const { memberId, alarm } of member.alarms())
      server.alarms.labels(formatId(memberId), alarmNames[alarm] ?? `${alarm}`).set(1);
    const size = member.databaseSize();
    server.quotaBackendBytes.set(size.quota === 0 ? defaultQuotaBytes : size.quota);
    mvcc.dbTotalSizeInBytes.set(size.total);
    mvcc.dbTotalSizeInUseInBytes.set(size.inUse);
    mvcc.currentRevision.set(store.revision);
    mvcc.compactRevision.set(store.compactRevision);
    mvcc.keysTotal.set(store.index.liveKeys);
    mvcc.totalPutSizeInBytes.set(store.totals.putBytes);
    mvcc.watchStreamTotal.set(watchable.streams);
    mvcc.watcherTotal.set(watchable.watchers);
    mvcc.slowWatcherTotal.set(watchable.slowWatchers);
    mvcc.pendingEventsTotal.set(watchable.pendingEvents);
    raise(mvcc.eventsTotal, watchable.eventsSent);
    raise(mvcc.rangeTotal, store.totals.ranges);
    raise(mvcc.putTotal, store.totals.puts);
    raise(mvcc.deleteTotal, store.totals.deletes);
    raise(mvcc.txnTotal, store.totals.txns);
    raise(mvcc.dbCompactionKeysTotal, store.totals.compactedRevisions);
    for (const known of member.members()) metrics.network.knownPeers.labels(id, formatId(known.id)).set(1);
    for (const removed of member.membership.removed()) metrics.network.knownPeers.labels(id, formatId(removed)).set(0);
  });
}
