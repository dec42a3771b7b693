/** Checks `expect` again for each run under a fault, because a retry in the background does its damage later. */
import type { CheckReport } from '../../evidence/result.ts';
import type { ActionRun, ScenarioAction } from './action.ts';

/** The name of the count in the check of an action. */
export const recheckedRuns = 'runs checked for late damage';
export const overwrittenNote = 'expect was not checked again for earlier runs, because later runs overwrite their data';

/** Data that has settled needs no more time than one attempt at a check. */
const attemptMs = 2_000;

/** A failed check has the time of the run whose data is wrong. Resolves to `overwritten` if that is normal for old runs. */
export async function recheckFaultedRuns(action: ScenarioAction): Promise<CheckReport | 'overwritten' | null> {
  for (const run of action.runs.filter(({ isFaulted }) => isFaulted)) {
    if ((await unmetNow(action, run)) === null) continue;
    if (await isOverwritten(action, run)) return 'overwritten';
    const unmet = await action.unmetExpectation(run);
    if (unmet !== null) return { ...unmet, when: { fromMs: run.fromMs, toMs: run.toMs } };
  }
  return null;
}

/** Whether a new run, too, stops meeting `expect` when as many runs follow it as have followed this one, without any fault. */
async function isOverwritten(action: ScenarioAction, run: ActionRun): Promise<boolean> {
  const { runs } = action;
  const isGone = async (earlier: ActionRun | undefined) => {
    const code = (await unmetNow(action, earlier))?.failure?.code;
    return code !== undefined && code !== 'timeout' && code !== 'no-response';
  };
  const succeeds = async () => (await action.run()).attempt.type === 'passed';
  const laterRuns = runs.length - 1 - runs.indexOf(run);
  const older = runs
    .slice(0, runs.indexOf(run))
    .find(({ outcome, isFaulted }) => outcome === 'succeeded' && !isFaulted);
  if (older !== undefined && !(await isGone(older))) return false;
  // A fault may also have destroyed the data of all earlier runs, so only an experiment can tell.
  if (!(await succeeds()) || (await action.unmetExpectation()) !== null) return false;
  const control = runs.at(-1);
  for (let count = 0; count < laterRuns; count++) {
    if (!(await succeeds()) || (await action.unmetExpectation()) !== null) return false;
    if (await isGone(control)) return true;
  }
  return false;
}

function unmetNow(action: ScenarioAction, run: ActionRun | undefined): Promise<CheckReport | null> {
  return action.unmetExpectation(run, Math.min(attemptMs, action.plan.settleWithinMs));
}
