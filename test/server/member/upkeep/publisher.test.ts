import { describe, expect, it } from 'vitest';
import { err, ok, type Result } from '../../../../src/base/result.ts';
import { type RpcError, rpcErrors } from '../../../../src/etcd/grpc/status.ts';
import { defaultRelease } from '../../../../src/etcd/releases.ts';
import type { ApplyResponse } from '../../../../src/server/apply/response.ts';
import { publish } from '../../../../src/server/member/upkeep/publisher.ts';
import { silentLogger } from '../../../simulator/world/silent-logger.ts';
import { ManualClock } from '../../../support/manual-clock.ts';

type Outcome = Result<ApplyResponse, RpcError>;

/** Makes a member that publishes itself. The test decides who leads, and how the proposals end. */
function publishing(leader: bigint) {
  const proposals: ((outcome: Outcome) => void)[] = [];
  const listeners = new Set<(leader: bigint) => void>();
  const clock = new ManualClock();
  const done = publish(
    { clock, logger: silentLogger },
    { name: 'b', advertiseClientUrls: [], release: defaultRelease },
    {
      consensus: {
        memberId: 2n,
        clusterId: 9n,
        leaderId: () => leader,
        timeouts: { requestMs: 7_000, error: () => rpcErrors.timeout },
        elections: {
          onLeader: (listener) => {
            listeners.add(listener);
            return () => listeners.delete(listener);
          },
        },
      },
      requests: { propose: (_field, _raw, finish) => proposals.push(finish) },
      membership: { version: () => '3.6.0' },
    },
    { serverVersions: async () => ['3.6.5'], isStopped: () => false },
  );
  return {
    proposals,
    clock,
    done,
    listeners,
    elect: async () => {
      for (const listener of [...listeners]) listener(1n);
      await settle();
    },
  };
}

const settle = () => new Promise((done) => setImmediate(done));
const applied: Outcome = ok({ type: 'empty' } as unknown as ApplyResponse);

describe('a member that publishes itself', () => {
  it('proposes again when another leader is elected: the one it went to may have stepped down before it came', async () => {
    const { proposals, done, listeners, elect } = publishing(1n);
    await settle();
    expect(proposals).toHaveLength(1);
    await elect();
    expect(proposals).toHaveLength(2);
    proposals[0]?.(err(rpcErrors.timeout));
    proposals[1]?.(applied);
    await done;
    expect([proposals.length, listeners.size]).toEqual([2, 0]);
  });

  it('proposes once if there is no leader yet: the first one gets it', async () => {
    const { proposals, done, elect } = publishing(0n);
    await settle();
    await elect();
    expect(proposals).toHaveLength(1);
    proposals[0]?.(applied);
    await done;
  });

  it('tries again some time after a failure, so that everything else goes on', async () => {
    const { proposals, clock, done } = publishing(1n);
    await settle();
    proposals[0]?.(err(rpcErrors.tooManyRequests));
    await settle();
    expect(proposals).toHaveLength(1);
    await clock.advance(100);
    proposals[1]?.(applied);
    await done;
    expect(proposals).toHaveLength(2);
  });
});
