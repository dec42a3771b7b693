import { describe, expect, it } from 'vitest';
import { seededRandom } from '../../../../src/base/algorithms/prng.ts';
import type { FaultEntry } from '../../../../src/chaos/phases/faults/batches.ts';
import { endangersData, leftOutByUser, termsOf } from '../../../../src/chaos/phases/faults/choices.ts';
import { FaultPhase } from '../../../../src/chaos/phases/faults/fault-phase.ts';
import { placeOf } from '../../../../src/chaos/phases/faults/order.ts';
import { trialWords } from '../../../../src/chaos/phases/faults/trial.ts';
import type { Ran } from '../../../../src/chaos/search/lab.ts';
import { TrialLedger } from '../../../../src/chaos/search/ledger.ts';
import { TrialSelection } from '../../../../src/chaos/search/selection.ts';
import { scenarioText } from '../../../../src/chaos/search/subject.ts';
import { raftLimitMs, termGaps } from '../../../../src/chaos/tested-clusters.ts';
import type { Topology } from '../../../../src/chaos/topology.ts';
import { bundledEtcd, liveMember, liveProcess } from '../../../support/faults/participants.ts';
import { membersOf } from '../../runner/clusters/fake-cluster.ts';
import { byCode } from '../limits.ts';
import { call, scenarioOf, shop } from './shop.ts';

const raft: Topology = {
  participants: membersOf('kv', ['a', 'b', 'c']),
  tasks: [],
  calls: [call('a', 'b'), call('b', 'c')],
};
const etcd: Topology = { participants: ['e1', 'e2', 'e3'].map((name) => liveMember(name)), tasks: [], calls: [] };
const notRaft = { ...raft, participants: membersOf('kv', ['a', 'b', 'c'], { mayBeRaft: false }) };
const [kill, pause, isolate] = ['kill', 'pause', 'partition --isolate'].map(
  (verb) => `${verb} leader, until a failover`,
);
const killAll = 'kill all --for 1s';

async function planned(topology: Topology, text = '', isSpared = false) {
  const scenario = scenarioOf(`load: false\n${text}`);
  const selection = new TrialSelection(scenario.explore);
  const phase = new FaultPhase({
    scenario,
    probed: [],
    random: seededRandom(1),
    exclusionsOf: async (choices) =>
      new Map(
        choices.flatMap((one) => {
          if (!selection.allows(termsOf(one))) return [[one, leftOutByUser]];
          return isSpared && one.verb === 'kill' ? [[one, endangersData]] : [];
        }),
      ),
  });
  const ledger = new TrialLedger(phase, selection);
  ledger.add(await phase.propose(topology));
  const entries = ledger.entries as readonly FaultEntry[];
  const urgent = ledger.urgent as readonly FaultEntry[];
  const storm = entries.find(({ trial }) => trial[0]?.type === 'storm');
  return {
    phase,
    ledger,
    urgent,
    storm,
    words: urgent.map(({ trial }) => trialWords(trial)),
    limits: () => byCode(phase.limits(entries)),
    next: (offered = ledger.waiting) =>
      phase.batchOf({ entries, offered: offered as readonly FaultEntry[], running: [] }, 600_000),
    stormSteps: () => JSON.stringify(phase.scriptOf(storm?.trial ?? []).steps),
  };
}

function ranWith(...times: (number | null)[]): Ran {
  const steps = times.map((electionMs) => ({
    name: 'fault kill leader',
    detail: 'nobody took over',
    failover: { cluster: 'kv', electionMs },
  }));
  return { result: { steps, checks: [] } } as unknown as Ran;
}

describe('the essential trials of a cluster', () => {
  it.each([raft, etcd, notRaft])('take away the leader and then all members, on one stack', async (topology) => {
    const { words, urgent, next } = await planned(topology);
    expect(words).toEqual([kill, pause, isolate, killAll]);
    expect(next(urgent)).toEqual(urgent);
  });

  it.each([
    ['', { for: '30s' }],
    ['expect: { leaderless: < 3s }', { for: '3s' }],
    ['expect: { leaderless: < 3s, failover: < 8s }', { for: '8s' }],
    ['explore: { hold: 2s }', { for: '2s', atLeast: '2s' }],
    ['probes: { up: { exec: a, outage: < 10s } }', { for: '30s', atLeast: '12s' }],
  ])('last as long as %j says', async (text, times) => {
    const { phase, urgent } = await planned(raft, text);
    expect(phase.scriptOf(urgent[0]?.trial ?? []).steps[0]).toEqual({
      fault: 'kill leader',
      until: 'failover',
      ...times,
    });
  });

  it('leave the held variants in the plan', async () => {
    const { ledger } = await planned(raft);
    expect((ledger.entries as readonly FaultEntry[]).map(({ trial }) => trialWords(trial))).toContain(
      'kill leader --for 6s',
    );
  });

  it('follow the trials of an application that calls the cluster', async () => {
    const participants = [...raft.participants, liveProcess('web')];
    const { urgent } = await planned({ ...raft, participants, calls: [...raft.calls, call('web', 'a')] });
    expect(urgent.map(({ essential }) => essential?.split(' ')[0])).toEqual([
      'the',
      'kill',
      'pause',
      'partition',
      'kill',
    ]);
  });

  it('are not planned for an etcd that an application calls', async () => {
    const { words, storm } = await planned(shop);
    expect([words.filter((text) => text.includes('failover')), storm]).toEqual([[], undefined]);
  });

  it.each<[string, Topology, string, boolean, readonly (string | undefined)[], string]>([
    [
      'except',
      raft,
      'explore: { except: [kill] }',
      false,
      [pause, isolate],
      'without "kill leader" and "kill all": left out',
    ],
    [
      'the relay',
      { ...raft, calls: [] },
      '',
      false,
      [kill, pause, killAll],
      'the links between its members bypass the relay',
    ],
    [
      'data',
      raft,
      '',
      true,
      ['stop leader, until a failover', pause, isolate, 'stop all --for 6s'],
      'in place of a kill',
    ],
    [
      'data and except',
      raft,
      'explore: { except: [stop] }',
      true,
      [pause, isolate],
      'without "stop leader" and "stop all"',
    ],
  ])('obey %s, and name the gap', async (_, topology, text, isSpared, expected, gap) => {
    const { words, limits } = await planned(topology, text, isSpared);
    expect(words).toEqual(expected);
    expect(limits().gaps).toEqual([expect.stringContaining(gap), expect.stringContaining('set clusters.kv.commit')]);
  });

  it('tell a Raft over UDP which trials it does not get, and do not advise it to use the tap', async () => {
    const udpUsers = raft.participants.map(({ name }) => name);
    const overUdp = await planned({ ...raft, calls: [], udpUsers }, '');
    const gap = overUdp.limits().gaps[0];
    expect(gap).toMatch(/UDP.*no failover check under a partition, no election sequence, and only restarts in a storm/);
    expect(gap).not.toMatch(/use the tap|CLUSTERCTL_PORT/);

    const alsoOverTcp = await planned({ ...raft, udpUsers }, '');
    expect(alsoOverTcp.limits().gaps.join()).not.toContain('UDP');
  });

  it.each<[Topology, number | null, readonly string[]]>([
    [raft, null, ['kv never failed over within explore.hold: raise it, or remove it']],
    [raft, 500, []],
    [notRaft, null, []],
  ])('let no Raft pass whose faults were all too short for a failover', async (topology, electionMs, passBlockers) => {
    const { phase, ledger, urgent, limits } = await planned(topology, 'explore: { hold: 1s }');
    phase.observe(ranWith(null, electionMs));
    for (const entry of urgent) ledger.settle(entry, { outcome: 'passed', detail: '' });
    expect(limits().passBlockers).toEqual(passBlockers);
  });

  it('kill a leader that would come back empty last, and for good', async () => {
    const { phase, urgent, next } = await planned({
      ...raft,
      participants: membersOf('kv', ['a', 'b', 'c'], { isPersistent: false }),
    });
    const last = urgent.at(-1);
    expect(phase.scriptOf(last?.trial ?? []).steps[0]).toEqual({
      fault: 'kill leader',
      for: '30s',
      until: 'failover',
      heal: 'false',
    });
    expect(next(urgent.toReversed())).toEqual([last]);
  });
});

describe('the storm', () => {
  it('leaves free stacks to other faults until the election time is known, and then comes first', async () => {
    const { phase, ledger, urgent, storm, next, stormSteps } = await planned(raft);
    for (const entry of urgent) ledger.start(entry);
    expect(next()).toMatchObject([{ kind: 'single' }]);
    phase.observe(ranWith(100, 2_000, 9_000));
    phase.observe(ranWith(500));
    expect(next()).toEqual([storm]);
    expect(stormSteps()).toMatch(
      /delay 100ms.*--mode reset","for":"2.2s..11s".*--mode hold.*restart random.*900ms..6.6s/,
    );
  });

  it('is announced with the plan', async () => {
    const { phase, storm } = await planned(raft);
    expect(phase.wording.announce(storm === undefined ? [] : [storm]).join()).toContain('1 storm, 0 single faults');
  });

  it.each([
    ['except: [restart]', /^(?!.*restart).*delay.*partition/],
    ['except: [partition leader]', /^(?!.*partition).*delay.*restart/],
    ['only: [partition]', /^(?!.*(?:delay|restart)).*partition/],
    ['only: [storm]', /delay.*partition.*restart/],
  ])('obeys %s', async (explore, steps) => {
    expect((await planned(raft, `explore: { ${explore} }`)).stormSteps()).toMatch(steps);
  });

  it.each<[Topology, string]>([
    [notRaft, ''],
    [raft, 'explore: { except: [storm] }'],
    [raft, 'explore: { only: [leader] }'],
  ])('is left out', async (topology, text) => {
    expect((await planned(topology, text)).storm).toBeUndefined();
  });
});

describe('the scenarios of a search', () => {
  function written(text: string, topology: Topology, demandsNoProgress = false) {
    const scenario = scenarioOf(text);
    const flags = { etcd: null, members: null, procfile: null, formation: null };
    const subject = { file: 's.yaml', text, scenario, flags, raftLimitMs: raftLimitMs(scenario.expect, topology) };
    return scenarioOf(scenarioText(subject, { steps: [{ wait: '1s' }], seed: 1, cwd: '.', demandsNoProgress }));
  }

  it.each<[string, Topology, number | undefined, true | undefined]>([
    ['', raft, 30_000, true],
    ['expect: { leaderless: < 3s }', etcd, 3_000, true],
    ['expect: { failover: false, monotonicTerms: false }', raft, undefined, undefined],
    ['', notRaft, undefined, undefined],
    ['', shop, undefined, undefined],
  ])('get the checks of a Raft: %j', (text, topology, failoverMs, hasMonotonicTerms) => {
    const { expect: checks } = written(`load: false\n${text}`, topology);
    expect([checks.failoverMs, checks.hasMonotonicTerms]).toEqual([failoverMs, hasMonotonicTerms]);
  });

  it.each<[string, Topology, number]>([
    ['', raft, 30_000],
    ['expect: { failover: < 1.5s }', raft, 1_500],
    // As in the first run, before the search knows of the Raft.
    ['expect: { failover: < 8s }', shop, 8_000],
  ])('require no failover of a trial: %j', (text, topology, failoverMs) => {
    expect(written(`load: false\n${text}`, topology).expect).toMatchObject({ failoverMs, requiresFailover: false });
  });

  it('check no terms that are only inferred, and say so', () => {
    const topology = { ...raft, participants: membersOf('kv', ['a', 'b', 'c'], { infersTerms: true }) };
    const [text, flags] = ['load: false', { etcd: null, members: null, procfile: null, formation: null }];
    const subject = { file: 's.yaml', text, scenario: scenarioOf(text), flags, raftLimitMs: 1_000, infersTerms: true };
    const { expect: checks } = scenarioOf(
      scenarioText(subject, { steps: [{ wait: '1s' }], seed: 1, cwd: '.', expect: { oneLeader: 'per-term' } }),
    );
    expect([checks.oneLeader, checks.hasMonotonicTerms, checks.failoverMs]).toEqual([null, undefined, 1_000]);
    expect([raft, topology, notRaft].map(termGaps)).toEqual([
      [],
      [expect.stringContaining('oneLeader and monotonicTerms are not checked')],
      [expect.stringContaining('gets no election sequence')],
    ]);
  });

  it('demand no progress in a storm', () => {
    const probes = 'probes: { up: { exec: a, outage: < 1s }, audit: { exec: b, invariant: true, outage: < 1s } }';
    const storm = written(`${probes}\nexpect: { leaderless: < 3s, writeGap: < 3s }`, etcd, true);
    expect(storm.expect).toMatchObject({ leaderless: [], writeGapMs: null, hasMonotonicTerms: true });
    expect(storm.expect.failoverMs).toBeUndefined();
    expect(storm.probes).toMatchObject([{ name: 'audit', limits: { outageMs: null } }]);
  });
});

describe('the power failures of etcd', () => {
  const processOf = (name: string) =>
    ({ runtime: 'linux', dependsOn: [], data: { path: name, realPath: `/${name}`, isInStateDir: true } }) as const;
  const realEtcdOf = (...names: string[]): Topology => ({
    ...etcd,
    participants: names.map((name) =>
      liveMember(name, { etcd: { ...bundledEtcd, isBundled: false }, process: processOf(name) }),
    ),
  });
  const repeatedIn = async (topology: Topology) => {
    const entries = (await planned(topology)).ledger.waiting as readonly FaultEntry[];
    const repeated = entries.filter(({ trial }) => /--lose-unsynced.* times/.test(trialWords(trial)));
    return repeated.map((entry) => [trialWords(entry.trial), placeOf(entry)]);
  };

  it('come 8 times on one stack, and early, on a real member', async () => {
    expect(await repeatedIn(realEtcdOf('e1'))).toEqual([
      ['kill e1 --lose-unsynced --for 100ms, 8 times', 'first fault of its kind'],
    ]);
    expect((await repeatedIn(realEtcdOf('e1', 'e2', 'e3'))).join()).toContain(
      'kill all --lose-unsynced --for 100ms, 8',
    );
  });

  it('come once on bundled members, and on a real member that an application calls', async () => {
    const { participants } = realEtcdOf('e1');
    const called = { participants: [...participants, liveProcess('web')], tasks: [], calls: [call('web', 'e1')] };
    expect([await repeatedIn(etcd), await repeatedIn(called)]).toEqual([[], []]);
  });
});

it('gives each essential trial a fresh stack, if an application calls a cluster that is no Raft', async () => {
  const called = ({ participants, calls }: Topology) => ({
    participants: [...participants, liveProcess('web')],
    tasks: [],
    calls: [...calls, call('web', 'a')],
  });
  const sizeOfBatch = async (topology: Topology) => {
    const { next, urgent } = await planned(topology);
    return next(urgent.filter(({ essential }) => essential?.endsWith(' in kv'))).length;
  };
  expect(await sizeOfBatch(called(notRaft))).toBe(1);
  expect(await sizeOfBatch(called(raft))).toBe(4);
  expect(await sizeOfBatch(notRaft)).toBe(4);
});
