import { expect, it } from 'vitest';
import { Downtime, untilBack, untilReady } from '../../../../src/chaos/runner/faults/downtime.ts';
import { FaultWatch } from '../../../../src/chaos/runner/faults/fault-watch.ts';
import { FakeCluster } from '../clusters/fake-cluster.ts';

it('counts a restarted member as down until it reports a role, and for probes until it is ready', async () => {
  const cluster = new FakeCluster();
  const { run, clock } = cluster;
  const { timeline } = new FaultWatch(run.observer, clock);
  const rules = [untilBack, untilReady].map((rule) => new Downtime(timeline, rule));
  const down = () =>
    rules.map((rule) =>
      rule
        .faultsAt(clock.now(), run.observer.observation().processes)
        .flatMap(({ targets }) => targets)
        .join(),
    );
  cluster.inject('kill b');
  expect(down()).toEqual(['b', 'b']);
  cluster.heal();
  cluster.set('b', { role: 'follower' }, { ready: false, startedMs: 0 });
  expect(down()).toEqual(['', 'b']);
  await clock.advance(30_000);
  cluster.set('b', { role: null }, { ready: false });
  expect(down()).toEqual(['', '']);
});
