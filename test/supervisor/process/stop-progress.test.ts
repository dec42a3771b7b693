/** Runs drawn stops on virtual time, with the timer of the grace period as process.ts keeps it. */
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import type { Signal } from '../../../src/supervisor/process/machine.ts';
import { type Fallback, fallbackGraceMs } from '../../../src/supervisor/process/servers.ts';
import type { StopStep } from '../../../src/supervisor/process/stop-plan.ts';
import { StopProgress } from '../../../src/supervisor/process/stop-progress.ts';

const graceMs = 3_000;
const pollMs = 50;
const sigterm: Fallback = { kind: 'sigterm', signal: 'SIGTERM', afterMs: null };
const fastShutdown: Fallback = { kind: 'fast-shutdown', signal: 'SIGTERM', afterMs: 2_000 };

interface Program {
  readonly step: StopStep;
  /** How long after each signal it exits. It ignores the other signals, except SIGKILL. */
  readonly exitsAfterMs: Partial<Record<Signal, number | undefined>>;
  /** When it exits without a signal. */
  readonly exitsAtMs?: number | undefined;
}

function stepOf(pid: number, fields: Partial<StopStep> = {}): StopStep {
  return {
    ...{ pid, groupId: 1, name: 'program', role: 'other', ancestors: [], trap: 'none', signal: 'SIGINT' },
    ...{ fallback: sigterm, signalChildren: true, after: [], drainMs: 0, holdMs: 0, wraps: [], isRelay: false },
    ...{ heldDescriptors: [], isWorker: false, isAwaited: true },
    ...fields,
  };
}

function stop(programs: readonly Program[]) {
  const sent: { pid: number; signal: Signal; atMs: number }[] = [];
  const endedByFallback: number[] = [];
  const exits = new Map(programs.map(({ step, exitsAtMs }) => [step.pid, exitsAtMs ?? Infinity]));
  let nowMs = 0;
  let expiresMs = graceMs;
  const send = ({ pid }: StopStep, signal: Signal) => {
    const delayMs = signal === 'SIGKILL' ? 0 : programs.find(({ step }) => step.pid === pid)?.exitsAfterMs[signal];
    sent.push({ pid, signal, atMs: nowMs });
    exits.set(pid, Math.min(exits.get(pid) ?? Infinity, nowMs + (delayMs ?? Infinity)));
  };
  const progress = new StopProgress(
    programs.map(({ step }) => step),
    {
      suspend() {},
      signal: send,
      fallBack(step, { signal }, workers) {
        for (const receiver of [step, ...workers]) send(receiver, signal);
      },
      onEndedByFallback: ({ pid }) => endedByFallback.push(pid),
      onTurn() {
        expiresMs = nowMs + graceMs;
      },
    },
  );
  const isRunning = ({ pid }: StopStep) => (exits.get(pid) ?? 0) > nowMs;
  for (const endMs = programs.length * 10 * graceMs; nowMs < endMs; nowMs += pollMs) {
    if (nowMs === expiresMs) progress.expire();
    const state = progress.advance(isRunning, nowMs);
    if (state === 'waiting' || (state === 'stuck' && progress.unblockTraps(nowMs))) continue;
    return { state, sent, endedByFallback, nowMs, running: programs.map(({ step }) => step).filter(isRunning) };
  }
  throw new Error(`the stop does not end: ${JSON.stringify(sent)}`);
}

const pids = fc.subarray([1, 2, 3, 4, 5], { maxLength: 2 });
const delay = fc.constantFrom(undefined, 0, 300, 2_500, 3_500, 9_000);
/** The steps may wait for each other in any way, even in a circle. */
const drawnPrograms = fc
  .array(
    fc.record({
      role: fc.constantFrom('other', 'script', 'wrapper'),
      trap: fc.constantFrom('none', 'signal', 'other', 'unknown'),
      fallback: fc.constantFrom(null, sigterm, fastShutdown),
      ancestors: pids,
      after: pids,
      wraps: pids,
      drainMs: fc.constantFrom(0, 2_000),
      holdMs: fc.constantFrom(0, 200),
      isAwaited: fc.boolean(),
      exitsAfterMs: fc.record({ SIGINT: delay, SIGTERM: delay }),
      exitsAtMs: delay,
    }),
    { minLength: 1, maxLength: 5 },
  )
  .map((drawn) =>
    drawn.map(({ exitsAfterMs, exitsAtMs, ...fields }, at): Program => {
      const ancestors = fields.ancestors.filter((pid) => pid <= at);
      const fallback = fields.role === 'wrapper' ? null : fields.fallback;
      return { step: stepOf(at + 1, { ...fields, ancestors, fallback, name: `p${at}` }), exitsAfterMs, exitsAtMs };
    }),
  );

it('any stop ends, and no process is killed before it has had its signals and their time', async () => {
  await fc.assert(
    fc.property(drawnPrograms, (programs) => {
      const { state, sent, nowMs, running } = stop(programs);
      expect(running.some(({ isAwaited }) => isAwaited)).toBe(state === 'stuck');
      for (const { step } of programs) {
        const got = sent.filter(({ pid }) => pid === step.pid);
        const [first, second, third] = got.filter(({ signal }) => signal !== 'SIGKILL');
        expect([first?.signal ?? 'SIGINT', second?.signal ?? 'SIGTERM', third]).toEqual([
          'SIGINT',
          'SIGTERM',
          undefined,
        ]);
        const killedMs =
          got.find(({ signal }) => signal === 'SIGKILL')?.atMs ?? (running.includes(step) ? nowMs : null);
        if (killedMs === null) continue;
        expect(first).toBeDefined();
        if (step.role !== 'other' || !step.isAwaited) continue;
        expect(killedMs - (first?.atMs ?? Infinity)).toBeGreaterThanOrEqual(graceMs);
        if (step.fallback !== null)
          expect(killedMs - (second?.atMs ?? Infinity)).toBeGreaterThanOrEqual(fallbackGraceMs);
      }
    }),
    { numRuns: 400 },
  );
});

it('a program that outlasts SIGINT gets SIGTERM, and its reader waits for it', () => {
  const { state, sent, endedByFallback } = stop([
    { step: stepOf(1), exitsAfterMs: { SIGTERM: 500 } },
    { step: stepOf(2, { after: [1], drainMs: 2_000 }), exitsAfterMs: {}, exitsAtMs: 3_600 },
  ]);
  expect([state, endedByFallback]).toEqual(['done', [1]]);
  expect(sent).toEqual([
    { pid: 1, signal: 'SIGINT', atMs: 0 },
    { pid: 1, signal: 'SIGTERM', atMs: graceMs },
  ]);
});

it('a script keeps its trap for SIGINT when SIGTERM ends its foreground command', () => {
  const { state, sent } = stop([
    { step: stepOf(1, { role: 'script', trap: 'signal' }), exitsAfterMs: { SIGTERM: 0 }, exitsAtMs: 5_000 },
    { step: stepOf(2, { ancestors: [1] }), exitsAfterMs: { SIGTERM: 100 } },
  ]);
  expect([state, sent.filter(({ pid }) => pid === 1).length]).toEqual(['done', 1]);
});

it('the fast shutdown of a web server reaches its workers, but not their own children', () => {
  const worker = { isWorker: true, after: [1], ancestors: [1], name: 'gunicorn' };
  const { sent } = stop([
    { step: stepOf(1, { name: 'gunicorn', fallback: fastShutdown }), exitsAfterMs: { SIGTERM: 200 } },
    { step: stepOf(2, worker), exitsAfterMs: { SIGTERM: 0 } },
    { step: stepOf(3, { ...worker, name: 'convert' }), exitsAfterMs: {}, exitsAtMs: 2_100 },
  ]);
  expect(sent.map(({ pid, atMs }) => [pid, atMs])).toEqual([
    [1, 0],
    [1, 2_000],
    [2, 2_000],
  ]);
});
