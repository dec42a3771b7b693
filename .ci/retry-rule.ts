/**
 * Decides which failures CI retries: only those that are listed here as depending on time. A wrong verdict or a safety
 * violation may need a rare interleaving, so a pass at the second try disproves nothing.
 */
export interface Failure {
  /** Relative to the repository. */
  readonly file: string;
  /** The titles of the test and its suites. */
  readonly name: string;
  /** The whole message of one error, with its causes and diffs. */
  readonly message: string;
  /** Whether a command that gives a verdict, such as `chaos run`, was seen to start during the test. */
  readonly hasVerdict?: boolean;
}

/** The beginnings of the paths of tests that wait for real processes, sockets or timers. */
const timedTests = [
  'test/interop/',
  'test/engines/',
  'test/package.',
  ...['base', 'cli', 'etcd/client', 'faults', 'library', 'run', 'supervisor', 'ui'].map((name) => `test/${name}/`),
  ...['admin', 'discovery', 'gateway', 'grpc', 'http2', 'peer', 'proxy', 'tls'].map((name) => `test/server/${name}/`),
  ...['base', 'cli', 'etcd', 'faults', 'library', 'run', 'server', 'supervisor', 'ui'].map(
    (name) => `test/e2e/${name}/`,
  ),
  ...['ci-steps', 'fault-links', 'http2-streams', 'tour'].map((name) => `test/long/${name}.`),
  ...['alerts', 'export-engines', 'proxies', 'real-firewall', 'scale', 'supervisor-flood', 'watch-many'].map(
    (name) => `test/long/${name}.deep.`,
  ),
];

/** The files among `timedTests` whose subject is verdicts, or which get verdicts in scripts that `hasVerdict` misses. */
const verdictTests = ['test/e2e/cli/action.', 'test/e2e/cli/manual.', 'test/engines/search.', 'test/interop/chaos.'];

/** Failures that a busy machine causes, and with which a test has got no verdict. */
const timedFailures = [
  /^(?:Test|Hook) timed out in \d+ms/,
  /^listen EADDRINUSE\b/,
  // A run that should have passed was inconclusive: by its exit code, or by its outcome.
  /(?:^|: )expected (?:3 to be \+0|'inconclusive' to be 'passed')/m,
  /^- +"(?:code|exitCode)": 0,\n\+ +"\w+": 3,/m,
  /^- +"outcome": "passed",\n\+ +"outcome": "inconclusive",/m,
];

// The remaining patterns only refuse retries that the lists above would allow.

/** Tests whose subject is safety. A lost write can look like any error there, including a timeout. */
const safetyFile =
  /^test\/(?:simulator|chaos\/history|server\/(?:raft|member|apply|storage|mvcc|watch|lease|concurrency))\/|\/(?:durability|safety|lease-partition|snapshot-crash|forced-commits|power-loss|fuzz|kv-random|raft-oracle)\.[^/]*$/;
const safetyTitle =
  /acknowledge|durable|\bloses? no|never loses|\bno .{0,20}\blost\b|\bstale\b|lineari[sz]ab|two holders|\bseeds? \d/i;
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
export function retryProblem({ file, name, message, hasVerdict = false }: Failure): string | null {
  if (violations.some((pattern) => pattern.test(message))) return 'it reports a safety violation or a failed seed';
  if (safetyFile.test(file) || safetyTitle.test(name)) return 'the test checks safety';
  if (wrongOutcome.test(message)) return 'it reports a wrong verdict';
  if (timedFailures.some((pattern) => pattern.test(message))) return null;

  const isAmong = (beginnings: readonly string[]) => beginnings.some((beginning) => file.startsWith(beginning));
  if (hasVerdict || isAmong(verdictTests)) return 'it may be a wrong verdict';
  return isAmong(timedTests) ? null : '.ci/retry-rule.ts does not list it as depending on time';
}
