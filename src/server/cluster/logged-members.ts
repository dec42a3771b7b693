/** Finds the members that a log names. They decide who votes, and the database may list others (`Membership.forgetUnlogged`). Pure. */
import { type ConfState, confChangeType, type Entry, entryType } from '../../etcd/proto/raftpb.ts';
import { confChange } from '../../etcd/proto/raftpb-tables.ts';

export type LoggedMembers = ReadonlyMap<bigint, 'voter' | 'learner'>;

/**
 * Returns all members after `entries`. `confState` is the configuration before them, or null before the first entry. Members whose addition
 * was refused are included, because the log does not say so.
 */
export function loggedMembers(confState: ConfState | null, entries: readonly Entry[]): LoggedMembers {
  const members = new Map<bigint, 'voter' | 'learner'>();
  for (const id of confState?.voters ?? []) members.set(id, 'voter');
  for (const id of confState?.learners ?? []) members.set(id, 'learner');
  for (const entry of entries) {
    if (entry.type !== entryType.confChange || entry.data === null) continue;
    const { type, nodeId } = confChange.decode(entry.data);
    if (type === confChangeType.removeNode) members.delete(nodeId);
    else if (type === confChangeType.addNode) members.set(nodeId, 'voter');
    else if (type === confChangeType.addLearnerNode) members.set(nodeId, 'learner');
  }
  return members;
}
