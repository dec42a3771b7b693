/** How trials cut machines off. */
import type { Cluster } from '../cluster.ts';
import type { Machine } from '../world/machine.ts';

/** Connects a machine with others, or cuts it off from them, in both directions. */
export function link({ network }: Cluster, { number }: Machine, others: readonly Machine[], isUp: boolean): void {
  for (const other of others) {
    if (other.number === number) continue;
    for (const [from, to] of [[number, other.number] as const, [other.number, number] as const]) {
      if (isUp) network.restore(from, to);
      else network.cut(from, to);
    }
  }
}
