import { expect, it } from 'vitest';
import { plainEndpoint } from '../../../src/etcd/member-endpoint.ts';
import { endpointsWithout } from '../../../src/faults/etcd/cluster-calls.ts';
import type { FaultTools } from '../../../src/faults/model/tools.ts';
import { clusterHintOf } from '../../../src/supervisor/etcd/members.ts';

/** Returns the members of a cluster as a run has them. Their endpoints have their names. */
function members(isGenerated: boolean, ...names: readonly string[]) {
  const command = `etcd --initial-cluster ${names.map((name) => `${name}=http://${name}:2380`).join(',')}`;
  return names.map((name) => ({
    name,
    state: 'running',
    paused: false,
    endpoint: plainEndpoint(name),
    cluster: () => clusterHintOf(command, {}),
    generated: isGenerated ? { dataDir: '', peerUrl: '' } : null,
  }));
}

it('asks only members of the same cluster', () => {
  // This one does not say to which cluster it belongs.
  const alone = { ...members(false, 'alone')[0], cluster: () => clusterHintOf('etcd', {}) };
  const all = [alone, ...members(true, 'a1', 'a2', 'a3'), ...members(true, 'b1', 'b2'), ...members(false, 'c1', 'c2')];
  const tools = { processes: { all: () => all } } as unknown as FaultTools;
  const asked = (name: string) => endpointsWithout(name, tools).map(({ url }) => url);
  expect(asked('a1')).toEqual(['a2', 'a3']);
  expect(asked('b2')).toEqual(['b1']);
  expect(asked('c1')).toEqual(['alone', 'c2']);
});
