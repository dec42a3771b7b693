/** Checks `expect` again for each execution under a fault, because a retry in the background does its damage later. */

import type { AttemptFailure } from '../../../supervisor/ready/check.ts';
import type { CheckReport } from '../../result/result.ts';
import { inconclusive } from '../judge.ts';
import type { Execution, ScenarioAction } from './action.ts';

/** The name of the count in the check of an action. */
export const recheckedExecutions = 'runs checked for late damage';
export const overwrittenNote =
  'later executions overwrite the data of earlier executions, which can hide late damage from expect';

/** Data that has settled needs no more time than one attempt at a check. */
const attemptMs = 2_000;
/** Overwritten data fails every attempt, and each execution would wait for the whole time. */
const overwrittenAttemptMs = 100;
const experimentsMax = 3;

/**
 * A failed check has the time of the execution whose data is wrong. Resolves to `overwritten` if old executions without a fault fail
 * in the same way. If they fail in another way, the check is inconclusive.
 */
export async function recheckFaultedExecutions(action: ScenarioAction): Promise<CheckReport | 'overwritten' | null> {
  let control: AttemptFailure | null = null;
  for (const execution of action.executions.filter(({ isFaulted }) => isFaulted)) {
    const first = await unmetNow(action, execution, control === null ? attemptMs : overwrittenAttemptMs);
    if (first === null) continue;
    control ??= await unstalledOverwriteFailure(action, execution);
    if (isAlike(first.failure, control)) continue;
    const unmet = await action.unmetExpectation(execution);
    if (unmet === null || isAlike(unmet.failure, control)) continue;
    const when = { fromMs: execution.fromMs, toMs: execution.toMs };
    if (control === null) return { ...unmet, when };
    const detail =
      `an earlier execution under a fault no longer meets expect (${unmet.detail}). Later executions overwrite its data, but that ` +
      `fails differently (${control.message}). Let each execution write data of its own, or remove the overwritten data from expect`;
    return { ...inconclusive('action', detail), subject: action.plan.name, when };
  }
  return control === null ? null : 'overwritten';
}

/** A stall of the machine makes an execution or a check time out, which would hide that data is overwritten. */
async function unstalledOverwriteFailure(action: ScenarioAction, execution: Execution): Promise<AttemptFailure | null> {
  const { clock, stalls } = action.context;
  for (let left = experimentsMax; ; left--) {
    const fromMs = clock.monotonicMs();
    const failure = await overwriteFailure(action, execution);
    if (failure !== null || left === 1 || !stalls.explain({ fromMs, toMs: clock.monotonicMs() })) return failure;
  }
}

/** Resolves to how a new execution without a fault fails `expect`, once as many executions have followed it as `execution`. Null if it does not. */
async function overwriteFailure(action: ScenarioAction, execution: Execution): Promise<AttemptFailure | null> {
  const { executions } = action;
  const failureOf = async (earlier: Execution | undefined): Promise<AttemptFailure | null> => {
    const failure = (await unmetNow(action, earlier, attemptMs))?.failure;
    return failure === undefined || failure.code === 'timeout' || failure.code === 'no-response' ? null : failure;
  };
  const succeeds = async (): Promise<boolean> =>
    (await action.run()).attempt.type === 'passed' && (await action.unmetExpectation()) === null;
  const laterCount = executions.length - 1 - executions.indexOf(execution);
  const older = executions
    .slice(0, executions.indexOf(execution))
    .find(({ outcome, isFaulted }) => outcome === 'succeeded' && !isFaulted);
  if (older !== undefined && (await failureOf(older)) === null) return null;
  // A fault may also have destroyed the data of all earlier executions, so only an experiment can tell.
  if (!(await succeeds())) return null;
  const control = executions.at(-1);
  for (let count = 0; count < laterCount && (await succeeds()); count++) {
    const failure = await failureOf(control);
    if (failure !== null) return failure;
  }
  return null;
}

/** Returns the words of a check's output, without those that have a digit, such as ids and times. */
export function failureWords({ body = '' }: AttemptFailure): readonly string[] {
  return body.split(/[^\p{L}\d-]+/u).filter((word) => !/\d/.test(word));
}

function isAlike(failure: AttemptFailure | undefined, control: AttemptFailure | null): boolean {
  const keyOf = (one: AttemptFailure): string => [one.code, one.status, one.exitCode, ...failureWords(one)].join();
  return failure !== undefined && control !== null && keyOf(failure) === keyOf(control);
}

function unmetNow(
  action: ScenarioAction,
  execution: Execution | undefined,
  withinMs: number,
): Promise<CheckReport | null> {
  return action.unmetExpectation(execution, Math.min(withinMs, action.plan.settleWithinMs));
}
