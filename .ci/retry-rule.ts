/**
 * Decides which failures CI retries. The folder of a test decides; what the failure shows can only veto. A wrong verdict
 * or a safety violation may need a rare interleaving, so a pass at the second try disproves nothing.
 */
import { dirname } from 'node:path';

export interface Failure {
  /** Relative to the repository. */
  readonly file: string;
  /** The whole message of one error, with its causes and diffs. */
  readonly message: string;
  /** Whether a command that gives a verdict, such as `chaos run`, was seen to start during the test. */
  readonly hasVerdict?: boolean;
}

/**
 * Which failures of the tests in a folder are retried:
 * - `any`: the tests wait for real processes, sockets or timers.
 * - `timed`: only the `timedFailures`.
 * - `none`: the tests check safety. A lost write can look like any error there, including a timeout.
 */
type Retried = 'any' | 'timed' | 'none';

const below = (parent: string, names: readonly string[], retried: Retried) =>
  names.map((name) => [`${parent}/${name}`, retried] as const);

/** A folder without an entry inherits that of its parent. */
const retriedByFolder = new Map<string, Retried>([
  ['.', 'timed'],
  ...below(
    'test',
    ['base', 'cli', 'engines', 'etcd/client', 'faults', 'interop', 'library', 'run', 'supervisor', 'ui'],
    'any',
  ),
  ...below('test/server', ['admin', 'discovery', 'gateway', 'grpc', 'http2', 'peer', 'proxy', 'tls'], 'any'),
  ...below('test/e2e', ['base', 'cli', 'etcd', 'faults', 'library', 'run', 'server', 'supervisor', 'ui'], 'any'),
  ['test/interop/chaos', 'timed'],
  ...below('test', ['e2e/safety', 'engines/safety', 'interop/safety', 'long/safety'], 'none'),
  ...below('test', ['chaos/history', 'faults/disk', 'faults/proxy', 'simulator'], 'none'),
  ...below('test/server', ['apply', 'concurrency', 'lease', 'member', 'mvcc', 'raft', 'storage', 'watch'], 'none'),
]);

/** Failures that a busy machine causes, and with which a test has got no verdict. */
const timedFailures = [
  /^(?:Test|Hook) timed out in \d+ms/,
  /^listen EADDRINUSE\b/,
  // A run that should have passed was inconclusive: by its exit code, or by its outcome.
  /(?:^|: )expected (?:3 to be \+0|'inconclusive' to be 'passed')/m,
  /^- +"(?:code|exitCode)": 0,\n\+ +"\w+": 3,/m,
  /^- +"outcome": "passed",\n\+ +"outcome": "inconclusive",/m,
];

// The remaining patterns only refuse retries that a folder would allow.

const violations = [
  // A failed check of a history: in the output of a scenario, or first in an error of the library.
  /(?:^|failed +|✗ +)(?:lost (?:writes|values|elements)|stale reads|one holder|(?:linear|serial)izability|watches|leases|locks|hashes|one leader)\b/m,
  // Its FailureCode.
  /^\+.*"(?:write-lost|(?:stale|wrong)-answer|not-linearizable|lock-shared|watch-missing-event)"/m,
  // The tests' own clients, such as WriteLoad.
  /was read, .* was (?:acknowledged|attempted)|acknowledged write .* lost|lost events|\b(?:stale read|lost write)\b|not linearizable/,
  /Property failed|failed seed|^seed \d+|false (?:green|pass)/m,
];
/** An unexpected outcome "passed" or "failed": in the message, or among the received lines of the diff. */
const wrongOutcome = /(?:^|: )expected (?:\[ )?'(?:passed|failed)'|^\+ +(?:"outcome": )?"(?:passed|failed)",?$/m;

/** Returns why a failure must not be retried, or null if it may be. */
export function retryProblem({ file, message, hasVerdict = false }: Failure): string | null {
  const retried = retriedIn(dirname(file));
  if (violations.some((pattern) => pattern.test(message))) return 'it reports a safety violation or a failed seed';
  if (retried === 'none') return 'the tests of its folder check safety';
  if (wrongOutcome.test(message)) return 'it reports a wrong verdict';
  if (timedFailures.some((pattern) => pattern.test(message))) return null;

  if (hasVerdict) return 'it may be a wrong verdict';
  return retried === 'any' ? null : '.ci/retry-rule.ts does not list its folder as depending on time';
}

function retriedIn(folder: string): Retried {
  return retriedByFolder.get(folder) ?? retriedIn(dirname(folder));
}
