/** Spreads the clients of a workload over its nodes. Pure. */
import type { StoreNode, WorkloadPlan } from './plan.ts';
import type { Role } from './traffic/traffic.ts';

export interface Placement {
  readonly node: StoreNode;
  readonly side: 'outside' | 'inside';
  readonly role: Role;
  /** A standby client works only around faults, at a node that the planned clients would leave unobserved. */
  readonly isStandby: boolean;
}

/** How many keys the final reads ask for at once, at most. */
const lanesMax = 4;

/** Throws if the plan has too few clients. */
export function placeClients(plan: WorkloadPlan, nodes: readonly StoreNode[]): readonly Placement[] {
  const sides = plan.from === 'both' ? (['outside', 'inside'] as const) : ([plan.from] as const);
  const places = sides.flatMap((side) => nodes.map((node) => ({ node, side })));
  const count = plan.clients ?? 2 * places.length;
  if (sides.length > 1 && count < places.length)
    throw new Error(`from: both needs two clients for each node: set clients to ${places.length} or more`);
  // At a node that is cut off, writers are stuck, and would miss its stale reads.
  const observer: Role = plan.operations.includes('read') ? 'reader' : 'writer';
  const writers = Math.max(places.length, Math.ceil(count / 2));
  const planned = Array.from({ length: Math.ceil(count / places.length) }, () => places)
    .flat()
    .slice(0, count)
    .map((place, index): Placement => ({ ...place, role: index < writers ? 'writer' : observer, isStandby: false }));
  // A lock needs a contender beside its holder.
  const observersPerNode = plan.workload === 'lock' ? 2 : 1;
  const standby = nodes.flatMap((node) => {
    const present = planned.filter((client) => client.node === node && client.role === observer).length;
    return Array.from({ length: observersPerNode - present }, () => ({
      node,
      side: sides[0],
      role: observer,
      isStandby: true,
    }));
  });
  return [...planned, ...standby];
}

/**
 * Returns the clients with which the final reads may ask for further keys, beside the first client of each node: for
 * each key, one client of each node. They are planned clients, so `load.clients` limits the concurrency.
 */
export function furtherLanes<Client>(
  { guarantees }: Pick<WorkloadPlan, 'guarantees'>,
  nodes: readonly StoreNode[],
  clients: ReadonlyMap<Client, Placement>,
): Client[][] {
  // A sequential store is judged by what a session has seen before, and the further clients begin new sessions.
  if (guarantees.consistency === 'sequential') return [];
  const [first] = clients.values();
  const planned = [...clients].filter(([, { side, isStandby }]) => side === first?.side && !isStandby);
  const byNode = nodes.map((node) => planned.flatMap(([client, place]) => (place.node === node ? [client] : [])));
  const lanes = Array.from({ length: lanesMax }, (_, at) => byNode.flatMap((own) => own.slice(at, at + 1)));
  return lanes.slice(1).filter((lane) => lane.length === nodes.length);
}
