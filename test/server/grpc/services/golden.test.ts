/** Replays the recorded calls to the services, over a member that applies without Raft. They must answer as etcd did. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type ServedMember, serveFakeMember } from '../../../support/member/served-member.ts';
import { goldenCalls, replayGoldens } from '../../../support/real-etcd/golden-replay.ts';

let served: ServedMember;
beforeAll(async () => {
  served = await serveFakeMember();
});
afterAll(() => served.close());

/** Calls that a single member without Raft cannot answer. Three processes can (test/e2e/server/grpc-golden.slow.test.ts). */
const except: ReadonlyMap<number, string> = new Map([
  [155, 'there is no second member'],
  [161, 'nobody knows how far a learner is'],
  [168, 'nobody is connected'],
  [169, 'nobody is connected'],
]);

describe('the recorded gRPC calls', () => {
  it('are answered as etcd 3.6.5 answered them', async () => {
    expect(await replayGoldens({ addresses: [served.address], except })).toEqual([]);
  });

  it('are replayed where the service exists; each of the others says what it needs', () => {
    const skipped = goldenCalls.filter(({ skip }) => skip !== undefined);
    expect(goldenCalls.length - skipped.length).toBeGreaterThan(150);
    for (const { n, skip } of skipped) expect(skip, String(n)).not.toBe('');
  });
});
