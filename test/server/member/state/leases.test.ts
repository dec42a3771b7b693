import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { rpcErrors } from '../../../../src/etcd/grpc/status.ts';
import { leaseLeasesResponse } from '../../../../src/etcd/proto/etcdserverpb-lease.ts';
import { LeaseBench } from '../../../support/member/lease-bench.ts';
import { sweep } from '../../../support/sweep.ts';

const settle = () => new Promise((done) => setImmediate(done));

function benchWith(...ttls: readonly number[]): LeaseBench {
  const bench = new LeaseBench();
  for (const [i, ttl] of ttls.entries()) bench.lessor.grant(BigInt(i + 1), ttl);
  return bench;
}

describe('a lease on the leader', () => {
  it('has all of its time again when it is renewed, and is revoked by the log when that is over', async () => {
    const bench = benchWith(5);
    await bench.clock.advance(4_000);
    expect(bench.life(1n).outcome).toBe('1');
    const renewal = bench.renew(1n);
    await settle();
    expect(renewal.outcome).toBe('5');
    expect(bench.life(1n).outcome).toBe('5');
    await bench.clock.advance(4_900);
    expect(bench.proposed).toEqual([]);
    await bench.clock.advance(600);
    expect(bench.proposed).toEqual(['revoke 1']);
    expect(bench.expired).toBe(0);
    bench.applyAll();
    expect(bench.expired).toBe(1);
    expect(bench.renew(1n).outcome).toBe('null');
    const life = bench.life(1n);
    await settle();
    expect(life.outcome).toBe('null');
  });

  it('cannot be renewed once it has ended: whoever tries waits until it is gone', async () => {
    const bench = benchWith(5);
    await bench.clock.advance(5_500);
    const late = bench.renew(1n);
    expect(late.outcome).toBe('waits');
    bench.applyAll();
    expect(late.outcome).toBe('null');
  });

  // In place of a change of the members that comes too soon, the leader logs an empty entry, like the first one of its term.
  it('cannot be renewed after its end although an empty entry is applied meanwhile', async () => {
    const bench = benchWith(5);
    await bench.clock.advance(5_500);
    expect(bench.proposed).toEqual(['revoke 1']);
    bench.leases.termOpened(bench.term);
    const late = bench.renew(1n);
    await settle();
    expect(late.outcome).toBe('waits');
    bench.applyAll();
    expect(late.outcome).toBe('null');
  });

  it('goes on elsewhere if the leader changes while somebody waits for its end', async () => {
    const bench = benchWith(5);
    await bench.clock.advance(5_500);
    const late = bench.renew(1n);
    bench.remote.push({ type: 'failed' }, { type: 'found', value: 5 });
    bench.lead(2n);
    await bench.clock.advance(200);
    expect(late.outcome).toBe('5');
  });

  it('is not told of before this member has applied everything of the terms before', async () => {
    const bench = benchWith(5);
    bench.leader = 2n;
    bench.leases.leaderChanged();
    bench.leader = 1n;
    expect(bench.life(1n).outcome).toBe(rpcErrors.leaderChanged.message);
    const renewal = bench.renew(1n);
    await bench.clock.advance(100);
    expect(renewal.outcome).toBe('waits');
    bench.openTerm();
    await bench.clock.advance(100);
    expect(renewal.outcome).toBe('5');
  });

  it('is waited for while committed entries are to be applied with recovery etcd, but not for ever', async () => {
    const bench = new LeaseBench({ recovery: 'etcd' });
    bench.lessor.grant(1n, 5);
    bench.committed = 7;
    const [applied, late] = [bench.renew(1n), bench.life(1n)];
    expect([applied.outcome, late.outcome]).toEqual(['waits', 'waits']);
    bench.appliedIndex = 7;
    bench.leases.applied(7);
    await settle();
    expect([applied.outcome, late.outcome]).toEqual(['5', '5']);
    bench.committed = 8;
    const never = bench.renew(1n);
    await bench.clock.advance(1_000);
    expect(never.outcome).toBe(rpcErrors.timeoutWaitAppliedIndex.message);
  });

  it.each([
    ['the entries are applied', '30', (bench: LeaseBench) => bench.leases.applied(7)],
    ['another member leads', '29', (bench: LeaseBench) => bench.lead(2n)],
    ['the request times out', rpcErrors.timeoutWaitAppliedIndex.message, () => {}],
  ])('is waited for on a slow disk, if the log may revoke it, until %s', async (_, outcome, change) => {
    const bench = benchWith(30);
    bench.append('leaseRevoke', 1n);
    bench.committed = 7;
    bench.log.durable = 6;
    bench.remote.push({ type: 'found', value: 29 });
    const renewal = bench.renew(1n);
    await bench.clock.advance(2_500);
    expect(renewal.outcome).toBe('waits');
    change(bench);
    await bench.clock.advance(5_000);
    expect(renewal.outcome).toBe(outcome);
  });

  it('is renewed before unrelated entries are applied, while an unknown lease waits for its grant', async () => {
    const bench = benchWith(30);
    bench.append('leaseGrant', 2n);
    bench.committed = 1;
    const [known, unknown] = [bench.renew(1n), bench.renew(2n)];
    await bench.clock.advance(100);
    expect([known.outcome, unknown.outcome]).toEqual(['30', 'waits']);
  });

  it('is renewed at the next leader as soon as this one is deposed, although no quorum hears it', async () => {
    const bench = benchWith(30);
    bench.roundMs = 7_000;
    bench.remote.push({ type: 'found', value: 29 });
    const renewal = bench.renew(1n);
    bench.lead(2n);
    await settle();
    expect(renewal.outcome).toBe('29');
  });
});

describe('a new leader of thousands of leases', () => {
  const elected = () => {
    const bench = benchWith(...Array(5_000).fill(60));
    let nowMs = 0;
    bench.clock.monotonicMs = () => nowMs++;
    bench.lead(2n);
    bench.lead(1n);
    return bench;
  };

  it('lets others have their turn while it takes them over, and then answers whoever has asked', async () => {
    const bench = elected();
    const [life, renewal] = [bench.life(5_000n), bench.renew(5_000n)];
    let turns = 0;
    for (; life.outcome === 'waits' || renewal.outcome === 'waits'; turns++) await settle();
    expect(turns).toBeGreaterThan(5);
    // The ends are spread over time, and the renewal does not take that back.
    expect([life.outcome, renewal.outcome]).toEqual(['66', '60']);
  });

  it('gives up when it has a successor', async () => {
    const bench = elected();
    const life = bench.life(5_000n);
    await settle();
    expect(life.outcome).toBe('waits');
    bench.lead(2n);
    expect(life.outcome).toBe(rpcErrors.leaderChanged.message);
    for (let turn = 0; turn < 200; turn++) await settle();
    let answer = 'none';
    bench.leases.keeper.timeToLive({ id: 1n, keys: false }, ({ type }) => {
      answer = type;
    });
    expect(answer).toBe('notPrimary');
  });
});

describe('a lease that this member does not know', () => {
  it('is not called gone by a new leader that has yet to learn what the last one had committed', async () => {
    const bench = benchWith();
    bench.leader = 2n;
    bench.leases.leaderChanged();
    bench.leader = 1n;
    bench.roundMs = 300;
    const [granted, never] = [bench.life(1n), bench.life(2n)];
    await bench.clock.advance(200);
    expect([granted.outcome, never.outcome]).toEqual(['waits', 'waits']);
    bench.lessor.grant(1n, 5);
    bench.openTerm();
    await bench.clock.advance(100);
    expect([granted.outcome, never.outcome]).toEqual(['5', 'null']);
  });

  it('is not called gone by a leader that has a successor', async () => {
    const bench = benchWith();
    bench.renew(1n);
    await settle();
    bench.quorum = rpcErrors.leaderChanged;
    const life = bench.life(1n);
    await settle();
    expect(life.outcome).toBe(rpcErrors.leaderChanged.message);
  });
});

describe('a list of all leases', () => {
  it('lets others have their turn while it sorts thousands', async () => {
    const bench = benchWith(...Array.from({ length: 5_000 }, (_, i) => 6_000 - i));
    let nowMs = 0;
    bench.clock.monotonicMs = () => nowMs++;
    let listed: readonly Uint8Array[] | null = null;
    bench.leases.list((packed) => {
      listed = packed;
    });
    let turns = 0;
    for (; listed === null; turns++) await settle();
    expect(turns).toBeGreaterThan(5);
    const { leases } = leaseLeasesResponse.decode(Buffer.concat(listed));
    expect(leases).toEqual(Array.from({ length: 5_000 }, (_, i) => ({ id: BigInt(5_000 - i) })));
  });
});

describe('a lease whose leader has a successor', () => {
  it('is renewed within the time of one request, or not at all, however late the old leader learns of the new one', async () => {
    const bench = benchWith(60);
    bench.quorum = rpcErrors.leaderChanged;
    bench.roundMs = 5_000;
    const renewal = bench.renew(1n);
    await bench.clock.advance(4_000);
    bench.lead(2n);
    await bench.clock.advance(2_900);
    expect(renewal.outcome).toBe('waits');
    await bench.clock.advance(200);
    expect(renewal.outcome).toBe(rpcErrors.timeout.message);
  });

  it('lives for its time after the last renewal that the old one acknowledged while it could not hear the others', async () => {
    const [old, successor] = [benchWith(5), benchWith(5)];
    successor.lead(2n);
    old.renew(1n);
    await settle();
    // From now on, the old leader is cut off. After a transfer, the next one leads at once, without an election timeout.
    old.quorum = rpcErrors.timeout;
    successor.lead(1n);
    let acknowledgedMs = 0;
    // The old leader may believe that it leads for one election timeout.
    for (let ms = 0; ms < 2_000; ms += 50) {
      if (old.renew(1n).outcome === '5') acknowledgedMs = ms;
      await old.clock.advance(50);
    }
    expect(acknowledgedMs).toBe(1_000);
    await successor.clock.advance(acknowledgedMs + 4_999);
    expect(successor.proposed).toEqual([]);
    await successor.clock.advance(1);
    expect(successor.proposed).toEqual(['revoke 1']);
  });

  it('lives for as long as its client was told, however slowly a quorum answers', async () => {
    const ttl = 5;
    const extensionMs = 1_000;
    const renewal = fc.record({ afterMs: fc.nat(3_000), roundMs: fc.nat(4_000), ticks: fc.boolean() });
    await fc.assert(
      fc.property(fc.array(renewal, { maxLength: 12 }), async (renewals) => {
        const bench = benchWith(ttl);
        /** By how many milliseconds the next leader would end the lease too early. */
        const early: number[] = [];
        for (const { afterMs, roundMs, ticks } of renewals) {
          if (ticks) await bench.clock.advance(afterMs);
          else await bench.freeze(afterMs);
          bench.roundMs = roundMs;
          bench.leases.renew(
            1n,
            () => true,
            (outcome) => {
              if (!outcome.ok || outcome.value === null) return;
              const successorEndsMs = bench.askedMs + extensionMs + ttl * 1_000;
              early.push(bench.clock.monotonicMs() + outcome.value * 1_000 - successorEndsMs);
            },
          );
        }
        await bench.clock.advance(10_000);
        expect(early.filter((ms) => ms > 0)).toEqual([]);
      }),
      { numRuns: sweep(100) },
    );
  });
});

describe('a renewal that a quorum has to confirm', () => {
  it('is rare: where leases are renewed all the time, none of them waits', async () => {
    const bench = benchWith(5);
    bench.roundMs = 200;
    bench.renew(1n);
    await bench.clock.advance(200);
    for (let i = 0; i < 50; i++) {
      expect(bench.renew(1n).outcome).toBe('5');
      await bench.clock.advance(300);
    }
  });

  it.each([
    { roundMs: 600, waitMs: 0, ttl: '5' },
    { roundMs: 1_200, waitMs: 300, ttl: '4' },
  ])('of a lone session waits $waitMs ms if a round takes $roundMs ms', async ({ roundMs, waitMs, ttl }) => {
    const bench = benchWith(5);
    bench.roundMs = roundMs;
    bench.renew(1n);
    for (let i = 0; i < 5; i++) {
      await bench.clock.advance(2_000);
      const renewal = bench.renew(1n);
      await bench.clock.advance(waitMs);
      expect(renewal.outcome).toBe(ttl);
    }
  });

  it('is not released by a probe from before a pause of the process', async () => {
    const bench = benchWith(60);
    bench.renew(1n);
    await settle();
    bench.roundMs = 5_000;
    await bench.clock.advance(800);
    await bench.freeze(4_000);
    const [known, unknown] = [bench.renew(1n), bench.renew(2n)];
    await bench.clock.advance(2_000);
    expect([known.outcome, unknown.outcome]).toEqual(['waits', 'waits']);
  });

  it('keeps the lease from ending meanwhile, and tells what is surely left if that took long', async () => {
    const bench = benchWith(2);
    await bench.clock.advance(1_900);
    bench.roundMs = 1_500;
    const renewal = bench.renew(1n);
    await bench.clock.advance(1_500);
    expect([renewal.outcome, bench.proposed]).toEqual(['1', []]);
  });

  it('goes on elsewhere if another one is elected meanwhile', async () => {
    const bench = benchWith(5);
    bench.roundMs = 500;
    bench.quorum = rpcErrors.leaderChanged;
    bench.remote.push({ type: 'found', value: 5 });
    const renewal = bench.renew(1n);
    bench.lead(2n);
    await bench.clock.advance(500);
    expect([renewal.outcome, bench.asked]).toEqual(['5', 1]);
  });
});

describe('leases that have ended', () => {
  it('are revoked sixteen at a time, the next when one is done', async () => {
    const bench = benchWith(...Array(40).fill(5));
    await bench.clock.advance(5_500);
    expect(bench.proposed).toHaveLength(16);
    bench.applyAll();
    expect(bench.proposed).toHaveLength(16);
    bench.applyAll();
    bench.applyAll();
    expect([bench.expired, bench.lessor.all().length]).toEqual([40, 0]);
  });

  it('are tried again after the time of a request if that came to nothing', async () => {
    const bench = benchWith(5);
    await bench.clock.advance(5_500);
    bench.failAll();
    await bench.clock.advance(6_400);
    expect(bench.proposed).toEqual([]);
    await bench.clock.advance(200);
    expect(bench.proposed).toEqual(['revoke 1']);
  });

  it('are not revoked by a process that stood still and does not know that another one leads', async () => {
    const bench = benchWith(5);
    bench.quorum = rpcErrors.timeout;
    await bench.freeze(60_000);
    await bench.clock.advance(2_000);
    expect(bench.proposed).toEqual([]);
    expect(bench.renew(1n).outcome).toBe('waits');
    await settle();
    bench.quorum = null;
    await bench.clock.advance(1_000);
    expect(bench.proposed).toEqual(['revoke 1']);
  });

  it('stay when another member leads, which has given them more time', async () => {
    const bench = benchWith(...Array(40).fill(5));
    await bench.clock.advance(5_500);
    bench.lead(2n);
    bench.applyAll();
    await bench.clock.advance(20_000);
    expect([bench.proposed, bench.lessor.all().length]).toEqual([[], 24]);
    bench.lead(1n);
    expect(bench.life(40n).outcome).toBe('6');
    await bench.clock.advance(5_900);
    expect(bench.proposed).toEqual([]);
    await bench.clock.advance(600);
    expect(bench.proposed).toHaveLength(16);
  });
});

describe('a renewal that a leader has not confirmed', () => {
  it('fails if no quorum stands behind this member', async () => {
    const bench = benchWith(5);
    bench.quorum = rpcErrors.timeout;
    await bench.freeze(1_000);
    const renewal = bench.renew(1n);
    await settle();
    expect(renewal.outcome).toBe('not a primary lessor');
  });

  it('is asked of the leader, again until it answers', async () => {
    const bench = benchWith(5);
    bench.lead(2n);
    bench.remote.push({ type: 'failed' }, { type: 'failed' }, { type: 'notFound' });
    const renewal = bench.renew(9n);
    await bench.clock.advance(200);
    expect([renewal.outcome, bench.asked]).toEqual(['null', 3]);
  });

  it('is asked of the next leader, if there is one before the last has answered', async () => {
    const bench = benchWith(5);
    bench.lead(2n);
    bench.remote.push({ type: 'failed' });
    const renewal = bench.renew(1n);
    await settle();
    expect([renewal.outcome, bench.askedLeader]).toEqual(['waits', 2n]);
    bench.remote.push({ type: 'found', value: 5 });
    bench.lead(3n);
    await bench.clock.advance(200);
    expect([renewal.outcome, bench.askedLeader]).toEqual(['5', 3n]);
  });

  it('fails after the time of a request: without a leader, or without its answer', async () => {
    const bench = benchWith(5);
    bench.lead(0n);
    const [renewal, life] = [bench.renew(1n), bench.life(1n)];
    await bench.clock.advance(6_900);
    expect([renewal.outcome, life.outcome]).toEqual(['waits', 'waits']);
    await bench.clock.advance(200);
    expect([renewal.outcome, life.outcome]).toEqual([rpcErrors.noLeader.message, rpcErrors.noLeader.message]);
    bench.lead(2n);
    const unheard = bench.renew(1n);
    await bench.clock.advance(7_100);
    expect(unheard.outcome).toBe(rpcErrors.timeout.message);
  });

  it('fails when this member stops', async () => {
    const bench = benchWith(5);
    bench.lead(2n);
    const renewal = bench.renew(1n);
    await settle();
    bench.leases.stop();
    await settle();
    expect(renewal.outcome).toBe(rpcErrors.stopped.message);
  });
});

describe('checkpoints', () => {
  const hour = 3_600;

  function longLived(): LeaseBench {
    const bench = new LeaseBench({ checkpoints: true });
    bench.lessor.grant(1n, hour);
    bench.lessor.grant(2n, 60);
    return bench;
  }

  it('are written every five minutes, and the next leader goes on from them', async () => {
    const bench = longLived();
    await bench.clock.advance(40_000);
    bench.renew(2n);
    await bench.clock.advance(260_500);
    bench.applyAll();
    expect(bench.lessor.find(1n)?.remainingTtl).toBe(hour - 300);
    bench.lead(2n);
    bench.lead(1n);
    expect(bench.life(1n).outcome).toBe(String(hour - 300 + 1));
  });

  it('are taken back before a renewal is acknowledged', async () => {
    const bench = longLived();
    bench.lessor.revoke(2n);
    await bench.clock.advance(300_500);
    expect(bench.proposed).toEqual([`checkpoint 1:${hour - 300}`]);
    bench.applyAll();
    const renewal = bench.renew(1n);
    expect([renewal.outcome, bench.proposed]).toEqual(['waits', ['checkpoint 1:0']]);
    bench.applyAll();
    expect(renewal.outcome).toBe(String(hour));
    bench.lead(2n);
    bench.lead(1n);
    expect(bench.life(1n).outcome).toBe(String(hour + 1));
  });

  it('that are on their way are taken back too, though nobody has seen them applied', async () => {
    const bench = longLived();
    bench.lessor.revoke(2n);
    await bench.clock.advance(300_500);
    const renewal = bench.renew(1n);
    expect(bench.proposed).toEqual([`checkpoint 1:${hour - 300}`, 'checkpoint 1:0']);
    bench.applyAll();
    expect([renewal.outcome, bench.lessor.find(1n)?.remainingTtl]).toEqual([String(hour), 0]);
  });

  it('of which nobody knows what became are taken back as well', async () => {
    const bench = longLived();
    bench.lessor.revoke(2n);
    await bench.clock.advance(300_500);
    bench.failAll();
    const renewal = bench.renew(1n);
    expect(bench.proposed).toEqual(['checkpoint 1:0']);
    bench.failAll();
    expect(renewal.outcome).toBe(rpcErrors.timeout.message);
  });

  it('that this member has forgotten at a restart, but others may know, are taken back once by a new leader', async () => {
    const bench = longLived();
    bench.lead(2n);
    bench.lead(1n);
    const renewal = bench.renew(1n);
    await settle();
    expect([renewal.outcome, bench.proposed]).toEqual(['waits', ['checkpoint 1:0']]);
    bench.applyAll();
    expect([renewal.outcome, bench.renew(1n).outcome, bench.renew(2n).outcome]).toEqual([
      String(hour),
      String(hour),
      '60',
    ]);
  });

  it('are not made unless they are asked for', async () => {
    const bench = new LeaseBench();
    bench.lessor.grant(1n, hour);
    await bench.clock.advance(1_000_000);
    expect(bench.proposed).toEqual([]);
  });
});

it('ids for leases are positive, whatever the member’s own id is', () => {
  expect(new LeaseBench().leases.newId()).toBe((1n << 63n) - 1n);
});

describe('a lease that the end of the log revokes and grants again', () => {
  it.each([
    ['revocation', 2, 'revoke 2'],
    ['checkpoint', 3_600, 'checkpoint 2:3300'],
  ])('gets no %s that was meant for the old one', async (_, ttl, proposed) => {
    const bench = new LeaseBench({ checkpoints: true });
    for (const id of [1n, 2n]) bench.lessor.grant(id, ttl);
    bench.append('leaseRevoke', 1n);
    bench.append('leaseGrant', 1n);
    // This grant is going to fail, because the lease exists.
    bench.append('leaseGrant', 2n);
    await bench.clock.advance(Math.min(ttl, 300) * 1_000 + 500);
    expect(bench.proposed).toEqual([proposed]);
  });

  it('still expires if these requests fail', async () => {
    const bench = new LeaseBench();
    bench.lessor.grant(1n, 2);
    bench.append('leaseRevoke', 1n);
    bench.append('leaseGrant', 1n);
    await bench.clock.advance(2_500);
    bench.appliedIndex = 2;
    await bench.clock.advance(7_000);
    expect(bench.proposed).toEqual(['revoke 1']);
  });
});
