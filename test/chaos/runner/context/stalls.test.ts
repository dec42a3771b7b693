/** Which missed time limits are blamed on a machine that stood still. */

import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { historyClock } from '../../../../src/chaos/clock.ts';
import { excuseMissedProgress, excuseWriteGap } from '../../../../src/chaos/runner/context/missed-progress.ts';
import type { Program } from '../../../../src/chaos/runner/context/program.ts';
import { Stalls } from '../../../../src/chaos/runner/context/stalls.ts';
import { FaultTimeline } from '../../../../src/chaos/runner/faults/timeline.ts';
import { bindProbe, type ProbeContext } from '../../../../src/chaos/runner/probes/bound-probe.ts';
import { pollProbe } from '../../../../src/chaos/runner/probes/polled-probe.ts';
import type { ProbeLimits } from '../../../../src/chaos/scenario/scenario.ts';

let nowMs = 0;
let stalls: Stalls;

beforeEach(() => {
  nowMs = 0;
  vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] });
  vi.spyOn(performance, 'now').mockImplementation(() => nowMs - performance.timeOrigin);
  stalls = new Stalls(historyClock);
  stalls.start();
});
afterEach(() => {
  stalls.close();
  vi.useRealTimers();
  vi.restoreAllMocks();
});

/** Lets time pass in which timers fire, and then time in which they do not. */
function pass(runningMs: number, stalledMs: number): void {
  for (let ms = 0; ms < runningMs; ms += 20) {
    nowMs += 20;
    vi.advanceTimersByTime(20);
  }
  nowMs += stalledMs;
}

const faults = { timeline: new FaultTimeline() };

it('excuses a wait only by long stalls within the wait', () => {
  pass(1_000, 2_000);
  pass(9_000, 0);
  const waited = (fromMs: number, toMs: number) =>
    excuseMissedProgress({ outcome: 'failed', detail: 'late', when: { fromMs, toMs } }, { stalls, faults });
  expect(waited(0, 5_000)).toMatchObject({
    outcome: 'inconclusive',
    detail: expect.stringContaining('stood still for 2 s'),
  });
  expect([waited(0, 12_000).outcome, waited(4_000, 5_000).outcome]).toEqual(['failed', 'failed']);
});

it('excuses a write gap only if the remainder is within the limit', () => {
  pass(1_000, 2_000);
  const witness = [0, 3_000].map((ms) => ({ who: '', request: '', answer: '', line: 1, callMs: ms, returnMs: ms }));
  const outcomeOf = (code: 'write-gap' | 'write-lost', limitMs: number) =>
    excuseWriteGap({ kind: 'history', outcome: 'failed', code, detail: '', witness }, limitMs, { stalls, faults })
      .outcome;
  expect(outcomeOf('write-gap', 1_100)).toBe('inconclusive');
  expect([outcomeOf('write-gap', 900), outcomeOf('write-lost', 1_100)]).toEqual(['failed', 'failed']);
});

/**
 * An attempt takes a time with timers and a time without. The attempt's exit code is null if the attempt runs out of
 * time.
 */
type Scripted = readonly [runningMs: number, stalledMs: number, code: number | null];
const latency = { ms: 500, percentile: 100 };

it.each<[string, Partial<ProbeLimits>, readonly Scripted[], string]>([
  ['a time-out in a stall', {}, [[20, 3_000, null]], 'inconclusive'],
  ['a time-out that is an outage even without its stall', { outageMs: 1_000 }, [[1_400, 600, null]], 'failed'],
  ['a wrong answer in a stall', {}, [[20, 1_000, 1]], 'failed'],
  ['a wrong answer that a stall has made late', {}, [[20, 3_000, 1]], 'failed'],
  ['an answer that a stall has made slow', { latency }, [[100, 1_000, 0]], 'inconclusive'],
  ['an answer that is slow anyway', { latency }, [[600, 1_000, 0]], 'failed'],
  ['an outage that a stall has made long', { outageMs: 1_000 }, [[500, 1_000, 1]], 'inconclusive'],
  [
    'a long outage beside a stall',
    { outageMs: 1_000 },
    [
      [20, 1_900, 0],
      [1_200, 0, 1],
    ],
    'failed',
  ],
])('judges a probe with %s', async (_, given, attempts, outcome) => {
  const left = [...attempts];
  const ending = new AbortController();
  const endedWithin = async () => {
    const [runningMs, stalledMs, code] = left.shift() ?? [20, 0, 0];
    pass(runningMs, stalledMs);
    if (left.length === 0) ending.abort();
    return code === null ? null : { code, signal: null };
  };
  // A probe uses no more of a program than this.
  const program = { endedWithin, log: '/dev/null', logStart: 0 } as unknown as Program;
  const context: ProbeContext = {
    clock: historyClock,
    variable: () => undefined,
    expand: String,
    startAppending: () => program,
    end: async () => {},
  };
  const limits = { outageMs: null, goodPercent: null, latency: null, ...given };
  const check = { type: 'exec', command: '' } as const;
  const probe = { type: 'polled', name: 'a', check, everyMs: 10, timeoutMs: 2_000, limits } as const;
  const options = { startMs: 0, ending: ending.signal, interrupted: new AbortController().signal };
  expect(
    (
      await pollProbe(
        bindProbe(probe, context),
        { clock: historyClock, stalls, faults: { timeline: new FaultTimeline() } },
        options,
      )
    ).verdict.outcome,
  ).toBe(outcome);
});
