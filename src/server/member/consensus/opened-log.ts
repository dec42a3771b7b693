/** A member's log before Raft starts. */
import type { Entry, HardState, Snapshot } from '../../../etcd/proto/raftpb.ts';
import type { BootstrapIdentity } from '../../cluster/bootstrap.ts';
import type { MemberRecord } from '../../cluster/member.ts';
import type { Wal } from '../../storage/wal/wal.ts';

export interface OpenedLog extends BootstrapIdentity {
  readonly wal: Wal;
  readonly hardState: HardState;
  /** The newest snapshot on disk that the log records, or null if there is none. */
  readonly snapshot: Snapshot | null;
  /** The entries after the snapshot, or all from index 1 on. There are no gaps. */
  readonly entries: readonly Entry[];
  /** False if the member has just founded its cluster, or joins one. */
  readonly restarted: boolean;
  /** Members of the cluster that this one joins. It gets the log from them, and the log then determines the membership. */
  readonly joining: readonly MemberRecord[];
}
