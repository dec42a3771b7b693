/** A linearizable read in a trial. Only its moment is checked: what it sees must include everything that was committed before. */
import type { Cluster } from '../cluster.ts';
import type { Machine } from '../world/machine.ts';

export function readAt(cluster: Cluster, machine: Machine): void {
  const { checks, world } = cluster;
  machine.runMember((member) => {
    const asked = checks.clients.ask(world.nowMs, member);
    member.linearizableRead((error) => void checks.released(asked, member, error));
  });
}
