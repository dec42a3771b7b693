/** What a node does when it wins an election. */
import { invariant } from '../../../base/assert.ts';
import { type Entry, entryType } from '../../../etcd/proto/raftpb.ts';
import { appendAsLeader } from '../proposals.ts';
import type { Raft } from '../raft.ts';
import { broadcastAppend } from '../replication.ts';
import { hex } from '../types.ts';

const firstEntry: Entry = { type: entryType.normal, term: 0, index: 0, data: null };

/**
 * Becomes leader and appends an empty entry. A leader knows what is committed only after it has committed an entry of its own term (Raft
 * §8).
 */
export function startLeading(raft: Raft): void {
  raft.becomeLeader();
  invariant(appendAsLeader(raft, [firstEntry]), 'an empty entry is never refused');
  raft.logger.info(`${hex(raft.id)} became leader at term ${raft.term}`);
  broadcastAppend(raft);
}
