import { expect, it } from 'vitest';
import type { FaultEntry } from '../../../../src/chaos/phases/faults/batches.ts';
import { choicesOf, termsOf } from '../../../../src/chaos/phases/faults/choices.ts';
import { slowReconnects } from '../../../../src/chaos/phases/faults/etcd-caveats.ts';
import { recoveriesOf, stepsOf, trialWords } from '../../../../src/chaos/phases/faults/trial.ts';
import type { ScenarioResult } from '../../../../src/chaos/result/result.ts';
import { TrialLedger } from '../../../../src/chaos/search/ledger.ts';
import { learnedText } from '../../../../src/chaos/search/result.ts';
import { TrialSelection } from '../../../../src/chaos/search/selection.ts';
import { type EtcdUse, scratchKeys } from '../../../../src/faults/model/etcd-use.ts';
import { etcdUse } from '../../../support/faults/etcd-use.ts';
import { liveProcess } from '../../../support/faults/participants.ts';
import { byCode } from '../limits.ts';
import { call, faultPhaseOf, scenarioOf, shop } from './shop.ts';

const isolations = (time: string) =>
  [1, 2, 3].map((at) => `partition --isolate etcd${at} --for ${time}`).join(', then ');
const cut = 'partition --link web=etcd --mode refuse --for';

async function planned(use: Partial<EtcdUse>, text = 'load: false') {
  const scenario = scenarioOf(text);
  const phase = faultPhaseOf(scenario);
  const ledger = new TrialLedger(phase, new TrialSelection(scenario.explore));
  const topology = { ...shop, calls: [call('web', 'etcd2')], etcdUses: [etcdUse('web', use)] };
  ledger.add(await phase.propose(topology));
  const urgent = ledger.urgent as readonly FaultEntry[];
  const { caveats } = byCode(phase.limits(urgent));
  return { phase, ledger, topology, urgent, caveats, words: urgent.map(({ trial }) => trialWords(trial)) };
}

const silences = [1, 2, 3].map((at) => `offline etcd${at} --for 6s`).join(', then ');
const onMembers = [silences, 'kill leader --for 6s'];

it.each<[Partial<EtcdUse>, readonly string[]]>([
  [{}, ['kill all --for 1s', isolations('6s'), ...onMembers]],
  [{ features: ['login'] }, ['write, then kill all --for 1s', isolations('6s'), ...onMembers]],
  [
    { features: ['renewal'], ttls: [5] },
    ['kill all --for 1s', isolations('6s'), ...onMembers, `${cut} 15s`, 'kill all --for 15s, then wait 7s'],
  ],
  [
    { features: ['watch'], readAfterEvent: 'Txn' },
    [
      'kill all --for 1s',
      `write and compact, then ${isolations('10s')}`,
      ...onMembers,
      `${cut} 6s, meanwhile write and compact`,
    ],
  ],
])('derives the essential trials from the use %j', async (use, expected) => {
  const { words, caveats, urgent } = await planned(use);
  expect({ words, caveats }).toEqual({ words: expected, caveats: [] });
  for (const { trial } of urgent)
    expect(stepsOf(trial).filter(({ wait }) => wait === 'recovered')).toHaveLength(recoveriesOf(trial));
});

it('fails the read after an event if a probe would notice the missed change', async () => {
  const text = 'probes: { fresh: { put: colour, exec: cat colour, outage: 3s } }';
  const { words } = await planned({ features: ['watch'], readAfterEvent: 'Txn' }, text);
  expect(words).toContain(`call --link 'web>etcd' --match Txn --before '${cut} 6s'`);
});

it('takes one of the instances that share a lease offline with a member, for longer than the TTL', async () => {
  const instances = ['vault.1', 'vault.2'];
  const proposals = await faultPhaseOf(scenarioOf('load: false')).propose({
    participants: [...shop.participants, ...instances.map((name) => liveProcess(name, { entry: 'vault' }))],
    tasks: [],
    calls: instances.map((name) => call(name, 'etcd1')),
    etcdUses: instances.map((name) => etcdUse(name, { ttls: [15] })),
  });
  expect(proposals.map(({ trial }) => trialWords(trial))).toContain('offline etcd1 vault.1 --for 21s');
});

it('says before the trials, and only once, that a limit is below a TTL', async () => {
  const { phase } = await planned({ ttls: [15] }, 'probes: { save: { exec: save, outage: 10s } }');
  expect([phase.wording.announce([]).slice(1), phase.wording.announce([]).slice(1)]).toEqual([
    [expect.stringMatching(/^save allows an outage of 10 s, but web's lease has a TTL of 15 s\..*outage: 27s$/)],
    [],
  ]);
});

it('tries each way to fail, on etcd and on its client, before it shrinks a finding', async () => {
  const proposals = await faultPhaseOf(scenarioOf('load: false')).propose({ ...shop, etcdUses: [etcdUse('web')] });
  const early = proposals.filter(({ priority }) => priority === 'early');
  expect(early.map(({ trial }) => trialWords(trial))).toEqual(
    expect.arrayContaining([expect.stringMatching(/^pause used-by:web/), expect.stringMatching(/^pause (?!used-by)/)]),
  );
});

it('starts each essential trial on its own stack, without waiting for another', async () => {
  const { phase, ledger, urgent } = await planned({ ttls: [5] });
  for (const [at, entry] of urgent.entries()) {
    const queue = { entries: ledger.entries as readonly FaultEntry[], offered: urgent.slice(at), running: [] };
    expect(phase.batchOf(queue, 600_000)).toEqual([entry]);
    ledger.start(entry);
  }
});

it('assumes every use under TLS, and says so', async () => {
  const { words, caveats, topology } = await planned({ unreadable: 'TLS' });
  expect(words).toEqual((await planned({ features: ['watch', 'login'], ttls: [10] })).words);
  expect(learnedText(topology)).toContain('cannot be read (TLS)');
  expect(caveats).toEqual([expect.stringMatching(/TTL .* unknown.* explore\.hold/)]);
});

it('names a hold for a TTL that is too long, and waits that TTL out with it', async () => {
  const { phase, urgent } = await planned({ ttls: [300] });
  expect(phase.limits(urgent).qualifiers).toMatchObject([
    { code: 'unchecked-etcd-use', text: expect.stringContaining('hold: 330s') },
  ]);
  const { words, caveats } = await planned({ ttls: [300] }, 'explore: { hold: 330s }');
  expect(caveats).toEqual([]);
  expect(words).toContain('kill all --for 5m30s, then wait 5m2s');
});

it.each([
  [1, [`put '${scratchKeys[1]}' 1`, `del '${scratchKeys[1]}'`]],
  [3, ['lease grant 1']],
])("writes outside the application's ranges if they cover %i scratch keys", async (count, writes) => {
  const { urgent } = await planned({ features: ['watch'], coveredKeys: scratchKeys.slice(0, count) });
  expect(new Set(urgent.flatMap(({ trial }) => stepsOf(trial)).flatMap(({ etcdctl }) => etcdctl ?? []))).toEqual(
    new Set(writes),
  );
});

it.each([
  ['load: false', 1],
  ['cluster: { members: 3 }', 0],
])('without a scratch key, "%s" leaves %i reasons against a pass', async (text, count) => {
  const { phase, urgent } = await planned({ features: ['watch'], coveredKeys: scratchKeys }, text);
  expect(byCode(phase.limits(urgent)).passBlockers).toHaveLength(count);
});

it('plans the same faults whether or not a connection is still open', () => {
  const closed = { ...shop, calls: shop.calls.map((open) => ({ ...open, connections: 0 })) };
  expect(choicesOf(closed)).toEqual(choicesOf(shop));
});

it('selects the member that a client uses by its name', () => {
  const selection = new TrialSelection({ only: ['kill etcd2'], except: [] });
  expect(choicesOf(shop).find((choice) => selection.allows(termsOf(choice)))?.words).toBe('kill used-by:web');
});

it.each([
  [
    ['etcd1', 'etcd2'],
    ['kill etcd1', 'kill etcd2'],
  ],
  [['etcd1', 'etcd2', 'etcd3'], ['kill follower']],
])('accepts used-by in a pattern if the process calls %j', (members, words) => {
  const selection = new TrialSelection({ only: ['kill used-by:web'], except: ['--lose-unsynced', '--tear-wal'] });
  const choices = choicesOf({ ...shop, calls: members.map((member) => call('web', member)) });
  expect(choices.filter((one) => selection.allows(termsOf(one))).map((one) => one.words)).toEqual(words);
});

it.each([
  [0, 2],
  [1, 0],
])('with %i watch events, says of %i trials that no watched key changed', async (seen, count) => {
  const { phase, urgent } = await planned({ features: ['watch'] });
  const checks = [{ name: 'watches and leases', coverage: [{ what: 'watch events', phase: 'run', seen }] }] as const;
  expect(byCode(phase.limits(urgent.map((entry) => ({ ...entry, outcome: 'passed', checks })))).caveats).toHaveLength(
    count,
  );
});

it.each([
  [39_000, []],
  [44_000, [expect.stringContaining('page was back 14 s after an outage of 30 s')]],
])('names a reconnect at %i ms if it has needed the time for a back-off', (toMs, expected) => {
  const result: Partial<ScenarioResult> = {
    outcome: 'passed',
    topology: { ...shop, processes: [], etcdUses: [etcdUse('web')] },
    faults: [{ type: 'kill', command: 'kill etcd1', text: '', fromMs: 0, toMs: 30_000 }],
    probes: [{ name: 'page', fromMs: 0, toMs, bad: [{ fromMs: 0, toMs }] }],
  };
  const scenario = scenarioOf('probes: { page: { tcp: "localhost:1", outage: < 10s } }');
  expect([...slowReconnects(scenario, result as ScenarioResult).values()]).toEqual(expected);
});
