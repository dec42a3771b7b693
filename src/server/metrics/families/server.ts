/** Metrics of the member itself: Raft, proposals, requests and health. */
import { exponentialBounds, type Histogram, type Registry } from '../registry.ts';

function applyDurations(registry: Registry) {
  const family = registry.histograms(
    'etcd_server_apply_duration_seconds',
    'Seconds to apply one committed log entry, by kind of request. Every later entry waits for it.',
    ['version', 'op', 'success'],
    exponentialBounds(0.0001, 2, 20),
  );
  return {
    /** etcd has a name for every kind of request, except for the one that asks whether authentication is on. */
    labels: (version: string, op: string, success: string): Histogram =>
      family.labels(version, op === 'AuthStatus' ? 'unknown' : op, success),
  };
}

export function serverMetrics(registry: Registry) {
  return {
    clusterVersion: registry.gauges(
      'etcd_cluster_version',
      "Always 1. The label is the cluster's version: the etcd release whose features every member may use.",
      ['cluster_version'],
    ),
    authRevision: registry.gauge('etcd_debugging_auth_revision', 'The current auth revision.'),
    alarms: registry.gauges(
      'etcd_debugging_server_alarms',
      '1 while this alarm stands for the member in server_id. NOSPACE refuses new data, CORRUPT every write.',
      ['server_id', 'alarm_type'],
    ),
    leaseExpiredTotal: registry.counter(
      'etcd_debugging_server_lease_expired_total',
      'Leases that ran out and that this member revoked as leader.',
    ),
    applyDurationSeconds: applyDurations(registry),
    clientRequestsTotal: registry.counters(
      'etcd_server_client_requests_total',
      'gRPC calls, unary or stream, by the API version that the client names.',
      ['type', 'client_api_version'],
    ),
    featureEnabled: registry.gauges('etcd_server_feature_enabled', '1 if the feature gate is on, 0 if it is off.', [
      'name',
      'stage',
    ]),
    goVersion: registry.gauges(
      'etcd_server_go_version',
      'Always 1. The label is the Node.js version that runs this member.',
      ['server_go_version'],
    ),
    hasLeader: registry.gauge(
      'etcd_server_has_leader',
      '1 while this member knows a leader. At 0 its writes and linearizable reads wait or fail.',
    ),
    healthFailures: registry.counter('etcd_server_health_failures', 'Requests to /health answered with "false".'),
    healthSuccess: registry.counter('etcd_server_health_success', 'Requests to /health answered with "true".'),
    healthcheck: registry.gauges(
      'etcd_server_healthcheck',
      'Latest result of each /livez and /readyz check: 1 passed, 0 failed.',
      ['type', 'name'],
    ),
    healthchecksTotal: registry.counters(
      'etcd_server_healthchecks_total',
      'Runs of each /livez and /readyz check, by result.',
      ['type', 'name', 'status'],
    ),
    heartbeatSendFailuresTotal: registry.counter(
      'etcd_server_heartbeat_send_failures_total',
      'Heartbeats that this member sent as leader more than two intervals after the last. A rise means an overloaded machine.',
    ),
    id: registry.gauges('etcd_server_id', 'Always 1. The label is the ID of this member, in hexadecimal.', [
      'server_id',
    ]),
    isLeader: registry.gauge('etcd_server_is_leader', '1 while this member leads the cluster, else 0.'),
    isLearner: registry.gauge('etcd_server_is_learner', '1 while this member is a learner, which has no vote, else 0.'),
    leaderChangesSeenTotal: registry.counter(
      'etcd_server_leader_changes_seen_total',
      'Times this member found a new leader, itself included. A steady rise points to a slow disk, a slow network or overload.',
    ),
    learnerPromoteFailures: registry.counters(
      'etcd_server_learner_promote_failures',
      'Learners that this member, as leader, did not promote, by reason. Most are not in sync yet.',
      ['Reason'],
    ),
    learnerPromoteSuccesses: registry.counter(
      'etcd_server_learner_promote_successes',
      'Learners that this member, as leader, made voters.',
    ),
    proposalsAppliedTotal: registry.gauge(
      'etcd_server_proposals_applied_total',
      'Index of the last log entry this member applied. A growing gap to the committed index means it is overloaded.',
    ),
    proposalsCommittedTotal: registry.gauge(
      'etcd_server_proposals_committed_total',
      'Index of the last log entry this member knows to be committed.',
    ),
    proposalsFailedTotal: registry.counter(
      'etcd_server_proposals_failed_total',
      'Writes and other changes that timed out or were cancelled before they were applied.',
    ),
    proposalsPending: registry.gauge(
      'etcd_server_proposals_pending',
      'Writes and other changes that wait to be applied. A high value means overload, or no leader.',
    ),
    quotaBackendBytes: registry.gauge(
      'etcd_server_quota_backend_bytes',
      'Bytes the database file may grow to before writes are refused. Negative: no limit.',
    ),
    rangeDurationSeconds: registry.histograms(
      'etcd_server_range_duration_seconds',
      'Seconds to read keys for a Range request, without the wait for a quorum. Of short reads, one in 32 is timed for all.',
      ['success'],
      exponentialBounds(0.0001, 2, 20),
    ),
    readIndexesFailedTotal: registry.counter(
      'etcd_server_read_indexes_failed_total',
      'Batches of linearizable reads that failed because the leader changed.',
    ),
    slowApplyTotal: registry.counter(
      'etcd_server_slow_apply_total',
      'Log entries and reads that took more than 100 ms. Large requests or an overloaded machine cause them.',
    ),
    slowReadIndexesTotal: registry.counter(
      'etcd_server_slow_read_indexes_total',
      'Batches of linearizable reads that no leader confirmed in time, and answers that came too late. A rise means a slow or absent leader.',
    ),
    snapshotApplyInProgressTotal: registry.gauge(
      'etcd_server_snapshot_apply_in_progress_total',
      '1 while this member replaces its database with one that the leader sent, else 0.',
    ),
    version: registry.gauges(
      'etcd_server_version',
      'Always 1. The label is the etcd version that this member implements.',
      ['server_version'],
    ),
  };
}
