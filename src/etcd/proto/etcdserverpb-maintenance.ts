/** The messages of the Maintenance service. */
import { sizeVarint, Writer } from './codec.ts';
import { headerField } from './etcdserverpb-header.ts';
import {
  bool,
  bytes,
  enumOf,
  int53,
  type MessageOf,
  message,
  nested,
  optional,
  repeated,
  single,
  string,
  uint32,
  uint53,
  uint64,
} from './table.ts';

export const alarmType = { none: 0, noSpace: 1, corrupt: 2 } as const;
export const alarmAction = { get: 0, activate: 1, deactivate: 2 } as const;

const alarmField = enumOf('NONE', 'NOSPACE', 'CORRUPT');

export const alarmRequest = message('AlarmRequest', {
  action: single(1, 'action', enumOf('GET', 'ACTIVATE', 'DEACTIVATE')),
  /** etcd does not check this against the members, so it may be any number. */
  memberId: single(2, 'memberID', uint64),
  alarm: single(3, 'alarm', alarmField),
});

export const alarmMember = message('AlarmMember', {
  memberId: single(1, 'memberID', uint64),
  alarm: single(2, 'alarm', alarmField),
});
export type AlarmMember = MessageOf<typeof alarmMember>;

export const alarmResponse = message('AlarmResponse', {
  header: headerField,
  alarms: repeated(2, 'alarms', nested(alarmMember)),
});

export const statusRequest = message('StatusRequest', {});

export const downgradeInfo = message('DowngradeInfo', {
  enabled: single(1, 'enabled', bool),
  targetVersion: single(2, 'targetVersion', string),
});

export const statusResponse = message('StatusResponse', {
  header: headerField,
  version: single(2, 'version', string),
  dbSize: single(3, 'dbSize', int53),
  leader: single(4, 'leader', uint64),
  raftIndex: single(5, 'raftIndex', uint53),
  raftTerm: single(6, 'raftTerm', uint53),
  raftAppliedIndex: single(7, 'raftAppliedIndex', uint53),
  errors: repeated(8, 'errors', string),
  dbSizeInUse: single(9, 'dbSizeInUse', int53),
  isLearner: single(10, 'isLearner', bool),
  storageVersion: single(11, 'storageVersion', string),
  dbSizeQuota: single(12, 'dbSizeQuota', int53),
  downgradeInfo: optional(13, 'downgradeInfo', nested(downgradeInfo)),
});
export type StatusResponse = MessageOf<typeof statusResponse>;

export const hashRequest = message('HashRequest', {});

export const hashResponse = message('HashResponse', { header: headerField, hash: single(2, 'hash', uint32) });

export const hashKvRequest = message('HashKVRequest', { revision: single(1, 'revision', int53) });

export const hashKvResponse = message('HashKVResponse', {
  header: headerField,
  hash: single(2, 'hash', uint32),
  /** -1 until the first compaction. */
  compactRevision: single(3, 'compact_revision', int53),
  hashRevision: single(4, 'hash_revision', int53),
});
export type HashKvResponse = MessageOf<typeof hashKvResponse>;

export const defragmentRequest = message('DefragmentRequest', {});
export const defragmentResponse = message('DefragmentResponse', { header: headerField });

export const snapshotRequest = message('SnapshotRequest', {});
export const snapshotResponse = message('SnapshotResponse', {
  header: headerField,
  remainingBytes: single(2, 'remaining_bytes', uint53),
  blob: single(3, 'blob', bytes),
  version: single(4, 'version', string),
});

/** Encodes a SnapshotResponse without a header, in parts. One of them is the blob itself, which must not be empty. */
export function snapshotResponseParts(remainingBytes: number, blob: Uint8Array, version: string): Uint8Array[] {
  const zero = snapshotResponse.create();
  const before = { ...zero, remainingBytes };
  const head = Writer.sized(snapshotResponse.size(before) + 1 + sizeVarint(blob.length));
  snapshotResponse.write(head, before);
  head.byte(0x1a);
  head.varint(blob.length);
  return [head.bytes, blob, snapshotResponse.encode({ ...zero, version })];
}

export const moveLeaderRequest = message('MoveLeaderRequest', { targetId: single(1, 'targetID', uint64) });
export const moveLeaderResponse = message('MoveLeaderResponse', { header: headerField });

export const downgradeAction = { validate: 0, enable: 1, cancel: 2 } as const;

export const downgradeRequest = message('DowngradeRequest', {
  action: single(1, 'action', enumOf('VALIDATE', 'ENABLE', 'CANCEL')),
  version: single(2, 'version', string),
});
export const downgradeResponse = message('DowngradeResponse', {
  header: headerField,
  version: single(2, 'version', string),
});

/** The body of the entry field 9900. Only etcd's own downgrade tests propose it. */
export const downgradeVersionTestRequest = message('DowngradeVersionTestRequest', { ver: single(1, 'ver', string) });
