import { describe, expect, it } from 'vitest';
import { seededRandom } from '../../../src/base/prng.ts';
import { candidatesOf, isWanted } from '../../../src/chaos/explore/candidates.ts';
import { holdOf, planOf, sequenceOf } from '../../../src/chaos/explore/plan.ts';
import { scenarioText } from '../../../src/chaos/explore/subject.ts';
import { stepsOf, trialWords } from '../../../src/chaos/explore/trial.ts';
import { faultKinds } from '../../../src/faults/table.ts';
import { liveMember, liveProcess } from '../../support/participants.ts';
import { call, scenarioOf, shop } from './shop.ts';

const candidates = candidatesOf(shop);
const words = candidates.map((one) => one.words);
const plan = (seed: number, text = 'load: false') => planOf(scenarioOf(text), candidates, seededRandom(seed));

describe('the faults that are tried', () => {
  it('are of every kind in the table, with each of its samples', () => {
    const five = candidatesOf({
      ...shop,
      participants: [...shop.participants, liveMember('etcd4'), liveMember('etcd5')],
    });
    expect(new Set(five.map(({ verb }) => verb))).toEqual(
      new Set(faultKinds.flatMap(({ type, isArmed }) => (isArmed ? [] : type))),
    );
    for (const { type, samples = [] } of faultKinds)
      for (const [, sample] of samples) expect(five.map((one) => one.sample)).toContain(`${type} ${sample}`.trim());
  });

  it('aim at the links and members that are in use, and never at a task', () => {
    const cuts = words.flatMap((one) => /^partition --link (\S+=\S+)$/.exec(one)?.[1] ?? []);
    expect(cuts).toEqual(['proxy=web', 'web=used-by:web', 'web=etcd', 'web=redis']);
    expect(words).toContain('partition --isolate used-by:web');
    expect(words.join()).not.toContain('migrate');
  });

  it("name the members of another cluster by their roles, and leave out etcd's faults", () => {
    const participants = [liveProcess('web'), ...['a', 'b', 'c'].map((name) => liveProcess(name, { cluster: 'db' }))];
    const found = candidatesOf({ participants, tasks: [], calls: [call('a', 'b'), call('web', 'a')] }).map(
      (one) => one.words,
    );
    expect(found).toEqual(
      expect.arrayContaining([
        'partition --isolate leader',
        'partition --link leader=follower',
        'partition --link web=a,web=b,web=c',
      ]),
    );
    expect(found.join()).not.toMatch(/compact|restore|disk/);
  });

  it('are narrowed by only and except', () => {
    const { explore } = scenarioOf('explore: { only: [kill, pause redis], except: [etcd, kill web] }');
    const wanted = candidates.filter((one) => isWanted(one, explore));
    expect(wanted.map((one) => one.words)).toEqual(['kill proxy', 'kill redis', 'kill mailer', 'pause redis']);
  });
});

describe('a plan', () => {
  it('begins with the likeliest faults, in an order that the seed decides', () => {
    expect(plan(1)).toEqual(plan(1));
    expect(plan(1).singles).not.toEqual(plan(2).singles);
    expect(
      new Set(
        plan(1)
          .singles.slice(0, 20)
          .map(([fault]) => fault?.candidate.rank),
      ),
    ).toEqual(new Set([1]));
  });

  it('changes something behind a cut, if the caller could miss it', () => {
    const pairs = plan(1).pairs.map(trialWords);
    expect(pairs).toContain('partition --link web=etcd --for 6s, meanwhile compact');
    expect(pairs).toContain('partition --link web=redis --for 6s, meanwhile restart redis');
    expect(pairs).not.toContain('partition --link web=redis --for 6s, meanwhile compact');
  });

  it.each([
    ['probes: { a: { tcp: "localhost:1", outage: < 5s } }', 6_000],
    ['probes: { a: { tcp: "localhost:1", outage: < 5s, every: 2s } }', 12_000],
    ['cluster: {}\nexpect: { leaderless: < 30s }', 48_000],
    ['explore: { hold: 1s }', 1_000],
  ])('holds a fault for longer than the limits of %j', (text, ms) => {
    expect(holdOf(scenarioOf(text))).toBe(ms);
  });

  it('shares no cluster if something is judged only in the end', () => {
    expect(plan(1).sharesClusters).toBe(true);
    expect(plan(1, 'load: { command: ./load }').sharesClusters).toBe(false);
    expect(plan(1, 'load: false\nexpect: { command: ./audit }').sharesClusters).toBe(false);
  });

  it("becomes a scenario that keeps the user's values, whatever the comment says", () => {
    const text = '{ run: { command: "a #b", env: { VERSION: 1.10, ID: 007 } }, load: false }';
    const subject = {
      file: 'a.yaml',
      text,
      scenario: scenarioOf(text),
      flags: { etcd: null, members: null, procfile: null, formation: null },
    };
    const steps = [...plan(1).singles, sequenceOf(candidates, 6_000, seededRandom(1))].flatMap(stepsOf);
    const written = scenarioOf(scenarioText(subject, { steps, seed: 7, cwd: '..', comment: ['a\nrun: b\rname: c'] }));
    expect(written).toMatchObject({ name: 'shop', app: subject.scenario.app, seed: 7, cwd: '..', isFair: true });
    expect(written.steps).toHaveLength(steps.length);
  });
});

it('tries every fault of the relay on the link to a service, and none on the service itself', () => {
  const db = { name: 'db', entry: 'db', addresses: [], isService: true } as const;
  const topology = { participants: [liveProcess('web'), db], tasks: [], calls: [call('web', 'db')] };
  const verbs = candidatesOf(topology).flatMap(({ verb, words }) => (words.includes('db') ? verb : []));
  expect(new Set(verbs)).toEqual(new Set(['partition', 'delay', 'rate', 'cut-after']));
});
