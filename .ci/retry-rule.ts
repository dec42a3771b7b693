/**
 * Decides which failures CI never retries. A safety violation may need a rare interleaving, so a pass at the second try disproves nothing.
 * When in doubt, the patterns refuse the retry.
 */
export interface Failure {
  /** Relative to the repository. */
  readonly file: string;
  /** The titles of the test and its suites. */
  readonly name: string;
  /** The whole error messages, with their diffs. */
  readonly message: string;
}

/** Tests whose subject is safety. A lost write can look like any error there, including a timeout. */
const safetyFile =
  /^test\/(?:simulator|chaos\/check|server\/(?:raft|member|apply|storage|mvcc|watch|lease|concurrency))\/|\/(?:durability|safety|lease-partition|snapshot-crash|forced-commits|power-loss|fuzz|kv-random|raft-oracle)\.[^/]*$/;
const safetyTitle =
  /acknowledge|durable|\bloses? no|never loses|\bno .{0,20}\blost\b|\bstale\b|lineari[sz]ab|two holders|\bseeds? \d/i;
const violations = [
  // A failed check of a history: in the output of a scenario, or first in an error of the library.
  /(?:^|failed +|✗ +)(?:lost (?:writes|values|elements)|stale reads|one holder|(?:linear|serial)izability|watches|leases|locks|hashes)\b/m,
  // Its FailureCode.
  /^\+.*"(?:write-lost|(?:stale|wrong)-answer|not-linearizable|lock-shared|watch-missing-event)"/m,
  // The tests' own clients, such as WriteLoad.
  /was read, .* was (?:acknowledged|attempted)|acknowledged write .* lost|lost events|\b(?:stale read|lost write)\b|not linearizable/,
  /Property failed|failed seed|^seed \d+|false (?:green|pass)/m,
];
const verdictFile = /chaos|verdict|explore|sweep|planted|workload|other-clusters|job-queue|\/action\./;
/** An unexpected exit code 0 or outcome "passed": in the message, or among the received lines of the diff. */
const unexpectedPass =
  /instead of rejecting|^expected (?:\[ )?(?:\+0|'passed')|^\+.*(?:(?:code|status)": 0\b|(?:"passed"|"ok": true),?$)|^\+\s+0,?$|: expected (?:\+0|'passed')/im;

/** Returns why a failure must not be retried, or null if it may be. */
export function retryProblem({ file, name, message }: Failure): string | null {
  if (violations.some((pattern) => pattern.test(message))) return 'it reports a safety violation or a failed seed';
  if (verdictFile.test(file) && unexpectedPass.test(message)) return 'it may be a false pass';
  if (safetyFile.test(file) || safetyTitle.test(name)) return 'the test checks safety';
  return null;
}
