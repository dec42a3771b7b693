import { expect, it } from 'vitest';
import { timeoutFromFailovers } from '../../../src/faults/elections/election-time.ts';

it.each<[string, number[], number | null, { terms?: number; isOfEtcd?: boolean }?]>([
  ['trusts one quick failover', [400], 400],
  ['has a minimum', [20], 150],
  ['doubts a slow failover', [1_800], null],
  ['trusts the default timer of etcd', [1_800], 1_800, { isOfEtcd: true }],
  ['doubts a slower failover of etcd', [5_000], null, { isOfEtcd: true }],
  ['doubts a split vote', [700], null, { terms: 2 }],
  ['keeps a slow timer that two samples show', [3_000, 2_000], 2_500],
  ['lets neither of two samples that disagree decide', [1_800, 350], null],
  ['ignores one slow sample', [1_800, 350, 400], 400],
  ['ignores one fast sample', [1_800, 350, 1_700], 1_700],
])('the election timeout of a sequence %s', (_, times, expected, traits = {}) => {
  const samples = times.map((tookMs) => ({ tookMs, terms: 1, isOfEtcd: false, ...traits }));
  expect(timeoutFromFailovers(samples)).toBe(expected);
});
