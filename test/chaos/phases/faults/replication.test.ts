/** What a search does with a primary and its standbys. */
import { describe, expect, it } from 'vitest';
import { seededRandom } from '../../../../src/base/algorithms/prng.ts';
import { healthyRunOf } from '../../../../src/chaos/phases/faults/aims.ts';
import type { FaultEntry } from '../../../../src/chaos/phases/faults/batches.ts';
import { leftOutByUser, termsOf } from '../../../../src/chaos/phases/faults/choices.ts';
import { FaultPhase } from '../../../../src/chaos/phases/faults/fault-phase.ts';
import { faultsIn } from '../../../../src/chaos/phases/faults/move.ts';
import { stepReferences } from '../../../../src/chaos/scenario/member-references.ts';
import type { Ran } from '../../../../src/chaos/search/lab.ts';
import { TrialLedger } from '../../../../src/chaos/search/ledger.ts';
import { TrialSelection } from '../../../../src/chaos/search/selection.ts';
import type { Symptom } from '../../../../src/chaos/search/symptom.ts';
import { membersOf } from '../../runner/clusters/fake-cluster.ts';
import { call, scenarioOf } from './shop.ts';

const set = 'load: { workload: set, client: x }';

async function planned(text: string, { members = ['a', 'b'], mayBeRaft = false, hasPeerLinks = true } = {}) {
  const scenario = scenarioOf(text);
  const selection = new TrialSelection(scenario.explore);
  const phase = new FaultPhase({
    scenario,
    probed: [],
    random: seededRandom(1),
    exclusionsOf: async (choices) =>
      new Map(choices.flatMap((choice) => (selection.allows(termsOf(choice)) ? [] : [[choice, leftOutByUser]]))),
  });
  const calls = hasPeerLinks ? members.flatMap((from) => members.map((to) => call(from, to))) : [];
  const topology = { participants: membersOf('db', members, { mayBeRaft }), tasks: [], calls };
  const ledger = new TrialLedger(phase, selection);
  ledger.add(await phase.propose(topology));
  const entries = ledger.entries as readonly FaultEntry[];
  const entry = entries.find(({ trial }) => faultsIn(trial).some(({ afterCut }) => afterCut));
  const texts = (code: string) =>
    phase.limits(entries).qualifiers.flatMap((item) => (item.code === code ? item.text : []));
  return { phase, entry, topology, texts, script: phase.scriptOf(entry?.trial ?? []) };
}

describe('the trial that cuts the replication', () => {
  it('is essential, lets writes go on, and keeps the cut until a standby has taken over', async () => {
    const { entry, script } = await planned(set);
    expect(entry?.essential).toBe('the cut of the replication in db');
    expect(script.demandsNoProgress).toBe(true);
    expect(script.steps.slice(1)).toEqual([
      { fault: 'partition --link leader=follower' },
      { wait: '2s' },
      { fault: 'kill leader', for: '30s', until: 'failover' },
      { fault: 'heal --all' },
      { wait: 'recovered' },
    ]);
  });

  it('cuts the leader off from each of several standbys, in steps that lint accepts', async () => {
    const { script, topology } = await planned(set, { members: ['a', 'b', 'c'] });
    expect(script.steps[2]).toEqual({ fault: 'partition --link old-leader=standby-1,old-leader=standby-2' });
    const { steps, load } = scenarioOf(`${set}\nsteps: ${JSON.stringify(script.steps)}`);
    expect([...stepReferences(steps, healthyRunOf(topology), load)]).toEqual([]);
  });

  it.each([
    ['without a workload', 'load: false', {}, null],
    ['on a Raft', set, { members: ['a', 'b', 'c'], mayBeRaft: true }, null],
    ['on a single member', set, { members: ['a'] }, null],
    ['with its pattern in except', `${set}\nexplore: { except: [replication] }`, {}, 'left out by explore'],
    ['if only kills are allowed', `${set}\nexplore: { only: [kill] }`, {}, 'left out by explore'],
    ['if the members bypass the relay', set, { hasPeerLinks: false }, 'the links between its members bypass the relay'],
  ])('is left out %s', async (_, text, cluster, reason) => {
    const { entry, texts } = await planned(text, cluster);
    expect(entry).toBeUndefined();
    const gaps = texts('untested').filter((gap) => gap.includes('may lose'));
    expect(gaps).toEqual(
      reason === null ? [] : [`the writes that a failover of db may lose are not looked for: ${reason}`],
    );
  });

  it.each([
    [set, 'explore: { except: [replication] }'],
    ['load: { workload: register, client: x }', 'explore: { except: [replication] }'],
    ['load: { workload: register, client: x }\nexpect: { consistency: eventual }', 'expect: { allow: [lost] }'],
    ['load: { workload: queue, client: x }', 'expect: { allow: [lost] }'],
  ])('with %s advises %s after lost writes', async (text, setting) => {
    const { phase, entry } = await planned(text);
    const symptom = { kind: 'history', severity: 'wrong-data', says: 'writes are lost when' } as Symptom;
    const ran = { result: {} } as Ran;
    const failure = {
      trial: entry?.trial ?? [],
      symptom,
      ran,
      runs: 1,
      failures: 1,
      isRepeated: false,
      isDelayed: false,
    };
    expect(phase.wording.explain(failure)).toMatchObject({
      title: "writes are lost when db's leader is killed while its replication is cut",
      hint: expect.stringContaining(setting),
    });
  });
});

describe('a search in which nobody took over from the leader', () => {
  const step = { name: 'fault kill leader', detail: 'nobody took over', failover: { cluster: 'db', electionMs: null } };

  it('gets a warning with the likely causes', async () => {
    const { phase, texts } = await planned('load: false\nexplore: { hold: 3s }');
    phase.observe({ result: { steps: [step], checks: [] } } as unknown as Ran);
    expect(texts('no-successor')).toEqual([
      expect.stringMatching(/^db never failed over.* 3s.*nothing promotes.*explore\.hold/),
    ]);
  });

  it('gets only a hint if a successor has led in another trial', async () => {
    const { phase, texts } = await planned('load: false');
    phase.observe({ result: { steps: [step], checks: [] } } as unknown as Ran);
    phase.observe({ result: { steps: [], checks: [], failedOver: ['db'] } } as unknown as Ran);
    expect([texts('no-successor'), texts('untried-fault')]).toEqual([[], ['db did not fail over: nobody took over']]);
  });
});
