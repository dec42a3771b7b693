import { describe, expect, it, vi } from 'vitest';
import { RevocableCaller } from '../../../../src/base/async/caller.ts';
import { rpcErrors } from '../../../../src/etcd/grpc/status.ts';
import { messageType, newMessage } from '../../../../src/etcd/proto/raftpb.ts';
import { Membership } from '../../../../src/server/cluster/membership.ts';
import { Connections } from '../../../../src/server/member/consensus/connections.ts';
import { LeadershipTransfer } from '../../../../src/server/member/consensus/leadership-transfer.ts';
import type { PeerLinks } from '../../../../src/server/member/peers.ts';
import { silentLogger } from '../../../simulator/world/silent-logger.ts';
import { DriverBench } from '../../../support/faults/driver-bench.ts';
import { ManualClock } from '../../../support/manual-clock.ts';

const [follower, learner] = [2n, 3n];

/** Makes member 1 of a cluster with another voter and a learner. */
function bench() {
  const raft = new DriverBench(1n, [1n, follower]);
  const clock = new ManualClock();
  const members = [1n, follower, learner].map((id) => ({
    id,
    name: `m${id}`,
    peerUrls: [`http://m${id}:1`],
    clientUrls: [],
    isLearner: id === learner,
  }));
  const membership = new Membership({ clusterId: 9n, localId: 1n, members, removed: [], version: null });
  const connections = new Connections(1n, membership);
  const listeners = new Set<(leader: bigint) => void>();
  const warn = vi.fn();
  const transfers = new LeadershipTransfer({ clock, logger: { ...silentLogger, warn } }, 1_000, {
    localId: 1n,
    driver: raft.driver,
    membership,
    connections,
    elections: {
      onLeader: (listener) => {
        listeners.add(listener);
        return () => listeners.delete(listener);
      },
    },
  });
  const settle = (): void => {
    raft.turn();
    while (raft.saves.length > 0) raft.disk();
  };
  return {
    transfers,
    clock,
    listeners,
    warn,
    transferee: () => {
      settle();
      return raft.driver.raft.leadership?.successor ?? 0n;
    },
    lead() {
      raft.driver.update((core) => core.campaign());
      settle();
      raft.driver.step(newMessage(messageType.voteResp, follower, 1n, { term: 2 }));
      settle();
      expect(raft.driver.leaderId).toBe(1n);
    },
    connect(isConnected = true) {
      connections.transport = { activeSince: (id: bigint) => (isConnected && id === follower ? 0 : null) } as PeerLinks;
    },
    elected: (leader: bigint) => {
      for (const listener of [...listeners]) listener(leader);
    },
  };
}

describe('a leader that a client asks to move leadership', () => {
  it('answers when that member leads', async () => {
    const { transfers, listeners, lead, transferee, elected } = bench();
    lead();
    const moving = transfers.moveLeader(follower);
    expect(transferee()).toBe(follower);
    elected(1n);
    expect(listeners.size).toBe(1);
    elected(follower);
    expect(await moving).toEqual({ ok: true, value: undefined });
    expect(listeners.size).toBe(0);
  });

  it('waits for that member as long as its client does, even if a third one leads meanwhile', async () => {
    const { transfers, listeners, lead, clock, elected } = bench();
    lead();
    const client = new RevocableCaller();
    const [moving, other] = [transfers.moveLeader(follower, client), transfers.moveLeader(follower, client)];
    elected(4n);
    await clock.advance(10_000);
    elected(follower);
    expect(await moving).toEqual({ ok: true, value: undefined });
    expect(await other).toEqual({ ok: true, value: undefined });
    const late = transfers.moveLeader(follower, client);
    client.giveUp();
    expect(await late).toEqual({ ok: false, error: rpcErrors.timeoutLeaderTransfer });
    const stopped = transfers.moveLeader(follower, new RevocableCaller());
    transfers.stop();
    expect(await stopped).toEqual({ ok: false, error: rpcErrors.timeoutLeaderTransfer });
    expect(listeners.size).toBe(0);
  });

  it('does nothing if its client has given up already', async () => {
    const { transfers, lead, transferee } = bench();
    lead();
    const client = new RevocableCaller();
    client.giveUp();
    expect(await transfers.moveLeader(follower, client)).toEqual({ ok: false, error: rpcErrors.timeoutLeaderTransfer });
    expect(transferee()).toBe(0n);
  });

  it('gives up after an election time-out if there is no client', async () => {
    const { transfers, listeners, lead, clock, elected } = bench();
    lead();
    const moving = transfers.moveLeader(follower);
    elected(4n);
    await clock.advance(1_000);
    expect(await moving).toEqual({ ok: false, error: rpcErrors.timeoutLeaderTransfer });
    expect(listeners.size).toBe(0);
  });

  it('gives it to voters only, and not to itself', async () => {
    const { transfers, lead, transferee } = bench();
    lead();
    expect(await transfers.moveLeader(learner)).toEqual({ ok: false, error: rpcErrors.badLeaderTransferee });
    expect(await transfers.moveLeader(1n)).toEqual({ ok: true, value: undefined });
    expect(transferee()).toBe(0n);
  });
});

it('a follower has no leadership to move', async () => {
  const { transfers, transferee } = bench();
  expect(await transfers.moveLeader(follower)).toEqual({ ok: false, error: rpcErrors.notLeader });
  await transfers.beforeStop();
  expect(transferee()).toBe(0n);
});

describe('a leader that stops', () => {
  it('hands over to a voter that is connected', async () => {
    const { transfers, lead, connect, transferee, elected } = bench();
    lead();
    connect();
    const moving = transfers.beforeStop();
    expect(transferee()).toBe(follower);
    elected(follower);
    await moving;
  });

  it('waits no longer when the others have stopped, too', async () => {
    const { transfers, clock, listeners, lead, connect, transferee } = bench();
    lead();
    connect();
    const moving = transfers.beforeStop();
    expect(transferee()).toBe(follower);
    connect(false);
    await clock.advance(10);
    await moving;
    expect(listeners.size).toBe(0);
  });

  it('warns and does not wait if no voter is connected', async () => {
    const { transfers, lead, transferee, warn } = bench();
    lead();
    await transfers.beforeStop();
    expect(warn.mock.calls).toEqual([
      ['leadership transfer failed', { 'local-member-id': '1', error: 'etcdserver: unhealthy cluster' }],
    ]);
    expect(transferee()).toBe(0n);
  });
});
