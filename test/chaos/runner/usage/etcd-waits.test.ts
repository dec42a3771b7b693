import { expect, it } from 'vitest';
import { EtcdWaits } from '../../../../src/chaos/runner/usage/etcd-waits.ts';
import type { EtcdUse } from '../../../../src/faults/model/etcd-use.ts';
import { etcdUse, none, oneLasting } from '../../../support/faults/etcd-use.ts';
import { ManualClock } from '../../../support/manual-clock.ts';

const whole = etcdUse('a', { features: ['watch'], watches: oneLasting, leases: oneLasting });

function waitsOn(usesAt: (ms: number) => readonly EtcdUse[]) {
  const clock = new ManualClock();
  const context = { clock, interrupted: new AbortController().signal, faults: { periods: [] } };
  const awaited = { callers: ['a'], watchers: 1, leaseHolders: 1 };
  return { clock, waits: new EtcdWaits(awaited, context, async () => usesAt(clock.now())) };
}

it.each([
  [{ hasResponse: false }, 'a has not called etcd'],
  [{ watches: none }, '0 of 1 watchers'],
  [{ leases: none }, '0 of 1 lease holders'],
])('delays the first fault for a bounded time while the use has %j', async (lack, reason) => {
  const late = waitsOn((ms) => [ms < 5_000 ? { ...whole, ...lack } : whole]);
  expect(await late.clock.run(late.waits.beforeFault())).toBeNull();
  expect(late.clock.now()).toBeGreaterThanOrEqual(5_000);
  const never = waitsOn(() => [{ ...whole, ...lack }]);
  expect(await never.clock.run(never.waits.beforeFault())).toContain(reason);
});

it.each([
  ['a watch is gone', [{ ...whole, watches: none }], 'inconclusive', 'a watch of a has not returned'],
  ['a watch keeps failing', [{ ...whole, watches: { ...none, open: 1 } }], 'inconclusive', 'a watch of a'],
  ['a lease is gone', [{ ...whole, leases: none }], 'inconclusive', 'a lease of a has not returned'],
  ['both have moved to another process', [etcdUse('a'), { ...whole, process: 'b' }], 'passed', ''],
  ['a watch has got its event', [{ ...whole, watches: { ...none, released: 1 } }], 'passed', ''],
])('judges a run in which %s', async (_, after, outcome, detail) => {
  let uses: readonly EtcdUse[] = [whole];
  const { clock, waits } = waitsOn(() => uses);
  await clock.run(waits.beforeFault());
  uses = after;
  expect(await clock.run(waits.check())).toMatchObject([{ outcome, detail: expect.stringContaining(detail) }]);
});
