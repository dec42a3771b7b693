/** Configures Raft as etcd does (server/etcdserver/raft.go). */
import type { Random } from '../../../base/ports.ts';
import type { ConfState } from '../../../etcd/proto/raftpb.ts';
import type { EtcdConfig } from '../../config/config.ts';
import type { RaftConfig } from '../../raft/config.ts';
import { MemoryStorage } from '../../raft/log/storage.ts';
import type { RaftLogger } from '../../raft/types.ts';
import type { OpenedLog } from './opened-log.ts';

export type ElectionConfig = Pick<
  EtcdConfig,
  'electionTimeoutMs' | 'heartbeatIntervalMs' | 'initialElectionTickAdvance' | 'preVote'
>;

export type RaftLimits = Pick<RaftConfig, 'maxSizePerMsg' | 'maxInflightMsgs'>;

const etcdLimits: RaftLimits = { maxSizePerMsg: 1024 * 1024, maxInflightMsgs: 512 };

/** Returns how many heartbeat intervals a follower waits for its leader. */
export function electionTicks(config: Pick<ElectionConfig, 'electionTimeoutMs' | 'heartbeatIntervalMs'>): number {
  return Math.floor(config.electionTimeoutMs / config.heartbeatIntervalMs);
}

export function raftConfig(
  id: bigint,
  config: ElectionConfig,
  storage: MemoryStorage,
  applied: number,
  logger: RaftLogger,
  random: Random,
  limits: RaftLimits = etcdLimits,
): RaftConfig {
  return {
    id,
    electionTick: electionTicks(config),
    heartbeatTick: 1,
    storage,
    applied,
    asyncStorageWrites: true,
    ...limits,
    maxCommittedSizePerReady: 0,
    maxUncommittedEntriesSize: 0,
    maxInflightBytes: 0,
    checkQuorum: true,
    preVote: config.preVote,
    readOnlyOption: 'safe',
    logger,
    disableProposalForwarding: false,
    disableConfChangeValidation: false,
    stepDownOnRemoval: false,
    random,
  };
}

/** The index up to which the state was applied before the start, and the configuration after that entry. */
export interface AppliedBefore {
  readonly applied: { readonly index: number };
  readonly confState: ConfState;
}

/** Creates the in-memory log with which a member starts. */
export function raftStorage(
  { snapshot, entries, hardState }: OpenedLog,
  { applied, confState }: AppliedBefore,
): MemoryStorage {
  const storage = new MemoryStorage();
  if (snapshot !== null) storage.applySnapshot(snapshot);
  storage.append(entries);
  storage.setHardState(hardState);
  // The database is as good as a snapshot: the entries that it includes are not replayed, and the configuration after them is known.
  if (applied.index > (snapshot?.metadata.index ?? 0)) storage.createSnapshot(applied.index, confState, null);
  return storage;
}
