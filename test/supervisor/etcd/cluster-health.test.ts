import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { plainEndpoint } from '../../../src/etcd/member-endpoint.ts';
import { type EtcdProcess, waitForHealth } from '../../../src/supervisor/etcd/cluster-health.ts';
import { type ServedMember, serveFakeMember } from '../../support/member/served-member.ts';

let served: ServedMember;
beforeAll(async () => {
  served = await serveFakeMember();
});
afterAll(() => served.close());

function member(name: string, state: EtcdProcess['state']): EtcdProcess {
  return { name, endpoint: plainEndpoint(`http://${served.address}`), state };
}

describe('the health of a cluster', () => {
  it('is waited for until all members know a leader', async () => {
    served.member.leader = 0n;
    let looks = 0;
    const members = () => {
      if (++looks === 3) served.member.leader = served.member.memberId;
      return [member('etcd1', 'running')];
    };
    expect(await waitForHealth(members, 10_000)).toEqual({ ok: true });
    expect(looks).toBe(3);
  });

  it('is waited for while a member is coming up', async () => {
    let asked = 0;
    const members = () => [member('etcd1', 'running'), member('etcd2', ++asked < 3 ? 'coming' : 'running')];
    expect(await waitForHealth(members, 10_000)).toEqual({ ok: true });
    expect(asked).toBe(3);
  });

  it('is given up at once when a member is down, and when the time is over', async () => {
    const down = [member('etcd1', 'running'), member('etcd2', 'over')];
    expect(await waitForHealth(() => down, 60_000)).toMatchObject({ error: 'etcd2 does not run' });
    expect(await waitForHealth(() => [member('etcd1', 'coming')], 0)).toMatchObject({ error: 'etcd1 does not run' });
    expect(await waitForHealth(() => [], 0)).toEqual({ ok: true });
  });
});
