/** A made-up application for the tests of `chaos explore`. */
import { seededRandom } from '../../../../src/base/algorithms/prng.ts';
import { FaultPhase } from '../../../../src/chaos/phases/faults/fault-phase.ts';
import { parseScenario } from '../../../../src/chaos/scenario/parse.ts';
import type { Scenario } from '../../../../src/chaos/scenario/scenario.ts';
import { TrialLedger } from '../../../../src/chaos/search/ledger.ts';
import { type Shard, TrialSelection } from '../../../../src/chaos/search/selection.ts';
import type { Topology } from '../../../../src/chaos/topology.ts';
import { liveMember, liveProcess } from '../../../support/faults/participants.ts';

export function call(caller: string, server: string) {
  return { caller, server, connections: 1 };
}

export const shop: Topology = {
  participants: [
    ...['etcd1', 'etcd2', 'etcd3'].map((name) => liveMember(name)),
    ...['proxy', 'web', 'redis', 'mailer', 'migrate'].map((name) => liveProcess(name)),
  ],
  tasks: ['migrate'],
  calls: [call('proxy', 'web'), call('web', 'etcd2'), call('web', 'redis'), call('migrate', 'redis')],
};

export function scenarioOf(text: string): Scenario {
  const parsed = parseScenario('shop.yaml', text);
  if (!parsed.ok) throw new Error(JSON.stringify(parsed.error));
  return parsed.value;
}

export const roles = { dependencies: ['web', 'etcd', 'redis'], etcds: ['etcd'], probed: ['proxy'] };

export function faultPhaseOf(scenario: Scenario, seed = 1): FaultPhase {
  return new FaultPhase({
    scenario,
    probed: roles.probed,
    random: seededRandom(seed),
    exclusionsOf: async () => new Map(),
  });
}

/** Resolves to the planned trials of the shop. */
export async function ledgerOf(seed: number, shard?: Shard): Promise<TrialLedger> {
  const scenario = scenarioOf('load: false');
  const phase = faultPhaseOf(scenario, seed);
  const ledger = new TrialLedger(phase, new TrialSelection(scenario.explore, shard));
  ledger.add(await phase.propose(shop));
  return ledger;
}
