/**
 * raftpb: the entries, messages and states of etcd-io/raft. Terms and indexes are numbers below 2^53. Node ids have 64 bits and are
 * therefore bigint. `raftpb-tables.ts` has their form on the network and in the WAL.
 */
export const entryType = { normal: 0, confChange: 1, confChangeV2: 2 } as const;
export type EntryType = (typeof entryType)[keyof typeof entryType];

export interface Entry {
  readonly type: EntryType;
  readonly term: number;
  readonly index: number;
  /** Null for a leader's empty entry, or if the field is missing. The array is never changed once it is part of an entry. */
  readonly data: Uint8Array | null;
}

export const messageType = {
  hup: 0,
  beat: 1,
  prop: 2,
  app: 3,
  appResp: 4,
  vote: 5,
  voteResp: 6,
  snap: 7,
  heartbeat: 8,
  heartbeatResp: 9,
  unreachable: 10,
  snapStatus: 11,
  checkQuorum: 12,
  transferLeader: 13,
  timeoutNow: 14,
  readIndex: 15,
  readIndexResp: 16,
  preVote: 17,
  preVoteResp: 18,
  storageAppend: 19,
  storageAppendResp: 20,
  storageApply: 21,
  storageApplyResp: 22,
  forgetLeader: 23,
} as const;
export type MessageType = (typeof messageType)[keyof typeof messageType];

export interface ConfState {
  readonly voters: readonly bigint[];
  readonly learners: readonly bigint[];
  readonly votersOutgoing: readonly bigint[];
  readonly learnersNext: readonly bigint[];
  readonly autoLeave: boolean;
}

export interface SnapshotMetadata {
  readonly confState: ConfState;
  readonly index: number;
  readonly term: number;
}

export interface Snapshot {
  readonly data: Uint8Array | null;
  readonly metadata: SnapshotMetadata;
}

export interface Message {
  readonly type: MessageType;
  readonly to: bigint;
  readonly from: bigint;
  readonly term: number;
  readonly logTerm: number;
  readonly index: number;
  readonly entries: readonly Entry[];
  readonly commit: number;
  /** Real members use this only within themselves. */
  readonly vote: bigint;
  readonly snapshot: Snapshot | null;
  readonly reject: boolean;
  readonly rejectHint: number;
  readonly context: Uint8Array | null;
  /** Real members use this only within themselves. */
  readonly responses: readonly Message[];
}

export interface HardState {
  readonly term: number;
  /** 0n means no vote in this term. */
  readonly vote: bigint;
  readonly commit: number;
}

export const confChangeType = { addNode: 0, removeNode: 1, updateNode: 2, addLearnerNode: 3 } as const;
export type ConfChangeType = (typeof confChangeType)[keyof typeof confChangeType];

export interface ConfChange {
  readonly id: bigint;
  readonly type: ConfChangeType;
  readonly nodeId: bigint;
  readonly context: Uint8Array | null;
}

export const emptyHardState: HardState = { term: 0, vote: 0n, commit: 0 };
export const emptyConfState: ConfState = {
  voters: [],
  learners: [],
  votersOutgoing: [],
  learnersNext: [],
  autoLeave: false,
};

/** Returns a message from `from` to `to`. All fields that are not given are empty. */
export function newMessage(type: MessageType, from: bigint, to: bigint, rest: Partial<Message> = {}): Message {
  return {
    type,
    to,
    from,
    term: rest.term ?? 0,
    logTerm: rest.logTerm ?? 0,
    index: rest.index ?? 0,
    entries: rest.entries ?? [],
    commit: rest.commit ?? 0,
    vote: rest.vote ?? 0n,
    snapshot: rest.snapshot ?? null,
    reject: rest.reject ?? false,
    rejectHint: rest.rejectHint ?? 0,
    context: rest.context ?? null,
    responses: rest.responses ?? [],
  };
}
