import { describe, expect, it } from 'vitest';
import type { CancelListener } from '../../../../src/base/async/caller.ts';
import { ok } from '../../../../src/base/result.ts';
import { rpcErrors } from '../../../../src/etcd/grpc/status.ts';
import { Proposals } from '../../../../src/server/member/state/proposals.ts';
import { unmeasured } from '../../../simulator/world/unmeasured.ts';

/** Makes proposals with a clock that the test moves, and a Raft that takes only some of them. */
function bench() {
  const queue = new Set<Uint8Array>();
  const answers: string[] = [];
  const leads = { now: true };
  const failures = { count: 0 };
  let nowMs = 0;
  let tick = (): void => {};
  const proposals = new Proposals(
    {
      clock: {
        now: () => nowMs,
        monotonicMs: () => nowMs,
        after: () => ({ cancel() {} }),
        every: (_interval, callback) => {
          tick = callback;
          return { cancel() {} };
        },
      },
      metrics: { ...unmeasured, proposalsFailed: { inc: () => void failures.count++ } },
    },
    {
      driver: {
        refusesProposals: () => false,
        isOverloaded: () => false,
        propose: (data) => queue.add(data),
        proposeAsLeader: () => leads.now,
        dropQueued: (entries) => new Set([...queue].filter((data) => entries.has(data) && queue.delete(data))),
        withdraw: (data) => void queue.delete(data),
      },
      timeouts: { requestMs: 7_000, error: () => rpcErrors.timeout },
    },
  );
  return {
    queue,
    answers,
    leads,
    failures,
    proposals,
    proposeAsLeader: (key: number) =>
      proposals.proposeAsLeader(key, Buffer.from([key]), (outcome) =>
        answers.push(outcome.ok ? 'applied' : outcome.error.message),
      ),
    applied: (key: number) => proposals.applied(key, ok({ type: 'empty' })),
    /** Returns the function that the caller uses to give up. */
    propose: (key: number): (() => void) => {
      const listeners: CancelListener[] = [];
      proposals.propose(
        key,
        Buffer.from([key]),
        (outcome) => answers.push(outcome.ok ? 'applied' : outcome.error.message),
        { tellOfCancel: (listener) => listeners.push(listener) },
      );
      return () => listeners[0]?.callCancelled();
    },
    passMs: (ms: number) => {
      nowMs += ms;
      tick();
    },
  };
}

describe('a proposal that is not applied in time', () => {
  it('timed out if Raft took it, though there is no leader any more', () => {
    const { queue, answers, propose, passMs } = bench();
    propose(1);
    queue.clear();
    passMs(6_999);
    expect(answers).toEqual([]);
    passMs(1);
    expect(answers).toEqual(['etcdserver: request timed out']);
  });

  it('ran into its deadline if it waited for a leader all the time, and is never proposed', () => {
    const { queue, answers, propose, passMs } = bench();
    propose(1);
    passMs(7_000);
    expect(answers).toEqual(['context deadline exceeded']);
    expect(queue.size).toBe(0);
  });
});

describe('a proposal whose client gives up', () => {
  it('is taken back at once, and those of others stay', () => {
    const { queue, answers, failures, proposals, propose } = bench();
    const giveUp = propose(1);
    propose(2);
    giveUp();
    expect([...queue]).toEqual([Buffer.from([2])]);
    expect(answers).toEqual(['etcdserver: request canceled']);
    expect([proposals.pending, proposals.isWaiting(1), failures.count]).toEqual([1, false, 1]);
  });

  it('after it was applied is no failure', () => {
    const { answers, applied, failures, propose } = bench();
    const giveUp = propose(1);
    applied(1);
    giveUp();
    expect([answers, failures.count]).toEqual([['applied'], 0]);
  });
});

describe('a proposal of the leader', () => {
  it('is answered when it is applied', () => {
    const { answers, applied, proposeAsLeader } = bench();
    proposeAsLeader(1);
    expect(answers).toEqual([]);
    applied(1);
    expect(answers).toEqual(['applied']);
  });

  it('fails at once if this member does not lead, and never waits for another leader', () => {
    const { answers, leads, proposeAsLeader, queue } = bench();
    leads.now = false;
    proposeAsLeader(1);
    expect(answers).toEqual(['etcdserver: not leader']);
    expect(queue.size).toBe(0);
  });
});
