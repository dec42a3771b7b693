import { expect, it } from 'vitest';
import { pause } from '../../../../src/base/async/pause.ts';
import { err, ok } from '../../../../src/base/result.ts';
import { Stalls } from '../../../../src/chaos/runner/context/stalls.ts';
import { FaultWatch } from '../../../../src/chaos/runner/faults/fault-watch.ts';
import { FaultTimeline } from '../../../../src/chaos/runner/faults/timeline.ts';
import { type AwaitedProgress, ProgressCheck } from '../../../../src/chaos/runner/steps/progress-check.ts';
import { FakeCluster } from '../clusters/fake-cluster.ts';
import { inTheEnd } from '../context/excused.ts';

interface Behaviour {
  readonly members?: readonly string[];
  readonly absent?: readonly string[];
  readonly acknowledges?: boolean;
  readonly isUnwritable?: true;
  readonly isPending?: true;
  readonly electionMs?: number | null;
}

async function examine(prepare: (cluster: FakeCluster) => void, behaviour: Behaviour = {}) {
  const { members = ['a', 'b', 'c'], acknowledges = true, electionMs = 2_000 } = behaviour;
  const cluster = new FakeCluster(members, { hasCommit: true });
  const { clock, run } = cluster;
  for (const name of members) cluster.set(name, { hasCommit: true, raftIndex: 10, appliedIndex: null });
  prepare(cluster);

  let isResting = false;
  let isViolated = false;
  const context = {
    clock,
    run,
    isFair: false,
    faults: new FaultWatch(run.observer, clock, new FaultTimeline(() => behaviour.absent ?? [])),
    stalls: new Stalls(clock),
    interrupted: new AbortController().signal,
    poll: async () => run.observer.observation(),
    noteViolation() {
      isViolated = true;
    },
  };
  const check = new ProgressCheck({ catchUpMs: 5_000, electionMs }, context, {
    rest() {
      isResting = true;
    },
    write: async () => ({
      ...(acknowledges ? ok({ detail: '' }) : err('b has acknowledged 0 of 1 write')),
      ...(behaviour.isUnwritable && { isUnwritable: true }),
      ...(behaviour.isPending && { isPending: true }),
    }),
  });

  context.stalls.start();
  const examined = await clock.run(check.examine());
  const verdicts = check
    .judge()
    .map((report) => inTheEnd(report, context.faults.timeline))
    .map(({ outcome, detail }) => `${outcome}: ${detail}`);
  expect(verdicts).toHaveLength(typeof examined === 'string' ? 0 : 1);
  expect(isViolated).toBe(typeof examined !== 'string' && examined.outcome === 'failed');
  return { isResting, text: verdicts[0] ?? examined, lacks: check.judge()[0]?.lacks };
}

const withLaggard = (cluster: FakeCluster) => {
  cluster.elect('a');
  cluster.set('c', { raftIndex: 3 });
};

it('fails a member that stays behind while the load rests', async () => {
  expect(await examine(withLaggard)).toEqual({
    isResting: true,
    lacks: 'catch-up',
    text: expect.stringMatching(/^failed: no progress in 5(\.0)? s.* c has committed 3 of 10 entries/),
  });
});

it('says that a write is lacking if the leader refuses it, even beside a laggard', async () => {
  expect(await examine(withLaggard, { acknowledges: false })).toMatchObject({ lacks: 'write' });
});

it('tells a write without a response from a refused one', async () => {
  expect(await examine(withLaggard, { acknowledges: false, isPending: true })).toMatchObject({ lacks: 'response' });
});

it('is inconclusive if a member stays behind and was not added again', async () => {
  const { text } = await examine(withLaggard, { absent: ['c'] });
  expect(text).toMatch(/^inconclusive: no progress in .* c may be missing from the cluster$/);
});

it('reports "working" if a member needs 12 s to catch up, but advances within every 5 s', async () => {
  const { text } = await examine((cluster) => {
    withLaggard(cluster);
    for (const [at, raftIndex] of [5, 7, 10].entries())
      cluster.clock.after(4_000 * (at + 1), () => cluster.set('c', { raftIndex }));
  });
  expect(text).toBe('working');
});

const withoutLeader = (cluster: FakeCluster) => cluster.inject('kill a');

it.each([
  ['no leader', 300, /^failed: .* elected no leader/, withoutLeader],
  ['no leader', 1_000, /^inconclusive: .* the machine stood still/, withoutLeader],
  ['a stuck member', 480, /^failed: no progress/, withLaggard],
  ['a stuck member', 2_000, /^inconclusive: .* the machine stood still/, withLaggard],
])('with %s and a stall of %i ms, reports %s', async (_, stallMs, verdict, prepare) => {
  const { text } = await examine((cluster) => {
    prepare(cluster);
    cluster.clock.after(500, () => cluster.clock.jump(stallMs));
  });
  expect(text).toMatch(verdict);
});

it('reports "working" if an election exceeds its limit by less than a stall', async () => {
  const { text } = await examine((cluster) => {
    withoutLeader(cluster);
    cluster.clock.after(500, () => cluster.clock.jump(400));
    cluster.clock.after(2_200, () => cluster.elect('b'));
  });
  expect(text).toBe('working');
});

it('fails a leader whose majority acknowledges no write', async () => {
  const prepare = (cluster: FakeCluster) => {
    cluster.inject('partition --only b=c');
    cluster.elect('b');
  };
  expect((await examine(prepare)).text).toBe('working');
  expect((await examine(prepare, { acknowledges: false })).text).toMatch(/^failed: .*b and c reached each other/);
  expect((await examine(prepare, { acknowledges: false, isUnwritable: true })).text).toBe('working');
});

it.each(['partition --only b=c', 'kill a'])('fails a connected majority without a leader under %s', async (fault) => {
  expect((await examine((cluster) => cluster.inject(fault))).text).toMatch(/^failed: b and c .* elected no leader/);
});

it.each<[string, readonly string[], Behaviour]>([
  ['no majority is connected', ['partition --only none'], {}],
  ['a link works in one direction', ['partition --only b>c'], {}],
  ['a third member disturbs a connected pair', ['partition --only a=b,b=c'], {}],
  ['a member of the connected pair is down', ['partition --only b=c', 'kill b'], {}],
  ['their links are slow', ['kill a', 'delay 1s'], {}],
  ['the majority includes a witness', ['kill a'], { members: ['a', 'b', 'witness'] }],
  ['failover has no limit', ['kill a'], { electionMs: null }],
])('reports "unknown" for members without a leader if %s', async (_, faults, behaviour) => {
  const inject = (cluster: FakeCluster) => {
    for (const fault of faults) cluster.inject(fault);
  };
  expect((await examine(inject, behaviour)).text).toBe('unknown');
});

/** `c` lags by 7 entries during a wait, and gets one every `entryMs`. The limit is 30 s. A violation ends the wait. */
async function watchLaggard(
  withinMs: number,
  isFair: boolean,
  entryMs = 1_000_000,
  awaited: AwaitedProgress = 'response',
  electedMs = 0,
) {
  const cluster = new FakeCluster(['a', 'b', 'c'], { hasCommit: true });
  const { clock, run } = cluster;
  clock.after(electedMs, () => cluster.elect('a'));
  for (const [name, raftIndex] of Object.entries({ a: 10, b: 10, c: 3 }))
    cluster.set(name, { hasCommit: true, raftIndex, appliedIndex: null });
  for (let entry = 1; entry <= 7; entry++)
    clock.after(entry * entryMs, () => cluster.set('c', { raftIndex: 3 + entry }));
  const violated = new AbortController();
  const context = {
    clock,
    run,
    isFair,
    faults: new FaultWatch(run.observer, clock),
    stalls: new Stalls(clock),
    interrupted: violated.signal,
    poll: async () => run.observer.observation(),
    noteViolation: () => violated.abort(),
  };
  let rests = 0;
  const requests = { rest: () => void rests++, write: async () => ok({ detail: '' }) };
  const check = new ProgressCheck({ catchUpMs: 30_000, electionMs: 30_000 }, context, requests);
  const succeeds = pause(Math.min(withinMs, 7 * entryMs), violated.signal, clock).then(
    () => clock.now() >= 7 * entryMs,
  );
  await clock.run(check.watch(succeeds, withinMs, 2_000, awaited));
  return { outcomes: check.judge().map(({ outcome }) => outcome), tookMs: clock.now(), rests };
}

it.each([
  [100_000, true, 40_000],
  [100_000, false, 100_000],
  [30_000, false, 40_000],
  [4_000, true, 34_000],
])('a stuck member fails a wait of %i ms, with fair %s, after %i ms', async (withinMs, isFair, tookMs) => {
  expect(await watchLaggard(withinMs, isFair)).toMatchObject({ outcomes: ['failed'], tookMs });
});

it('a member that keeps advancing may take longer than the limit', async () => {
  expect(await watchLaggard(100_000, true, 12_000)).toMatchObject({ outcomes: [], tookMs: 84_000 });
});

it('a wait that succeeds soon does not stop the load', async () => {
  expect(await watchLaggard(100_000, true, 1_000)).toEqual({ outcomes: [], tookMs: 7_000, rests: 0 });
});

it('long writes keep the load while the members advance, and cost one limit if one is stuck', async () => {
  expect(await watchLaggard(120_000, true, 7_000, 'long-writes')).toEqual({ outcomes: [], tookMs: 49_000, rests: 0 });
  expect(await watchLaggard(120_000, true, undefined, 'long-writes')).toMatchObject({
    outcomes: ['failed'],
    tookMs: 40_000,
  });
});

it('a wait for a leader costs one limit if nobody leads, and examines no leader before its timeout', async () => {
  expect(await watchLaggard(100_000, true, undefined, 'leader', 1_000_000)).toMatchObject({
    outcomes: ['failed'],
    tookMs: 40_000,
  });
  expect(await watchLaggard(100_000, true, 3_000, 'leader')).toEqual({ outcomes: [], tookMs: 21_000, rests: 0 });
});
