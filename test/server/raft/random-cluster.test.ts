import { describe, expect, test } from 'vitest';
import { seeds } from '../../support/sweep.ts';
import { RandomCluster } from './harness/random-cluster.ts';

describe('a cluster under lost, repeated and reordered messages, crashes, and changes of membership', () => {
  test('never elects two leaders in a term, forgets a committed entry, applies different ones, or serves a stale read', () => {
    const tried = seeds(150);
    let elections = 0;
    let committed = 0;
    for (const seed of tried) {
      const cluster = new RandomCluster(seed);
      expect(() => cluster.run(2500), `seed ${seed}`).not.toThrow();
      elections += cluster.progress.elections;
      committed += cluster.progress.committed;
    }
    // Enough must have happened for the checks to mean something.
    expect(elections).toBeGreaterThan(2 * tried.length);
    expect(committed).toBeGreaterThan(20 * tried.length);
  });

  test('agrees on new entries again once the faults are over', () => {
    for (const seed of seeds(60)) {
      const cluster = new RandomCluster(seed);
      cluster.run(800);
      expect(cluster.recovers(), `seed ${seed}`).toBe(true);
    }
  });
});
