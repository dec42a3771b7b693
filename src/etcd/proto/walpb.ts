/** walpb (proto2, gogo): the records of the WAL. server/storage/wal reads and writes their envelope itself, because that is the hot path. */
import { confState } from './raftpb-tables.ts';
import { type MessageOf, message, nested, optional, required, uint53 } from './table.ts';

/** The types of a WAL record (etcd server/storage/wal/wal.go). */
export const recordType = { metadata: 1, entry: 2, state: 3, crc: 4, snapshot: 5 } as const;
export type RecordType = (typeof recordType)[keyof typeof recordType];

/** Records in the WAL that a snapshot up to `index` exists. The log can be read from there. */
export const walSnapshot = message('Snapshot', {
  index: required(1, 'index', uint53),
  term: required(2, 'term', uint53),
  /** Null at index 0, and in files of etcd before 3.5. */
  confState: optional(3, 'conf_state', nested(confState)),
});
export type WalSnapshot = MessageOf<typeof walSnapshot>;
