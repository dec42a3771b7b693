import { describe, expect, it } from 'vitest';
import {
  behindProblem,
  committedIndexes,
  leaderProblem,
  milestoneCheck,
  newLeaderProblem,
  reachesLeader,
} from '../../../src/supervisor/observe/cluster-progress.ts';
import { LeaderBaselines } from '../../../src/supervisor/observe/leader-baselines.ts';
import type { MemberFacts, Observation, ProcessFacts, RunEvent } from '../../../src/supervisor/observe/model.ts';
import { eventsMax } from '../../../src/supervisor/observe/model.ts';
import { RunEvents } from '../../../src/supervisor/observe/run-events.ts';
import { facts, member, startMs } from '../../ui/observations.ts';

const ids = [0, 1, 2].map((index) => member(index).memberId);

function run(
  changes: readonly (readonly [Partial<MemberFacts>, Partial<ProcessFacts>?])[],
  events: readonly RunEvent[] = [],
): Observation {
  const processes = changes.map(([of, process = {}], index) => facts(index, { member: member(index, of), ...process }));
  return { atMs: startMs, startedMs: startMs, processes, links: [], faults: [], events, messages: [] };
}

describe('a leader', () => {
  it('is there when a quorum follows a leader that lives', () => {
    expect(leaderProblem(run([[{ role: 'leader' }], [{}], [{}]]))).toBeNull();
  });

  it('needs a quorum only of the voters, also while others are down', () => {
    const { leader } = member(0);
    const down = { state: 'stopped' } as const;
    const lost = [{ leader: '0' }, down] as const;
    const learner = [{ role: 'learner', leader }, down] as const;
    expect(leaderProblem(run([[{ role: 'leader' }], [{}], lost, learner]))).toBeNull();
    // A learner follows, but a learner does not make a quorum.
    expect(leaderProblem(run([[{ role: 'leader' }], lost, lost, [{ role: 'learner' }]]))).toBe(
      'there is no leader: 2 of the members etcd1, etcd2, etcd3 must agree on one',
    );
  });

  it('needs none of the members that a fault has removed', () => {
    const down = [{ leader: '0' }, { state: 'stopped' }] as const;
    const observation = run([[{ role: 'leader' }], [{}], down, down]);
    const removed = { id: 'f1', type: 'remove', delayMs: null, command: '', text: '', targets: ['web'], links: [] };
    const times = { injectedMs: 2, effectiveMs: 2, healsMs: null };
    expect(leaderProblem(observation)).toBe(
      'there is no leader: 3 of the members etcd1, etcd2, etcd3, web must agree on one',
    );
    expect(leaderProblem({ ...observation, faults: [{ ...removed, ...times }] })).toBeNull();
  });

  it('is there after the old leader was killed or paused, whatever the old leader believed', () => {
    const newer = { term: 3, leader: ids[1] ?? null };
    for (const state of ['stopped', 'paused'] as const)
      expect(leaderProblem(run([[{ role: 'leader' }, { state }], [{ ...newer, role: 'leader' }], [newer]]))).toBeNull();
  });

  it('is not there while only a cut off member follows itself', () => {
    const lost = { term: 2, leader: '0' };
    expect(leaderProblem(run([[{ role: 'leader' }], [lost], [lost]]))).toBe(
      'there is no leader: 2 of the members etcd1, etcd2, etcd3 must agree on one',
    );
  });

  it('is a new leader only in a later term than at the last fault', () => {
    const led = {
      type: 'leader-changed',
      atMs: 1,
      cluster: member(0).clusterId ?? '',
      from: null,
      to: 'etcd1',
      term: 2,
      downtimeMs: null,
    } as const;
    const fault = {
      id: 'f1',
      type: 'kill',
      delayMs: null,
      command: '',
      text: '',
      targets: [],
      links: [],
      injectedMs: 2,
      effectiveMs: null,
      healsMs: null,
    };
    const events: RunEvent[] = [led, { type: 'fault-injected', atMs: 2, fault }, { ...led, atMs: 3, term: 9 }];
    const observation = run([[{ role: 'leader' }], [{}], [{}]], events);
    expect(newLeaderProblem(observation)).toBe('etcd1 leads in term 2 as before');
    expect(newLeaderProblem({ ...observation, events: [{ ...led, term: 1 }, ...events.slice(1)] })).toBeNull();
    // A member that is killed with a torn log has a successor before the fault is complete.
    const next = { ...led, atMs: 5, from: 'etcd1', to: 'etcd2', term: 3 };
    const torn = { type: 'fault-injected', atMs: 6, fault: { ...fault, targets: ['etcd1'] } } as const;
    expect(new LeaderBaselines([led, next, torn]).all).toMatchObject([{ term: 2 }]);
    expect(new LeaderBaselines([led, { ...next, atMs: 2 }, torn]).all).toMatchObject([{ term: 3 }]);
  });
});

it('a new leader is expected only of the cluster that the fault has hit', () => {
  const led = { type: 'leader-changed', atMs: 1, from: null, downtimeMs: null } as const;
  const times = { delayMs: null, injectedMs: 2, effectiveMs: null, healsMs: null };
  const fault = { ...times, id: 'f1', type: 'kill', command: '', text: '', links: [] } as const;
  const after = (term: number) =>
    run(
      [
        [{ clusterId: 'hit', role: 'leader', term }],
        [{ clusterId: 'spared', role: 'leader', leader: ids[1] ?? null, term: 9 }],
      ],
      [
        { ...led, cluster: 'hit', to: 'etcd1', term: 2 },
        { ...led, cluster: 'spared', to: 'etcd2', term: 9 },
        { type: 'fault-injected', atMs: 2, fault: { ...fault, targets: ['etcd1'] } },
      ],
    );
  expect(newLeaderProblem(after(2))).toBe('etcd1 leads in term 2 as before');
  expect(newLeaderProblem(after(3))).toBeNull();
});

describe('the baseline of new-leader', () => {
  const elected = (term: number | null, to = 'etcd1', cluster = 'c'): RunEvent => ({
    type: 'leader-changed',
    atMs: 1,
    cluster,
    from: null,
    to,
    term,
    downtimeMs: null,
  });
  const injected = (type: string, ...targets: string[]): RunEvent => {
    const times = { delayMs: null, injectedMs: 2, effectiveMs: null, healsMs: null };
    return {
      type: 'fault-injected',
      atMs: 2,
      fault: { ...times, id: 'f1', type, command: '', text: '', links: [], targets },
    };
  };
  const delay = injected('delay');

  it.each([
    ['the first leader', 'old', 2, [elected(2)]],
    ['a first leader whose event is late', 'old', 2, []],
    ['a second leader without a fault', 'new', 3, [elected(2), elected(3)]],
    ['a second leader before a fault', 'old', 3, [elected(2), elected(3), delay]],
    ['a first leader after a fault', 'new', 2, [delay, elected(2)]],
    [
      'a leader whose election the run has discarded',
      'old',
      2,
      [elected(2), ...Array<RunEvent>(eventsMax).fill(delay)],
    ],
    ['a lower term after a restore', 'new', 2, [elected(9), injected('restore', 'etcd1'), elected(2)]],
    ['an election after a restore by hand and a kill', 'new', 3, [elected(6), delay, elected(2), delay, elected(3)]],
    ['the leader of a restore by hand, after a fault', 'old', 2, [elected(6), delay, elected(2), delay]],
    ['a leader after the restore of another cluster', 'old', 2, [elected(2), injected('restore', 'other'), delay]],
    ['the first leader without terms', 'old', null, [elected(null), elected(null)]],
    ['a leader without terms that has returned', 'new', null, [elected(null), elected(null, 'etcd2'), elected(null)]],
  ] as const)('makes %s %s', (_, age, term, events) => {
    const stored = new RunEvents(() => {});
    for (const event of events) stored.add(event);
    const now = run([[{ clusterId: 'c', role: 'leader', term }]], stored.all);

    const problem = newLeaderProblem({ ...now, leaderBaselines: stored.baselines.all });
    expect(problem).toEqual(age === 'new' ? null : expect.stringContaining('as before'));
  });

  it('does not count the election of the previous test after a reset', () => {
    const events = [elected(2), delay, elected(3)];
    const baselines = new LeaderBaselines(events);
    baselines.reset();
    const problemIn = (term: number) =>
      newLeaderProblem({
        ...run([[{ clusterId: 'c', role: 'leader', term }]], events),
        leaderBaselines: baselines.all,
      });
    expect([problemIn(3), problemIn(4)]).toEqual([expect.stringContaining('as before'), null]);
  });

  it('without a fault requires an election in one of two clusters', () => {
    const inTerm = (term: number) =>
      run(
        [
          [{ clusterId: 'c', role: 'leader', term: 2 }],
          [{ clusterId: 'd', role: 'leader', leader: ids[1] ?? null, term }],
        ],
        [elected(2), elected(2, 'etcd2', 'd')],
      );
    expect(newLeaderProblem(inTerm(2))).toContain('as before');
    expect(newLeaderProblem(inTerm(3))).toBeNull();
  });
});

it('caught-up with names waits for a lagging member only if it is named', () => {
  const current = { raftIndex: 50, appliedIndex: 50 };
  const now = run([[{ ...current, role: 'leader' }], [{ raftIndex: 40, appliedIndex: 40 }], [current]]);
  expect(milestoneCheck('caught-up', 0, (name) => name === 'etcd2')(now)).toBe('etcd2 has applied 40 of 50 entries');
  expect(milestoneCheck('caught-up', 0, (name) => name === 'etcd3')(now)).toBeNull();
});

it('a member that runs and is behind keeps a cluster from having caught up; a member that is down does not', () => {
  const observation = run([
    [{ raftIndex: 50, appliedIndex: 50 }],
    [{ raftIndex: 40, appliedIndex: 40 }],
    [{ raftIndex: 50, appliedIndex: 50 }],
  ]);
  const committed = committedIndexes(observation);
  expect([...committed.values()]).toEqual([50, 50, 50]);
  expect(behindProblem(observation, committed)).toBe('etcd2 has applied 40 of 50 entries');
  expect(behindProblem(observation, new Map([['etcd2', 40]]))).toBeNull();
  const down = run([
    [{ raftIndex: 50, appliedIndex: 50 }],
    [{ appliedIndex: 40 }, { state: 'stopped' }],
    [{ appliedIndex: 50 }],
  ]);
  expect(behindProblem(down, committed)).toBeNull();
});

it('a cluster has caught up, however much another cluster in the same run has written', () => {
  const observation = run([
    [{ clusterId: 'busy', raftIndex: 50, appliedIndex: 50 }],
    [{ clusterId: 'quiet', raftIndex: 4, appliedIndex: 4 }],
  ]);
  expect(behindProblem(observation, committedIndexes(observation))).toBeNull();
});

it('a cluster under load has caught up once the cluster has applied what was committed at first', () => {
  const at = (raftIndex: number, appliedIndex: number) => run([[{ role: 'leader', raftIndex, appliedIndex }]]);
  const problemOf = milestoneCheck('caught-up');
  expect([at(50, 40), at(60, 50)].map(problemOf)).toEqual(['etcd1 has applied 40 of 50 entries', null]);
});

it.each([
  ['restore', null],
  ['kill', 'etcd1 has applied 3 of 6 entries'],
])('only a restore excuses a log that has become shorter: %s', (type, problem) => {
  const fault = { id: 'f1', type, delayMs: null, command: '', text: '', targets: ['etcd1'], links: [] };
  const times = { injectedMs: 2, effectiveMs: 2, healsMs: null };
  const events: RunEvent[] = [{ type: 'fault-injected', atMs: 2, fault: { ...fault, ...times } }];
  const at = (raftIndex: number, appliedIndex: number | null) =>
    run([[{ role: 'leader', raftIndex, appliedIndex }]], events);
  // A real member logs that it leads before the member is asked for its index.
  expect([at(6, null), at(3, 2), at(3, 3)].map(milestoneCheck('caught-up'))).toEqual([
    'etcd1 has applied 0 of 6 entries',
    expect.stringContaining('has applied 2'),
    problem,
  ]);
});

it('a member that a fault cuts off from the leader need not catch up, if the wait asks for `reachesLeader`', () => {
  const ahead = { raftIndex: 50, appliedIndex: 50 };
  const behind = run([[{ ...ahead, role: 'leader' }], [ahead], [{ raftIndex: 40, appliedIndex: 40 }]]);
  const withCut = (from: string, to: string) => {
    const links = [{ from, to, cut: true, loss: 0, delayMs: 0 }];
    const times = { delayMs: null, injectedMs: 2, effectiveMs: 2, healsMs: null };
    return {
      ...behind,
      faults: [{ id: 'f1', type: 'partition', command: '', text: '', targets: [], links, ...times }],
    };
  };
  const problemOf = (now: Observation) => milestoneCheck('caught-up', 0, reachesLeader)(now);

  expect(problemOf(withCut('etcd1', 'etcd3'))).toBeNull();
  expect(problemOf(withCut('etcd3', 'etcd1'))).toBeNull();
  expect(problemOf(withCut('etcd2', 'etcd3'))).toBe('etcd3 has applied 40 of 50 entries');
});
