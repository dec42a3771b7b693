import { expect, it } from 'vitest';
import { summaryOf } from '../../../src/cli/start/run-screen.ts';
import { readableLine } from '../../../src/supervisor/output/readable-line.ts';
import { leaderKilled, nothingRuns } from '../../ui/observations.ts';

it('sums a run up, and names the command for its output only if that was kept', () => {
  expect(summaryOf(leaderKilled, 'clusterctl logs')).toMatch(
    /^clusterctl: ran .*, 2 leaderships, .*\nclusterctl logs shows the output of the processes\n$/,
  );
  expect(summaryOf(leaderKilled, null)).toMatch(
    /^clusterctl: ran .*, 2 leaderships, at most [\d.]+ m?s without a leader, 1 fault\n$/,
  );
  expect(summaryOf(nothingRuns, null)).toMatch(/^clusterctl: ran [^,]+\n$/);
});

it("leaves only the words of etcd's log record in JSON, and no colours", () => {
  const record = { level: 'fatal', ts: 'now', msg: 'cannot listen', error: 'address in use', stacktrace: 'main.go' };
  expect(readableLine(JSON.stringify(record), true)).toBe('fatal: cannot listen: address in use');
  expect(readableLine('\x1b[31m{"port":1}\x1b[m', false)).toBe('{"port":1}');
});
