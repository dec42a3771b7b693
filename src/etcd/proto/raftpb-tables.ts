/**
 * The tables of raftpb (proto2, gogo). The files `raftpb-*.ts` beside this one have faster encoders for entries, messages and hard states,
 * which write the same bytes.
 */
import type {
  ConfChange,
  ConfChangeType,
  ConfState,
  Entry,
  EntryType,
  HardState,
  Message,
  MessageType,
  Snapshot,
  SnapshotMetadata,
} from './raftpb.ts';
import {
  bool,
  bytes,
  enumOf,
  type MessageCodec,
  message,
  nested,
  nestedLater,
  optional,
  repeated,
  required,
  uint53,
  uint64,
  type ValueCodec,
} from './table.ts';

/** The names of the enums' values, from 0 on. */
export const messageTypeNames = [
  'MsgHup',
  'MsgBeat',
  'MsgProp',
  'MsgApp',
  'MsgAppResp',
  'MsgVote',
  'MsgVoteResp',
  'MsgSnap',
  'MsgHeartbeat',
  'MsgHeartbeatResp',
  'MsgUnreachable',
  'MsgSnapStatus',
  'MsgCheckQuorum',
  'MsgTransferLeader',
  'MsgTimeoutNow',
  'MsgReadIndex',
  'MsgReadIndexResp',
  'MsgPreVote',
  'MsgPreVoteResp',
  'MsgStorageAppend',
  'MsgStorageAppendResp',
  'MsgStorageApply',
  'MsgStorageApplyResp',
  'MsgForgetLeader',
] as const;
export const confChangeTypeNames = [
  'ConfChangeAddNode',
  'ConfChangeRemoveNode',
  'ConfChangeUpdateNode',
  'ConfChangeAddLearnerNode',
] as const;

/** Members send only values that have a name, and Raft checks what arrives. Negative ones are malformed: the encoders cannot write them. */
function raftEnum<T extends number>(...names: readonly string[]): ValueCodec<T> {
  return { ...enumOf(...names), read: uint53.read } as ValueCodec<T>;
}

const entryType = raftEnum<EntryType>('EntryNormal', 'EntryConfChange', 'EntryConfChangeV2');
const messageType = raftEnum<MessageType>(...messageTypeNames);
const confChangeType = raftEnum<ConfChangeType>(...confChangeTypeNames);

export const raftEntry = message<Entry>('Entry', {
  type: required(1, 'Type', entryType),
  term: required(2, 'Term', uint53),
  index: required(3, 'Index', uint53),
  data: optional(4, 'Data', bytes),
});

export const confState = message<ConfState>('ConfState', {
  voters: repeated(1, 'voters', uint64),
  learners: repeated(2, 'learners', uint64),
  votersOutgoing: repeated(3, 'voters_outgoing', uint64),
  learnersNext: repeated(4, 'learners_next', uint64),
  autoLeave: required(5, 'auto_leave', bool),
});

const snapshotMetadata = message<SnapshotMetadata>('SnapshotMetadata', {
  confState: required(1, 'conf_state', nested(confState)),
  index: required(2, 'index', uint53),
  term: required(3, 'term', uint53),
});

export const raftSnapshot = message<Snapshot>('Snapshot', {
  data: optional(1, 'data', bytes),
  metadata: required(2, 'metadata', nested(snapshotMetadata)),
});

export const raftMessage: MessageCodec<Message> = message<Message>('Message', {
  type: required(1, 'type', messageType),
  to: required(2, 'to', uint64),
  from: required(3, 'from', uint64),
  term: required(4, 'term', uint53),
  logTerm: required(5, 'logTerm', uint53),
  index: required(6, 'index', uint53),
  entries: repeated(7, 'entries', nested(raftEntry)),
  commit: required(8, 'commit', uint53),
  snapshot: optional(9, 'snapshot', nested(raftSnapshot)),
  reject: required(10, 'reject', bool),
  rejectHint: required(11, 'rejectHint', uint53),
  context: optional(12, 'context', bytes),
  vote: required(13, 'vote', uint64),
  responses: repeated(
    14,
    'responses',
    nestedLater('Message', () => raftMessage),
  ),
});

export const raftHardState = message<HardState>('HardState', {
  term: required(1, 'term', uint53),
  vote: required(2, 'vote', uint64),
  commit: required(3, 'commit', uint53),
});

export const confChange = message<ConfChange>('ConfChange', {
  id: required(1, 'id', uint64),
  type: required(2, 'type', confChangeType),
  nodeId: required(3, 'node_id', uint64),
  context: optional(4, 'context', bytes),
});
