import { beforeEach, describe, expect, it } from 'vitest';
import { RevocableCaller } from '../../../../src/base/async/caller.ts';
import { err, ok, type Result } from '../../../../src/base/result.ts';
import { type RpcError, rpcErrors } from '../../../../src/etcd/grpc/status.ts';
import type { ConfChange } from '../../../../src/etcd/proto/raftpb.ts';
import { confChange } from '../../../../src/etcd/proto/raftpb-tables.ts';
import { defaultRelease, releases } from '../../../../src/etcd/releases.ts';
import { Membership, type MembershipError } from '../../../../src/server/cluster/membership.ts';
import { Connections } from '../../../../src/server/member/consensus/connections.ts';
import { Reconfiguration, type ReconfigurationPorts } from '../../../../src/server/member/consensus/reconfiguration.ts';
import { Configuration } from '../../../../src/server/raft/configuration.ts';
import { silentLogger } from '../../../simulator/world/silent-logger.ts';
import { unmeasured } from '../../../simulator/world/unmeasured.ts';
import { ManualClock } from '../../../support/manual-clock.ts';

let clock: ManualClock;
let membership: Membership;
/** The time since which each peer has been connected. */
let connected: Map<bigint, number>;
let matches: Map<bigint, { readonly match: number }>;
let proposals: number;
/** The context of the last proposed change. */
let proposed: string;
/** The result of applying a proposed change. */
let applied: Result<null, MembershipError>;
/** What happens when this member has applied everything that is committed. Null if it never does. */
let caughtUp: (() => void) | null;
let hasAppliedInTerm: boolean;
/** The promotions that the metrics have counted. */
let counted: string[];
const metrics = {
  ...unmeasured,
  learnerPromotions: {
    succeeded: { inc: () => void counted.push('succeeded') },
    failed: (reason: string) => void counted.push(reason),
  },
};

beforeEach(async () => {
  clock = new ManualClock();
  await clock.advance(100_000);
  membership = membershipOf(['a', 'b', 'c'], []);
  connected = new Map([2n, 3n].map((id) => [id, 0]));
  matches = new Map();
  proposals = 0;
  proposed = '';
  counted = [];
  caughtUp = () => {};
  hasAppliedInTerm = true;
  applied = ok(null);
});

/** Makes a membership with the ids 1, 2 and so on, in order. A member with an empty name has not started. */
function membershipOf(voters: readonly string[], learners: readonly string[]): Membership {
  const members = [...voters, ...learners].map((name, i) => ({
    id: BigInt(i + 1),
    name,
    peerUrls: [`http://m${i + 1}`],
    clientUrls: [],
    isLearner: i >= voters.length,
  }));
  return new Membership({ clusterId: 9n, localId: 1n, members, removed: [], version: '3.6.0' });
}

/** Returns a driver whose Raft leads, and has members, as `matches` says. */
function driverThat(proposeConfChange: (change: ConfChange) => boolean): ReconfigurationPorts['driver'] {
  const raft = {
    proposeConfChange,
    get leadership() {
      return matches.has(1n) ? { matchOf: (id: bigint) => matches.get(id)?.match ?? 0 } : null;
    },
    get configuration() {
      return new Configuration({ voters: [...matches.keys()], learners: [] });
    },
  } as never; // only the parts that are needed here
  return { raft, update: (change) => change(raft) };
}

function reconfiguration(isStrict = true, release = defaultRelease): Reconfiguration {
  const connections = new Connections(1n, membership);
  const transport = { activeSince: (id: bigint) => connected.get(id) ?? null };
  Object.assign(connections, { transport });
  let nextId = 1n;
  const made = new Reconfiguration(
    { clock, logger: silentLogger, metrics },
    { strictReconfigCheck: isStrict, release },
    {
      localId: 1n,
      membership,
      connections,
      driver: driverThat(({ id, context }) => {
        proposals++;
        proposed = Buffer.from(context ?? []).toString();
        queueMicrotask(() => made.applied(id, applied));
        return true;
      }),
      requestIds: { nextId: () => nextId++ },
      hasAppliedInTerm: () => hasAppliedInTerm,
      whenCaughtUp: (timeoutMs, done) => {
        expect(timeoutMs).toBe(1_000);
        caughtUp?.();
        done(caughtUp !== null);
      },
    },
  );
  return made;
}

async function refusal(change: Promise<{ readonly ok: boolean; readonly error?: RpcError }>): Promise<string | null> {
  const outcome = await change;
  expect(proposals).toBe(outcome.ok ? 1 : 0);
  proposals = 0;
  return outcome.ok ? null : (outcome.error?.message ?? '');
}

const unhealthy = 'etcdserver: unhealthy cluster';
const notEnough = 'etcdserver: re-configuration failed due to not enough started members';

it('updating a learner leaves it one', async () => {
  membership = membershipOf(['a'], ['b']);
  expect(await refusal(reconfiguration().update(2n, ['http://m2']))).toBe(null);
  expect(JSON.parse(proposed)).toMatchObject({ peerURLs: ['http://m2'], isLearner: true });
});

describe('adding a member', () => {
  it('needs all voters to be connected for five seconds', async () => {
    expect(await refusal(reconfiguration().add(['http://m4'], false))).toBe(null);
    connected.set(3n, clock.monotonicMs() - 4_000);
    expect(await refusal(reconfiguration().add(['http://m4'], false))).toBe(unhealthy);
    expect(await refusal(reconfiguration().add(['http://m4'], true))).toBe(unhealthy);
    expect(await refusal(reconfiguration(false).add(['http://m4'], false))).toBe(null);
  });

  it('needs only a quorum of the larger cluster to be connected in 3.7', async () => {
    const add = () => refusal(reconfiguration(true, releases['3.7']).add(['http://m9'], false));
    connected.delete(3n);
    expect(await add()).toBe(unhealthy);
    membership = membershipOf(['a', 'b', 'c', 'd'], []);
    connected.set(4n, 0);
    expect(await add()).toBe(null);
    membership = membershipOf(['a'], []);
    expect(await add()).toBe(null);
  });

  it('needs a quorum of started members, unless there is one member', async () => {
    membership = membershipOf(['a', 'b', ''], []);
    expect(await refusal(reconfiguration().add(['http://m4'], false))).toBe(notEnough);
    membership = membershipOf(['a'], []);
    expect(await refusal(reconfiguration().add(['http://m2'], false))).toBe(null);
  });
});

describe('removing a member', () => {
  it('needs a quorum without it that is connected for five seconds', async () => {
    expect(await refusal(reconfiguration().remove(2n))).toBe(null);
    connected.set(3n, clock.monotonicMs() - 4_000);
    expect(await refusal(reconfiguration().remove(2n))).toBe(unhealthy);
    expect(await refusal(reconfiguration(false).remove(2n))).toBe(null);
  });

  it('that is down is possible at once, and that is a learner', async () => {
    connected.set(3n, clock.monotonicMs());
    connected.delete(2n);
    expect(await refusal(reconfiguration().remove(2n))).toBe(null);
    membership = membershipOf(['a', 'b', 'c'], ['d']);
    connected.set(4n, clock.monotonicMs());
    expect(await refusal(reconfiguration().remove(4n))).toBe(null);
  });

  it('needs a quorum of started members without it', async () => {
    membership = membershipOf(['a', 'b', ''], []);
    expect(await refusal(reconfiguration().remove(2n))).toBe(notEnough);
    expect(await refusal(reconfiguration().remove(3n))).toBe(null);
  });
});

describe('promoting a learner', () => {
  beforeEach(() => {
    membership = membershipOf(['a', 'b', 'c'], ['d']);
  });

  it('is for the leader, and needs nine tenths of its log', async () => {
    expect(await refusal(reconfiguration().promote(4n))).toBe('etcdserver: not leader');
    matches = new Map([1n, 4n].map((id) => [id, { match: id === 1n ? 100 : 89 }]));
    expect(await refusal(reconfiguration().promote(4n))).toBe(
      'etcdserver: can only promote a learner member which is in sync with leader',
    );
    expect(await refusal(reconfiguration().promote(5n))).toBe('etcdserver: member not found');
    matches.set(4n, { match: 90 });
    expect(await refusal(reconfiguration().promote(4n))).toBe(null);
  });

  it('waits until the leader has applied its addition', async () => {
    matches = new Map([[1n, { match: 100 }]]);
    caughtUp = () => void matches.set(4n, { match: 100 });
    expect(await refusal(reconfiguration().promote(4n))).toBe(null);
    caughtUp = null;
    expect(await refusal(reconfiguration().promote(4n))).toBe(rpcErrors.timeoutWaitAppliedIndex.message);
  });

  it('is not for a leader that has yet to learn what is committed', async () => {
    matches = new Map([[1n, { match: 100 }]]);
    hasAppliedInTerm = false;
    expect(await refusal(reconfiguration().promote(4n))).toBe('etcdserver: not leader');
    expect(counted).toEqual([]);
  });

  it("is counted where the leader decides on it, with etcd's reasons", async () => {
    await reconfiguration().promote(4n);
    expect(counted).toEqual([]);
    matches = new Map([1n, 4n].map((id) => [id, { match: id === 1n ? 100 : 89 }]));
    await reconfiguration().promote(4n);
    await reconfiguration().promote(5n);
    matches.set(4n, { match: 90 });
    await reconfiguration().promote(4n);
    applied = err('memberNotLearner');
    await reconfiguration().promote(4n);
    expect(counted).toEqual([
      'etcdserver: can only promote a learner member which is in sync with leader',
      'membership: ID not found',
      'succeeded',
      'membership: can only promote a learner member',
    ]);
  });
});

describe('a change that is not applied', () => {
  let proposed: ConfChange[];
  let hasLeader: boolean;
  let stuck: Reconfiguration;

  beforeEach(() => {
    let nextId = 1n;
    proposed = [];
    hasLeader = true;
    stuck = new Reconfiguration(
      { clock, logger: silentLogger, metrics },
      { strictReconfigCheck: false, release: defaultRelease },
      {
        localId: 1n,
        membership,
        connections: new Connections(1n, membership),
        driver: driverThat((change) => {
          if (hasLeader) proposed.push(change);
          return hasLeader;
        }),
        requestIds: { nextId: () => nextId++ },
        hasAppliedInTerm: () => hasAppliedInTerm,
        whenCaughtUp: (_timeoutMs, done) => done(true),
      },
    );
  });

  it('is awaited until its client gives up', async () => {
    const client = new RevocableCaller();
    const outcome = stuck.remove(2n, client);
    const entry = confChange.encode(proposed.at(-1) ?? { id: 0n, type: 0, nodeId: 0n, context: null });
    await clock.advance(60_000);
    expect(stuck.isAwaited(entry)).toBe(true);
    client.giveUp();
    expect(await outcome).toEqual({ ok: false, error: rpcErrors.canceled });
    expect(stuck.isAwaited(entry)).toBe(false);
  });

  it('is proposed once, when there is a leader that has applied an entry', () => {
    hasLeader = false;
    void stuck.remove(7n);
    hasLeader = true;
    hasAppliedInTerm = false;
    stuck.retry();
    expect(proposed).toEqual([]);
    hasAppliedInTerm = true;
    stuck.retry();
    stuck.retry();
    expect(proposed.map(({ nodeId }) => nodeId)).toEqual([7n]);
  });

  it('is never proposed once its client has given up', async () => {
    const client = new RevocableCaller();
    hasLeader = false;
    const outcome = stuck.remove(7n, client);
    client.giveUp();
    hasLeader = true;
    stuck.retry();
    expect(await outcome).toEqual({ ok: false, error: rpcErrors.canceled });
    expect(await stuck.remove(7n, client)).toEqual({ ok: false, error: rpcErrors.canceled });
    expect(proposed).toEqual([]);
  });

  it('does not wait for another leader if it is a promotion', async () => {
    matches = new Map([1n, 4n].map((id) => [id, { match: 100 }]));
    hasLeader = false;
    expect(await stuck.promote(4n)).toEqual({ ok: false, error: rpcErrors.notLeader });
    hasLeader = true;
    stuck.retry();
    expect(proposed).toEqual([]);
  });

  it('ends when the member stops', async () => {
    const outcome = stuck.remove(2n);
    stuck.stop();
    expect(await outcome).toEqual({ ok: false, error: rpcErrors.stopped });
    expect(await stuck.remove(2n)).toEqual({ ok: false, error: rpcErrors.stopped });
    expect(await stuck.promote(2n)).toEqual({ ok: false, error: rpcErrors.stopped });
  });
});
