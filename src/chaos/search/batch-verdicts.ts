/**
 * Decides what becomes of each trial of a batch when their stack has ended. Pure. `blame.ts` may later move the blame for
 * a failure to another trial, once repetitions have shown the cause.
 *
 * A trial passes only if the run has recovered from the trial, and no undecided or untimed check may be about the trial. A
 * failure's suspect is the trial during which the check failed, such as the trial in which an outage exceeded its limit.
 * Example: four trials share a stack.
 *
 *   the run                                        kill a   pause b   cut c        kill all
 *   passes                                         passed   passed    passed       passed
 *   crashes during the third trial                 passed   passed    failed       unrun
 *   has a stale read during the second trial       passed   failed    unrun        unrun
 *   has that stale read, and that crash            retry    failed    failed       unrun
 *   fails a final check, at no known time          retry    retry     retry        failed
 *   has a final check without a verdict            retry    retry     retry        retry
 *   ends because the third fault has no effect     passed   passed    retry-miss   unrun
 */

export type TrialVerdict =
  /** The trial has not begun, or only after the failure. The trial waits again. */
  | 'unrun'
  | 'passed'
  /** The trial is the suspect of a failure. */
  | 'failed'
  /** The trial is inconclusive, and gets one more run. */
  | 'retry'
  /**
   * The trial does not count: it was over before the probes had seen enough. A later trial holds the fault for longer.
   */
  | 'too-short'
  /** The trial does not count: its fault had no effect on a fresh stack. */
  | 'missed'
  /** The trial's fault had no effect, but an earlier trial may be the reason. The trial gets one more run. */
  | 'retry-miss';

export interface BatchRun {
  /** Whether each trial may end before the probes have noticed the trial. The list has an item for each trial. */
  readonly areShort: readonly boolean[];
  /** From how many trials the run has recovered. */
  readonly recovered: number;
  /** For each failure that gets a finding: from how many trials the run had recovered when the check failed. */
  readonly failedAfter: readonly number[];
  /** Also counts the failed checks that get no finding of their own. */
  readonly failedChecks: number;
  readonly hasUndecidedCheck: boolean;
  /** A check has observed too little, so a longer run might have passed. */
  readonly lacksEvidence: boolean;
  /** The run has ended at a fault without an effect, or at a sequence that has not reached its state. */
  readonly hasMissed: boolean;
}

/** Returns a verdict for each trial, in their order. */
export function batchVerdicts(run: BatchRun): readonly TrialVerdict[] {
  const { areShort, recovered, failedAfter } = run;
  const suspects = failedAfter.map((count) => suspectAt(count, areShort.length));
  const survived = Math.min(recovered, ...failedAfter);
  const lastBegun = suspects.length === 0 ? Math.min(recovered, areShort.length - 1) : Math.max(...suspects);
  return areShort.map((isShort, at) => {
    if (at > lastBegun) return 'unrun';
    if (suspects.includes(at)) return 'failed';
    if (at < survived && clearsSurvivedTrials(run, survived)) return 'passed';
    if (isShort && run.lacksEvidence) return 'too-short';
    if (at < lastBegun || !run.hasMissed) return 'retry';
    return at === 0 ? 'missed' : 'retry-miss';
  });
}

/** Returns the index of the trial that was running, or of the last trial if the run had recovered from all. */
export function suspectAt(failedAfter: number, trialCount: number): number {
  return Math.min(failedAfter, trialCount - 1);
}

/** A check that is undecided, or that has failed only in the end and at no known time, may be about any trial. */
function clearsSurvivedTrials(run: BatchRun, survived: number): boolean {
  if (run.failedAfter.length === 0) return !run.hasUndecidedCheck;
  const isDuringTrial = survived < run.areShort.length;
  const hasEndedRun = survived === run.recovered;
  return isDuringTrial && (hasEndedRun || run.failedChecks === 1);
}
