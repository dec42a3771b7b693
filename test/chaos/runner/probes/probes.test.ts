/** Probes: how the responses are judged, when probes end, and what probes leave behind. */

import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { historyClock } from '../../../../src/chaos/clock.ts';
import { Program } from '../../../../src/chaos/runner/context/program.ts';
import { Stalls } from '../../../../src/chaos/runner/context/stalls.ts';
import { FaultTimeline } from '../../../../src/chaos/runner/faults/timeline.ts';
import { bindProbe, type ProbeContext } from '../../../../src/chaos/runner/probes/bound-probe.ts';
import { LogWatch } from '../../../../src/chaos/runner/probes/log-probe.ts';
import { pollProbe } from '../../../../src/chaos/runner/probes/polled-probe.ts';
import { ProbeCoverage } from '../../../../src/chaos/runner/probes/probe-coverage.ts';
import { ProbeTally, spansMax } from '../../../../src/chaos/runner/probes/probe-tally.ts';
import type { ProbeLimits } from '../../../../src/chaos/scenario/scenario.ts';
import { isAlive } from '../../../../src/supervisor/process/alive.ts';
import { good, refused, timedOut, wrong } from '../attempts.ts';

const none: ProbeLimits = { outageMs: null, goodPercent: null, latency: null };

const coverage = [{ what: 'attempts', phase: 'run', required: 0, seen: 0, advice: '' }] as const;

/** Each character is an attempt: `.` is good, `x` is refused, `s` is good after 1.5 s, and `h` hangs for 2 s. */
function tallyOf(attempts: string, limits: Partial<ProbeLimits>): ProbeTally {
  const tally = new ProbeTally({ everyMs: 100, limits: { ...none, ...limits } }, 0);
  let askedMs = 0;
  for (const kind of attempts) {
    const tookMs = { s: 1_500, h: 2_000 }[kind] ?? 10;
    const result = kind === 'x' ? refused : kind === 'h' ? timedOut : good;
    tally.add({ askedMs, answeredMs: askedMs + tookMs, result });
    askedMs += Math.max(100, tookMs);
  }
  return tally;
}

describe('the verdict on a probe', () => {
  const latency = (percentile: number) => ({ latency: { ms: 200, percentile } });

  it.each<[string, Partial<ProbeLimits>, string]>([
    ['', {}, 'inconclusive: no attempt was made'],
    ['...', {}, 'passed: 3 of 3 answers were good'],
    ['.x.', {}, 'failed: 1 of 3 attempts failed, the first at 0.1 s: refused'],
    [
      'x.',
      {},
      'failed: 1 of 2 attempts failed, the first at 0 s: refused; the probe already failed before the first step',
    ],
    ['.xx.xx.', { outageMs: 210 }, 'passed: 3 of 7 answers were good; the longest outage lasted 210 ms'],
    ['.x.xx.', { outageMs: 209 }, 'failed: down for 210 ms, more than 209 ms, from 0.3 s: refused'],
    ['.hs.', { outageMs: 3_000 }, 'failed: down for 3.5 s, more than 3 s, from 0.1 s: no answer'],
    ['.s.', { outageMs: 1_000 }, 'failed: down for 1.5 s, more than 1 s, from 0.1 s: answered only after 1.5 s'],
    ['..x', { outageMs: 3_000 }, 'failed: still down in the end'],
    ['..x', { goodPercent: 50 }, 'failed: still down in the end'],
    ['.x..', { goodPercent: 75 }, 'passed'],
    [`.h${'.'.repeat(19)}`, { goodPercent: 90 }, 'failed: good 50% of the time, less than 90%'],
    ['.s.', latency(100), 'failed: the slowest answer took 1.5 s, more than 200 ms, from 0.1 s'],
    ['.x.', latency(100), 'failed: 1 of 3 attempts failed'],
    [`s${'.'.repeat(15)}`, latency(50), 'passed'],
    [`s${'.'.repeat(15)}`, latency(90), 'failed: within 200 ms 50% of the time, less than 90%'],
  ])('after %j with %j is %s', (attempts, limits, expected) => {
    const { outcome, detail } = tallyOf(attempts, limits).verdict(coverage);
    expect(`${outcome}: ${detail}`.slice(0, expected.length)).toBe(expected);
  });

  it('does not blame the start for a failure after skipped attempts', () => {
    const tally = tallyOf('', {});
    tally.excuse({ askedMs: 0, answeredMs: 10, result: refused });
    tally.add({ askedMs: 9_000, answeredMs: 9_010, result: refused });
    expect(tally.verdict(coverage).detail).toBe('1 of 1 attempts failed, the first at 9 s: refused');
  });

  it('is not improved by successful attempts while the application settles', () => {
    const tally = tallyOf('.x', { goodPercent: 60 });
    tally.add({ askedMs: 200, answeredMs: 210, result: good, isSettling: true });
    expect(tally.verdict(coverage).detail).toMatch(/^good 50% of the time/);
  });

  it('keeps a limited number of outages, and still judges each by itself', () => {
    expect(tallyOf('.xx.', {}).bad).toEqual([{ fromMs: 100, toMs: 310 }]);
    const tally = tallyOf('x.'.repeat(spansMax + 1), { outageMs: 110 });
    expect([tally.bad.length, tally.verdict(coverage).outcome]).toEqual([spansMax, 'passed']);
  });
});

describe.each(['add', 'excuse'] as const)('an attempt within the outage limit (%s)', (method) => {
  const limits = { ...none, outageMs: 9_000, latency: { ms: 500, percentile: 100 } };

  it.each([
    ['wrong, to an invariant', wrong, true, false, { code: 'wrong-answer' }, undefined],
    ['wrong', wrong, undefined, false, { outcome: 'passed' }, { count: 1, examples: [wrong] }],
    ['wrong, with invariant: false', wrong, false, false, { outcome: 'passed' }, undefined],
    ['unavailable, to an invariant', timedOut, true, false, { outcome: 'passed' }, undefined],
    ['a late error under a cut', timedOut, undefined, true, { code: 'too-slow' }, undefined],
  ])('that is %s', (_, result, isInvariant, isUnderCut, verdict, quoted) => {
    const tally = new ProbeTally({ everyMs: 100, limits, isInvariant }, 0);
    tally[method]({ askedMs: 0, answeredMs: 2_000, result, isUnderCut });
    tally.add({ askedMs: 2_000, answeredMs: 2_010, result: good });
    expect(tally.verdict(coverage)).toMatchObject(verdict);
    expect(tally.excusedWrongAnswers).toEqual(quoted);
  });
});

it.each([
  ['.x.', []],
  ['xx.', ['before']],
  ['. .', ['during']],
  ['..x', ['after']],
])('a probe with the attempts %j around a fault lacks evidence in %j', (attempts, phases) => {
  const observed = new ProbeCoverage({ check: { type: 'port', port: 1 }, everyMs: 1_000, limits: none });
  for (const [second, kind] of [...attempts].entries())
    if (kind !== ' ')
      observed.add({ askedMs: second * 1_000, answeredMs: second * 1_000 + 10, result: kind === '.' ? good : refused });
  const requirements = observed.coverage([{ type: 'kill', command: 'kill a', text: '', fromMs: 500, toMs: 1_500 }], 0);
  expect(requirements.filter(({ seen, required }) => seen < required).map(({ phase }) => phase)).toEqual(phases);
});

it.each([
  [6_000, 0],
  [100, 1],
])('a command that spans a fault, and otherwise takes %i ms, counts %i times during the fault', (usualMs, seen) => {
  const observed = new ProbeCoverage({ check: { type: 'exec', command: '' }, everyMs: 500, limits: none });
  observed.add({ askedMs: 0, answeredMs: 6_000, result: good });
  observed.add({ askedMs: 6_000, answeredMs: 6_000 + usualMs, result: good });
  const fault = { type: 'pause', command: 'pause a', text: '', fromMs: 1_000, toMs: 4_000 };
  expect(observed.coverage([fault], 0).at(-1)).toMatchObject({ phase: 'during', required: 1, seen });
});

describe('a probe that runs a command', () => {
  const folder = mkdtempSync(join(tmpdir(), 'clusterctl-test-'));
  afterAll(() => rmSync(folder, { recursive: true }));
  const context: ProbeContext = {
    clock: historyClock,
    variable: () => undefined,
    expand: (address) => address,
    startAppending: (command, name) =>
      new Program(
        { command, cwd: folder, env: process.env, log: join(folder, name), tag: `probes-${process.pid}` },
        historyClock,
      ),
    end: async (program) => void (await program.end(1_000)),
  };

  /** Polls in a run that has already ended. */
  async function verdictOf(
    command: string,
    limits = none,
    timeoutMs = 20_000,
    interrupted = new AbortController().signal,
  ) {
    const check = { type: 'exec', command } as const;
    const probe = { type: 'polled', name: 'a', check, everyMs: 10, timeoutMs, limits } as const;
    return (
      await pollProbe(
        bindProbe(probe, context),
        { clock: historyClock, stalls: new Stalls(historyClock), faults: { timeline: new FaultTimeline() } },
        { startMs: 0, ending: AbortSignal.abort(), interrupted },
      )
    ).verdict;
  }

  it('lets the first step begin before it repeats a command that is slower than its interval', async () => {
    const check = { type: 'exec', command: 'true' } as const;
    const probe = bindProbe(
      { type: 'polled', name: 'a', check, everyMs: 500, timeoutMs: 5_000, limits: none },
      context,
    );
    const ending = new AbortController();
    const events: string[] = [];
    const attempt = async () => {
      if (events.push('attempt') === 1) setTimeout(() => events.push('step'), 50);
      else ending.abort();
      return { askedMs: 0, answeredMs: 1_000, result: good };
    };
    await pollProbe(
      { ...probe, attempt },
      { clock: historyClock, stalls: new Stalls(historyClock), faults: { timeline: new FaultTimeline() } },
      {
        startMs: 0,
        ending: ending.signal,
        interrupted: ending.signal,
      },
    );
    expect(events).toEqual(['attempt', 'step', 'attempt']);
  });

  it('is polled after the run until its last outage ends', async () => {
    const verdict = await verdictOf('test -e up || { touch up; exit 1; }', { ...none, outageMs: 20_000 });
    expect(verdict).toMatchObject({ outcome: 'passed', detail: expect.stringContaining('1 of 2 answers') });
  });

  it("fails if the last outage does not end, and quotes only the attempt's output", async () => {
    await verdictOf('echo earlier');
    const { detail } = await verdictOf('echo two leaders; exit 1', { ...none, outageMs: 30 });
    expect(detail).toMatch(/^still down in the end.*exited with code 1: two leaders;/);
  });

  it('fails if the command hangs, and leaves no process', async () => {
    const { detail } = await verdictOf('sleep 60 & echo $! > pid; wait', none, 2_000);
    expect(detail).toContain('not done within 2 s');
    const pid = Number(readFileSync(join(folder, 'pid'), 'utf8'));
    await expect.poll(() => isAlive(pid), { timeout: 10_000 }).toBe(false);
  });

  it('is undecided if the run ends early', async () => {
    expect(await verdictOf('true', none, 20_000, AbortSignal.abort())).toMatchObject({
      outcome: 'inconclusive',
      detail: 'the run ended early; no attempt was made',
    });
  });
});

it('finds a forbidden line in the instances of an entry, whatever its colour', () => {
  const watch = new LogWatch({ type: 'log', name: 'a', pattern: /^panic$/u, process: 'web' }, 0);
  watch.onOutput('webhook', 'panic\n', 500);
  watch.onOutput('web.1', 'no panic\n', 500);
  expect(watch.report(['web.1'], 1_000).verdict).toMatchObject({
    outcome: 'passed',
    detail: 'none of 1 lines matches /^panic$/',
  });
  watch.onOutput('web.2', 'up\n\x1b[31mpanic\x1b[m\r\npanic\n', 2_000);
  const detail = 'web.2 printed at 2 s (the first of 2 such lines): panic';
  expect(watch.report(['web.1'], 3_000).verdict).toMatchObject({
    outcome: 'failed',
    detail,
    when: { fromMs: 2_000, toMs: 2_000 },
  });
});

it('does not pass a line on which the pattern times out', () => {
  const watch = new LogWatch({ type: 'log', name: 'a', pattern: /^(a+)+$/u, process: null }, 0);
  watch.onOutput('web', `${'a'.repeat(60)}!\n`, 500);
  expect(watch.report(['web.1'], 1_000).verdict).toMatchObject({
    outcome: 'inconclusive',
    detail: 'in the output of web, /^(a+)+$/ takes too long on a line of 61 characters: make the pattern simpler',
  });
});
