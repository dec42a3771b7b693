import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { lenientPolicy } from '../../src/base/notices/qualifier.ts';
import { ClusterError } from '../../src/library/api.ts';
import { RunningCluster } from '../../src/library/running-cluster.ts';
import type { SupervisorProcess } from '../../src/library/supervisor-process.ts';
import { emitWarning, Warnings } from '../../src/library/warnings.ts';
import type { FaultFacts, RunEvent } from '../../src/supervisor/observe/model.ts';

function clusterOn(supervisor: object): RunningCluster {
  const judged = { ...supervisor, judge: async () => [] } as unknown as SupervisorProcess;
  return new RunningCluster(judged, new Warnings(lenientPolicy, emitWarning));
}

/** Returns a cluster with these active faults. `look` observes all members and returns the events of the run. */
function clusterWith(faults: readonly Pick<FaultFacts, 'id' | 'effectiveMs'>[], look: () => readonly RunEvent[]) {
  const supervisor = {
    ready: { members: [], tls: null },
    ask: async ({ command }: { readonly command: string }) =>
      command === 'observation'
        ? { observation: { events: look(), faults } }
        : { status: {}, fault: { text: '', faults } },
  };
  return clusterOn(supervisor);
}

const heal = async () => {};
const fault = { id: 'f1', targets: ['etcd1'], heal, [Symbol.asyncDispose]: heal };

describe('the leadership', () => {
  it('that nobody has is refused to a member long before a test times out', async () => {
    const refusal = new ClusterError('refused', 'the cluster has no leader');
    const etcd = {
      name: 'etcd1',
      state: 'running',
      member: { clusterId: 'c', term: 1, role: 'follower', leader: null },
    };
    let nowMs = 0;
    const clock = vi.spyOn(performance, 'now').mockImplementation(() => nowMs);
    onTestFinished(() => clock.mockRestore());
    const ask = async ({ command }: { readonly command: string }) => {
      if (command === 'fault') throw refusal;
      nowMs += 500;
      return { observation: { processes: [etcd], events: [], faults: [] } };
    };
    const supervisor = { ready: { members: [{ name: 'etcd1' }], tls: null }, ask };
    const cluster = clusterOn(supervisor);
    await expect(cluster.moveLeader('etcd1')).rejects.toBe(refusal);
    expect(nowMs).toBeLessThan(2_000);
  });
});

describe('a member that is restarted with another etcd', () => {
  const restarted = (...states: readonly { readonly state: string; readonly ready: boolean }[]) => {
    const left = [...states];
    const ask = async ({ command }: { readonly command: string }) => {
      if (command !== 'status') return { status: {}, fault: { text: '', faults: [] } };
      const now = (left.length > 1 ? left.shift() : left[0]) ?? { state: 'running', ready: true };
      return { status: { processes: [{ name: 'etcd1', ...now }] } };
    };
    const supervisor = { ready: { members: [], tls: null }, ask };
    const cluster = clusterOn(supervisor);
    return cluster.restart('etcd1', { etcd: 'bundled' }).then(() => left.length);
  };
  const before = { state: 'running', ready: true };
  const starting = { ...before, ready: false };

  it('is awaited until it is ready', async () => {
    expect(await restarted(before, starting, starting, before, starting)).toBe(1);
  });

  it('is missed if it ends instead', async () => {
    const ended = restarted(before, starting, { state: 'stopped', ready: false });
    await expect(ended).rejects.toMatchObject({ code: 'not-ready', message: expect.stringContaining("log('etcd1')") });
  });
});

describe('a block during a fault that is still active', () => {
  // Members that cannot answer would hold up the end of the fault.
  const look = () => expect.fail('all members were asked');

  it('counts if the fault has had an effect', async () => {
    expect(await clusterWith([{ id: 'f1', effectiveMs: 2 }], look).during(fault, () => 1)).toBe(1);
  });

  it('has proved nothing if the fault has had no effect', async () => {
    const during = clusterWith([{ id: 'f1', effectiveMs: null }], look).during(fault, () => {});
    await expect(during).rejects.toMatchObject({ code: 'inconclusive' });
  });
});

describe('a block during a fault that heals by itself', () => {
  const clusterAfter = (events: readonly RunEvent[]) => clusterWith([], () => events);
  const injected = { type: 'fault-injected', atMs: 1, fault: { id: 'f1' } } as RunEvent; // only what is read
  const effective: RunEvent = { type: 'fault-effective', atMs: 2, id: 'f1', afterMs: 1 };
  const healed: RunEvent = { type: 'fault-healed', atMs: 3, id: 'f1', command: '' };

  it('has proved nothing if the fault had no effect', async () => {
    const during = clusterAfter([injected, healed]).during(fault, () => {});
    await expect(during).rejects.toMatchObject({ code: 'inconclusive' });
  });

  it('counts if the fault had an effect, or if the run has forgotten its events', async () => {
    expect(await clusterAfter([injected, effective, healed]).during(fault, () => 1)).toBe(1);
    expect(await clusterAfter([healed]).during(fault, () => 1)).toBe(1);
  });
});

describe('a warning', () => {
  /** Resolves to the warnings of a call. The call may reject, because the cluster has no members. */
  async function warningsOf(call: () => Promise<unknown>): Promise<readonly unknown[]> {
    const warned = vi.spyOn(process, 'emitWarning').mockImplementation(() => {});
    await call().catch(() => {});
    const messages = warned.mock.calls.map(([message]) => message);
    warned.mockRestore();
    return messages;
  }

  const cluster = clusterWith([], () => []);
  const typo: object = { typo: 1 };
  const calls = {
    leader: () => cluster.leader(typo),
    newLeader: () => cluster.newLeader(typo),
    caughtUp: () => cluster.caughtUp(typo),
    kill: () => cluster.kill('a', { ...typo, loseUnsynced: true }),
    stop: () => cluster.stop('a', typo),
    pause: () => cluster.pause('a', typo),
    restart: () => cluster.restart('a', typo),
    partition: () => cluster.partition({ ...typo, isolate: 'a' }),
    delay: () => cluster.delay(1, typo),
    loss: () => cluster.loss(1, typo),
    rate: () => cluster.rate(1, typo),
    cutAfter: () => cluster.cutAfter(1, typo),
    disk: () => cluster.disk('a', { ...typo, full: true }),
    clock: () => cluster.clock('a', { jump: 1 }, typo),
    starve: () => cluster.starve('a', { files: 1 }, typo),
    damage: () => cluster.damage('a', 'wal', typo),
    change: () => cluster.change({ restore: typo }),
    load: () => cluster.load({ ...typo, puts: 1 }),
    check: () => cluster.check(typo),
  };

  it.each(Object.entries(calls))('is not enough for an unknown option of %s()', async (method, call) => {
    await expect(call()).rejects.toThrow(`${method}() has no option typo`);
  });

  it('is not enough for a load whose rates are all 0', async () => {
    expect(await warningsOf(() => cluster.load({ puts: 0, gets: 1 }))).toEqual([]);
    await expect(cluster.load({ puts: 0 })).rejects.toThrow('sends no requests');
  });

  it('reports at the heal a partition that has had no effect', async () => {
    const cut = { id: 'f1', command: 'partition', links: [{ from: 'a', to: 'b' }] };
    const heal = (effectiveMs: number | null) => () => clusterWith([{ ...cut, effectiveMs }], () => []).heal();
    expect(await warningsOf(heal(1))).toEqual([]);
    expect(await warningsOf(heal(null))).toEqual([expect.stringContaining('without an observed effect')]);
  });
});
