/** Makes the lag of a member agree with the indexes beside it. Pure. */
import type { MemberFacts, Observation } from './model.ts';

/**
 * The lag is sampled less often than the indexes, so the last sample is replaced with their difference. A sample of 0 stays, because a
 * member that keeps up has a lower index only if it has reported earlier.
 */
export function withCurrentLag(member: MemberFacts, { processes }: Observation): MemberFacts {
  const { lag, raftIndex, clusterId } = member;
  const last = lag.at(-1);
  if (last === undefined || last === 0 || raftIndex === null) return member;
  const indexes = processes.map((one) => (one.member?.clusterId === clusterId ? (one.member.raftIndex ?? 0) : 0));
  return { ...member, lag: lag.with(-1, Math.max(...indexes) - raftIndex) };
}
