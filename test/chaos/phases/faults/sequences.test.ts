import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { seededRandom } from '../../../../src/base/algorithms/prng.ts';
import { sequenceStory } from '../../../../src/chaos/evidence/failure-story.ts';
import { type FaultEntry, isElectionSequence } from '../../../../src/chaos/phases/faults/batches.ts';
import { endangersData, leftOutByUser, termsOf } from '../../../../src/chaos/phases/faults/choices.ts';
import { FaultPhase } from '../../../../src/chaos/phases/faults/fault-phase.ts';
import { sequencesIn } from '../../../../src/chaos/phases/faults/move.ts';
import { placeOf } from '../../../../src/chaos/phases/faults/order.ts';
import { expectedMs, trialWords } from '../../../../src/chaos/phases/faults/trial.ts';
import type { StepResult } from '../../../../src/chaos/result/result.ts';
import { stepReferences } from '../../../../src/chaos/scenario/member-references.ts';
import { parseScenario } from '../../../../src/chaos/scenario/parse.ts';
import { allSteps } from '../../../../src/chaos/scenario/references.ts';
import { type Need, sequenceNames } from '../../../../src/chaos/scenario/sequence-table.ts';
import type { Ran } from '../../../../src/chaos/search/lab.ts';
import { TrialLedger } from '../../../../src/chaos/search/ledger.ts';
import { TrialSelection } from '../../../../src/chaos/search/selection.ts';
import { scenarioText } from '../../../../src/chaos/search/subject.ts';
import { readSequences } from '../../../../src/chaos/sequence-files.ts';
import type { Topology } from '../../../../src/chaos/topology.ts';
import type { ClusterTraits } from '../../../../src/supervisor/config/clusters.ts';
import { liveMember } from '../../../support/faults/participants.ts';
import { membersOf } from '../../runner/clusters/fake-cluster.ts';
import { byCode } from '../limits.ts';
import { call, scenarioOf, shop } from './shop.ts';

const examples = join(import.meta.dirname, '../../../../examples/chaos');
const sequences = readSequences(examples);
const etcdOf = (size: number): Topology => ({
  participants: Array.from({ length: size }, (_, at) => liveMember(`e${at + 1}`)),
  tasks: [],
  calls: [],
});
const raft: Topology = { participants: membersOf('kv', ['a', 'b', 'c']), tasks: [], calls: [call('a', 'b')] };
const raftOf = (names: string): Topology => ({ ...raft, participants: membersOf('kv', names.split(' ')) });
const workload = 'load: { workload: register, client: x }';
const withSnapshots = (traits: Partial<ClusterTraits> = {}): Topology => ({
  ...raft,
  participants: membersOf('kv', ['a', 'b', 'c'], { snapshotEvery: 50, ...traits }),
});
const changing = ['rejoin', 'cut-off-removals', 'transfer'];
/** A declared Raft gets these only with a threshold, with data folders, or with commands. */
const needingSettings = ['over-tail', 'second-snapshot', 'held-sync', 'interrupted', ...changing];
const ofThree = sequenceNames.filter((name) => name !== 'second-reign');

async function planned(topology: Topology, text = '', isSpared = false) {
  const scenario = scenarioOf(`cluster: {}\n${text}`);
  const selection = new TrialSelection(scenario.explore);
  const phase = new FaultPhase({
    scenario,
    sequences,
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
  const entries = () => ledger.entries as readonly FaultEntry[];
  const varied = entries().filter((entry) => placeOf(entry) === 'variation');
  const steered = entries().filter((entry) => isElectionSequence(entry) && !varied.includes(entry));
  const names = steered.map(({ trial }) => sequencesIn(trial)[0]?.file.scenario.name);
  return { phase, ledger, entries, steered, varied, names, limits: () => byCode(phase.limits(entries())) };
}

describe('the sequences that change members or transfer the leadership', () => {
  const all = { changesMembers: true, movesLeader: true } as const;
  const ownEtcd: Topology = {
    ...etcdOf(3),
    participants: etcdOf(3).participants.map((one) => ({
      ...one,
      ...(one.etcd && { etcd: { ...one.etcd, isGenerated: false } }),
    })),
  };

  it.each<[string, Topology, string, readonly string[], readonly string[]]>([
    ['all commands', withSnapshots(all), workload, changing, []],
    [
      'no command',
      raft,
      workload,
      [],
      [
        'changes of members and transfers of the leadership are not tried on kv: set remove, add and moveLeader under clusters.kv',
      ],
    ],
    [
      'moveLeader',
      withSnapshots({ movesLeader: true }),
      workload,
      ['transfer'],
      ['changes of members are not tried on kv: set remove and add under clusters.kv'],
    ],
    [
      'an etcd of the user',
      ownEtcd,
      '',
      ['transfer'],
      ['changes of members are not tried on etcd, which is not a generated cluster'],
    ],
    ['except remove', etcdOf(3), 'explore: { except: [remove] }', ['transfer'], []],
    ['except replace', etcdOf(3), 'explore: { except: [replace] }', ['transfer'], []],
    ['except move-leader', etcdOf(3), 'explore: { except: [move-leader] }', ['rejoin', 'cut-off-removals'], []],
    ['only move-leader', withSnapshots(all), `${workload}\nexplore: { only: [move-leader] }`, ['transfer'], []],
  ])(
    'with %s, are planned as far as the cluster allows, and the rest is reported as a gap',
    async (_, topology, text, expected, gaps) => {
      const { names, limits } = await planned(topology, text);
      expect(changing.filter((name) => names.includes(name))).toEqual(expected);
      expect(limits().gaps.filter((gap) => gap.includes('are not tried on'))).toEqual(gaps);
    },
  );

  it('are the only trials that use the commands of a declared cluster', async () => {
    const { entries } = await planned(withSnapshots(all), workload);
    expect(entries().filter(({ trial }) => /\b(?:remove|replace|move-leader)\b/.test(trialWords(trial)))).toEqual([]);
  });
});

describe('the election sequences of a search', () => {
  it('are the files of the examples, each with its rule', () => {
    expect(readdirSync(join(examples, 'elections')).sort()).toEqual(sequenceNames.map((name) => `${name}.yaml`).sort());
    for (const { scenario } of sequences) expect(scenario.steps[0]?.says).toEqual(expect.any(String));
  });

  it.each(sequences)('have a row that lists exactly what the steps use: $name', ({ scenario, needs, prefers = [] }) => {
    const actions = allSteps(scenario.steps).map(({ action }) => action);
    const verbs = actions.flatMap((action) => (action.type === 'fault' ? action.command.type : []));
    const writes = actions.filter((action) => action.type === 'writes');
    const uses: Record<Need, boolean> = {
      writes: writes.length > 0,
      reads: actions.some((action) => action.type === 'reads' && action.keys === 'last'),
      restarts: verbs.includes('kill'),
      snapshots: writes.some(({ count, forMs }) => count === 'past-snapshot' || forMs !== undefined),
      'disk-faults': verbs.includes('disk'),
      'five-voters': scenario.cluster.members === 5,
      removals: verbs.includes('remove'),
      transfers: verbs.includes('move-leader'),
    };

    const used = Object.entries(uses).flatMap(([need, isUsed]) => (isUsed ? need : []));
    expect([...needs, ...prefers].sort()).toEqual(used.sort());
  });

  it('are valid for five members', () => {
    const complaints = sequences.flatMap(({ scenario }) => [
      ...stepReferences(allSteps(scenario.steps), etcdOf(5).participants, scenario.load),
    ]);
    expect(complaints).toEqual([]);
  });

  it.each([
    ['a b c learner1 learner2', ['second-reign'], 'it needs five voters'],
    ['a b c d e learner', [], ''],
    ['witness a b', ['long-tail', 'laggard', 'second-reign'], 'a witness would have to lead'],
    ['witness1 witness2 a b c', [], ''],
  ])('on the members %s are all but %j', async (members, leftOut, reason) => {
    const { names, limits } = await planned(raftOf(members), 'load: { workload: register, client: x }');
    expect(names).toEqual(sequenceNames.filter((name) => ![...leftOut, ...needingSettings].includes(name)));
    expect(limits().caveats.join()).toContain(reason);
  });

  it('come after the essential trials, and all but the essential first one after the storm', async () => {
    const { ledger, steered } = await planned(etcdOf(5));
    const words = (ledger.waiting as readonly FaultEntry[]).map(({ trial }) => trialWords(trial));
    const inTable = sequenceNames.map((name) => `sequence ${name}`);
    expect(words.slice(4, 5 + sequenceNames.length)).toEqual(inTable.toSpliced(1, 0, 'storm etcd'));
    expect(steered.flatMap(({ essential }) => essential ?? [])).toEqual(['the sequence comeback in etcd']);
    expect(words.filter((text) => /^elect\b/.test(text))).toEqual([]);
  });

  it.each<[string, Topology, string, readonly string[], string]>([
    [
      'on three members are all but second-reign',
      etcdOf(3),
      '',
      ofThree,
      'etcd does not get the election sequence second-reign: it needs five members',
    ],
    ['with only figure-8 are that sequence', etcdOf(3), 'explore: { only: [figure-8] }', ['figure-8'], leftOutByUser],
    ['with only sequence are all that fit', etcdOf(3), 'explore: { only: [sequence] }', ofThree, 'five members'],
    [
      'with except kill are those that need no restart',
      etcdOf(3),
      'explore: { except: [kill] }',
      [
        'comeback',
        'deposed',
        'long-tail',
        'figure-8',
        'late-vote',
        'held-read',
        'over-tail',
        'interrupted',
        'cut-off-removals',
        'transfer',
      ],
      'second-vote, laggard, second-snapshot, held-sync and rejoin',
    ],
    [
      'with except pause leader are none',
      etcdOf(5),
      'explore: { except: [pause leader] }',
      [],
      'etcd gets no election sequence: left out by explore',
    ],
    [
      'without a workload are those that need no writes',
      raft,
      '',
      ['second-vote', 'late-vote'],
      'a step with writes requires etcd without a load command, or a workload',
    ],
    [
      'with links that bypass the relay are none',
      { ...raft, calls: [] },
      '',
      [],
      'the links between its members bypass the relay',
    ],
  ])('%s, and a caveat says why', async (_, topology, text, expected, caveat) => {
    const { names, limits } = await planned(topology, text);
    expect([names, limits().caveats.join('\n')]).toEqual([expected, expect.stringContaining(caveat)]);
  });

  it('are not planned for a cluster without terms', async () => {
    const { names } = await planned({ ...raft, participants: membersOf('kv', ['a', 'b', 'c'], { mayBeRaft: false }) });
    expect(names).toEqual([]);
  });

  it('use stop instead of kill if a kill would endanger data', async () => {
    const { phase, steered } = await planned(etcdOf(3), '', true);
    const steps = JSON.stringify(steered.map(({ trial }) => phase.scriptOf(trial)));
    expect(steps).not.toContain('"kill ');
    expect(steps).toMatch(/"stop b".*"stop all"/);
  });

  it.each<[string, Topology, string, string]>([
    ['bundled members', etcdOf(3), '', 'kill c --lose-unsynced'],
    ['bundled members, if the user excepts that', etcdOf(3), 'explore: { except: [--lose-unsynced] }', 'kill c'],
    ['members without a data folder', raft, '', 'kill c'],
  ])('cut the power where that is possible: %s', async (_, topology, text, kill) => {
    const { phase, steered, names } = await planned(topology, text);
    const steps = JSON.stringify(phase.scriptOf(steered[names.indexOf('second-vote')]?.trial ?? []));
    expect(new Set(steps.match(/kill [^"]*/g))).toEqual(new Set([kill]));
  });

  it('get the next free stack while a long single fault is waiting', async () => {
    const { phase, ledger, entries, steered } = await planned(etcdOf(3));
    for (const entry of ledger.waiting as readonly FaultEntry[])
      if (entry.essential !== undefined || !(isElectionSequence(entry) || phase.isLong(entry)))
        ledger.settle(entry, { outcome: 'passed', detail: '' });
    const steps = [{ name: '', detail: '', failover: { cluster: 'etcd', electionMs: 1_000 } }];
    phase.observe({ result: { steps, checks: [] } } as unknown as Ran);
    const running = steered.slice(0, 2).map((entry) => [entry]);
    for (const entry of running.flat()) ledger.start(entry);
    const offered = ledger.waiting as readonly FaultEntry[];
    const wordsOfNext = (from: number) =>
      phase
        .batchOf({ entries: entries(), offered: offered.slice(from), running }, 600_000)
        .map(({ trial }) => trialWords(trial));
    expect([wordsOfNext(0), wordsOfNext(1)]).toEqual([['storm etcd'], ['sequence second-vote']]);
  });

  it('count as tried faults in the summary', async () => {
    const { phase, ledger, entries, steered } = await planned(etcdOf(3), 'explore: { only: [laggard] }');
    for (const entry of steered) ledger.settle(entry, { outcome: 'passed', detail: '' });
    const summary = phase.wording.summary(entries(), 99).join(' ');
    expect(summary).toContain('Tried 1 of 1 election sequence.');
    expect(summary).not.toMatch(/\b(kill|pause|partition)\b/);
  });

  it.each(['laggard', 'held-read'])('are written with roles, a line for each step, and oneLeader: %s', async (name) => {
    const { phase, steered } = await planned(etcdOf(3), `explore: { only: [${name}] }`);
    const text = 'cluster: { members: 3 }\nexpect: { leaderless: < 3s }\n';
    const flags = { etcd: null, members: null, procfile: null, formation: null };
    const script = { ...phase.scriptOf(steered[0]?.trial ?? []), seed: 1, cwd: '.' };
    const written = scenarioText({ file: 's.yaml', text, scenario: scenarioOf(text), flags }, script);
    expect(written).toContain('\n      - { names: { a: leader, b: follower, c: voters } }\n');
    expect(written).toMatch(/\n +do:\n +- \{ fault: partition --only [ac]>[bc] \}\n/);
    expect(parseScenario('s.yaml', written)).toMatchObject({
      value: { expect: { oneLeader: 'per-term', leaderless: [] } },
    });
  });

  it('do not get the check of one leader if the file turns it off', async () => {
    const { phase, steered } = await planned(etcdOf(3), 'explore: { only: [laggard] }');
    const text = 'cluster: { members: 3 }\nexpect: { oneLeader: false }\n';
    const flags = { etcd: null, members: null, procfile: null, formation: null };
    const script = { ...phase.scriptOf(steered[0]?.trial ?? []), seed: 1, cwd: '.' };
    const written = scenarioText({ file: 's.yaml', text, scenario: scenarioOf(text), flags }, script);
    expect(parseScenario('s.yaml', written)).toMatchObject({ value: { expect: { oneLeader: null } } });
  });

  it('count as reached only with a verdict, and name the step that was missed', async () => {
    const { ledger, steered, limits } = await planned(etcdOf(3));
    const first = steered[1] ?? expect.unreachable();
    const second = steered[2] ?? expect.unreachable();
    ledger.settle(first, { outcome: 'passed', detail: '' });
    ledger.settle(second, { outcome: 'not-tried', hasMissed: true, detail: 'not reached in 5 tries: line 9' });
    expect(limits().sequences).toEqual({ planned: ofThree.length, reached: 1 });
    expect(limits().caveats).toContain('the election sequence second-vote was not reached in 5 tries: line 9');
  });

  it('with a short tail and a short absence, report both in the caveats', async () => {
    const { phase, limits } = await planned(raft, workload);
    const steps = [
      { action: 'writes', isPartial: true, detail: 'a acknowledged only 9 of 300 writes' },
      { action: 'writes', isPartial: true, unsentWrites: 112, detail: 'a was sent only 8 of 120 writes' },
    ];
    phase.observe({ result: { steps, checks: [] } } as unknown as Ran);
    expect(limits().caveats.join('\n')).toMatch(/away for fewer .* 9 of 300.*\n.*tail .* 8 of 120 .*load\.http/);
  });

  it('are repeated with other seeds in at most half of the time that is left', async () => {
    const { phase, ledger, entries } = await planned(etcdOf(3));
    for (const entry of ledger.waiting) ledger.settle(entry, { outcome: 'passed', detail: '' });
    const added = Array.from({ length: 30 }, () => {
      const [entry = expect.unreachable()] = ledger.add([phase.improvise(entries(), 600_000) ?? expect.unreachable()]);
      ledger.settle(entry, { outcome: 'passed', detail: '' });
      return entry as FaultEntry;
    });
    const repetitions = added.filter(isElectionSequence);
    const timeOf = (some: readonly FaultEntry[]) => expectedMs(some.flatMap(({ trial }) => trial));
    expect(timeOf(repetitions) / timeOf(added)).toSatisfy((share: number) => share > 0.4 && share <= 0.5);
    expect(new Set(repetitions.map(({ trial }) => phase.scriptOf(trial).seed)).size).toBe(repetitions.length);
  });
});

describe('the sequences about absent members', () => {
  async function stepsOf(name: string, topology: Topology, text = workload): Promise<string> {
    const { phase, entries } = await planned(topology, text);
    const entry = entries().find(({ trial }) => trialWords(trial) === name) ?? expect.unreachable();
    return JSON.stringify(phase.scriptOf(entry.trial).steps);
  }

  it('try snapshots only with snapshotEvery, and otherwise name that setting', async () => {
    const without = await planned(raft, workload);
    const declared = await planned(withSnapshots(), workload);

    expect(without.limits().gaps.join()).toMatch(/snapshots of kv are not tried: .* clusters.kv.snapshotEvery/);
    expect(declared.names).toEqual(expect.arrayContaining(['over-tail', 'second-snapshot', 'interrupted']));
    expect(declared.limits().gaps.join()).toMatch(/not observed .* clusters.kv.installed/);
    expect(declared.limits().caveats.join()).toContain('held-sync: it needs power failures');
  });

  it('write past the snapshot in comeback if 300 writes are too few for snapshotEvery', async () => {
    expect(await stepsOf('sequence comeback', withSnapshots())).toContain('"writes":"300"');
    expect(await stepsOf('sequence comeback', withSnapshots({ snapshotEvery: 200 }))).toContain(
      '"writes":"past-snapshot"',
    );
  });

  it('cut off a member that may not be killed, and restart nobody in the end', async () => {
    const steps = await stepsOf('sequence comeback', raft, `${workload}\nexplore: { except: [kill] }`);
    expect(steps).toContain('partition --isolate b --mode reset');
    expect(steps).not.toContain('kill');
  });

  it.each(['sequence comeback', 'storm kv'])('end %s by reading each member that may lead', async (name) => {
    const steps = await stepsOf(name, raftOf('a b c learner'));
    const ending = steps.slice(steps.indexOf('kill all'));
    expect(
      ending
        .match(/elect \w+|"reads":"all","to":"\w+/g)
        ?.map((text) => text.at(-1))
        .join(''),
    ).toBe('aabbcc');
  });

  it('leave out the reads for a load that has none', async () => {
    expect(await stepsOf('sequence comeback', raft, 'load: { workload: queue, client: x }')).not.toContain('"reads"');
  });

  it.each([
    ['', { catchUpMs: 30_000, electionMs: 7_000 }],
    ['expect: { progress: < 2m, failover: < 9s }', { catchUpMs: 120_000, electionMs: 9_000 }],
    ['expect: { failover: false }', { catchUpMs: 30_000, electionMs: null }],
    ['expect: { progress: false }', undefined],
  ])('get the check of progress with "%s", and single faults do not', async (own, progress) => {
    const { phase, steered } = await planned(etcdOf(3));
    const text = `cluster: { members: 3 }\n${own}\n`;
    const flags = { etcd: null, members: null, procfile: null, formation: null };
    const subject = { file: 's.yaml', text, scenario: scenarioOf(text), flags, raftLimitMs: 7_000 };
    const progressOf = (trial: FaultEntry['trial']) =>
      scenarioOf(scenarioText(subject, { ...phase.scriptOf(trial), seed: 1, cwd: '.' })).expect.progress;
    expect([progressOf(steered[0]?.trial ?? []), progressOf([])]).toEqual([progress, undefined]);
  });
});

describe('the variations', () => {
  const padded = 'load: { workload: register, client: x, padding: 2000 }';
  const called = (topology: Topology): Topology => ({
    ...topology,
    participants: [...topology.participants, ...shop.participants.filter(({ name }) => name === 'web')],
    calls: [...topology.calls, call('web', 'a')],
  });

  async function scriptsOf(topology: Topology, text: string) {
    const { phase, varied, steered } = await planned(topology, text);
    const textsOf = (some: readonly FaultEntry[]) =>
      some.map(({ trial }) => JSON.stringify(phase.scriptOf(trial).steps));
    return { varied: textsOf(varied), plain: textsOf(steered) };
  }

  it.each<[string, Topology, string]>([
    ['etcd', etcdOf(3), ''],
    ['five members', etcdOf(5), ''],
    ['a workload with padding', withSnapshots(), padded],
  ])('are valid scenarios that keep their seed: %s', async (_, topology, text) => {
    const { phase, varied } = await planned(topology, text);
    const flags = { etcd: null, members: null, procfile: null, formation: null };
    const subject = {
      file: 's.yaml',
      text: `cluster: {}\n${text}`,
      scenario: scenarioOf(`cluster: {}\n${text}`),
      flags,
    };

    expect(varied.length).toBeGreaterThanOrEqual(4);
    for (const { trial } of varied) {
      const { steps, load, seed } = scenarioOf(scenarioText(subject, { seed: 0, cwd: '.', ...phase.scriptOf(trial) }));
      expect([...stepReferences(allSteps(steps), topology.participants, load)]).toEqual([]);
      expect(trialWords(trial)).toMatch(new RegExp(`^sequence [\\w-]+, variation ${seed}$`));
    }
  });

  it('of comeback restart and change the leader between the missed writes and the heal', async () => {
    const { varied } = await scriptsOf(withSnapshots(), workload);
    const leaderFaults = varied
      .slice(0, 2)
      .map(
        (steps) =>
          /"kill b".*?"overwrite".*?"writes":"300".*"fault":"((?:kill|elect)[^"]+)".*?heal --all/.exec(steps)?.[1],
      );
    expect(leaderFaults.sort()).toEqual(['elect c --voters a', 'kill leader']);
  });

  it('differ in the distance to the snapshot, which stays within snapshotEvery', async () => {
    const { phase, varied } = await planned(withSnapshots(), workload);
    const distances = Array.from({ length: 100 }, (_, seed) => {
      const { steps } = phase.scriptOf(phase.withSeed(varied[0]?.trial ?? [], seed) ?? []);
      return Number(/"writes":"300".*?"writes":"(\d+)"/.exec(JSON.stringify(steps))?.[1]);
    });
    expect(new Set(distances).size).toBeGreaterThan(30);
    expect(distances.filter((distance) => !(distance >= 1 && distance <= 50))).toEqual([]);
  });

  it('restart nobody with except: [kill], and follow only', async () => {
    const { varied } = await scriptsOf(withSnapshots(), `${workload}\nexplore: { except: [kill] }`);
    expect([varied.length, varied.join().match(/kill|restart /)]).toEqual([2, null]);
    expect((await scriptsOf(withSnapshots(), `${workload}\nexplore: { only: [deposed] }`)).varied).toEqual([]);
  });

  it('pad awaited writes only with load.padding, and never those of the essential comeback', async () => {
    const without = await scriptsOf(withSnapshots(), workload);
    const { varied, plain } = await scriptsOf(withSnapshots(), padded);
    expect([...without.varied, ...without.plain].join()).not.toContain('"padding"');
    expect(varied.filter((steps) => !steps.includes('"padding":"random"'))).toEqual([]);
    expect(plain[0]).not.toContain('"padding"');
    expect(plain[1]).toMatch(/"writes":"past-snapshot"[^}]*"padding":"random"/);
  });

  it('are not planned for a Raft that an application calls, whose sequences get no padding', async () => {
    const { varied, plain } = await scriptsOf(called(withSnapshots()), padded);
    expect([varied, plain.length > 5, plain.join().includes('"padding"')]).toEqual([[], true, false]);
  });

  it('are skipped once their sequence has failed, and are not named when they miss their state', async () => {
    const { ledger, steered, varied, limits } = await planned(withSnapshots(), workload);
    ledger.settle(steered[0] ?? expect.unreachable(), { outcome: 'failed', detail: '' });
    ledger.settle(varied[2] ?? expect.unreachable(), { outcome: 'not-tried', hasMissed: true, detail: 'not reached' });
    expect(varied.map(({ state }) => state)).toEqual(['skipped', 'skipped', 'done', 'waiting']);
    expect([limits().passBlockers, limits().caveats.join().includes('not reached')]).toEqual([[], false]);
  });
});

it('sequenceStory lists the observations of the failing try, up to the symptom', () => {
  const step = (number: number, startMs: number, observed: string) =>
    ({ try: number, startMs, observed }) as StepResult;
  const steps = [
    step(1, 0, 'n3 voted for n1 in term 4'),
    step(1, 1, 'n3 restarted'),
    step(1, 3, 'n2 won'),
    step(2, 9, 'n1 won'),
  ];
  expect(sequenceStory(steps, { when: { fromMs: 2, toMs: 2 } })).toBe('n3 voted for n1 in term 4, n3 restarted');
  expect(sequenceStory(steps, {})).toBe('n1 won');
});

it('sequenceStory includes a state that a wait reports just after the symptom', () => {
  const steps = [
    { action: 'fault', try: 1, startMs: 0, observed: 'n3 restarted' },
    { action: 'pause', try: 1, startMs: 3 },
    { action: 'state', try: 1, startMs: 4, observed: 'n2 led term 4 too' },
    { action: 'fault', try: 1, startMs: 5 },
    { action: 'state', try: 1, startMs: 6, observed: 'n1 led term 5' },
  ] as StepResult[];
  expect(sequenceStory(steps, { when: { fromMs: 2, toMs: 2 } })).toBe('n3 restarted, n2 led term 4 too');
});

it('sequenceStory shortens 11 observations to the last 8, without repetitions', () => {
  const steps = [...'abcdefghiij'].map((observed, startMs) => ({ try: 1, startMs, observed })) as StepResult[];
  expect(sequenceStory(steps, {})).toBe('…, c, d, e, f, g, h, i, j');
});

describe('the pace of a sequence', () => {
  const failover = (electionMs: number) => ({ steps: [{ failover: { cluster: 'kv', electionMs } }] });
  const measured = (electionTimeoutMs: number) => ({ electionTimeoutMs });
  const withRate = 'load: { workload: register, client: x, rate: 70 }';

  it.each([
    ['no measurement', workload, [], [undefined, 100, false]],
    ['a quick failover', workload, [failover(30)], [undefined, 100, false]],
    ['a slow failover', workload, [failover(5_000.4)], [5_000, 15, true]],
    ['a short timeout', workload, [failover(5_000), measured(400)], [400, 100, false]],
    ['further measurements', workload, [400, 2_000, 2_200].map(measured), [2_000, 25, true]],
    ["the user's rate", withRate, [measured(2_000)], [2_000, 70, true]],
    ["the user's timeout", `${workload}\nelectionTimeout: 2s`, [], [2_000, 25, true]],
  ])('follows %s', async (_, text, results, expected) => {
    const { phase, steered } = await planned(raft, text);
    const entry = steered[0] ?? expect.unreachable();
    for (const result of results) phase.observe({ result: { steps: [], checks: [], ...result } } as unknown as Ran);
    const flags = { etcd: null, members: null, procfile: null, formation: null };
    const subject = { file: 's.yaml', text, scenario: scenarioOf(text), flags };
    const { electionTimeoutMs, load } = scenarioOf(
      scenarioText(subject, { ...phase.scriptOf(entry.trial), seed: 1, cwd: '.' }),
    );
    expect([electionTimeoutMs, load.type === 'workload' && load.plan.perSecond, phase.mostlyWaits(entry)]).toEqual(
      expected,
    );
  });
});

it('cut-off-removals writes past a snapshot first, which a light load would not reach', async () => {
  const { phase, steered, names } = await planned(withSnapshots({ changesMembers: true }), workload);
  const { steps } = phase.scriptOf(steered[names.indexOf('cut-off-removals')]?.trial ?? []);
  expect(JSON.stringify(steps)).toMatch(/past-snapshot.*remove b/);
});
