import { describe, expect, it } from 'vitest';
import type { RpcError } from '../../../../src/etcd/grpc/status.ts';
import { ReadBarrier } from '../../../../src/server/member/consensus/read-barrier.ts';
import { unmeasured } from '../../../simulator/world/unmeasured.ts';
import { ManualClock } from '../../../support/manual-clock.ts';

/** Makes a barrier for which the test moves the clock, the turns of the event loop, and Raft. */
function bench() {
  const turns: (() => void)[] = [];
  const asked: Uint8Array[] = [];
  let applied = 0;
  let id = 0n;
  const counts = { slow: 0, failed: 0 };
  const metrics = {
    ...unmeasured,
    slowReadIndexes: { inc: () => void counts.slow++ },
    readIndexesFailed: { inc: () => void counts.failed++ },
  };
  const clock = new ManualClock();
  const barrier = new ReadBarrier({ clock, metrics, schedule: (callback) => turns.push(callback) }, 7_000, {
    requestIds: { nextId: () => ++id },
    requestReadIndex: (context) => asked.push(context),
    appliedIndex: () => applied,
  });
  const results: (RpcError | null)[] = [];
  return {
    barrier,
    asked,
    results,
    counts,
    read: () => barrier.wait((error) => results.push(error)),
    turn: () => {
      for (const callback of turns.splice(0)) callback();
    },
    apply: (index: number) => {
      applied = index;
      barrier.applied(index);
    },
    passMs: (ms: number) => clock.jump(ms),
    clock,
  };
}

describe('the read barrier', () => {
  it('shares one round between all reads of a turn', () => {
    const { asked, read, turn, barrier, results } = bench();
    read();
    read();
    turn();
    expect(asked).toHaveLength(1);
    barrier.confirmed(asked[0] ?? null, 0);
    expect(results).toEqual([null, null]);
  });

  it('sends probes beside a round, releases no read for them, and drops them when the leader changes', () => {
    const { asked, read, turn, barrier, results } = bench();
    const confirmed: number[] = [];
    barrier.probe(() => confirmed.push(0));
    read();
    turn();
    barrier.probe(() => confirmed.push(2));
    expect(asked).toHaveLength(3);
    barrier.confirmed(asked[0] ?? null, 0);
    expect([confirmed, results]).toEqual([[0], []]);
    barrier.leaderChanged();
    barrier.confirmed(asked[2] ?? null, 0);
    expect(confirmed).toEqual([0]);
  });

  it('never lets a read join a round that began before it', () => {
    const { asked, read, turn, barrier, results } = bench();
    read();
    turn();
    read();
    turn();
    expect(asked).toHaveLength(1);
    barrier.confirmed(asked[0] ?? null, 0);
    expect(results).toHaveLength(1);
    expect(asked).toHaveLength(2);
    barrier.confirmed(asked[1] ?? null, 0);
    expect(results).toHaveLength(2);
  });

  it('waits until the confirmed index is applied', () => {
    const { asked, read, turn, barrier, results, apply } = bench();
    read();
    turn();
    barrier.confirmed(asked[0] ?? null, 5);
    apply(4);
    expect(results).toEqual([]);
    apply(5);
    expect(results).toEqual([null]);
  });

  it('ignores answers to other rounds', () => {
    const { read, turn, barrier, results } = bench();
    read();
    turn();
    barrier.confirmed(Buffer.alloc(8, 9), 0);
    expect(results).toEqual([]);
  });

  it('asks again with another context, and takes the answer to either', () => {
    for (const answered of [0, 1]) {
      const { asked, read, turn, barrier, results, passMs } = bench();
      read();
      turn();
      passMs(500);
      expect(asked).toHaveLength(2);
      expect(asked[1]).not.toEqual(asked[0]);
      barrier.confirmed(asked[answered] ?? null, 0);
      expect(results).toEqual([null]);
    }
  });

  it('asks again every 500 ms and gives up after its time-out', () => {
    const { asked, read, turn, results, passMs, clock } = bench();
    read();
    turn();
    passMs(500);
    expect(asked).toHaveLength(2);
    passMs(6_500);
    expect(results.map((error) => error?.message)).toEqual(['etcdserver: request timed out']);
    expect(clock.timerCount).toBe(0);
  });

  it('counts reads without a quorum once as slow, and not as failed', () => {
    const { read, turn, passMs, barrier, counts } = bench();
    read();
    turn();
    for (let retry = 0; retry < 14; retry++) passMs(500);
    expect(counts).toEqual({ slow: 1, failed: 0 });
    barrier.leaderChanged();
    expect(counts).toEqual({ slow: 1, failed: 0 });
    read();
    turn();
    barrier.leaderChanged();
    expect(counts).toEqual({ slow: 1, failed: 1 });
  });

  it('counts a late answer as slow if the next round has begun', () => {
    const { asked, read, turn, passMs, barrier, counts } = bench();
    read();
    turn();
    passMs(500);
    barrier.confirmed(asked[0] ?? null, 0);
    read();
    turn();
    barrier.confirmed(asked[1] ?? null, 0);
    expect(counts).toEqual({ slow: 1, failed: 0 });
  });

  it('fails the round under way when a new leader is elected', () => {
    const { read, turn, barrier, results } = bench();
    read();
    turn();
    barrier.leaderChanged();
    expect(results.map((error) => error?.message)).toEqual(['etcdserver: leader changed']);
  });

  it('answers everyone when it stops', () => {
    const { asked, read, turn, barrier, results } = bench();
    read();
    turn();
    barrier.confirmed(asked[0] ?? null, 3);
    read();
    turn();
    read();
    barrier.stop();
    read();
    expect(results.map((error) => error?.message)).toEqual(Array(4).fill('etcdserver: server stopped'));
  });
});
