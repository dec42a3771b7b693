/** The attempts of a probe with `put`, in virtual time. */
import { expect, it } from 'vitest';
import { err, ok } from '../../../../src/base/result.ts';
import { Stalls } from '../../../../src/chaos/runner/context/stalls.ts';
import { FaultTimeline } from '../../../../src/chaos/runner/faults/timeline.ts';
import type { BoundProbe } from '../../../../src/chaos/runner/probes/bound-probe.ts';
import { ChangeProbe } from '../../../../src/chaos/runner/probes/change-probe.ts';
import { pollProbe } from '../../../../src/chaos/runner/probes/polled-probe.ts';
import { ManualClock } from '../../../support/manual-clock.ts';

/** The application shows each value after `lagMs`, unless it `isDeaf`. The limit is 5 s. */
function newProbe() {
  const clock = new ManualClock();
  const stack = { hasQuorum: true, isDeaf: false, lagMs: 0, stored: '', shown: '', writes: [] as string[] };
  let lastId = 100;
  const probe = new ChangeProbe({
    key: 'colour',
    writer: {
      async write(value) {
        if (!stack.hasQuorum) return err('no leader');
        stack.writes.push(value);
        stack.stored = value;
        if (!stack.isDeaf) clock.after(stack.lagMs, () => Object.assign(stack, { shown: value }));
        return ok(undefined);
      },
      read: async () => (stack.hasQuorum ? ok(stack.stored) : err('no leader')),
    },
    next: () => ({ id: String(++lastId), value: `v${lastId}` }),
    async look() {
      const nowMs = clock.monotonicMs();
      return { askedMs: nowMs, answeredMs: nowMs, result: { type: 'passed', body: stack.shown } };
    },
    withinMs: 5_000,
    clock,
  });
  async function attempt() {
    const { askedMs, answeredMs, result, isSkipped } = await clock.run(probe.attempt(new AbortController().signal));
    const outcome = isSkipped ? 'skipped' : result.type === 'passed' ? 'passed' : result.message;
    return [outcome, Math.floor((answeredMs - askedMs) / 1_000)];
  }
  return { stack, attempt, clock, probe };
}

const missed = 'the last change of colour has not arrived: the check shows "v101", without 102';

it('succeeds if a change arrives within the limit, however slowly', async () => {
  const { stack, attempt } = newProbe();
  stack.lagMs = 4_000;
  expect([await attempt(), await attempt()]).toEqual([
    ['passed', 4],
    ['passed', 4],
  ]);
});

it('keeps failing for a missed change, which a later write would hide', async () => {
  const { stack, attempt } = newProbe();
  await attempt();
  stack.isDeaf = true;
  expect(await attempt()).toEqual([missed, 5]);
  stack.isDeaf = false;
  expect(await attempt()).toEqual([missed, 0]);
  expect(stack.writes).toEqual(['v101', 'v102']);
  stack.shown = 'v102';
  expect(await attempt()).toEqual(['passed', 0]);
});

it('writes again until the first change has arrived, because the application may start later', async () => {
  const { stack, attempt } = newProbe();
  stack.isDeaf = true;
  await attempt();
  stack.isDeaf = false;
  expect(await attempt()).toEqual(['passed', 0]);
});

it('blames the application neither for a failed write, nor for a change that etcd has taken back', async () => {
  const { stack, attempt } = newProbe();
  await attempt();
  stack.hasQuorum = false;
  expect(await attempt()).toEqual(['skipped', 0]);
  Object.assign(stack, { hasQuorum: true, isDeaf: true });
  await attempt();
  Object.assign(stack, { stored: 'v101', isDeaf: false });
  expect([await attempt(), await attempt()]).toEqual([
    ['skipped', 0],
    ['passed', 0],
  ]);
});

it('has no outage while etcd refuses its writes for longer than the limit', async () => {
  const { stack, clock, probe } = newProbe();
  const bound: BoundProbe = {
    type: 'polled',
    name: 'fresh',
    check: { type: 'exec', command: '' },
    everyMs: 100,
    timeoutMs: 1_000,
    limits: { outageMs: 5_000, goodPercent: null, latency: null },
    ports: [],
    attempt: (signal) => probe.attempt(signal),
  };
  const ending = new AbortController();
  clock.after(1_000, () => Object.assign(stack, { hasQuorum: false }));
  clock.after(20_000, () => Object.assign(stack, { hasQuorum: true }));
  clock.after(21_000, () => ending.abort());
  const context = { clock, stalls: new Stalls(clock), faults: { timeline: new FaultTimeline() } };
  const options = { startMs: 0, ending: ending.signal, interrupted: new AbortController().signal };
  const { verdict } = await clock.run(pollProbe(bound, context, options));
  expect(verdict).toMatchObject({ outcome: 'passed', detail: expect.stringContaining('faults excuse') });
});
