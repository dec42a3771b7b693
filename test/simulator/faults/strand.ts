/** Leaves a follower so far behind that it needs a snapshot, although its process and its clients go on. */
import { readAt } from '../clients/checked-read.ts';
import type { Cluster } from '../cluster.ts';
import type { Fault } from '../scenario.ts';

/** The number of portions in which the first entries are written. */
const portions = 5;
/** How often, and at what interval, clients read at the follower when it hears the others again. */
const reads = 6;
const readMs = 30;

/** `isolate` cuts the follower off for as long as the fault lasts. */
export function strand(
  cluster: Cluster,
  { writes, syncMs, sparesLog, headStartMs, forMs, adds }: Extract<Fault, { readonly type: 'strand' }>,
  isolate: (number: number) => void,
): void {
  const { world } = cluster;
  const [leader, follower] = [cluster.leader(), cluster.target('follower')];
  if (leader === null || follower === null) return;
  const slow = { syncMs, sparesLog };
  const write = (count: number): void => {
    for (let i = 0; i < count; i++) cluster.put(leader, 'strand', `${i}`.padEnd(100, '.'));
  };
  // The follower gets some of the first entries in time, and learns that they are committed. A slow database then keeps it from applying them.
  if (sparesLog) follower.slowDisks.add(slow);
  for (let i = 0; i < portions; i++) world.after((i * headStartMs) / portions, () => write(writes / portions));
  world.after(headStartMs, () => {
    follower.slowDisks.add(slow);
    isolate(follower.number);
    // The follower learns of it from the snapshot.
    if (adds) void cluster.addMember(true);
    write(writes);
    for (const join of cluster.onBurst) join();
  });
  for (let i = 0; i < reads; i++) world.after(headStartMs + forMs + i * readMs, () => readAt(cluster, follower));
  world.after(headStartMs + forMs + reads * readMs, () => follower.slowDisks.delete(slow));
}
