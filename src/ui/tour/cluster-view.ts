/** What the tour reads off the members, which report all of it themselves. Pure. */
import { quorumOf } from '../../base/algorithms/quorum.ts';
import { clustersOf, committedIndexes, followedLeaders } from '../../supervisor/observe/cluster-progress.ts';
import type { Member, Observation } from '../../supervisor/observe/model.ts';

/** A member that is this many entries behind has clearly missed something, and is not just about to get it. */
const behindMin = 20;

export function membersOf({ processes }: Observation): readonly Member[] {
  return clustersOf(processes)[0] ?? [];
}

export function memberCalled(name: string, observation: Observation): Member | null {
  return membersOf(observation).find((one) => one.name === name) ?? null;
}

/** Returns the leader that a majority follows, or null. */
export function leaderIn(observation: Observation): Member | null {
  const [leader] = followedLeaders(observation);
  return leader === undefined ? null : memberCalled(leader.name, observation);
}

export function runningIn(observation: Observation): readonly Member[] {
  return membersOf(observation).filter(({ state }) => state === 'running');
}

/** Returns the latest term that a running member knows. Other than a leader, there always is one. */
export function latestTermIn(observation: Observation): number {
  return Math.max(0, ...runningIn(observation).map(({ member }) => member.term ?? 0));
}

/** Returns how many more members can fail before no majority is left. */
export function spareIn(observation: Observation): number {
  return Math.max(0, runningIn(observation).length - quorumOf(membersOf(observation).length));
}

/** Whether all members run, and follow one leader. */
export function isWhole(observation: Observation): boolean {
  const leader = leaderIn(observation);
  return (
    leader !== null &&
    observation.faults.length === 0 &&
    membersOf(observation).every(
      ({ state, ready, member }) => state === 'running' && ready && member.leader === leader.member.memberId,
    )
  );
}

/** Returns the member that runs without knowing a leader while a majority follows one, or null. */
export function isolatedIn(observation: Observation): Member | null {
  if (leaderIn(observation) === null) return null;
  return runningIn(observation).find(({ member }) => member.leader === '0') ?? null;
}

/** Returns how many committed entries a member lacks, or 0 as long as it has not told. */
export function missingAt({ name, member }: Member, observation: Observation): number {
  const committed = committedIndexes(observation).get(name) ?? 0;
  return Math.max(0, committed - (member.appliedIndex ?? committed));
}

/** Returns the member that is cut off from the others and clearly behind them, or null. */
export function strandedIn(observation: Observation): Member | null {
  const isolated = isolatedIn(observation);
  return isolated !== null && missingAt(isolated, observation) >= behindMin ? isolated : null;
}
