/** Reads the Raft logs that members report. Pure. */
import type { AdminLog, AdminStatus } from '../../etcd/admin-protocol.ts';
import type { MemberFacts, RaftLogFacts } from './model.ts';

/** Returns the term of an entry, or null if the log ends before it or the report begins after it. */
export function termAt({ lastIndex, terms }: AdminLog, index: number): number | null {
  return index > lastIndex ? null : (terms.findLast((start) => start.index <= index)?.term ?? null);
}

/** Returns the log of a status, with the entries that the member has discarded in its current term. */
export function logAfter(
  { log: before, raftIndex }: Pick<MemberFacts, 'log' | 'raftIndex'>,
  { log, term }: Pick<AdminStatus, 'log' | 'term'>,
): RaftLogFacts | undefined {
  if (log === undefined || before === undefined) return log;
  // Two logs can begin to differ only where a term begins or one log ends.
  const boundaries = [...before.terms, ...log.terms].map(({ index }) => index).concat(log.lastIndex + 1);
  const conflicts = boundaries.filter((index) => {
    const [was, is] = [termAt(before, index), termAt(log, index)];
    return index > (raftIndex ?? 0) && was !== null && (index > log.lastIndex || (is !== null && is !== was));
  });
  if (conflicts.length > 0)
    return { ...log, replaced: { from: Math.min(...conflicts), to: before.lastIndex, inTerm: term } };
  return before.replaced?.inTerm === term ? { ...log, replaced: before.replaced } : log;
}

/**
 * Adds to a leader's report what a later report of its follower proves: the entries of a term, and the commit index, come
 * from that term's leader. Returns the report of any other member unchanged.
 */
export function withFollowerReport(leader: MemberFacts, { term, log, raftIndex, updatedMs }: MemberFacts): MemberFacts {
  if (leader.role !== 'leader' || term !== leader.term || updatedMs < leader.updatedMs) return leader;
  if (log !== undefined && termAt(log, log.lastIndex) !== term) return leader;
  const committed = Math.max(leader.raftIndex ?? 0, raftIndex ?? 0);
  const lastIndex = Math.max(leader.log?.lastIndex ?? 0, log?.lastIndex ?? committed);
  return { ...leader, raftIndex: committed, log: leader.log && { ...leader.log, lastIndex } };
}
