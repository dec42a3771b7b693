import { expect, it } from 'vitest';
import { retryProblem } from '../.ci/retry-rule.ts';

const [member, chaos] = ['test/e2e/server/cluster.test.ts', 'test/e2e/chaos/run.slow.test.ts'];
const timeout = 'Test timed out in 120000ms.';

it.each([
  ['test/e2e/safety/cluster.test.ts', "expected undefined to be 'x'"],
  [member, 'linearizability: no order explains the responses'],
  [member, '+   "key-1: 3 was read, 4 was acknowledged",'],
  [chaos, '  failed  lost writes: the key "a"\n: expected 1 to be +0'],
  [member, 'Property failed after 3 tests'],
  ['test/faults/disk/tracer.slow.test.ts', 'expected 1 to be 2'],
  [member, 'lost write: k'],
  [member, 'stale read of k'],
  [member, 'failed seed 42'],
  ['test/server/member/consensus/driver.test.ts', 'expected 2 to be 1'],
  [chaos, 'promise resolved "undefined" instead of rejecting'],
  [chaos, '-   "ok": false,\n+   "ok": true,'],
  ['test/long/safety/durability.test.ts', timeout],
  [chaos, 'expected +0 to be 1'],
  [chaos, 'all of the\noutput: expected +0 to be 3'],
  [chaos, '-   "outcome": "failed",\n+   "outcome": "passed",'],
  [chaos, '-   "exitCode": 1,\n+   "exitCode": 0,'],
  [chaos, 'expected 1 to be +0'],
  [chaos, 'expected 3 to be 1'],
  [chaos, 'expected [] to have a length of 1'],
  ['test/e2e/chaos/elections.slow.test.ts', 'passed\n: expected +0 to be 1'],
  ['test/long/sequences.deep.test.ts', 'passed\n: expected +0 to be 1'],
  ['test/e2e/chaos/elections.slow.test.ts', '  failed  one leader: a and b both led term 4\n: expected 1 to be +0'],
  ['test/interop/chaos/examples.test.ts', 'expected 1 to be +0'],
  ['test/e2e/library/library.slow.test.ts', "expected 'passed' to be 'failed'"],
  ['test/e2e/safety/cluster.test.ts', timeout],
  ['test/interop/safety/kv-random.test.ts', timeout],
  ['test/engines/safety/compose.deep.test.ts', timeout],
  ['test/e2e/chaos/github-action.test.ts', 'expected 1 to be +0'],
  ['test/long/not-listed.test.ts', 'expected 1 to be 2'],
])('refuses a retry of %s after %j', (file, message) => {
  expect(retryProblem({ file, message })).not.toBeNull();
});

it.each([
  [member, timeout],
  [member, 'listen EADDRINUSE'],
  [chaos, '  passed  lost writes\n  passed  stale reads\n: expected 3 to be +0'],
  [chaos, '-   "outcome": "passed",\n+   "outcome": "inconclusive",'],
  [chaos, timeout],
  ['test/interop/watch.test.ts', 'expected 1 to be 2'],
  ['test/e2e/ui/dashboard.test.ts', 'expected 1 to be 2'],
])('allows a retry of %s after %j', (file, message) => {
  expect(retryProblem({ file, message })).toBeNull();
});

it('refuses a retry of a test that has got a verdict, in any folder', () => {
  expect(retryProblem({ file: member, message: 'expected 1 to be +0', hasVerdict: true })).not.toBeNull();
});
