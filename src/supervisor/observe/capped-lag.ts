/** Makes the lag of a member agree with the indexes beside it. Pure. */
import type { MemberFacts, Observation } from './model.ts';

/** The lag is sampled less often than the indexes, so a member may have caught up since its last sample. */
export function withCappedLag(member: MemberFacts, { processes }: Observation): MemberFacts {
  const { lag, raftIndex, clusterId } = member;
  const last = lag.at(-1);
  if (last === undefined || raftIndex === null) return member;
  const indexes = processes.map((one) => (one.member?.clusterId === clusterId ? (one.member.raftIndex ?? 0) : 0));
  return { ...member, lag: lag.with(-1, Math.min(last, Math.max(...indexes) - raftIndex)) };
}
