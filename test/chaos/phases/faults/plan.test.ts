import { describe, expect, it } from 'vitest';
import { seededRandom } from '../../../../src/base/algorithms/prng.ts';
import { choicesOf, termsOf } from '../../../../src/chaos/phases/faults/choices.ts';
import { faultsIn } from '../../../../src/chaos/phases/faults/move.ts';
import { combinationOf, planOf } from '../../../../src/chaos/phases/faults/plan.ts';
import { stepsOf, trialWords } from '../../../../src/chaos/phases/faults/trial.ts';
import { TrialSelection } from '../../../../src/chaos/search/selection.ts';
import { scenarioText } from '../../../../src/chaos/search/subject.ts';
import { holdOf } from '../../../../src/chaos/search/timing.ts';
import { faultKinds } from '../../../../src/faults/table.ts';
import { liveMember, liveProcess } from '../../../support/faults/participants.ts';
import { call, ledgerOf, roles, scenarioOf, shop } from './shop.ts';

const choices = choicesOf(shop);
const words = choices.map((choice) => choice.words);
const plan = (seed: number, text = 'load: false') => planOf(scenarioOf(text), choices, roles, seededRandom(seed));

describe('choice faults', () => {
  it('cover every kind in the table, with each of its samples', () => {
    const five = choicesOf({
      ...shop,
      participants: [...shop.participants, liveMember('etcd4'), liveMember('etcd5')],
    });
    expect(new Set(five.map(({ verb }) => verb))).toEqual(
      new Set(faultKinds.flatMap(({ type, isArmed }) => (isArmed || type === 'elect' ? [] : type))),
    );
    for (const { type, samples = [] } of faultKinds)
      for (const [, sample] of samples)
        expect(five.map((choice) => choice.sample)).toContain(`${type} ${sample}`.trim());
  });

  it('target the links and members in use, and never a task', () => {
    const cuts = words.flatMap((line) => /^partition --link (\S+=\S+)$/.exec(line)?.[1] ?? []);
    expect(cuts).toEqual(['proxy=web', 'web=used-by:web', 'web=etcd', 'web=redis']);
    expect(words).toContain('partition --isolate used-by:web');
    expect(words.join()).not.toContain('migrate');
  });

  it("name the members of another cluster by their roles, and leave out etcd's faults", () => {
    const participants = [liveProcess('web'), ...['a', 'b', 'c'].map((name) => liveProcess(name, { cluster: 'db' }))];
    const found = choicesOf({ participants, tasks: [], calls: [call('a', 'b'), call('web', 'a')] }).map(
      (choice) => choice.words,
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
    const wanted = choices.filter((choice) => new TrialSelection(explore).allows(termsOf(choice)));
    expect(wanted.map((choice) => choice.words)).toEqual(['kill proxy', 'kill redis', 'kill mailer', 'pause redis']);
  });
});

describe('a plan', () => {
  it('is ordered by the seed', () => {
    expect(plan(1)).toEqual(plan(1));
    expect(plan(1).singles).not.toEqual(plan(2).singles);
  });

  it('begins with short faults on dependencies, and ends with the probed process', () => {
    const { singles } = planOf(scenarioOf('load: false'), choices, { ...roles, etcds: [] }, seededRandom(1));
    for (const trial of singles.slice(0, 6))
      expect(trialWords(trial)).toMatch(/^(?:restart|cut-after|silence|kill .* 1s)/);
    const isOnProxy = singles.map((trial) => faultsIn(trial)[0]?.choice.aim.group === 'proxy');
    expect(isOnProxy.indexOf(true)).toBe(isOnProxy.lastIndexOf(false) + 1);
  });

  it.each([
    ['', '10s'],
    [', outage: < 5s', '1s'],
  ])('restarts a dependency while a probe { tcp%s } is idle for %s', (limit, idle) => {
    const steps = plan(1, `probes: { a: { tcp: "localhost:1"${limit} } }`).singles.flatMap(stepsOf);
    expect(steps).toContainEqual({ fault: 'restart redis', idle });
  });

  it('refuses the links to a service in place of its restart', () => {
    const db = { name: 'db', entry: 'db', addresses: [], isService: true } as const;
    const scenario = scenarioOf('probes: { a: { tcp: "localhost:1" } }\nexplore: { only: [restart db] }');
    const fitting = choicesOf({ participants: [liveProcess('web'), db], tasks: [], calls: [call('web', 'db')] });
    const wanted = fitting.filter((choice) => new TrialSelection(scenario.explore).allows(termsOf(choice)));
    const { singles } = planOf(scenario, wanted, { dependencies: ['db'], etcds: [], probed: ['web'] }, seededRandom(1));
    expect(singles.map(trialWords)).toEqual(
      ['1s', '1s, while idle', '6s', '24s'].map((time) => `partition --link web=db --mode refuse --for ${time}`),
    );
  });

  it("has the faults that break etcd's clients among its first trials, and runs the actions during a fail-over", () => {
    const first = plan(1, 'actions: { save: { exec: ./save } }').singles.slice(0, 12);
    expect(first.map(trialWords)).toEqual(
      expect.arrayContaining([
        'kill leader --for 6s',
        'kill all --for 1s',
        'partition --isolate used-by:web --for 6s',
        'disk all --slow 300ms --for 6s',
      ]),
    );
    expect(first.map(stepsOf)).toContainEqual([
      { fault: 'kill leader', for: '6s' },
      { action: 'save' },
      { wait: 'recovered' },
    ]);
  });

  it('names the loss of each dependency as essential', async () => {
    const { essentials } = await ledgerOf(1);
    expect(Object.fromEntries(essentials.map(({ name, entries }) => [name, entries[0]?.shardKey]))).toEqual({
      'the loss of etcd': 'kill all',
      'the loss of redis': 'restart redis',
      'the loss of web': 'restart web',
    });
  });

  it('has each trial in exactly one shard, whatever the seeds', async () => {
    const shards = await Promise.all([1, 2, 3, 4, 5].map((index) => ledgerOf(index, { index, count: 5 })));
    const whole = (await ledgerOf(9)).entries.map(({ shardKey }) => shardKey);
    expect(shards.flatMap(({ entries }) => entries.map(({ shardKey }) => shardKey)).sort()).toEqual(whole.sort());
    for (const { entries } of shards) expect(entries.length).toBeGreaterThan(whole.length / 12);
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

  it('shares no cluster if a check runs only at the end', () => {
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
    const steps = [...plan(1).singles, combinationOf(choices, 6_000, seededRandom(1))].flatMap(stepsOf);
    const written = scenarioOf(scenarioText(subject, { steps, seed: 7, cwd: '..', comment: ['a\nrun: b\rname: c'] }));
    expect(written).toMatchObject({ name: 'shop', app: subject.scenario.app, seed: 7, cwd: '..', isFair: true });
    expect(written.steps).toHaveLength(steps.length);
  });
});

it('tries every fault of the relay on the link to a service, and none on the service itself', () => {
  const db = { name: 'db', entry: 'db', addresses: [], isService: true } as const;
  const topology = { participants: [liveProcess('web'), db], tasks: [], calls: [call('web', 'db')] };
  const verbs = choicesOf(topology).flatMap(({ verb, words }) => (words.includes('db') ? verb : []));
  expect(new Set(verbs)).toEqual(new Set(['partition', 'delay', 'rate', 'cut-after', 'silence']));
});
