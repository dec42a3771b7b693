import { expect, it } from 'vitest';
import { FaultWatch } from '../../../../src/chaos/runner/faults/fault-watch.ts';
import type { BoundProbe } from '../../../../src/chaos/runner/probes/bound-probe.ts';
import { followFaults } from '../../../../src/chaos/runner/probes/excuses.ts';
import { ProbeTally } from '../../../../src/chaos/runner/probes/probe-tally.ts';
import type { AttemptFailure } from '../../../../src/supervisor/ready/check.ts';
import { good, refused } from '../attempts.ts';
import { FakeCluster } from '../clusters/fake-cluster.ts';

const unavailable: AttemptFailure = { type: 'unavailable', code: 'status', status: 503, message: 'status 503' };
const limits = { outageMs: 300, goodPercent: null, latency: null };

it.each([
  ['.xxxxxx55', 'from 0.1 s: status 503 (at first: refused)', 503],
  ['.x55555x.', 'from 0.1 s: status 503 (at first: refused)', 503],
  ['.xxxxx5.', 'from 0.1 s: refused', undefined],
])('names the outage %s by its lasting error', (attempts, ending, status) => {
  const tally = new ProbeTally({ everyMs: 100, limits }, 0);
  for (const [at, kind] of [...attempts].entries())
    tally.add({ askedMs: 100 * at, answeredMs: 100 * at + 10, result: { x: refused, 5: unavailable }[kind] ?? good });
  const { detail, failure } = tally.verdict([{ what: 'attempts', phase: 'run', required: 0, seen: 0, advice: '' }]);
  expect([detail.slice(-ending.length), failure?.status]).toEqual([ending, status]);
});

it('excuses a slow start after a kill that heals before the new instance is spawned', async () => {
  const cluster = new FakeCluster(['web']);
  const { run, clock } = cluster;
  const probe = { check: { type: 'http' }, process: 'web', ports: [], limits } as unknown as BoundProbe;
  const { excuse } = followFaults(
    probe,
    { run, isFair: true, clock, faults: new FaultWatch(run.observer, clock) },
    new AbortController().signal,
  );
  await clock.advance(1_000);
  cluster.inject('kill web');
  await clock.advance(1_000);
  cluster.set('web', {}, { ready: false, pid: null, startedMs: 0 });
  cluster.heal();
  cluster.set('web', {}, { ready: false, pid: 2, startedMs: clock.now() });
  await clock.advance(9_000);
  expect(excuse?.weigh({ askedMs: clock.now(), answeredMs: clock.now(), result: refused })).toBeNull();
});
