/** A made-up application for the tests of `chaos explore`. */
import { parseScenario } from '../../../src/chaos/scenario/parse.ts';
import type { Scenario } from '../../../src/chaos/scenario/scenario.ts';
import type { Peer, Topology } from '../../../src/chaos/topology.ts';

export function peer(name: string, type: Peer['type'] = 'service', group = name): Peer {
  return { name, type, group, port: null, dependsOn: [] };
}

export function call(caller: string, server: string) {
  return { caller, server, connections: 1 };
}

export const shop: Topology = {
  processes: [
    ...['etcd1', 'etcd2', 'etcd3'].map((name) => peer(name, 'etcd', 'etcd')),
    ...['proxy', 'web', 'redis', 'mailer'].map((name) => peer(name)),
    peer('migrate', 'task'),
  ],
  calls: [call('proxy', 'web'), call('web', 'etcd2'), call('web', 'redis'), call('migrate', 'redis')],
};

export function scenarioOf(text: string): Scenario {
  const parsed = parseScenario('shop.yaml', text);
  if (!parsed.ok) throw new Error(JSON.stringify(parsed.error));
  return parsed.value;
}
