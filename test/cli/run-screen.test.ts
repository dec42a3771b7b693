import { expect, it } from 'vitest';
import { summaryOf } from '../../src/cli/run-screen.ts';
import { leaderKilled, nothingRuns } from '../ui/observations.ts';

it('sums a run up, and names the command for its output only if that was kept', () => {
  expect(summaryOf(leaderKilled, 'clusterctl logs')).toMatch(
    /^clusterctl: ran .*, 2 leaderships, .*; clusterctl logs shows their output\n$/,
  );
  expect(summaryOf(leaderKilled, null)).toMatch(
    /^clusterctl: ran .*, 2 leaderships, at most [\d.]+ m?s without a leader, 1 fault\n$/,
  );
  expect(summaryOf(nothingRuns, 'clusterctl logs')).toBeNull();
});
