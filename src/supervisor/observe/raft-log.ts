/** Reads the Raft logs that members report. Pure. */
import type { AdminLog, AdminStatus } from '../../etcd/admin-protocol.ts';
import type { MemberFacts, ProcessFacts, RaftLogFacts } from './model.ts';

/** Returns the term of an entry, or null if the log ends before it or the report begins after it. */
export function termAt({ lastIndex, terms }: AdminLog, index: number): number | null {
  return index > lastIndex ? null : (terms.findLast((start) => start.index <= index)?.term ?? null);
}

/** Compares two logs as a voter does: by the term of the last entry, and then by length (Raft §5.4.1). */
export function isOlderLog(log: AdminLog, other: AdminLog): boolean {
  const lastTerm = termAt(log, log.lastIndex) ?? 0;
  const otherLastTerm = termAt(other, other.lastIndex) ?? 0;
  return lastTerm === otherLastTerm ? log.lastIndex < other.lastIndex : lastTerm < otherLastTerm;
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
 * Brings the figures of each leader up to the reports of its followers, which may be later, so that it does not seem to lag behind them.
 */
export function withLeadersUpToDate<T extends ProcessFacts>(processes: readonly T[]): readonly T[] {
  const reports = processes.flatMap(({ state, member }) =>
    state === 'stopped' || state === 'waiting' || member === null || member.appliedIndex === null ? [] : member,
  );
  return processes.map((process) =>
    process.member?.role === 'leader' && reports.includes(process.member)
      ? { ...process, member: reports.reduce(withFollowerReport, process.member) }
      : process,
  );
}

/**
 * Adds to a leader's report what the report of its follower proves: the entries of a term, and the commit index, come from that term's
 * leader. Its applied index keeps its distance from the commit index.
 */
function withFollowerReport(leader: MemberFacts, { clusterId, term, log, raftIndex }: MemberFacts): MemberFacts {
  if (clusterId !== leader.clusterId || term !== leader.term) return leader;
  if (log !== undefined && termAt(log, log.lastIndex) !== term) return leader;
  const gained = Math.max(0, (raftIndex ?? 0) - (leader.raftIndex ?? 0));
  const committed = (leader.raftIndex ?? 0) + gained;
  const lastIndex = Math.max(leader.log?.lastIndex ?? 0, log?.lastIndex ?? committed);
  const appliedIndex = (leader.appliedIndex ?? 0) + gained;
  return { ...leader, raftIndex: committed, appliedIndex, log: leader.log && { ...leader.log, lastIndex } };
}
