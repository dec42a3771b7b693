/** Finds the trial behind a violation, and repeats it on fresh stacks. Pure: `replay` runs them. */
import type { CheckResult, ScenarioResult } from '../evidence/result.ts';
import type { CallTrial } from './plan.ts';
import type { StackResult } from './stacks.ts';

const runsWanted = 3;

export interface CallFailure extends StackResult {
  /** Usually one. Several if the damage needs them all, or has not come again. */
  readonly trials: readonly CallTrial[];
  readonly check: CheckResult;
  readonly runs: number;
  readonly failures: number;
}

/** Resolves to null if no further stack may start. */
export type Replay = (trials: readonly CallTrial[]) => Promise<StackResult | null>;

/** Returns the failed check that is likeliest to have caused the others. */
export function failedCheck({ checks }: ScenarioResult): CheckResult | undefined {
  const failed = checks.filter(({ outcome }) => outcome === 'failed');
  return failed.find(isCrash) ?? failed[0];
}

export function isCrash({ kind }: CheckResult): boolean {
  return kind === 'process' || kind === 'application';
}

/** Instances of an entry have the same bugs. */
export function symptomKey(check: CheckResult): string {
  return `${check.code} ${isCrash(check) ? check.name.replace(/\.\d+$/, '') : check.name}`;
}

/**
 * `seen` has all trials of the stack. The last is the first suspect. But damage can show late, as after the retry of a
 * worker, so the others are then bisected.
 */
export async function confirmCall(seen: CallFailure, replay: Replay): Promise<CallFailure> {
  async function repeated(failure: CallFailure): Promise<CallFailure> {
    const ran = await replay(failure.trials);
    if (ran === null || ran.result.outcome === 'inconclusive') return failure;
    const check = ran.result.checks.find((other) => symptomKey(other) === symptomKey(seen.check));
    return { ...failure, runs: failure.runs + 1, ...(check && { ...ran, check, failures: failure.failures + 1 }) };
  }

  async function bisected(failure: CallFailure): Promise<CallFailure> {
    const middle = Math.floor(failure.trials.length / 2);
    for (const trials of middle === 0 ? [] : [failure.trials.slice(middle), failure.trials.slice(0, middle)]) {
      const half = await repeated({ ...seen, trials });
      if (half.failures > 1) return bisected(half);
    }
    return failure;
  }

  const last = await repeated({ ...seen, trials: seen.trials.slice(-1) });
  const hasPassedAlone = last.runs > last.failures && seen.trials.length > 1;
  let failure = hasPassedAlone ? await bisected(seen) : last;
  for (let { runs } = failure; runs < runsWanted; runs++) failure = await repeated(failure);
  return failure;
}
