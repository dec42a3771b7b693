import { describe, expect, test } from 'vitest';
import { messageType, newMessage } from '../../../src/etcd/proto/raftpb.ts';
import { Cluster, electionTicks } from './harness/cluster.ts';

describe('a follower that hears no leader', () => {
  test('campaigns after one to two election timeouts, at the tick that its timer names', () => {
    const cluster = new Cluster(3);
    const left = cluster.raft(2).electionTimer?.left ?? 0;
    expect(left).toBeGreaterThanOrEqual(electionTicks);
    expect(left).toBeLessThan(2 * electionTicks);
    cluster.tick(2, left - 1);
    expect(cluster.sent).toEqual([]);
    cluster.tick(2);
    expect(cluster.roles).toEqual(['follower 2', 'leader 2', 'follower 2']);
    expect(cluster.raft(2).electionTimer).toBe(null);
  });

  test('is not held back by early campaigns, which real members ignore while they wait for their leader', () => {
    const cluster = Cluster.led(3);
    const left = cluster.raft(2).electionTimer?.left ?? 0;
    for (let tick = 1; tick < left; tick++) {
      cluster.campaign(2);
      cluster.tick(2);
    }
    expect(cluster.raft(2).electionTimer?.left).toBe(1);
  });

  test('raises no term while it is cut off, and disturbs nobody when it returns', () => {
    const cluster = Cluster.led(3);
    cluster.isolate(3);
    cluster.tick(3, 5 * electionTicks);
    cluster.isolate();
    cluster.campaign(3);
    expect(cluster.roles).toEqual(['leader 2', 'follower 2', 'pre-candidate 2']);
    cluster.tick(1);
    expect(cluster.each(({ leader }) => leader)).toEqual([1n, 1n, 1n]);
  });

  test('deposes the leader on its return without pre-votes, because it could never follow it again', () => {
    const cluster = Cluster.led(3, { preVote: false });
    cluster.campaign(3);
    expect(cluster.roles).toEqual(['leader 2', 'follower 2', 'candidate 3']);
    cluster.tick(1);
    expect(cluster.raft(1).role).toBe('follower');
  });
});

describe('a vote', () => {
  const request = { term: 3, index: 2, logTerm: 2 };
  const answers = (cluster: Cluster) => cluster.sentOf(messageType.voteResp).map(({ reject }) => !reject);

  test('is withheld for an election timeout after the leader was heard, or until it is forgotten', () => {
    const cluster = Cluster.led(5);
    cluster.isolate(2, 3);
    cluster.tick(2, electionTicks - 1);
    cluster.forge('vote', 5, 2, request);
    expect(answers(cluster)).toEqual([]);
    cluster.tick(2);
    cluster.forge('vote', 5, 2, request);
    cluster.raft(3).forgetLeader();
    cluster.forge('vote', 5, 3, request);
    expect(answers(cluster)).toEqual([true, true]);
  });

  test('goes to one candidate in a term, also after a restart, and again if that one asks again', () => {
    const cluster = new Cluster(3);
    cluster.isolate(1);
    cluster.forge('vote', 2, 1, request);
    cluster.crash(1);
    cluster.forge('vote', 3, 1, request);
    cluster.forge('vote', 2, 1, request);
    expect(answers(cluster)).toEqual([true, false, true]);
  });

  test.each([
    ['is shorter', { index: 2, logTerm: 2 }, false],
    ['is longer, but ends in an earlier term', { index: 9, logTerm: 1 }, false],
    ['is the same', { index: 3, logTerm: 2 }, true],
    ['is shorter, but ends in a later term', { index: 2, logTerm: 3 }, true],
  ])('depends on the log of the candidate, which %s', (_, last, isGranted) => {
    const cluster = Cluster.led(3);
    cluster.propose(1);
    cluster.isolate(2);
    cluster.raft(2).forgetLeader();
    cluster.forge('vote', 3, 2, { term: 4, ...last });
    expect(answers(cluster)).toEqual([isGranted]);
  });
});

describe('a pre-vote', () => {
  test('changes nothing at the voter, and is granted with the term that it asks about', () => {
    const cluster = new Cluster(3);
    cluster.isolate(1);
    cluster.forge('preVote', 2, 1, { term: 7, index: 1, logTerm: 1 });
    expect(cluster.sent).toMatchObject([{ type: messageType.preVoteResp, term: 7, reject: false }]);
    expect([cluster.raft(1).term, cluster.raft(1).vote]).toEqual([1, 0n]);
  });

  test('of an earlier term is refused with the current one, in which the candidate can then win', () => {
    const cluster = Cluster.led(3);
    cluster.isolate(3);
    cluster.forge('voteResp', 1, 3, { term: 9, reject: true });
    cluster.isolate(1);
    cluster.elect(2);
    expect(cluster.roles.slice(1)).toEqual(['follower 9', 'follower 9']);
    cluster.campaign(2);
    expect(cluster.roles.slice(1)).toEqual(['leader 10', 'follower 10']);
  });

  test('that was granted for an earlier term does not count', () => {
    const cluster = Cluster.led(3);
    cluster.isolate(2);
    cluster.campaign(2);
    cluster.forge('preVoteResp', 3, 2, { term: 2 });
    expect(cluster.roles[1]).toBe('pre-candidate 2');
  });
});

describe('a candidate', () => {
  test('follows again when a majority has refused', () => {
    const cluster = Cluster.led(3);
    cluster.isolate(3);
    cluster.propose(1);
    cluster.crash(1);
    cluster.isolate();
    cluster.elect(3);
    expect(cluster.roles).toEqual(['follower 2', 'follower 2', 'follower 2']);
  });

  test.each([1, 3])(
    'among %i voters waits for its disk, however long that takes, and then wins that term',
    (voters) => {
      const cluster = new Cluster(voters);
      cluster.node(1).isDiskStalled = true;
      cluster.campaign(1);
      cluster.tick(1, 5 * electionTicks);
      expect([cluster.roles[0], cluster.sentOf(messageType.vote)]).toEqual(['candidate 2', []]);
      cluster.node(1).isDiskStalled = false;
      cluster.settle();
      expect(cluster.roles[0]).toBe('leader 2');
    },
  );
});

describe('a leader', () => {
  test('stays while a quorum answers, and steps down after an election timeout in which none has', () => {
    const cluster = Cluster.led(3);
    cluster.isolate(3);
    cluster.tick(1, 3 * electionTicks - 1);
    cluster.isolate(1);
    cluster.tick(1, electionTicks);
    expect(cluster.roles[0]).toBe('leader 2');
    cluster.tick(1);
    expect([cluster.roles[0], cluster.raft(1).leader]).toEqual(['follower 2', 0n]);
  });

  test('hands over only when its successor has the whole log, and takes no proposals meanwhile', () => {
    const cluster = Cluster.led(3);
    cluster.isolate(3);
    cluster.propose(1, 2);
    cluster.raft(1).transferLeader(3n);
    cluster.settle();
    expect([cluster.sentOf(messageType.timeoutNow), cluster.raft(1).propose([Buffer.from('a')])]).toEqual([[], false]);
    cluster.isolate();
    cluster.tick(1);
    expect(cluster.roles).toEqual(['follower 3', 'follower 3', 'leader 3']);
    expect(cluster.sentOf(messageType.preVote)).toEqual([]);
  });

  test('gives up a transfer after an election timeout, however often it is asked', () => {
    const cluster = Cluster.led(3);
    cluster.isolate(3);
    for (let tick = 0; tick < electionTicks; tick++) {
      cluster.raft(1).transferLeader(3n);
      expect(cluster.raft(1).leadership?.successor).toBe(3n);
      cluster.tick(1);
    }
    expect(cluster.raft(1).propose([Buffer.from('a')])).toBe(true);
  });

  test('takes the request for a transfer that a real follower passes on, but not one to itself or a stranger', () => {
    const cluster = Cluster.led(3);
    for (const to of [1, 9]) cluster.forge('transferLeader', to, 1, { term: 2 });
    expect(cluster.raft(1).leadership?.successor).toBe(0n);
    cluster.forge('transferLeader', 2, 1, { term: 2 });
    expect(cluster.roles[1]).toBe('leader 3');
  });
});

describe('a refusal', () => {
  test('names the candidate and the vote that was cast already, until the term ends', () => {
    const cluster = Cluster.led(3, { preVote: false });
    const { term, log } = cluster.raft(2);
    const request = { term, index: log.lastIndex, logTerm: log.last.term };
    cluster.raft(2).receive(newMessage(messageType.vote, 3n, 2n, request));
    expect(cluster.raft(2).refusal).toEqual({ candidate: 3n, term, isPreVote: false, reason: 'voted' });
    cluster.raft(2).receive(newMessage(messageType.heartbeat, 3n, 2n, { term: term + 1 }));
    expect(cluster.raft(2).refusal).toBeNull();
  });

  test('of a pre-vote is noted only for an older log', () => {
    const raft = Cluster.led(3).raft(2);
    const { term, log } = raft;
    raft.receive(newMessage(messageType.preVote, 3n, 2n, { term, index: log.lastIndex, logTerm: log.last.term }));
    expect(raft.refusal).toBeNull();
    raft.receive(newMessage(messageType.preVote, 3n, 2n, { term, index: 1, logTerm: 1 }));
    expect(raft.refusal).toMatchObject({ isPreVote: true, reason: 'log' });
  });
});
