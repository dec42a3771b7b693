import { describe, expect, test } from 'vitest';
import { confChangeType, entryType } from '../../../src/etcd/proto/raftpb.ts';
import { Cluster, electionTicks } from './harness/cluster.ts';

const { addNode, addLearnerNode, removeNode } = confChangeType;

/** Returns a cluster of these voters, and one learner that has caught up. */
function withLearner(voters: number): Cluster {
  const cluster = Cluster.led(voters, { spare: 1 });
  cluster.change(1, addLearnerNode, voters + 1);
  return cluster;
}

describe('a learner', () => {
  test('gets the log, but neither commits, confirms reads, campaigns, nor is handed the lead', () => {
    const cluster = withLearner(2);
    cluster.isolate(2);
    cluster.raft(1).transferLeader(3n);
    cluster.propose(1);
    cluster.read(1, 'a');
    cluster.tick(3, 3 * electionTicks);
    expect(cluster.raft(3).log).toMatchObject({ lastIndex: 4, committed: 3 });
    expect([cluster.reads, cluster.roles[2], cluster.raft(3).electionTimer]).toEqual([[], 'follower 2', null]);
  });

  test('votes for a candidate that knows of its promotion before it does', () => {
    const cluster = withLearner(2);
    cluster.isolate(3);
    cluster.change(1, addNode, 3);
    cluster.isolate(1);
    cluster.elect(2);
    expect([cluster.roles[1], cluster.raft(3).configuration.voters]).toEqual(['leader 3', [1n, 2n, 3n]]);
  });
});

describe('a change', () => {
  const types = (cluster: Cluster, id: number, from: number) =>
    cluster
      .raft(id)
      .log.slice(from)
      .map(({ type }) => type);

  test('counts when it is applied, and until then another one becomes an empty entry', () => {
    const cluster = Cluster.led(3);
    cluster.node(1).isApplyStalled = true;
    cluster.change(1, removeNode, 3);
    cluster.change(2, removeNode, 2);
    expect(cluster.each(({ configuration }) => configuration.voters.length)).toEqual([3, 2, 2]);
    expect(types(cluster, 1, 3)).toEqual([entryType.confChange, entryType.normal]);
  });

  test('is not taken by a new leader before it has applied the log that it found', () => {
    const cluster = Cluster.led(3);
    cluster.node(2).isApplyStalled = true;
    cluster.propose(1);
    cluster.raft(1).transferLeader(2n);
    cluster.settle();
    cluster.change(2, removeNode, 3);
    expect(types(cluster, 2, 5)).toEqual([entryType.normal]);
  });

  test('that is committed keeps a node from campaigning until it is applied', () => {
    const cluster = Cluster.led(3);
    cluster.node(2).isApplyStalled = true;
    cluster.change(1, removeNode, 3);
    cluster.isolate(2);
    cluster.tick(2, 3 * electionTicks);
    expect(cluster.roles[1]).toBe('follower 2');
    cluster.node(2).isApplyStalled = false;
    cluster.tick(2, 2);
    expect(cluster.roles[1]).toBe('pre-candidate 2');
  });

  test('with the id 0 changes nothing', () => {
    const cluster = Cluster.led(3);
    cluster.change(1, addNode, 0);
    expect([cluster.raft(2).log.applied, cluster.raft(2).configuration.voters]).toEqual([3, [1n, 2n, 3n]]);
  });
});

describe('a removal', () => {
  test('commits what the smaller quorum has already', () => {
    const cluster = Cluster.led(2);
    cluster.node(1).isApplyStalled = true;
    cluster.change(1, removeNode, 2);
    cluster.isolate(2);
    cluster.propose(1);
    cluster.node(1).isApplyStalled = false;
    cluster.settle();
    expect(cluster.raft(1).log.applied).toBe(4);
  });

  test('of the leader is known to the last voter before that has to elect itself', () => {
    const cluster = Cluster.led(2);
    cluster.change(1, removeNode, 1);
    expect(cluster.raft(1).propose([Buffer.from('a')])).toBe(false);
    cluster.isolate(1);
    cluster.read(1, 'a');
    cluster.elect(2);
    expect([cluster.roles[1], cluster.reads]).toEqual(['leader 3', []]);
  });

  test('of the successor ends a transfer', () => {
    const cluster = Cluster.led(3);
    cluster.isolate(3);
    cluster.node(1).isApplyStalled = true;
    cluster.change(1, removeNode, 3);
    cluster.raft(1).transferLeader(3n);
    cluster.node(1).isApplyStalled = false;
    cluster.settle();
    expect(cluster.raft(1).leadership?.successor).toBe(0n);
  });
});
