/** Which failures of a probe are one outage. */
import { describe, expect, it } from 'vitest';
import { type Disruption, Disruptions } from '../../../../src/chaos/runner/faults/disruptions.ts';
import { FaultWatch } from '../../../../src/chaos/runner/faults/fault-watch.ts';
import { ProbeTally } from '../../../../src/chaos/runner/probes/probe-tally.ts';
import { good, refused } from '../attempts.ts';
import { FakeCluster, faultsOf } from '../clusters/fake-cluster.ts';

const coverage = [{ what: 'attempts', phase: 'run', required: 0, seen: 0, advice: '' }] as const;
const steady = '.'.repeat(30);

/**
 * `.` is good, `x` fails and `e` is excused, each in 100 ms. `|` begins a disruption, and `~` a time without one. The
 * limit is 2 s.
 */
function tallyOf(attempts: string): ProbeTally {
  const tally = new ProbeTally({ everyMs: 100, limits: { outageMs: 2_000, goodPercent: null, latency: null } }, 0);
  let disruption: Disruption | null = null;
  let askedMs = 0;
  for (const kind of attempts) {
    if (kind === '|' || kind === '~') disruption = kind === '|' ? { during: () => 'under it' } : null;
    else {
      const attempt = { askedMs, answeredMs: askedMs + 100, result: kind === '.' ? good : refused, disruption };
      if (kind === 'e') tally.excuse(attempt);
      else tally.add(attempt);
      askedMs += 100;
    }
  }
  return tally;
}

it.each([
  ['failures in turn', `|${'x..'.repeat(10)}`, 'every third request failed for 2.9 s under it (limit 2 s), from 0 s'],
  ['irregular failures', `|${'xx.x.'.repeat(5)}`, '15 of 24 requests failed for 2.5 s under it'],
  [
    'five failures, each before the stretch is whole',
    `|${`x${steady.slice(1)}`.repeat(5)}`,
    '5 of 121 requests failed',
  ],
  ['five failures, of which two are in a row', `|xx${'.........x'.repeat(3)}`, '5 of 32 requests failed'],
  ['a single success within a long outage', `|${'x'.repeat(15)}.${'x'.repeat(15)}.`, '30 of 31 requests failed'],
  ['an unbroken outage across two faults', `|${'x'.repeat(15)}|${'x'.repeat(15)}.`, 'down for 3.1 s, more than 2 s'],
  [
    'an outage that goes on in parts under the next fault',
    `|${'x'.repeat(10)}|${'x..'.repeat(6)}`,
    'for 2.7 s under it',
  ],
])('fails a probe for %s', (_, attempts, detail) => {
  expect(tallyOf(attempts + steady).verdict(coverage)).toMatchObject({
    code: 'outage',
    detail: expect.stringContaining(detail),
  });
});

it.each([
  ['a clean recovery', `|${'x'.repeat(12)}`, '1.3 s'],
  ['four stray failures after an outage', `|${'x'.repeat(12)}${'.........x'.repeat(4)}`, '1.3 s'],
  ['four stray failures', `|${'x.........'.repeat(4)}`, '200 ms'],
  ['failures with steady stretches between them', `|${`x${steady}`.repeat(8)}`, '200 ms'],
  ['failures under several faults', '|x..x..x..x..'.repeat(4), '200 ms'],
  ['failures around an excused attempt', `|${'x..x..x..x..e'.repeat(4)}`, '200 ms'],
  ['failures under a random fault', `|~${'x..'.repeat(20)}`, '200 ms'],
  ['intermittent failures within the limit', `|${'x..'.repeat(6)}`, '1.7 s'],
])('passes a probe after %s', (_, attempts, longest) => {
  expect(tallyOf(attempts + steady).verdict(coverage)).toMatchObject({
    outcome: 'passed',
    detail: expect.stringContaining(`the longest outage lasted ${longest};`),
  });
});

it('draws an intermittent outage as one span', () => {
  expect(tallyOf(`.|${'x..'.repeat(10)}`).bad).toEqual([{ fromMs: 100, toMs: 3_000 }]);
});

it('blames the outage that broke the limit, and not the one at which the run was stopped', () => {
  expect(tallyOf(`.${'x'.repeat(25)}${steady}xx`).verdict(coverage, true)).toMatchObject({
    detail: expect.stringMatching(/^down for 2.6 s, more than 2 s, from 0.1 s/),
    when: { fromMs: 100 },
  });
});

describe('a new disruption', () => {
  /** Returns a function that says whether one has begun since its last call. */
  function follow(cluster: FakeCluster): () => boolean | null {
    const { run, clock } = cluster;
    const disruptions = new Disruptions(new FaultWatch(run.observer, clock).timeline, run.observer, clock);
    let last: Disruption | null = null;
    return () => {
      const before = last;
      last = disruptions.current();
      return last && last !== before;
    };
  }

  it('begins with each fault, and not with a heal', () => {
    const cluster = new FakeCluster();
    const isNew = follow(cluster);
    const changes = [() => {}, () => cluster.inject('pause a'), () => cluster.heal(), () => cluster.inject('kill b')];
    expect(changes.map((change) => [change(), isNew()][1])).toEqual([null, true, false, true]);
  });

  it('begins with each member of a rolling restart', () => {
    const cluster = new FakeCluster();
    const isNew = follow(cluster);
    cluster.inject('rolling-restart');
    isNew();
    const seen = ['b', 'c'].flatMap((name, at) =>
      (['stopping', 'running'] as const).map((state) => {
        cluster.set(name, {}, { state, startedMs: Number.MAX_SAFE_INTEGER - 9 + at });
        return isNew();
      }),
    );
    expect(seen).toEqual([true, false, true, false]);
  });

  it('begins with each move of elections', () => {
    const cluster = new FakeCluster();
    const { run, clock } = cluster;
    const { timeline } = new FaultWatch(run.observer, clock);
    const [fault] = faultsOf('pause a', cluster.participants);
    if (fault !== undefined) timeline.inject({ ...fault, type: 'elections' }, 0);
    const disruptions = new Disruptions(timeline, run.observer, clock);
    cluster.elect('a');
    const seen = [disruptions.current(), disruptions.current()];
    cluster.set('a', { role: 'follower' });
    cluster.elect('b');
    seen.push(disruptions.current());
    expect([seen[0] === seen[1], seen[1] === seen[2]]).toEqual([true, false]);
  });

  it('begins with each cut of a flap', async () => {
    const cluster = new FakeCluster();
    const isNew = follow(cluster);
    cluster.inject('partition --isolate a --flap 1s');
    const seen = [];
    for (let second = 0; second < 5; second++) {
      seen.push(isNew());
      await cluster.clock.advance(1_000);
    }
    expect(seen).toEqual([true, false, true, false, true]);
  });

  it('begins only after a random fault', () => {
    const cluster = new FakeCluster();
    const isNew = follow(cluster);
    cluster.inject('delay 100ms±50ms');
    expect(isNew()).toBeNull();
    cluster.heal();
    expect(isNew()).toBe(true);
  });
});
