/** Which exits fail a scenario, and what its report says about them. */

import { describe, expect, it } from 'vitest';
import { pause } from '../../../../src/base/async/pause.ts';
import { historyClock } from '../../../../src/chaos/clock.ts';
import { isCrashLoop, requiredUptimeMs } from '../../../../src/chaos/runner/crashes/crash-loop.ts';
import { type Crash, Crashes, crashChecks, isCausedByFault } from '../../../../src/chaos/runner/crashes/crashes.ts';
import { type FaultRecord, FaultTimeline } from '../../../../src/chaos/runner/faults/timeline.ts';
import { judge } from '../../../../src/chaos/runner/judge.ts';
import { parseFault } from '../../../../src/faults/planning/parse.ts';
import type { Run } from '../../../../src/run/run.ts';
import type { Exit } from '../../../../src/supervisor/process/machine.ts';
import { ManualClock } from '../../../support/manual-clock.ts';
import { calm, facts, member as memberFacts } from '../../../ui/observations.ts';

const exit = { code: 1, signal: null };
const crash: Crash = {
  name: 'worker',
  isMember: false,
  exit,
  startedMs: 0,
  atMs: 50,
  restarts: false,
  words: 'no space',
};
const restarted = { ...crash, restarts: true };

function fault(words: string, target: string, injectedMs: number, healedMs: number): readonly FaultRecord[] {
  const [type = '', ...flags] = words.split(' ');
  const command = [type, target, ...flags].join(' ');
  const parsed = parseFault(command.split(' '));
  const injection = parsed.ok ? parsed.value : expect.unreachable();
  const facts = { id: 'f1', injection, type, command, text: '', delayMs: null, targets: [target], links: [] };
  const timeline = new FaultTimeline();
  timeline.inject({ ...facts, injectedMs, effectiveMs: null, healsMs: null }, injectedMs);
  timeline.heal('f1', healedMs, healedMs);
  return timeline.records;
}

describe('a process that exits unexpectedly', () => {
  it.each([
    [[crash], 'failed', 'worker exited with code 1 before the end: no space'],
    [[restarted, restarted], 'passed', 'worker was restarted 2 times, last after it exited with code 1: no space'],
    [[restarted, crash], 'failed', 'worker was restarted once, and then exited with code 1 before the end: no space'],
    [[crash, restarted], 'failed', expect.any(String)],
  ])('fails the run unless its policy restarts it every time: %#', (crashes, outcome, detail) => {
    expect(crashChecks(crashes, [], historyClock)).toMatchObject([
      { kind: 'process', subject: 'worker', outcome, detail },
    ]);
  });

  it('is excused only by an active fault that can make the process exit', () => {
    expect(isCausedByFault(crash, fault('limit --memory=1M', 'worker', 10, 90))).toBe(true);
    expect(isCausedByFault(crash, fault('limit --memory=1M', 'worker', 10, 20))).toBe(false);
    expect(isCausedByFault(crash, fault('limit --memory=1M', 'worker', 60, 90))).toBe(false);
    expect(isCausedByFault(crash, fault('limit --memory=1M', 'web', 10, 90))).toBe(false);
    expect(isCausedByFault(crash, fault('pause', 'worker', 10, 90))).toBe(false);
  });

  it('is not excused by a fault that only hinders the process', () => {
    const member = { ...crash, name: 'etcd1', isMember: true };
    expect(isCausedByFault(crash, fault('limit --files', 'worker', 10, 90))).toBe(false);
    expect(isCausedByFault(member, fault('disk --slow 1s', 'etcd1', 10, 90))).toBe(false);
    expect(isCausedByFault(member, fault('disk --full', 'etcd1', 10, 90))).toBe(true);
  });

  it('is not excused by the restart that it has not survived', () => {
    expect(isCausedByFault(crash, fault('restart', 'worker', 10, 90))).toBe(false);
    expect(isCausedByFault(crash, fault('kill', 'worker', 10, 90))).toBe(false);
  });

  it('is excused by an earlier fault too if the process is a member, which may need several starts to rejoin', () => {
    const member = { ...crash, name: 'etcd1', isMember: true };
    expect(isCausedByFault(member, fault('replace', 'etcd1', 10, 20))).toBe(true);
    expect(isCausedByFault(member, fault('kill', 'etcd1', 10, 90))).toBe(true);
    expect(isCausedByFault(member, fault('kill', 'etcd1', 10, 20))).toBe(false);
  });
});

describe('a restarted process', () => {
  const seconds = (from: number, to: number) => ({ fromMs: from * 1_000, toMs: to * 1_000 });

  it.each([
    [0, 15, 5_000],
    [0, 24, 8_000],
    [30, 37, 14_000],
    [30, 90, 30_000],
  ])('that lived from %i s to %i s, with a heal at 20 s, must stay up for %i ms', (from, to, expected) => {
    expect(requiredUptimeMs([seconds(from, to)], [seconds(10, 20)])).toBe(expected);
  });

  it.each([
    [[1, 2, 31], 0, true],
    [[1, 2, 29], 0, false],
    [[-1, 2, 31], 0, false],
    [[1, 2, 31], 40_000, false],
  ])('with crashes %j s after the heal and steps until %i ms is looping: %s', (times, stepsEndMs, expected) => {
    const lives = times.map((time) => seconds(time, time));
    expect(isCrashLoop(lives, 0, stepsEndMs)).toBe(expected);
  });

  it.each([
    [5_000, false, 'passed'],
    [4_000, false, 'inconclusive'],
    [0, true, 'failed'],
  ])('with %i ms of uptime (looping: %s) is %s', (uptimeMs, isLooping, outcome) => {
    expect(
      crashChecks([restarted], [{ name: 'worker', uptimeMs, requiredMs: 5_000, isLooping }], historyClock).map(judge),
    ).toMatchObject([{ outcome }]);
  });
});

it('does not count the time since the previous start as uptime while a restart is pending', async () => {
  const worker = {
    spec: { name: 'worker', endpoint: null },
    state: { type: 'running' },
    settled: false,
    startedAt: new Date(0),
    until: async () => {},
  };
  const run = {
    application: worker,
    faults: { faults: () => [] },
    supervisor: { processes: [worker] },
    observer: { observation: () => ({ events: [] }) },
    onExit: (listener: (...args: unknown[]) => void) => listener(worker, exit),
  };
  const clock = new ManualClock();
  const crashes = new Crashes(run as unknown as Run, { lastWords: () => '' }, clock, new FaultTimeline());
  await clock.advance(60_000);
  expect(await crashes.stability([])).toMatchObject([{ uptimeMs: 0 }]);
});

describe('the panic of a real etcd', () => {
  const removalPanic = 'panic: failed to find local ID in cluster members';
  const [one = '', two = '', three = ''] = [0, 1, 2].map((index) => memberFacts(index).memberId ?? '');
  const observationOf = (voters: readonly string[]) => ({
    ...calm,
    processes: [0, 1, 2].map((index) =>
      facts(index, { member: memberFacts(index, { voters, memberId: voters[index] ?? memberFacts(index).memberId }) }),
    ),
  });

  it.each([
    ['a warning if its cluster no longer lists it', [removalPanic], [one, two], true],
    ['a warning if it has joined again with another id', [removalPanic], [one, two, 'new'], true],
    ['a failure if its cluster lists it', [removalPanic], [one, two, three], false],
    ['a failure if no member tells its list', [removalPanic], [], false],
    ['a failure if its last panic is another one', [removalPanic, 'panic: nil map'], [one, two], false],
  ])('is %s', async (_, lines, voters, isWarning) => {
    let observation = observationOf([one, two, three]);
    const process = { spec: { name: 'etcd3', endpoint: {} }, state: { type: 'running' }, until: async () => {} };
    const run = {
      observer: { observation: () => observation },
      faults: { faults: () => [] },
      onExit: (listener: (...args: unknown[]) => void) => listener(process, { code: 2, signal: null }),
    };
    const logs = { lastWords: () => '', lastLines: () => lines };
    const crashes = new Crashes(run as unknown as Run, logs, new ManualClock(), new FaultTimeline());

    observation = observationOf(voters);

    expect(await crashes.checks()).toMatchObject(isWarning ? [] : [{ outcome: 'failed' }]);
    expect(await crashes.warnings()).toMatchObject(
      isWarning ? [{ code: 'removal-panic', text: expect.stringMatching(/^etcd3 panicked.*21966/) }] : [],
    );
  });
});

describe('the exit of a member', () => {
  const never = new AbortController().signal;
  const segfault: Exit = { code: null, signal: 'SIGSEGV' };

  /** `active` are faults that have been applied, but not announced. */
  function watched(active: readonly FaultRecord[] = []) {
    const [clock, timeline] = [new ManualClock(), new FaultTimeline()];
    const member = {
      spec: { name: 'etcd3', endpoint: {} },
      state: { type: 'running' },
      isDown: true,
      until: async () => {},
    };
    let onExit = (_process: unknown, _exit: Exit) => {};
    const run = {
      supervisor: { processes: [member] },
      faults: { faults: () => active.map((record) => record.fault) },
      onExit(listener: typeof onExit) {
        onExit = listener;
      },
    };
    const crashes = new Crashes(run as unknown as Run, { lastWords: () => '' }, clock, timeline);
    const shown: string[] = [];
    crashes.follow(({ detail }) => shown.push(detail));
    const exitWith = async (status: Exit) => {
      onExit(member, status);
      await clock.run(pause(100, never, clock));
    };
    return { clock, timeline, member, crashes, shown, exitWith };
  }

  it('is reported at once, and the member is lost until a step starts it', async () => {
    const { member, crashes, shown, exitWith } = watched();
    await exitWith(segfault);
    expect([shown, crashes.lost]).toEqual([[expect.stringContaining('SIGSEGV')], ['etcd3']]);
    member.isDown = false;
    expect(crashes.lost).toEqual([]);
  });

  it('is not reported if its fault is announced only after the exit', async () => {
    const kills = fault('kill', 'etcd3', 0, 1_000);
    const { clock, timeline, crashes, shown, exitWith } = watched(kills);
    await exitWith({ code: null, signal: 'SIGKILL' });
    for (const kill of kills) timeline.inject(kill.fault, 0);
    await clock.run(pause(100, never, clock));
    expect([shown, crashes.lost, await crashes.checks()]).toEqual([[], [], []]);
  });

  it.each([
    ['SIGSEGV', 0, 1],
    ['SIGTERM', 0, 0],
    ['SIGTERM', 5_000, 1],
  ] as const)('by %s, %i ms before an interruption, gives %i failed checks', async (signal, beforeMs, count) => {
    const { clock, crashes, exitWith } = watched();
    await exitWith({ code: null, signal });
    await clock.advance(beforeMs);
    crashes.interrupt();
    expect(await crashes.checks()).toHaveLength(count);
  });

  it('after an interruption is no crash', async () => {
    const { crashes, exitWith } = watched();
    crashes.interrupt();
    await exitWith(segfault);
    expect(await crashes.checks()).toEqual([]);
  });
});
