import { expect, it } from 'vitest';
import { differences, type Outcomes } from './differences.ts';

const run = (longestMs: number, ...failures: string[]): Outcomes => ({ put: { failures, longestMs } });

it.each([
  ['a failure of only etcd', [run(0)], [run(0, 'hang')], 1, 0],
  ['a failure of only the bundled member', [run(0, 'hang')], [run(0)], 1, 1],
  ['different errors', [run(0, 'no leader')], [run(0, 'timed out')], 2, 0],
  ['a slower etcd', [run(200)], [run(7_000)], 1, 0],
  ['a slower bundled member', [run(7_000)], [run(200)], 1, 1],
  ['overlapping sets of outcomes', [run(7_000, 'hang')], [run(0), run(7_100, 'hang')], 0, 0],
])('the comparison counts the differences of each recovery for %s', (_, bundled, real, withEtcd, withFast) => {
  expect(differences('etcd', bundled, real)).toHaveLength(withEtcd);
  expect(differences('fast', bundled, real)).toHaveLength(withFast);
});
