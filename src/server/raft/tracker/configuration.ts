/** The membership of a Raft group as a value: voters, learners, and whether a joint change is under way. */
import type { ConfState } from '../../../etcd/proto/raftpb.ts';
import { formatJointVoters, type JointVoters, sortedIds } from '../quorum/joint.ts';
import { formatVoters } from '../quorum/majority.ts';

/**
 * All lists are sorted. Invariants: learners are disjoint from the voters of both halves. `learnersNext` is a subset of the outgoing
 * voters: they become learners when the joint configuration is left. Without outgoing voters `learnersNext` is empty and `autoLeave` is
 * false.
 */
export interface Configuration {
  readonly voters: JointVoters;
  readonly learners: readonly bigint[];
  readonly learnersNext: readonly bigint[];
  /** Whether the leader leaves the joint configuration by itself as soon as it is applied. */
  readonly autoLeave: boolean;
}

export const emptyConfiguration: Configuration = {
  voters: { incoming: [], outgoing: [] },
  learners: [],
  learnersNext: [],
  autoLeave: false,
};

export function isJoint(configuration: Configuration): boolean {
  return configuration.voters.outgoing.length > 0;
}

/** Formats a configuration as log lines show it, such as `voters=(1 2)&&(1) learners=(3)`. */
export function formatConfiguration(configuration: Configuration): string {
  let text = `voters=${formatJointVoters(configuration.voters)}`;
  if (configuration.learners.length > 0) text += ` learners=${formatVoters(configuration.learners)}`;
  if (configuration.learnersNext.length > 0) text += ` learners_next=${formatVoters(configuration.learnersNext)}`;
  if (configuration.autoLeave) text += ' autoleave';
  return text;
}

/** Converts a configuration to the form that snapshots carry. */
export function toConfState(configuration: Configuration): ConfState {
  return {
    voters: configuration.voters.incoming,
    votersOutgoing: configuration.voters.outgoing,
    learners: configuration.learners,
    learnersNext: configuration.learnersNext,
    autoLeave: configuration.autoLeave,
  };
}

/** Returns whether both describe the same configuration, whatever the order of their ids. */
export function sameConfState(a: ConfState, b: ConfState): boolean {
  return (
    sameIds(a.voters, b.voters) &&
    sameIds(a.learners, b.learners) &&
    sameIds(a.votersOutgoing, b.votersOutgoing) &&
    sameIds(a.learnersNext, b.learnersNext) &&
    a.autoLeave === b.autoLeave
  );
}

function sameIds(a: readonly bigint[], b: readonly bigint[]): boolean {
  return sortedIds(a).join() === sortedIds(b).join();
}
