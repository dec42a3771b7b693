/** Configures Raft with etcd's limits, and gives it what the member has found on its disk. */
import { emptyConfState } from '../../../etcd/proto/raftpb.ts';
import type { EtcdConfig } from '../../config/config.ts';
import type { RaftLimits, Stored } from '../../raft/state.ts';
import type { OpenedLog } from './opened-log.ts';

export type ElectionConfig = Pick<
  EtcdConfig,
  'electionTimeoutMs' | 'heartbeatIntervalMs' | 'initialElectionTickAdvance' | 'preVote' | 'shortcuts'
>;

/**
 * etcd has no limit in bytes. This one is well below what the transport queues for a peer (`peer/limits.ts`), because
 * after a dropped append the whole window is sent again. It allows 160 MiB/s at a round trip of 200 ms.
 */
export const defaultLimits: RaftLimits = {
  maxSizePerMsg: 1024 * 1024,
  maxInflightMsgs: 512,
  maxInflightBytes: 32 * 1024 * 1024,
};

/** Returns how many heartbeat intervals a follower waits for its leader. */
export function electionTicks(config: Pick<ElectionConfig, 'electionTimeoutMs' | 'heartbeatIntervalMs'>): number {
  return Math.floor(config.electionTimeoutMs / config.heartbeatIntervalMs);
}

/** The index up to which the state was applied before the start, and the configuration after that entry. */
export interface AppliedBefore {
  readonly applied: { readonly index: number };
  readonly confState: Stored['confState'];
}

export function storedState({ snapshot, entries, hardState }: OpenedLog, database: AppliedBefore): Stored {
  const start = snapshot?.metadata ?? { index: 0, term: 0, confState: emptyConfState };
  const applied = database.applied.index;
  // The database is as good as a snapshot: the entries that it includes are not replayed, and the configuration after them is known.
  return { hardState, start, entries, applied, confState: (applied > start.index ? database : start).confState };
}
