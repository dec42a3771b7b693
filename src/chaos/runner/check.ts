import type { CheckReport } from '../result/result.ts';

/** Something that a scenario checks. `checks.ts` lists them. */
export interface Check {
  /** A search ends a run at its first violation. Then only the checks with this field are judged, wholly or for `failures`. */
  readonly afterViolation?: 'all' | 'failures';
  /** Is called before the first step, unless the start has failed. */
  start?(): void | Promise<void>;
  /** Is called after the last heal. `earlier` has the reports of the checks before it. */
  judge(earlier: Verdicts): Reports | Promise<Reports>;
  /** Is always called, at the same time for all checks. */
  close?(): void | Promise<void>;
}

export interface Verdicts {
  readonly reports: readonly CheckReport[];
  /** Whether a check or a step has failed. */
  readonly hasFailed: boolean;
}

type Reports = Iterable<CheckReport> | AsyncIterable<CheckReport>;
