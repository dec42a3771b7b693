import { expect, it } from 'vitest';
import { FaultWatch } from '../../../../src/chaos/runner/faults/fault-watch.ts';
import type { ObservedRun } from '../../../../src/chaos/runner/faults/observed-run.ts';
import type { BoundProbe } from '../../../../src/chaos/runner/probes/bound-probe.ts';
import { followFaults } from '../../../../src/chaos/runner/probes/excuses.ts';
import { lateAnswer } from '../../../../src/chaos/runner/probes/probe-tally.ts';
import { liveMember } from '../../../support/faults/participants.ts';
import { ManualClock } from '../../../support/manual-clock.ts';

const probe = {
  check: { type: 'exec' },
  ports: [],
  limits: { outageMs: 10_000, latency: null },
} as unknown as BoundProbe;
const injection = { type: 'kill', target: 'etcd1', losesUnsynced: false, tearsWal: false };

it.each([
  { awaitsEtcd: true, outageMs: 30_000, lateMs: 25_000, isExcused: true },
  { awaitsEtcd: true, outageMs: 30_000, lateMs: 35_000, isExcused: false },
  { awaitsEtcd: true, outageMs: 6_000, lateMs: 11_000, isExcused: false },
  { awaitsEtcd: false, outageMs: 30_000, lateMs: 11_000, isExcused: false },
])(
  "allows for a client's back-off after a long outage of etcd: %j",
  async ({ awaitsEtcd, outageMs, lateMs, isExcused }) => {
    const clock = new ManualClock();
    let emit = (_event: object) => {};
    const observer = {
      observation: () => ({ processes: [], faults: [] }),
      subscribe: () => () => {},
      follow(listener: typeof emit) {
        emit = listener;
        return () => {};
      },
    };
    const run = {
      observer,
      participants: [liveMember('etcd1')],
      supervisor: { processes: [] },
      faults: { faults: () => [] },
    } as unknown as ObservedRun;
    const { excuse } = followFaults(
      probe,
      { run, isFair: true, awaitsEtcd, clock, faults: new FaultWatch(run.observer, clock) },
      new AbortController().signal,
    );
    emit({
      type: 'fault-injected',
      fault: { id: 'f1', injection, targets: ['etcd1'], links: [], injectedMs: clock.now() },
    });
    await clock.advance(outageMs);
    emit({ type: 'fault-healed', id: 'f1' });
    const atMs = clock.monotonicMs() + lateMs;
    expect(excuse?.weigh({ askedMs: atMs, answeredMs: atMs, result: lateAnswer(0) }) === null).toBe(isExcused);
  },
);
