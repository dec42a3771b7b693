/** Who runs in a scenario, and who calls whom. Pure. */
import type { CallFacts } from '../supervisor/observe/model.ts';

export interface Topology {
  readonly processes: readonly Peer[];
  /** Every call that has passed the relay since the start. */
  readonly calls: readonly CallFacts[];
}

export interface Peer {
  readonly name: string;
  /** Its cluster, which is `etcd` for all etcds, or else its entry in the Procfile. A majority of a group can do the work of all. */
  readonly group: string;
  /** A `member` belongs to a cluster that `clusterctl.yaml` declares. A `task` is not meant to run during the steps. */
  readonly type: 'etcd' | 'member' | 'service' | 'task';
  readonly port: number | null;
  readonly dependsOn: readonly string[];
}

export function isInCluster({ type }: Peer): boolean {
  return type === 'etcd' || type === 'member';
}

export function peersIn({ processes }: Topology, group: string): readonly Peer[] {
  return processes.filter((one) => one.group === group);
}

export function groupsOf(peers: readonly Peer[]): readonly string[] {
  return [...new Set(peers.map(({ group }) => group))];
}

/** Returns the other processes that this one has called. */
export function calledBy({ processes, calls }: Topology, caller: string): readonly Peer[] {
  const servers = new Set(calls.flatMap((call) => (call.caller === caller ? call.server : [])));
  return processes.filter(({ name }) => name !== caller && servers.has(name));
}
