/** How trials wait for a cluster that has recovered. */
import type { Cluster } from '../cluster.ts';
import { Violation } from '../violation.ts';

/** How long everybody may take to recover from a fall or a change. */
export const recoveryMs = 40_000;

/** Waits until a leader is there and all members have applied the same. It is a violation if that takes too long. */
export async function recover(cluster: Cluster): Promise<void> {
  const isOver = (): boolean => {
    const index = cluster.leader()?.member?.appliedIndex();
    return cluster.memberMachines().every(({ member }) => member !== null && member.appliedIndex() === index);
  };
  await cluster.run(cluster.world.nowMs + recoveryMs, isOver);
  cluster.checks.verify(() => {
    if (!isOver()) throw new Violation('progress', `the members have not recovered after ${recoveryMs} ms`);
  });
}
