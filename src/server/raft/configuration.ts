/** The members of a cluster as Raft counts them, and their quorums. Members change one at a time (thesis §4.1). */

import { quorumOf } from '../../base/algorithms/quorum.ts';
import { unreachable } from '../../base/assert.ts';
import { type ConfChange, type ConfState, confChangeType, emptyConfState } from '../../etcd/proto/raftpb.ts';

export class Configuration {
  /** The members that elect leaders and commit entries, in ascending order. */
  readonly voters: readonly bigint[];
  /** The members that only receive the log (thesis §4.2.1), in ascending order. */
  readonly learners: readonly bigint[];

  constructor({ voters, learners }: Pick<ConfState, 'voters' | 'learners'>) {
    this.voters = sorted(voters);
    this.learners = sorted(learners);
  }

  get confState(): ConfState {
    return { ...emptyConfState, voters: this.voters, learners: this.learners };
  }

  isVoter(id: bigint): boolean {
    return this.voters.includes(id);
  }

  isMember(id: bigint): boolean {
    return this.isVoter(id) || this.learners.includes(id);
  }

  /** Returns whether something is true of a majority of the voters. */
  hasQuorum(agrees: (voter: bigint) => boolean): boolean {
    return this.voters.filter(agrees).length >= quorumOf(this.voters.length);
  }

  /** Returns the highest number that a majority of the voters has reached, or 0 if there are no voters. */
  reachedByQuorum(reached: (voter: bigint) => number): number {
    return this.voters.map(reached).sort(descending)[quorumOf(this.voters.length) - 1] ?? 0;
  }

  /** Returns the configuration after a change. The id 0 changes nothing: it marks a committed change that the members have refused. */
  after({ type, nodeId }: Pick<ConfChange, 'type' | 'nodeId'>): Configuration {
    if (nodeId === 0n) return this;
    const voters = this.voters.filter((id) => id !== nodeId);
    const learners = this.learners.filter((id) => id !== nodeId);
    switch (type) {
      case confChangeType.addNode:
        return new Configuration({ voters: [...voters, nodeId], learners });
      case confChangeType.addLearnerNode:
        return new Configuration({ voters, learners: [...learners, nodeId] });
      case confChangeType.removeNode:
        return new Configuration({ voters, learners });
      case confChangeType.updateNode:
        return this;
      default:
        return unreachable(type);
    }
  }
}

function sorted(ids: readonly bigint[]): bigint[] {
  return [...new Set(ids)].sort((a, b) => (a < b ? -1 : 1));
}

function descending(a: number, b: number): number {
  return b - a;
}
