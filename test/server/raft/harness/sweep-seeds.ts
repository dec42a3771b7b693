/** Runs random clusters for many seeds. */
import { expect } from 'vitest';
import type { NodeMaker } from './cluster-node.ts';
import { RandomCluster } from './random-cluster.ts';

const steps = 2_500;

/** What must happen in a run on average, for the checks to mean something. */
const leastCounts = { elections: 2, entries: 20, reads: 10, snapshots: 0.25, changes: 1, transfers: 0.25 };

/** Fails if a seed breaks one of Raft's promises, or if its cluster does not recover when the faults end. */
export function expectSafeAndLive(seeds: readonly number[], kinds: readonly NodeMaker[]): void {
  const counts = seeds.map((seed) => {
    const cluster = new RandomCluster(seed, kinds);
    expect(() => cluster.run(steps), `seed ${seed}`).not.toThrow();
    const underFaults: Readonly<Record<string, number>> = { ...cluster.counts };
    expect(() => expect(cluster.recovers(), 'recovers').toBe(true), `seed ${seed}`).not.toThrow();
    return underFaults;
  });
  for (const [what, least] of Object.entries(leastCounts))
    expect(counts.reduce((sum, one) => sum + (one[what] ?? 0), 0) / seeds.length, what).toBeGreaterThan(least);
}
