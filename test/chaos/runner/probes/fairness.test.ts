import { describe, expect, it } from 'vitest';
import { healthyRunOf } from '../../../../src/chaos/phases/faults/aims.ts';
import { errorLatency, isExcused } from '../../../../src/chaos/runner/faults/outages.ts';
import { backOffMs, withHarm } from '../../../../src/chaos/runner/faults/timeline.ts';
import { Excuse } from '../../../../src/chaos/runner/probes/fairness.ts';
import { ProbeTally } from '../../../../src/chaos/runner/probes/probe-tally.ts';
import { parseFault } from '../../../../src/faults/planning/parse.ts';
import { planFault } from '../../../../src/faults/planning/plan.ts';
import { isInjection } from '../../../../src/faults/table.ts';
import { scenarioOf, shop } from '../../phases/faults/shop.ts';
import { good, refused } from '../attempts.ts';

function factsOf(words: string) {
  const parsed = parseFault(words.split(' '));
  const plan =
    parsed.ok && isInjection(parsed.value) && planFault(parsed.value, healthyRunOf(shop), { below: () => 0 });
  if (plan === false || !plan.ok) throw new Error(`${words} does not fit`);
  const { command, targets, links = [] } = plan.value;
  return withHarm({ injection: command, targets, links, healsMs: command.forMs ?? null });
}

const page = 'http: "http://proxy/"';

describe('a probe in a fair scenario', () => {
  it.each([
    [page, 'kill etcd2', false],
    [page, 'partition --link web=etcd2', false],
    [page, 'partition --isolate etcd2', false],
    [page, 'partition --bridge etcd2', false],
    [page, 'rolling-restart', false],
    [page, 'compact', false],
    [page, 'kill mailer', false],
    [page, 'throttle mailer 20%', false],
    [page, 'kill etcd1; pause etcd3', true],
    [page, 'kill etcd1; rolling-restart', true],
    [page, 'partition --isolate etcd1; partition --link web=etcd2', true],
    [page, 'partition --link etcd>web', true],
    [page, 'alarm etcd1 --nospace', true],
    [page, 'restore', true],
    [page, 'pause proxy', true],
    [page, 'kill redis', true],
    [page, 'delay 1s --link web=redis', true],
    [page, 'cut-after 0 --link redis>web', true],
    [`${page}, latency: < 1s`, 'delay 1s --link web=redis', false],
    [`${page}, latency: < 1s`, 'throttle proxy 20%', true],
    [`${page}, latency: < 1s, needs: [web, redis]`, 'delay 1s --link web=redis', true],
    [`${page}, needs: [web]`, 'kill redis', false],
    [`${page}, needs: [web]`, 'delay 1s --link web=redis', false],
    [`${page}, needs: [mailer]`, 'kill mailer', true],
    ['command: audit', 'kill mailer', true],
    ['command: audit', 'kill etcd1', false],
    ['command: audit', 'cut-after 0 --link redis>web', false],
    ['command: audit', 'cut-after 0 --link redis>web --for 5s', true],
  ])('{ %s } is excused by %s: %s', (keys, faults, expected) => {
    const [probe] = scenarioOf(`probes: { a: { ${keys} } }`).probes;
    const asked = shop.participants.filter(({ name }) => keys.includes(`//${name}/`));
    expect(probe?.type === 'polled' && isExcused(probe, asked, shop, faults.split('; ').map(factsOf))).toBe(expected);
  });

  it.each([
    [page, 'partition --link web=redis', 'required'],
    [page, 'pause redis', 'required'],
    [page, 'pause proxy; partition --link web=redis', 'waived'],
    [page, 'cut-after 0 --link redis>web', null],
    [`${page}, needs: [web, redis]`, 'partition --link web=redis', 'waived'],
    ['command: audit', 'pause web', 'waived'],
  ])('for { %s } under %s, an error in time is %s', (keys, faults, expected) => {
    const [probe] = scenarioOf(`probes: { a: { ${keys}, latency: < 1s } }`).probes;
    const asked = shop.participants.filter(({ name }) => keys.includes(`//${name}/`));
    expect(probe?.type === 'polled' && errorLatency(probe, asked, shop, faults.split('; ').map(factsOf))).toBe(
      expected,
    );
  });

  const bad = (ms: number) => ({ askedMs: ms, answeredMs: ms, result: refused });
  const healedAt = (ms: number) => new Excuse({ outageMs: 5_000, goodPercent: null, latency: null }, () => ms);

  it('counts an outage from the heal', () => {
    const excuse = healedAt(20_000);
    expect([excuse.weigh(bad(1_000)), excuse.weigh(bad(25_000))]).toEqual([null, null]);
    expect(excuse.weigh(bad(25_001))).toMatchObject({
      askedMs: 20_000,
      isOverdue: true,
    });
  });

  it("adds TCP's back-off to one recovery only", () => {
    let healMs = 20_000;
    const excuse = new Excuse({ outageMs: 5_000, goodPercent: null, latency: null }, () => healMs);
    excuse.allowBackOff(40_000);
    expect(excuse.weigh(bad(26_000))).toBeNull();
    excuse.weigh({ ...bad(27_000), result: good });
    healMs = 30_000;
    expect(excuse.weigh(bad(36_000))).toMatchObject({ isOverdue: true });
  });

  it.each([
    ['partition --link web=redis', 6_000],
    ['partition --link web=redis --mode refuse', 0],
    ['kill redis', 0],
  ])('after 6 s of %s, allows a back-off of %i ms', (words, ms) => {
    expect(backOffMs(factsOf(words), 6_000)).toBe(ms);
  });

  it('is not excused after an idle period', () => {
    const excuse = healedAt(20_000);
    excuse.expire(21_000);
    expect(excuse.weigh(bad(21_001))).toEqual(bad(21_001));
  });

  it.each([
    [{ ...bad(5_400), result: good }, 'back too late: down for 5.4 s after the fault (limit 5 s)', 5_400],
    [bad(5_400), 'not back yet: down for 5.4 s after the fault (limit 5 s)', undefined],
    [bad(11_000), 'never came back: down for 11 s after the fault (limit 5 s), from 0 s into the run: ', undefined],
  ])('distinguishes a late recovery from no recovery (%#)', (last, text, backAfterMs) => {
    const tally = new ProbeTally({ everyMs: 100, limits: { outageMs: 5_000, goodPercent: null, latency: null } }, 0);
    tally.add({ ...bad(5_100), askedMs: 0, isOverdue: true });
    tally.add(last);
    const verdict = tally.verdict([{ what: 'attempts', phase: 'run', required: 1, seen: 2, advice: '' }]);
    expect([verdict.detail.slice(0, text.length), verdict.backAfterMs]).toEqual([text, backAfterMs]);
    expect(verdict.staysDown ?? false).toBe(text.startsWith('never'));
  });

  it('is not excused before the first fault, or after it has recovered', () => {
    expect(healedAt(Number.NEGATIVE_INFINITY).weigh(bad(0))).toEqual(bad(0));
    const excuse = healedAt(0);
    excuse.weigh({ ...bad(1_000), result: good });
    expect(excuse.weigh(bad(1_100))).toEqual(bad(1_100));
  });
});
