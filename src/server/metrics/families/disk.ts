/** Metrics of what a member writes to disk: its log, its database and its snapshot files. */
import { exponentialBounds, type Registry } from '../registry.ts';

const commitPart = 'Always 0: included in etcd_disk_backend_commit_duration_seconds.';

/** WAL and backend. */
export function diskMetrics(registry: Registry) {
  return {
    backendCommitRebalanceDurationSeconds: registry.histogram(
      'etcd_debugging_disk_backend_commit_rebalance_duration_seconds',
      commitPart,
      exponentialBounds(0.001, 2, 14),
    ),
    backendCommitSpillDurationSeconds: registry.histogram(
      'etcd_debugging_disk_backend_commit_spill_duration_seconds',
      commitPart,
      exponentialBounds(0.001, 2, 14),
    ),
    backendCommitWriteDurationSeconds: registry.histogram(
      'etcd_debugging_disk_backend_commit_write_duration_seconds',
      commitPart,
      exponentialBounds(0.001, 2, 14),
    ),
    backendCommitDurationSeconds: registry.histogram(
      'etcd_disk_backend_commit_duration_seconds',
      'Seconds to write and sync a batch of changes to the database file. High values mean a slow disk.',
      exponentialBounds(0.001, 2, 14),
    ),
    backendDefragDurationSeconds: registry.histogram(
      'etcd_disk_backend_defrag_duration_seconds',
      'Seconds to defragment the database.',
      exponentialBounds(0.1, 2, 13),
    ),
    backendSnapshotDurationSeconds: registry.histogram(
      'etcd_disk_backend_snapshot_duration_seconds',
      'Seconds a snapshot of the database stayed open, which is mostly the time to send it.',
      exponentialBounds(0.01, 2, 17),
    ),
    defragInflight: registry.gauge(
      'etcd_disk_defrag_inflight',
      '1 while this member defragments its database, else 0.',
    ),
    walFsyncDurationSeconds: registry.histogram(
      'etcd_disk_wal_fsync_duration_seconds',
      'Seconds to sync the write-ahead log to disk. Every write waits for this: high values mean a slow disk.',
      exponentialBounds(0.001, 2, 14),
    ),
    walWriteBytesTotal: registry.gauge(
      'etcd_disk_wal_write_bytes_total',
      'Bytes of records written to the write-ahead log since the member started.',
    ),
    walWriteDurationSeconds: registry.histogram(
      'etcd_disk_wal_write_duration_seconds',
      'Seconds to write records to the write-ahead log, without the sync.',
      exponentialBounds(0.001, 2, 14),
    ),
  };
}

/** Snapshot files. */
export function snapMetrics(registry: Registry) {
  return {
    saveMarshallingDurationSeconds: registry.histogram(
      'etcd_debugging_snap_save_marshalling_duration_seconds',
      'Always 0: included in etcd_debugging_snap_save_total_duration_seconds.',
      exponentialBounds(0.001, 2, 14),
    ),
    saveTotalDurationSeconds: registry.histogram(
      'etcd_debugging_snap_save_total_duration_seconds',
      'Seconds to write and sync a .snap file.',
      exponentialBounds(0.001, 2, 14),
    ),
    dbFsyncDurationSeconds: registry.histogram(
      'etcd_snap_db_fsync_duration_seconds',
      'Always 0: included in etcd_snap_db_save_total_duration_seconds.',
      exponentialBounds(0.001, 2, 14),
    ),
    dbSaveTotalDurationSeconds: registry.histogram(
      'etcd_snap_db_save_total_duration_seconds',
      'Seconds to receive a database from the leader, save it and sync it.',
      exponentialBounds(0.1, 2, 10),
    ),
    fsyncDurationSeconds: registry.histogram(
      'etcd_snap_fsync_duration_seconds',
      'Seconds to write and sync a .snap file. Nearly all of it is the sync.',
      exponentialBounds(0.001, 2, 14),
    ),
  };
}
