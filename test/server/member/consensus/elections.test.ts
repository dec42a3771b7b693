import { describe, expect, it } from 'vitest';
import { messageType, newMessage } from '../../../../src/etcd/proto/raftpb.ts';
import { shortcutsOf } from '../../../../src/etcd/recovery.ts';
import { Membership } from '../../../../src/server/cluster/membership.ts';
import { Connections } from '../../../../src/server/member/consensus/connections.ts';
import { Elections } from '../../../../src/server/member/consensus/elections.ts';
import type { PeerLinks } from '../../../../src/server/member/peers.ts';
import { silentLogger } from '../../../simulator/world/silent-logger.ts';
import { DriverBench } from '../../../support/faults/driver-bench.ts';
import { ManualClock } from '../../../support/manual-clock.ts';

/** Makes member 2 of three, with a clock that the test moves. */
function bench(options: { readonly preVote: boolean }, ids: readonly bigint[] = [1n, 2n, 3n]) {
  const clock = new ManualClock();
  const raft = new DriverBench(2n, ids, options.preVote);
  const members = ids.map((id) => ({
    id,
    name: `m${id}`,
    peerUrls: [`http://m${id}:1`],
    clientUrls: [],
    isLearner: false,
  }));
  const membership = new Membership({ clusterId: 9n, localId: 2n, members, removed: [], version: null });
  const config = {
    electionTimeoutMs: 1000,
    heartbeatIntervalMs: 100,
    initialElectionTickAdvance: true,
    shortcuts: shortcutsOf('fast'),
    ...options,
  };
  const connections = new Connections(2n, membership);
  const active = new Set<bigint>();
  connections.transport = { activeSince: (id: bigint) => (active.has(id) ? 0 : null) } as PeerLinks;
  const elections = new Elections({ clock, logger: silentLogger }, config, {
    localId: 2n,
    driver: raft.driver,
    membership,
    connections,
  });
  return {
    raft,
    elections,
    active,
    passMs(ms: number) {
      raft.turn();
      clock.jump(ms);
      raft.turn();
    },
    /** Makes the member follow member 1, the leader of term 2. */
    follow() {
      raft.driver.step(newMessage(messageType.heartbeat, 1n, 2n, { term: 2 }));
      raft.turn();
      while (raft.saves.length > 0) raft.disk();
    },
  };
}

describe('the lowest id of a cluster that is being founded', () => {
  const founding = () => {
    const member = bench({ preVote: true }, [2n, 3n, 4n]);
    member.elections.start(false);
    return { ...member, asked: () => member.raft.sentOf(messageType.preVote).length > 0 };
  };

  it('campaigns as soon as all are connected', () => {
    const { active, passMs, asked } = founding();
    passMs(1_000);
    active.add(3n).add(4n);
    expect(asked()).toBe(false);
    passMs(5);
    expect(asked()).toBe(true);
  });

  it('waits briefly for the last peer, so that its version can be requested', () => {
    const { active, passMs, asked } = founding();
    active.add(3n);
    for (let ms = 0; ms < 150; ms += 5) passMs(5);
    expect(asked()).toBe(false);
    passMs(5);
    expect(asked()).toBe(true);
  });
});

describe('when a peer is connected', () => {
  /** Makes a member whose leader, member 1, has stepped down for a candidate that was not elected. */
  function leaderless(options: { readonly preVote: boolean }) {
    const member = bench(options);
    member.follow();
    member.elections.leaderChanged(1n);
    member.raft.driver.step(
      newMessage(messageType.vote, 3n, 2n, { term: 9, context: Buffer.from('CampaignTransfer') }),
    );
    member.raft.turn();
    while (member.raft.saves.length > 0) member.raft.disk();
    expect(member.raft.driver.leaderId).toBe(0n);
    return member;
  }

  it('a member that has lost its leader campaigns as soon as that makes a quorum', () => {
    const { raft, elections, passMs, active } = leaderless({ preVote: true });
    elections.peerConnected();
    passMs(60);
    expect(raft.sentOf(messageType.preVote)).toEqual([]);
    active.add(1n);
    elections.peerConnected();
    passMs(60);
    expect(raft.sentOf(messageType.preVote).map((message) => message.to)).toEqual([1n, 3n]);
  });

  it('nothing happens in a member that has a leader, or has not had one yet, or without pre-vote', () => {
    const following = bench({ preVote: true });
    following.follow();
    following.elections.leaderChanged(1n);
    for (const member of [following, bench({ preVote: true }), leaderless({ preVote: false })]) {
      member.active.add(1n).add(3n);
      member.elections.peerConnected();
      member.passMs(60);
      expect([...member.raft.sentOf(messageType.preVote), ...member.raft.sentOf(messageType.vote)]).toEqual([]);
    }
  });
});

describe("when a peer's process has exited", () => {
  it('its follower campaigns immediately', () => {
    const { raft, elections, passMs, follow } = bench({ preVote: true });
    follow();
    elections.peerProcessGone(1n);
    passMs(60);
    expect(raft.sentOf(messageType.preVote).map((message) => message.to)).toEqual([1n, 3n]);
  });

  it('a follower retries a campaign without responses a few times, then waits for the election timeout', () => {
    const { raft, elections, passMs, follow } = bench({ preVote: true });
    follow();
    elections.peerProcessGone(1n);
    const asked: number[] = [];
    for (let ms = 0; ms < 900; ms += 5) {
      passMs(5);
      asked.push(raft.sentOf(messageType.preVote).length / 2);
    }
    expect(asked.at(0)).toBe(1);
    expect(asked.at(-1)).toBe(4);
    expect(raft.driver.raftTerm).toBe(2);
  });

  it('a follower stops retrying when it learns of a new leader', () => {
    const { raft, elections, passMs, follow } = bench({ preVote: true });
    follow();
    elections.peerProcessGone(1n);
    passMs(60);
    raft.driver.step(newMessage(messageType.heartbeat, 3n, 2n, { term: 3 }));
    raft.turn();
    while (raft.saves.length > 0) raft.disk();
    const before = raft.sentOf(messageType.preVote).length;
    passMs(900);
    expect(raft.sentOf(messageType.preVote)).toHaveLength(before);
    expect(raft.driver.leaderId).toBe(3n);
  });

  it('a follower that has voted for another candidate does not campaign, even if a peer connects', () => {
    const { raft, elections, passMs, follow, active } = bench({ preVote: true });
    follow();
    elections.leaderChanged(1n);
    active.add(3n);
    elections.peerProcessGone(1n);
    raft.turn();
    raft.driver.step(newMessage(messageType.vote, 3n, 2n, { term: 3, index: 100, logTerm: 2 }));
    raft.turn();
    while (raft.saves.length > 0) raft.disk();
    expect(raft.driver.raftTerm).toBe(3);
    expect(raft.driver.leaderId).toBe(0n);
    passMs(60);
    expect(raft.sentOf(messageType.preVote)).toEqual([]);
    elections.peerConnected();
    passMs(500);
    expect(raft.sentOf(messageType.preVote)).toEqual([]);
  });

  it('a follower does not interrupt its own election', () => {
    const { raft, elections, passMs, follow } = bench({ preVote: true });
    follow();
    elections.peerProcessGone(1n);
    passMs(60);
    raft.driver.step(newMessage(messageType.preVoteResp, 3n, 2n, { term: 3 }));
    raft.turn();
    while (raft.saves.length > 0) raft.disk();
    expect([raft.sentOf(messageType.vote).length, raft.sentOf(messageType.preVote).length]).toEqual([2, 2]);
    passMs(120);
    expect(raft.sentOf(messageType.preVote)).toHaveLength(2);
    passMs(180);
    expect(raft.sentOf(messageType.preVote)).toHaveLength(2);
  });

  it('nothing happens if the peer was not the leader', () => {
    const { raft, elections, passMs, follow } = bench({ preVote: true });
    follow();
    elections.peerProcessGone(3n);
    passMs(60);
    expect(raft.driver.leaderId).toBe(1n);
    expect(raft.sentOf(messageType.preVote)).toEqual([]);
  });

  it('nothing happens without pre-vote, where a campaign would disturb the others', () => {
    const { raft, elections, passMs, follow } = bench({ preVote: false });
    follow();
    elections.peerProcessGone(1n);
    passMs(60);
    expect(raft.driver.leaderId).toBe(1n);
    expect(raft.sentOf(messageType.vote)).toEqual([]);
  });

  it('a follower that heard of a new leader meanwhile stays with it', () => {
    const { raft, elections, passMs, follow } = bench({ preVote: true });
    follow();
    elections.peerProcessGone(1n);
    raft.turn();
    raft.driver.step(newMessage(messageType.heartbeat, 3n, 2n, { term: 3 }));
    raft.turn();
    while (raft.saves.length > 0) raft.disk();
    passMs(60);
    expect(raft.driver.leaderId).toBe(3n);
    expect(raft.sentOf(messageType.preVote)).toEqual([]);
  });
});

describe('when two survivors ask for pre-votes at once', () => {
  /** Member 2 campaigns, and gets a request from a rival whose log is longer by `lead`, and then the rival's grant. */
  function meet(rival: bigint, lead: number, afterMs = 0) {
    const { raft, elections, passMs, follow } = bench({ preVote: true });
    follow();
    elections.peerProcessGone(1n);
    passMs(0);
    passMs(afterMs);
    const node = raft.driver.raft;
    const timer = node.electionTimer;
    const { index, term: logTerm } = node.log.last;
    const request = newMessage(messageType.preVote, rival, 2n, { term: 3, index: index + lead, logTerm });
    raft.driver.step(request);
    elections.received(request);
    raft.driver.step(newMessage(messageType.preVoteResp, rival, 2n, { term: 3 }));
    passMs(500);
    return { role: node.role, keepsTimer: node.electionTimer === timer };
  }

  it('a member yields to a longer log or a lower id, and its election timer keeps running', () => {
    expect(meet(3n, 1)).toEqual({ role: 'follower', keepsTimer: true });
    expect(meet(1n, 0)).toEqual({ role: 'follower', keepsTimer: true });
  });

  it('a member does not yield to a shorter log or a higher id', () => {
    expect([meet(1n, -1).role, meet(3n, 0).role]).toEqual(['candidate', 'candidate']);
  });

  it('no member yields after an election timeout', () => {
    expect(meet(1n, 0, 1_001).role).toBe('candidate');
  });
});

describe('when the votes split after the leader has died', () => {
  /** Makes member 2 a candidate of term 3. All members but the leader are connected. */
  function candidate(ids: readonly bigint[]) {
    const member = bench({ preVote: true }, ids);
    const { raft, elections, active, passMs } = member;
    const others = ids.filter((id) => id !== 1n && id !== 2n);
    for (const id of others) active.add(id);
    member.follow();
    elections.peerProcessGone(1n);
    passMs(60);
    for (const id of others) raft.driver.step(newMessage(messageType.preVoteResp, id, 2n, { term: 3 }));
    raft.turn();
    while (raft.saves.length > 0) raft.disk();
    const refuse = (from: bigint, term = 3): void => {
      const refusal = newMessage(messageType.voteResp, from, 2n, { term, reject: true });
      raft.driver.step(refusal);
      elections.received(refusal);
    };
    return { ...member, refuse, campaigns: () => raft.sentOf(messageType.preVote).length / (ids.length - 1) };
  }

  it('a candidate that has lost waits as long as its attempt took, and tries again', () => {
    const { refuse, passMs, campaigns } = candidate([1n, 2n, 3n]);
    refuse(3n);
    passMs(59);
    expect(campaigns()).toBe(1);
    passMs(1);
    expect(campaigns()).toBe(2);
  });

  it('it lets a running member with a lower id try first', () => {
    const { refuse, passMs, campaigns, active } = candidate([1n, 2n, 3n]);
    active.add(1n).delete(3n);
    refuse(1n);
    passMs(69);
    expect(campaigns()).toBe(1);
    passMs(1);
    expect(campaigns()).toBe(2);
  });

  it('it waits as long as it can still win', () => {
    const { refuse, passMs, campaigns } = candidate([1n, 2n, 3n, 4n, 5n]);
    refuse(3n);
    refuse(3n);
    refuse(4n, 2);
    passMs(120);
    expect(campaigns()).toBe(1);
    refuse(4n);
    passMs(180);
    expect(campaigns()).toBe(2);
  });

  it('it follows a winner that it hears of meanwhile', () => {
    const { raft, refuse, passMs, campaigns } = candidate([1n, 2n, 3n]);
    refuse(3n);
    raft.driver.step(newMessage(messageType.heartbeat, 3n, 2n, { term: 3 }));
    passMs(900);
    expect([campaigns(), raft.driver.leaderId]).toEqual([1, 3n]);
  });
});
