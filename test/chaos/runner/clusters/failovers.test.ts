/** Steps and checks on a cluster without processes, in virtual time. */

import { describe, expect, it, vi } from 'vitest';
import { err, ok } from '../../../../src/base/result.ts';
import { type FailoverClient, Failovers } from '../../../../src/chaos/runner/clusters/failovers.ts';
import { termCheck } from '../../../../src/chaos/runner/clusters/term-check.ts';
import { judge } from '../../../../src/chaos/runner/judge.ts';
import { Probes } from '../../../../src/chaos/runner/probes/probes.ts';
import { checkRecovery, type Watchers } from '../../../../src/chaos/runner/steps/recovery.ts';
import { StepRunner } from '../../../../src/chaos/runner/steps/steps.ts';
import { parseScenario } from '../../../../src/chaos/scenario/parse.ts';
import { scheduleOf } from '../../../../src/chaos/scenario/schedule.ts';
import { formatFault } from '../../../../src/faults/planning/parse.ts';
import type { FaultCommand } from '../../../../src/faults/table.ts';
import { scenarioOf } from '../../phases/faults/shop.ts';
import { SimulatedContext, type SimulatedRun } from '../../verdict/simulated-context.ts';
import { inTheEnd } from '../context/excused.ts';
import { FakeCluster } from './fake-cluster.ts';

const progress = { begin() {}, end() {}, check() {} };
const interrupted = new AbortController().signal;

/** `requests` gets each fault and each request of the load, with its time. */
function rehearse(text: string, cluster = new FakeCluster(), write: FailoverClient['writeAt'] = async () => ok('k1')) {
  const scenario = scenarioOf(`load: false\nsettle: 0s\n${text}`);
  const { clock, run: observed } = cluster;
  const requests: string[] = [];
  const note = (request: string) => void requests.push(`${clock.now()} ${request}`);
  const execute = async (command: FaultCommand) => {
    note(command.type);
    if (command.type === 'heal') cluster.heal();
    else cluster.inject(formatFault(command));
    return ok({ text: '', faults: observed.faults.faults().slice(-1) });
  };
  const run = { ...observed, everybody: [], faults: { ...observed.faults, execute } } as unknown as SimulatedRun;
  const context = new SimulatedContext(run, { clock, interrupted, scenario }, async () => 0);
  const failovers = new Failovers(scenario, context, {
    writeAt(member) {
      note(`write at ${member}`);
      return write(member);
    },
    readAt: async (member, { key }) => note(`read ${key} at ${member}`),
  });
  const steps = new StepRunner(context, progress, { failovers });
  cluster.elect('a');
  const play = async () => {
    await clock.run(steps.carryOut(scheduleOf(scenario, 1, [])));
    cluster.heal();
    return failovers.judge().map((report) => judge(inTheEnd(report, context.faults.timeline)))[0];
  };
  return { cluster, clock, context, scenario, steps, requests, play };
}

it.each([
  ['a b witness', 'failed'],
  ['a b learner', 'inconclusive'],
  ['a witness1 witness2', 'inconclusive'],
])('of %s, a leader that is not replaced makes expect.failover %s', async (names, outcome) => {
  const text = 'steps: [{ fault: kill leader, for: 9s, until: failover }]\nexpect: { failover: < 5s }';
  expect(await rehearse(text, new FakeCluster(names.split(' '))).play()).toMatchObject({ outcome });
});

describe('until: failover', () => {
  it.each([
    ['', '2000 heal'],
    [', atLeast: 6s', '6000 heal'],
  ])('heals after a write at the successor and a read at the old leader%s', async (more, heal) => {
    const { cluster, clock, steps, requests, play } = rehearse(
      `steps: [{ fault: pause leader, for: 30s, until: failover${more} }]`,
    );
    clock.after(2_000, () => cluster.elect('b'));
    await play();
    expect(requests).toEqual(['0 pause', '2000 write at b', '2000 read k1 at a', heal]);
    expect(steps.results).toMatchObject([{ outcome: 'passed', failover: { cluster: 'kv', electionMs: 2_000 } }]);
  });

  it('ends at its limit, and says that nobody took over', async () => {
    const { steps, requests, play } = rehearse('steps: [{ fault: kill a, for: 30s, until: failover }]');
    await play();
    expect(requests).toEqual(['0 kill', '30000 heal']);
    expect(steps.results).toMatchObject([
      { detail: expect.stringContaining('nobody took over within 30'), failover: { electionMs: null } },
    ]);
  });

  it.each([
    [true, ['0 pause', '20000 pause']],
    [false, ['5000 pause', '35000 pause']],
  ])(
    'gives a standby time to become eligible in a fair scenario, unless it is a Raft: %s',
    async (mayBeRaft, pauses) => {
      const steps = ['a', 'b'].map((name) => `{ fault: pause ${name}, for: 30s, until: failover }`);
      const { cluster, clock, requests, play } = rehearse(
        `fair: true\nsteps: [${steps}]`,
        new FakeCluster(undefined, { mayBeRaft }),
      );
      clock.after(20_000, () => cluster.elect('b'));
      await play();
      expect(requests.filter((request) => request.endsWith('pause'))).toEqual(pauses);
    },
  );

  it('leaves the member down with heal: false, also in the end', async () => {
    const { cluster, clock, context, scenario, steps, requests } = rehearse(
      'steps: [{ fault: kill a, for: 30s, until: failover, heal: false }]',
    );
    clock.after(2_000, () => cluster.elect('b'));
    await clock.run(steps.carryOut(scheduleOf(scenario, 1, [])).then(() => steps.heal(interrupted)));
    expect([requests.filter((request) => request.endsWith('heal')), steps.hasStopped]).toEqual([[], false]);
    await clock.advance(5_000);
    expect(context.faults.periods).toMatchObject([{ toMs: 2_000 }]);
  });

  it('is inconclusive beside another fault', async () => {
    const { steps, play } = rehearse('steps: [{ fault: pause b }, { fault: kill a, for: 30s, until: failover }]');
    await play();
    expect(steps.results[1]).toMatchObject({
      outcome: 'inconclusive',
      detail: expect.stringContaining('no other fault'),
    });
  });

  it.each([
    ['fault: kill a, until: failover', 'until requires a limit'],
    ['fault: pause a, heal: false', 'requires a plain kill or stop'],
    ['fault: kill a, for: 1s, heal: false', 'contradicts for'],
    ['fault: kill all, for: 1s, until: failover', 'takes one member away'],
    ['fault: delay 1s, for: 1s, until: failover', 'takes one member away'],
    ['fault: kill a, for: 1s, atLeast: 1s', 'atLeast requires until'],
    ['fault: kill a, for: 1s, atLeast: 2s, until: failover', 'atLeast exceeds for'],
    ['fault: kill a, for: 1s, idle: 1s, until: failover', 'idle cannot be combined'],
  ])('rejects { %s }', (step, message) => {
    expect(parseScenario('s.yaml', `steps: [{ ${step} }]`)).toMatchObject({
      error: [{ message: expect.stringContaining(message) }],
    });
  });
});

describe('expect.failover', () => {
  const under = (faults: string) => `expect: { failover: < 5s }\nsteps: [${faults}]`;

  it.each(['kill a', 'pause a', 'partition --isolate a'])(
    'fails a Raft that does not fail over after %s',
    async (fault) => {
      const { play, context } = rehearse(under(`{ fault: ${fault}, for: 5s, until: failover }`));
      expect(await play()).toMatchObject({
        code: 'no-failover',
        detail: expect.stringContaining('no other member leads'),
      });
      expect(context.interrupted.aborted).toBe(true);
    },
  );

  it.each([
    ['{ wait: 9s }', 'passed'],
    ['{ fault: kill a }, { wait: 9s }', 'failed'],
  ])('with required: false, under %s, has %s', async (steps, outcome) => {
    const { play } = rehearse(`expect: { failover: { limit: < 5s, required: false } }\nsteps: [${steps}]`);
    expect(await play()).toMatchObject({ outcome });
  });

  it('fails although the machine stalls, because the fault lasts that much longer', async () => {
    const { clock, play } = rehearse(under('{ fault: kill a, for: 5s, until: failover }'));
    clock.after(1_000, () => clock.jump(300));
    expect(await play()).toMatchObject({ outcome: 'failed', code: 'no-failover' });
  });

  it.each([
    [300, 'passed'],
    [2_000, 'inconclusive'],
  ])('after a stall of %i ms, an election that is 200 ms late is %s', async (stallMs, outcome) => {
    const { cluster, clock, play } = rehearse(under('{ fault: kill a, for: 5s, until: failover }'));
    clock.after(1_000, () => clock.jump(stallMs));
    clock.after(5_200, () => cluster.elect('b'));
    expect(await play()).toMatchObject({ outcome });
  });

  it.each([
    [2_000, '{ fault: kill a, for: 5s, until: failover }', 'machine-stalled'],
    [2_000, '{ fault: kill a, for: 60s, until: failover }', 'no-failover'],
    [300, '{ fault: kill a }, { wait: 5100ms }', 'machine-stalled'],
  ])('with no election and a stall of %i ms under %s, reports %s', async (stallMs, steps, code) => {
    const { clock, play } = rehearse(under(steps));
    clock.after(1_000, () => clock.jump(stallMs));
    expect(await play()).toMatchObject({ code });
  });

  it('ends a run without an election at the extended limit, and lets no later stall excuse it', async () => {
    const { clock, context, play } = rehearse(under('{ fault: kill a }, { wait: 1h }'));
    clock.after(1_000, () => clock.jump(300));
    context.interrupted.addEventListener('abort', () => clock.skip(10_000));
    expect(await play()).toMatchObject({ code: 'no-failover' });
    expect(clock.now()).toBeLessThan(16_000);
  });

  it('fails a leader that accepts no write while a follower is away', async () => {
    const { play } = rehearse(under('{ fault: kill c }, { wait: 6s }'), undefined, async () => err('status 503'));
    expect(await play()).toMatchObject({
      outcome: 'failed',
      detail: expect.stringContaining('accepts no write (status 503)'),
    });
  });

  it.each([
    [async () => ok('k1'), 'the majority had a leader and accepted a write within 4'],
    [() => null, 'writes are not checked'],
  ])('passes a failover in time, and says what it has checked', async (write, detail) => {
    const { cluster, clock, play } = rehearse(under('{ fault: kill a }, { wait: 9s }'), undefined, write);
    clock.after(4_000, () => cluster.elect('c'));
    expect(await play()).toMatchObject({ outcome: 'passed', detail: expect.stringContaining(detail) });
  });

  it.each([
    ['kill c', true],
    ['kill a', false],
  ])('says whether %s has replaced no leader', async (fault, isSaid) => {
    const { cluster, clock, play } = rehearse(under(`{ wait: 1s }, { fault: ${fault} }, { wait: 4s }`));
    clock.after(2_000, () => isSaid || cluster.elect('b'));
    const { outcome, detail } = (await play()) ?? {};
    expect([outcome, detail?.includes('no leader was replaced')]).toEqual(['passed', isSaid]);
  });

  it.each([
    '{ fault: kill a }, { wait: 4s }',
    '{ fault: kill a }, { wait: 1s }, { fault: pause b }, { wait: 9s }',
    '{ fault: partition --isolate a --flap 1s }, { wait: 9s }',
    '{ fault: partition --bridge b }, { wait: 9s }',
  ])('demands no progress, and is inconclusive, under %s', async (steps) => {
    expect(await rehearse(under(steps)).play()).toMatchObject({ outcome: 'inconclusive', code: 'too-little-evidence' });
  });

  it.each([
    '{ fault: kill b }, { fault: heal --all }, { fault: kill a }, { wait: 9s }',
    '{ fault: partition --isolate c }, { wait: 4s }, { fault: heal --all }, { fault: kill a }, { wait: 8s }',
  ])('judges only the absence of the follower under %s', async (steps) => {
    expect(await rehearse(under(steps)).play()).toMatchObject({
      outcome: 'passed',
      detail: expect.stringContaining('no leader was replaced'),
      coverage: [{ seen: 1 }],
    });
  });
});

it('demands no failover from an isolation that misses the links between members', async () => {
  const { cluster, play } = rehearse(
    'expect: { failover: < 5s }\nsteps: [{ fault: partition --isolate a }, { wait: 9s }]',
  );
  cluster.calls = [{ caller: 'web', server: 'a', connections: 1 }];
  expect(await play()).toMatchObject({ outcome: 'inconclusive' });
});

describe('with a member that was not added again', () => {
  it('a missing failover is inconclusive', async () => {
    const { context, play } = rehearse('expect: { failover: < 5s }\nsteps: [{ fault: kill a }, { wait: 9s }]');
    vi.spyOn(context.faults.timeline, 'absent', 'get').mockReturnValue(['b']);
    expect(await play()).toMatchObject({ outcome: 'inconclusive', code: 'undecided' });
  });

  it.each([
    [75, 'undecided'],
    [1, 'wrong-answer'],
  ])('a probe whose command begins to exit with %i reports %s', async (exitCode, code) => {
    const {
      clock,
      scenario,
      context: { run },
    } = rehearse('probes: { audit: { exec: audit, invariant: true, outage: < 1s } }');
    const context = new SimulatedContext(run, { clock, interrupted, scenario }, async () =>
      clock.now() === 0 ? 0 : exitCode,
    );
    vi.spyOn(context.faults.timeline, 'absent', 'get').mockReturnValue(['b']);
    const probes = new Probes(scenario.probes, context, 0);

    await clock.run(probes.start());
    await clock.advance(5_000);
    const reports = await clock.run(probes.judgeAnswers());
    expect(reports.map((report) => inTheEnd(report, context.faults.timeline))).toMatchObject([{ code }]);
  });
});

describe('expect.monotonicTerms', () => {
  it.each([
    ['leader', 2, '', 'failed: a led term 5, and later led term 2'],
    ['candidate', 4, '', 'failed: a led term 5, and later campaigned in term 4'],
    ['follower', 0, '', 'passed'],
    ['candidate', 6, '', 'passed'],
    ['leader', 2, 'volatile', 'passed'],
    ['leader', 2, 'power failure', 'passed'],
  ] as const)('judges a %s in term %i that has led term 5 %s', (role, term, cause, expected) => {
    const { cluster, context } = rehearse('', new FakeCluster(undefined, { isPersistent: cause !== 'volatile' }));
    const check = termCheck(context);
    check.start();
    cluster.set('a', { role: 'leader', term: 5 });
    cluster.inject('kill a');
    const [fault] = cluster.run.faults.faults();
    if (fault !== undefined && cause === 'power failure')
      cluster.emit({
        type: 'fault-injected',
        atMs: 0,
        fault: { ...fault, injection: { ...fault.injection, losesUnsynced: true } },
      });
    cluster.emit({ type: 'member-exited', atMs: 0, name: 'a', code: null, signal: 'SIGKILL' });
    cluster.heal();
    cluster.set('a', { role, term });
    const { outcome, detail } = judge(...check.judge());
    expect(`${outcome}: ${detail}`).toContain(expected);
  });

  it('is inconclusive if no leader has reported a term', () => {
    expect(judge(...termCheck(rehearse('').context).judge()).outcome).toBe('inconclusive');
  });
});

it('a fault on a follower waits for an election', async () => {
  const { cluster, clock, requests, play } = rehearse('steps: [{ fault: pause follower }]');
  for (const name of ['a', 'b', 'c']) cluster.set(name, { role: 'candidate' });
  clock.after(3_000, () => cluster.set('b', { role: 'follower' }));
  await play();
  expect(requests).toEqual(['3000 pause']);
});

describe('the final wait for a recovery', () => {
  async function recover({ context, clock, scenario, steps }: ReturnType<typeof rehearse>) {
    const crashes = { fatal: interrupted, stability: async () => [] };
    const watchers = { steps, crashes, probes: { settle: async () => {} } } as unknown as Watchers;
    const report = await clock.run(checkRecovery({ scenario, progress, interrupted }, context, watchers));
    return inTheEnd(report, context.faults.timeline);
  }

  it('does not wait again for a member that a step has awaited in vain', async () => {
    const run = rehearse('steps: [{ wait: recovered }]');
    for (const [name, raftIndex] of Object.entries({ a: 9, b: 9, c: 2 }))
      run.cluster.set(name, { hasCommit: true, raftIndex });
    await run.play();
    expect(await recover(run)).toMatchObject({
      outcome: 'failed',
      detail: 'not within 62 s: c has committed 2 of 9 entries',
    });
    expect(run.clock.now()).toBe(62_000);
  });

  it.each(['recovered', 'caught-up'])('ends with a wait for %s when a member has crashed for good', async (until) => {
    const run = rehearse(`steps: [{ wait: leader }, { wait: ${until}, within: 5m }]`);
    run.cluster.set('c', { role: null }, { state: 'stopped', ready: false });
    Object.defineProperty(run.context, 'lostMembers', { get: () => (run.clock.now() < 2_000 ? [] : ['c']) });
    await run.play();
    expect(run.steps.results).toMatchObject([{ outcome: 'passed' }, { detail: 'ended, because c has crashed' }]);
    expect(await recover(run)).toMatchObject({ outcome: 'inconclusive', detail: 'not checked, because c has crashed' });
    expect(run.clock.now()).toBe(2_000);
  });

  it('is inconclusive without a leader if a member was not added again', async () => {
    const run = rehearse('');
    vi.spyOn(run.context.faults.timeline, 'absent', 'get').mockReturnValue(['b']);
    run.cluster.inject('kill a');
    expect(await recover(run)).toMatchObject({ outcome: 'inconclusive', code: 'undecided' });
  });

  it('says only what it has checked without a commit index', async () => {
    expect((await recover(rehearse(''))).detail).toBe(
      'all members have a role, and one leads; replication is not checked without the setting clusters.kv.commit',
    );
  });
});
