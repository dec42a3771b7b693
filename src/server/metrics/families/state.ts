/** Metrics of what a member stores: keys, their revisions and watchers, and leases. */
import { exponentialBounds, type Registry } from '../registry.ts';

/** Keys, revisions, watchers, compaction. */
export function mvccMetrics(registry: Registry) {
  return {
    compactRevision: registry.gauge(
      'etcd_debugging_mvcc_compact_revision',
      'Revision of the latest compaction. Reads below it are refused. -1: never compacted.',
    ),
    currentRevision: registry.gauge('etcd_debugging_mvcc_current_revision', 'Revision of the latest write.'),
    dbCompactionKeysTotal: registry.counter(
      'etcd_debugging_mvcc_db_compaction_keys_total',
      'Old versions of keys that compactions removed.',
    ),
    dbCompactionLast: registry.gauge(
      'etcd_debugging_mvcc_db_compaction_last',
      'Unix time in seconds when the latest compaction ended. 0: none since the member started.',
    ),
    dbCompactionPauseDurationMilliseconds: registry.histogram(
      'etcd_debugging_mvcc_db_compaction_pause_duration_milliseconds',
      'Milliseconds that one step of a compaction took. All requests wait meanwhile.',
      exponentialBounds(1, 2, 13),
    ),
    dbCompactionTotalDurationMilliseconds: registry.histogram(
      'etcd_debugging_mvcc_db_compaction_total_duration_milliseconds',
      'Milliseconds that a compaction took, with the rests between its steps.',
      exponentialBounds(100, 2, 14),
    ),
    eventsTotal: registry.counter(
      'etcd_debugging_mvcc_events_total',
      'Events sent to watchers. One change counts once for each watcher of its key.',
    ),
    indexCompactionPauseDurationMilliseconds: registry.histogram(
      'etcd_debugging_mvcc_index_compaction_pause_duration_milliseconds',
      'Always 0: included in etcd_debugging_mvcc_db_compaction_pause_duration_milliseconds.',
      exponentialBounds(0.5, 2, 14),
    ),
    keysTotal: registry.gauge('etcd_debugging_mvcc_keys_total', 'Keys in the store, without deleted ones.'),
    pendingEventsTotal: registry.gauge(
      'etcd_debugging_mvcc_pending_events_total',
      'Events that were read from the store for slow watchers, but not sent yet.',
    ),
    slowWatcherTotal: registry.gauge(
      'etcd_debugging_mvcc_slow_watcher_total',
      'Watchers that have not been sent all events up to the current revision.',
    ),
    totalPutSizeInBytes: registry.gauge(
      'etcd_debugging_mvcc_total_put_size_in_bytes',
      'Bytes of keys and values put since the member started.',
    ),
    watchStreamTotal: registry.gauge('etcd_debugging_mvcc_watch_stream_total', 'Open streams of the Watch service.'),
    watcherTotal: registry.gauge('etcd_debugging_mvcc_watcher_total', 'Watchers on all streams.'),
    dbOpenReadTransactions: registry.gauge(
      'etcd_mvcc_db_open_read_transactions',
      'Always 0: open reads of the database are not counted.',
    ),
    dbTotalSizeInBytes: registry.gauge(
      'etcd_mvcc_db_total_size_in_bytes',
      'Size of the database file in bytes, free pages included. The quota applies to this.',
    ),
    dbTotalSizeInUseInBytes: registry.gauge(
      'etcd_mvcc_db_total_size_in_use_in_bytes',
      'Bytes of the database file that hold data. Defragmentation gives back the rest.',
    ),
    deleteTotal: registry.counter(
      'etcd_mvcc_delete_total',
      'Delete operations, those in transactions included. One may delete many keys.',
    ),
    hashDurationSeconds: registry.histogram(
      'etcd_mvcc_hash_duration_seconds',
      'Seconds to hash the whole database.',
      exponentialBounds(0.01, 2, 15),
    ),
    hashRevDurationSeconds: registry.histogram(
      'etcd_mvcc_hash_rev_duration_seconds',
      'Seconds to hash all keys up to a revision, as corruption checks do.',
      exponentialBounds(0.01, 2, 15),
    ),
    putTotal: registry.counter('etcd_mvcc_put_total', 'Put operations, those in transactions included.'),
    rangeTotal: registry.counter(
      'etcd_mvcc_range_total',
      'Reads of a key or a range of keys, those in transactions included.',
    ),
    txnTotal: registry.counter('etcd_mvcc_txn_total', 'Transactions of more than one operation.'),
  };
}

/** Leases. */
export function leaseMetrics(registry: Registry) {
  return {
    grantedTotal: registry.counter(
      'etcd_debugging_lease_granted_total',
      'Leases granted in the cluster, as this member applied them.',
    ),
    renewedTotal: registry.counter(
      'etcd_debugging_lease_renewed_total',
      'Lease renewals that this member confirmed as leader.',
    ),
    revokedTotal: registry.counter(
      'etcd_debugging_lease_revoked_total',
      'Leases revoked in the cluster, by clients or because they ran out.',
    ),
    ttlTotal: registry.histogram(
      'etcd_debugging_lease_ttl_total',
      'Time to live of each granted lease, in seconds.',
      exponentialBounds(1, 2, 24),
    ),
  };
}
