import { expect, it } from 'vitest';
import { retryProblem } from '../.ci/retry-rule.ts';

const [member, chaos] = ['test/e2e/server/cluster.test.ts', 'test/e2e/chaos/run.slow.test.ts'];
const timeout = 'Test timed out in 120000ms.';

it.each([
  [member, 'keeps every acknowledged write', "expected undefined to be 'x'"],
  [member, 'restarts', 'linearizability: no order explains the responses'],
  [member, 'restarts', '+   "key-1: 3 was read, 4 was acknowledged",'],
  [chaos, 'passes', '  failed  lost writes: the key "a"\n: expected 1 to be +0'],
  [member, 'restarts', 'Property failed after 3 tests'],
  [member, 'restarts (seed 7)', 'expected 1 to be 2'],
  [member, 'restarts', 'lost write: k'],
  [member, 'restarts', 'stale read of k'],
  [member, 'restarts', 'failed seed 42'],
  ['test/server/member/consensus/driver.test.ts', 'votes once', 'expected 2 to be 1'],
  [chaos, 'finds a crash', 'promise resolved "undefined" instead of rejecting'],
  [chaos, 'finds a crash', '-   "ok": false,\n+   "ok": true,'],
  ['test/long/durability.test.ts', 'restarts', timeout],
  [chaos, 'finds a crash', 'expected +0 to be 1'],
  [chaos, 'finds a crash', 'all of the\noutput: expected +0 to be 3'],
  [chaos, 'finds a crash', '-   "outcome": "failed",\n+   "outcome": "passed",'],
  [chaos, 'finds a crash', '-   "exitCode": 1,\n+   "exitCode": 0,'],
  [chaos, 'passes', 'expected 1 to be +0'],
  [chaos, 'finds a crash', 'expected 3 to be 1'],
  [chaos, 'finds a crash', 'expected [] to have a length of 1'],
  ['test/long/elections.test.ts', 'finds a planted bug', 'passed\n: expected +0 to be 1'],
  ['test/long/sequences.deep.test.ts', 'finds a planted bug', 'passed\n: expected +0 to be 1'],
  ['test/long/elections.test.ts', 'passes', '  failed  one leader: a and b both led term 4\n: expected 1 to be +0'],
  ['test/interop/chaos.test.ts', 'passes', 'expected 1 to be +0'],
  ['test/e2e/library/library.slow.test.ts', 'checks a load', "expected 'passed' to be 'failed'"],
  ['test/long/not-listed.test.ts', 'works', 'expected 1 to be 2'],
])('refuses a retry of %s > %s after %j', (file, name, message) => {
  expect(retryProblem({ file, name, message })).not.toBeNull();
});

it.each([
  [member, 'restarts', timeout],
  [member, 'restarts', 'listen EADDRINUSE'],
  [chaos, 'passes', '  passed  lost writes\n  passed  stale reads\n: expected 3 to be +0'],
  [chaos, 'passes', '-   "outcome": "passed",\n+   "outcome": "inconclusive",'],
  [chaos, 'passes', timeout],
  ['test/interop/watch.test.ts', 'reports progress', 'expected 1 to be 2'],
  ['test/e2e/ui/dashboard.test.ts', 'shows the leader', 'expected 1 to be 2'],
])('allows a retry of %s > %s after %j', (file, name, message) => {
  expect(retryProblem({ file, name, message })).toBeNull();
});
