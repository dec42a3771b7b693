/** Makes the cluster forget all revisions but the newest one. Observed when the space has been freed. */
import { err, ok } from '../../base/result.ts';
import { callOptions, clientOf, explained, insist, maintenanceOptions } from '../etcd/cluster-calls.ts';
import { defineEtcdFault, planOnCluster } from '../model/kind.ts';
import { type FaultTools, type Outcome, success } from '../model/tools.ts';

export const compact = defineEtcdFault<{ readonly type: 'compact' }>({
  type: 'compact',
  usage: 'compact',
  summary: 'Delete all earlier revisions',
  fields: {},
  parse: ({ operands }) => (operands.length === 0 ? ok({ type: 'compact' }) : err('expected no arguments')),
  format: () => [],
  clusterOffers: [['Forget all earlier revisions', { type: 'compact' }, 'Forget all earlier revisions for good?']],
  samples: [[2, '']],
  harm: () => 'none',
  plan: (command, resolver) => planOnCluster(resolver, command, 'the cluster forgets all earlier revisions'),
  steps: (_, tools) => ({ begin: (signal) => compactAll(tools, signal) }),
});

async function compactAll(tools: FaultTools, signal: AbortSignal): Promise<Outcome> {
  using client = await clientOf(tools.processes.all(), tools);
  const read = () => client.call('/etcdserverpb.KV/Range', { key: Buffer.from('\0') }, callOptions);
  const revision = (await insist(read, signal)).header?.revision ?? 0;
  const done = await client.call('/etcdserverpb.KV/Compact', { revision, physical: true }, maintenanceOptions);
  // Nothing has been written since the last compaction.
  return done.ok || done.error.message.includes('has been compacted') ? success : err(explained(done.error));
}
