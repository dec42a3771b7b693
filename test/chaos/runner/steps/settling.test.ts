import { expect, it } from 'vitest';
import { pause } from '../../../../src/base/async/pause.ts';
import type { FaultRecord } from '../../../../src/chaos/runner/faults/timeline.ts';
import { type SettlingContext, untilResumed, watchEndMs } from '../../../../src/chaos/runner/steps/settling.ts';
import { liveMember, liveProcess } from '../../../support/faults/participants.ts';
import { ManualClock } from '../../../support/manual-clock.ts';

/** A cut of 24 s from etcd1 to `to` has been healed at 0. A socket retransmits until `resumesMs`. */
function afterCut(to: string, resumesMs = 0, remote: object | null = null, cutMs = 24_000) {
  const clock = new ManualClock();
  const heal = { atMs: 0, backOffEndMs: cutMs };
  const record = { fault: { type: 'partition', links: [{ from: 'etcd1', to }] }, fromMs: -cutMs, heal };
  const retransmittingCalls = async () => (clock.monotonicMs() < resumesMs ? [{ caller: 'web', server: 'db' }] : []);
  const participants = [liveMember('etcd1'), liveMember('etcd2'), liveProcess('web')];
  const context: SettlingContext = {
    clock,
    interrupted: new AbortController().signal,
    faults: { timeline: { records: [record as unknown as FaultRecord] } },
    run: { participants, relay: { retransmittingCalls }, remote },
  };
  return { clock, context };
}

it("watches for gRPC's back-off only if clients were cut off from a member, and for TCP's only if it cannot be observed", () => {
  const contexts = [afterCut('etcd2'), afterCut('web'), afterCut('etcd2', 0, {})].map(({ context }) => context);
  expect(contexts.map((context) => watchEndMs(context, null))).toEqual([5_000, 18_000, 24_000]);
  expect(contexts.map((context) => watchEndMs(context, 1_000))).toEqual([1_000, 1_000, 1_000]);
});

it.each([
  [0, 0],
  [3_000, 3_000],
  [Number.POSITIVE_INFINITY, 25_000],
])('waits for a socket that resumes after %d ms for %d ms', async (resumesMs, waitedMs) => {
  const { clock, context } = afterCut('web', resumesMs);
  const hasWaited = await clock.run(untilResumed(context, (ms) => pause(ms, context.interrupted, clock)));
  expect([hasWaited, clock.monotonicMs()]).toEqual([waitedMs > 0, waitedMs]);
});

it('waits for the retransmission after a long cut, which may come as late as the cut has lasted', async () => {
  const { clock, context } = afterCut('web', 52_000, null, 56_000);
  await clock.run(untilResumed(context, (ms) => pause(ms, context.interrupted, clock)));
  expect(clock.monotonicMs()).toBe(52_000);
});
