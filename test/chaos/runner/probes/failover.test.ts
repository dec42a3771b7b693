/** A probe of an application whose database fails over, with the real steps and probes, in virtual time. */
import { describe, expect, it } from 'vitest';
import { pause } from '../../../../src/base/async/pause.ts';
import { ok } from '../../../../src/base/result.ts';
import { Failovers } from '../../../../src/chaos/runner/clusters/failovers.ts';
import { judge } from '../../../../src/chaos/runner/judge.ts';
import { Probes } from '../../../../src/chaos/runner/probes/probes.ts';
import { StepRunner } from '../../../../src/chaos/runner/steps/steps.ts';
import { scheduleOf } from '../../../../src/chaos/scenario/schedule.ts';
import { formatFault } from '../../../../src/faults/planning/parse.ts';
import type { FaultCommand } from '../../../../src/faults/table.ts';
import type { ClusterTraits } from '../../../../src/supervisor/config/clusters.ts';
import { scenarioOf } from '../../phases/faults/shop.ts';
import { SimulatedContext, type SimulatedRun } from '../../verdict/simulated-context.ts';
import { FakeCluster } from '../clusters/fake-cluster.ts';

interface Stack {
  /** The default is a and b. The member a leads at first. */
  readonly members?: readonly string[];
  readonly traits?: Partial<ClusterTraits>;
  /** How long after the loss of a the member b leads. Null: never. The default is 2 s. */
  readonly promotesMs?: number | null;
  /** How long after that the application uses b. Null: never. */
  readonly followsMs: number | null;
  /** Without a working server, a request waits for a server instead of failing. */
  readonly hangs?: boolean;
  /** The application works only with this many members, as with synchronous replication. The default is 1. */
  readonly needed?: number;
  /** Every third request takes 2 s and fails: while a member is down, or from then on for good. */
  readonly losesEveryThird?: 'meanwhile' | 'for good';
  /** How long a good response takes. The default is 5 ms. */
  readonly responseMs?: number;
  /** The keys of the probe. */
  readonly probe?: string;
}

/** How long a healed member takes to serve again. */
const restartMs = 300;

async function run(text: string, stack: Stack) {
  const { members = ['a', 'b'], traits, promotesMs = 2_000, followsMs, hangs = false, needed = 1 } = stack;
  const { losesEveryThird, probe: keys = 'every: 100ms, outage: < 8s' } = stack;
  const scenario = scenarioOf(`${text}\nload: false\nprobes: { page: { exec: page, timeout: 1m, ${keys} } }`);
  const cluster = new FakeCluster(members, { mayBeRaft: false, ...traits });
  const { clock, run: observed } = cluster;
  const never = new AbortController().signal;
  const down = new Set<string>();
  /** From then on, the application uses b. */
  let usedFromMs = Number.POSITIVE_INFINITY;

  const heals: (readonly string[] | 'all')[] = [];

  function promote(): void {
    if (!down.has('a')) return;
    cluster.elect('b');
    if (followsMs !== null) usedFromMs = clock.now() + followsMs;
  }
  function heal(): void {
    cluster.heal();
    clock.after(restartMs, () => {
      for (const name of down) cluster.set(name, { role: 'follower' });
      if (observed.observer.observation().clusters?.[0]?.leader === null) cluster.elect('a');
      down.clear();
    });
  }
  async function execute(command: FaultCommand) {
    if (command.type === 'heal') heals.push(command.ids);
    if (command.type === 'heal' || command.type === 'restart') heal();
    else {
      await pause(10, never, clock);
      cluster.inject(formatFault(command));
      const targets = observed.faults.faults().at(-1)?.targets ?? [];
      for (const name of targets) down.add(name);
      if (targets.includes('a') && promotesMs !== null) clock.after(promotesMs, promote);
      const { forMs } = command;
      if (forMs !== undefined) clock.after(forMs, () => void context.untilProbesDecide(forMs).then(heal));
    }
    return ok({ text: '', faults: observed.faults.faults().slice(-1) });
  }
  let requests = 0;
  async function page(): Promise<number> {
    const isLosing = losesEveryThird === 'for good' ? context.faults.periods.length > 0 : down.size > 0;
    if (losesEveryThird !== undefined && isLosing && ++requests % 3 === 0)
      return pause(2_000, never, clock).then(() => 1);
    const works = () => !down.has(clock.now() < usedFromMs ? 'a' : 'b') && members.length - down.size >= needed;
    if (stack.responseMs !== undefined) await pause(stack.responseMs, never, clock);
    do await pause(5, never, clock);
    while (hangs && !works());
    return Number(!works());
  }

  const simulated = {
    ...observed,
    everybody: [],
    faults: { ...observed.faults, execute },
    changed: (ms: number) => pause(ms, never, clock),
  };
  const codes: string[] = [];
  const options = { clock, interrupted: never, scenario, qualify: (code: string) => void codes.push(code) };
  const context = new SimulatedContext(simulated as unknown as SimulatedRun, { ...options, failsFast: false }, page);
  const failovers = new Failovers(scenario, context, { writeAt: () => null });
  const steps = new StepRunner(context, { begin() {}, end() {}, check() {} }, { failovers });
  const probes = new Probes(scenario.probes, context, clock.monotonicMs());
  cluster.elect('a');

  async function perform() {
    await probes.start();
    await steps.carryOut(scheduleOf(scenario, 1, []));
    await steps.heal(never);
    await probes.settle(2_000);
    return (await probes.judgeAnswers()).map(judge);
  }
  const [probe] = await clock.run(perform());
  const [fault] = context.faults.periods;
  const faultMs = (fault?.toMs ?? 0) - (fault?.fromMs ?? 0);
  return {
    ...probe,
    codes,
    faultMs,
    heals,
    steps: steps.results.map(({ outcome }) => outcome),
    last: steps.results.at(-1),
    ...probes.results[0],
  };
}

const readme = '{ fault: kill a }, { wait: new-leader }';
const stuck = { followsMs: null };
const following = { followsMs: 1_000 };

const untested = 'no failover was tested';

describe('the heal of a fault without for', () => {
  it.each<[string, string, Stack]>([
    ['after the last step', readme, stuck],
    ['in a step', `${readme}, { fault: heal --all }, { wait: 3s }`, stuck],
    ['by a restart', `${readme}, { fault: restart a }, { wait: 3s }`, stuck],
    ['after until: failover', '{ fault: kill a, until: failover, for: 30s }, { wait: 3s }', stuck],
    ['before the first failed request', '{ fault: kill a }, { fault: heal --all }', stuck],
    ['that would release a waiting request', readme, { ...stuck, hangs: true }],
    ['although a quorum is left', readme, { ...stuck, members: ['a', 'b', 'c'], traits: { mayBeRaft: true } }],
  ])('%s does not save an application that never fails over', async (_, steps, stack) => {
    const { outcome, faultMs } = await run(`steps: [${steps}]`, stack);
    expect(outcome).toBe('failed');
    expect(faultMs).toBeLessThan(9_000);
  });

  it('ends a slow link first, because that may keep a correct system from recovering', async () => {
    const { heals } = await run('steps: [{ fault: kill a }, { fault: delay 2s }, { fault: heal --all }]', following);
    expect(heals.slice(0, 2)).toEqual([[expect.stringContaining('delay')], 'all']);
  });

  it('gives a fair scenario its limit from the failover on', async () => {
    const steps = 'fair: true\nsteps: [{ fault: kill a }]';
    expect(await run(steps, { promotesMs: 7_000, followsMs: 7_000 })).toMatchObject({ outcome: 'passed' });
    expect(await run(steps, { promotesMs: 7_000, followsMs: null })).toMatchObject({ outcome: 'failed' });
  });

  it.each<[string, string, Stack]>([
    ['the application follows later', readme, following],
    ['the probe was back under the fault', `${readme}, { wait: recovered }`, following],
    ['a synchronous primary has lost its standby', '{ fault: kill b }, { wait: 3s }', { ...stuck, needed: 2 }],
    ['all members are down', '{ fault: kill a }, { fault: kill b }, { wait: 3s }', { ...stuck, promotesMs: null }],
    ['the cluster needs its majority', readme, { ...stuck, traits: { needsMajority: true } }],
  ])('comes soon, and the probe passes, if %s', async (_, steps, stack) => {
    const { outcome, codes, detail, faultMs } = await run(`steps: [${steps}]`, stack);
    expect([outcome, codes]).toEqual(['passed', []]);
    expect(detail).not.toContain(untested);
    expect(faultMs).toBeLessThan(6_500);
  });
});

it.each([
  ['a trial', '# A trial of clusterctl chaos explore.', false],
  ['a finding', '# page is down.\n# Run it again: clusterctl chaos run found/page-1.yaml', false],
  ['a scenario with the key of a search', 'fromSearch: true', false],
  ['a finding that the user has taken over', '# Run it again: clusterctl chaos run a.yaml\nfromSearch: false', true],
  ['a scenario of the user', '# Run it in CI.', true],
])(
  'in %s, a probe passes after a timed fault, and only the user is told of the untested failover',
  async (_, heading, says) => {
    const { outcome, codes, detail } = await run(`${heading}\nfair: true\nsteps: [{ fault: kill a, for: 3s }]`, stuck);
    expect([outcome, codes, detail?.includes(untested)]).toEqual(['passed', [], says]);
  },
);

describe('in a fair scenario, a cluster that is no Raft and has lost its majority', () => {
  const held = (kills: string) => `fair: true\nsteps: [${kills}, { wait: 20s }]`;
  const three = ['a', 'b', 'c'];

  it.each<[string, Stack]>([
    ['{ fault: kill a }', stuck],
    ['{ fault: kill c }, { fault: kill a }', { ...stuck, members: three }],
  ])('excuses a probe only until a successor leads, after %s', async (kills, stack) => {
    const { outcome, code, detail, when } = await run(held(kills), stack);
    expect([outcome, code]).toEqual(['failed', 'not-recovered']);
    expect(detail).toMatch(/b had taken over by then .*clusters\.kv\.needsMajority/);
    expect(when?.fromMs).toBeGreaterThan(2_000);
    expect(when?.fromMs).toBeLessThan(3_000);
  });

  it('counts the outage from the successor, and says how many responses were excused', async () => {
    const { outcome, detail, responses } = await run(held('{ fault: kill a }'), {
      promotesMs: 7_000,
      followsMs: 7_000,
    });
    expect(outcome).toBe('passed');
    expect(responses?.excused).toBeGreaterThan(130);
    expect(detail).toContain(
      `${responses?.good} of ${responses?.all} answers were good, and faults excuse ${responses?.excused}`,
    );
  });

  it.each<[string, string, Stack]>([
    [
      'nobody takes over, as in ZooKeeper',
      '{ fault: kill a }, { fault: kill c }',
      { ...stuck, members: three, promotesMs: null },
    ],
    ['a synchronous primary blocks without its standby', '{ fault: kill b }', { ...stuck, needed: 2 }],
    [
      'an earlier successor blocks without its standby',
      '{ fault: kill a }, { wait: 5s }, { fault: kill c }',
      { ...following, members: three, needed: 2 },
    ],
    [
      'needsMajority says that the successor blocks',
      '{ fault: kill a }',
      { ...following, needed: 2, traits: { needsMajority: true } },
    ],
  ])('keeps the excuse if %s', async (_, kills, stack) => {
    expect(await run(held(kills), stack)).toMatchObject({ outcome: 'passed', codes: [] });
  });

  it.each([
    [4_000, 'passed', 9_000, 9_500],
    [null, 'failed', 10_000, 10_500],
  ])(
    'holds a fault with until: failover for an application that follows after %s ms',
    async (followsMs, outcome, minMs, maxMs) => {
      const result = await run('fair: true\nsteps: [{ fault: kill a, for: 30s, until: failover }]', { followsMs });
      expect(result.outcome).toBe(outcome);
      expect(result.faultMs).toBeGreaterThan(minMs);
      expect(result.faultMs).toBeLessThan(maxMs);
    },
  );
});

it('a step with until: failover gets a warning if nobody takes over', async () => {
  const { codes } = await run('steps: [{ fault: kill a, for: 3s, until: failover }]', { ...stuck, promotesMs: null });
  expect(codes).toContain('no-successor');
});

it('ends the wait for a recovery under a fault soon after the probe has missed its limit', async () => {
  const { outcome, faultMs } = await run(`steps: [${readme}, { wait: recovered }]`, stuck);
  expect(outcome).toBe('failed');
  expect(faultMs).toBeLessThan(30_000);
});

it.each([3_000, 3_100, 3_200, 3_300])(
  'has tested the failover if the first good response, after %d ms, comes just before the heal',
  async (followsMs) => {
    for (const steps of [readme, `${readme}, { wait: recovered }`])
      expect(await run(`steps: [${steps}]`, { followsMs })).toMatchObject({
        outcome: 'passed',
        detail: expect.not.stringContaining(untested),
      });
  },
);

describe('an application that loses every third request while a follower is down', () => {
  const members = ['a', 'b', 'c'];
  const stack: Stack = { ...stuck, members, traits: { mayBeRaft: true }, losesEveryThird: 'meanwhile' };
  const trial = (time: string) =>
    `fair: true\nfromSearch: true\nsteps: [{ fault: kill c, for: ${time} }, { wait: recovered }]`;

  it.each<[string, string, string?]>([
    ['for 25 s', 'steps: [{ fault: kill c, for: 25s }]'],
    ['until a heal at once', 'steps: [{ fault: kill c }, { fault: heal --all }]'],
    ['until the end, with a slow probe', 'steps: [{ fault: kill c }]', 'every: 5s, outage: 8s'],
    ['in a trial whose time would hold only two failures', trial('4s'), 'every: 100ms, outage: 3s'],
  ])('fails if that lasts %s', async (_, text, probe) => {
    expect(await run(text, { ...stack, ...(probe && { probe }) })).toMatchObject({
      code: 'outage',
      detail: expect.stringMatching(/^every third request failed for [\d.]+ s while c was down \(limit \d s\), from /),
    });
  });

  it.each([
    ['within the limit', 'steps: [{ fault: kill c, for: 6s }]'],
    ['in a trial that is short on purpose', trial('6s')],
  ])('passes if that stays %s, and is told the time that it has lost', async (_, text) => {
    expect(await run(text, stack)).toMatchObject({
      outcome: 'passed',
      detail: expect.stringContaining('failures cost 6 s in all'),
      faultMs: 6_000,
    });
  });

  it('has not recovered if that goes on after the heal', async () => {
    const text = 'steps: [{ fault: kill c, for: 1s }, { wait: recovered, within: 1m }]';
    expect(await run(text, { ...stack, losesEveryThird: 'for good' })).toMatchObject({
      steps: ['passed', 'failed'],
      last: { detail: expect.stringMatching(/is still down 1[345][.\d]* s after the last heal$/) },
      detail: expect.stringContaining('while c was down, and afterwards'),
    });
  });

  it('is watched beyond the end of the run until that is clear', async () => {
    const text = 'steps: [{ fault: kill c, for: 1s }]';
    expect(await run(text, { ...stack, losesEveryThird: 'for good' })).toMatchObject({ code: 'outage' });
  });
});

it('waits for the recovery after the heal, although the probe has missed its limit long before', async () => {
  const text = `steps: [{ fault: kill a }, { wait: 20s }, { fault: heal --all }, { wait: recovered }]`;
  expect(await run(text, stuck)).toMatchObject({ outcome: 'failed', last: { outcome: 'passed' } });
});

it('waits only briefly for a slow probe that has missed its limit, and says what it has waited for', async () => {
  const text = 'steps: [{ fault: kill a, for: 12s }, { wait: healed }, { wait: recovered }]';
  const { outcome, last } = await run(text, { ...stuck, responseMs: 2_000 });
  expect([outcome, last?.detail]).toEqual(['failed', expect.stringContaining('the probes are working now')]);
  expect((last?.endMs ?? 0) - (last?.startMs ?? 0)).toBeLessThan(15_000);
});

it('says that no failover was tested if the heal has released a slow probe', async () => {
  const stack = { ...stuck, hangs: true, responseMs: 4_000 };
  const { outcome, detail } = await run('steps: [{ wait: 2s }, { fault: kill a, for: 5s }]', {
    ...stack,
    probe: 'every: 100ms, outage: 10s',
  });
  expect([outcome, detail]).toEqual(['passed', expect.stringContaining(untested)]);
});

it('holds a timed fault until the change that is under way has arrived or is overdue', async () => {
  const { clock, run: observed } = new FakeCluster();
  const options = { clock, interrupted: new AbortController().signal, scenario: scenarioOf('load: false') };
  const context = new SimulatedContext(observed as unknown as SimulatedRun, options, async () => 0);
  context.awaitedChanges.set('fresh', { limitMs: 10_000 });
  clock.after(3_000, () => context.awaitedChanges.set('fresh', { limitMs: 10_000 }));
  const heldMs = async (forMs: number) => {
    const fromMs = clock.monotonicMs();
    await clock.run(context.untilProbesDecide(forMs));
    return Math.round((clock.monotonicMs() - fromMs) / 1_000);
  };
  expect([await heldMs(1_000), await heldMs(12_000)]).toEqual([0, 3]);
});
