/** Finds the execution that a late write without an id belongs to. Pure. */

import { type Baseline, isBackground, isCleanup, requiredOf } from './baseline.ts';
import type { ComparedExecution, ExpectedWrite } from './model.ts';
import { amountOf, type CommittedWrite, contentOf, isOverwrite, remainingOf, writesIn } from './writes.ts';

export interface StackExecution extends ComparedExecution {
  readonly isFaulted: boolean;
  /** It was watched alone, so only their values can show that writes of that time are not its own. */
  readonly isTrial: boolean;
}

/** Moves the surplus writes of each execution to an earlier execution that has made the same write, or that lacks it. */
export function reassignLateWrites<Given extends StackExecution>(
  baseline: Baseline,
  given: readonly Given[],
): readonly Given[] {
  const executions = given.map((execution) => ({
    ...execution,
    writes: execution.writes.filter((write) => !isBackground(write, baseline)),
  }));
  const required = requiredOf(baseline);
  const cleanups = baseline.writes.filter((write) => write.exemption?.id === 'cancelled-by-delete' && isCleanup(write));
  const hasBegun = ({ hasSucceeded, writes }: StackExecution): boolean =>
    hasSucceeded || required.some(({ kind }) => amountOf(remainingOf(writes), kind) > 0);
  // A job that has left none of its writes with an id has not run, so a write without an id is not its own either.
  const mayHaveWorked = ({ writes }: StackExecution, { caller, isDeferred }: ExpectedWrite): boolean => {
    const marked = required.filter((other) => isDeferred && other.isDeferred && other.caller === caller && other.hasId);
    return marked.length === 0 || marked.some(({ kind }) => amountOf(writes, kind) > 0);
  };
  for (const [at, execution] of executions.entries())
    for (const expected of [...required, ...cleanups])
      for (const write of execution.writes.filter(({ kind, hasId }) => kind === expected.kind && !hasId).reverse()) {
        if (countOf(execution, expected) <= (isStray(expected, execution, baseline) ? 0 : expected.max)) break;
        const earlier = executions.slice(0, at);
        const lacking = earlier.filter(
          (other) => !execution.isTrial && countOf(other, expected) < expected.min && mayHaveWorked(other, expected),
        );
        const owner =
          earlier.findLast((other) => isRepetition(write, other, expected)) ??
          lacking.findLast(hasBegun) ??
          (execution.isFaulted || (expected.isDeferred && expected !== required[0]) ? undefined : lacking.at(-1));
        if (owner === undefined) continue;
        execution.writes.splice(execution.writes.indexOf(write), 1);
        owner.writes.push(write);
      }
  return executions;
}

/** Whether it is a worker's write without an id, in a failed execution that has stored nothing with its id, and so no job. */
export function isStray(write: ExpectedWrite, execution: ComparedExecution, baseline: Baseline): boolean {
  const storesId = baseline.writes.some(({ hasId, isDeferred, isRegular }) => hasId && !isDeferred && isRegular);
  const hasStored = execution.hasSucceeded || execution.writes.some(({ hasId }) => hasId);
  return write.isDeferred && !write.hasId && storesId && !hasStored;
}

/** Returns the kind of a worker's write whose response a fault has hit, if a late retry would double it and show no id. */
export function untraceableKindIn({ calls = [] }: ComparedExecution, baseline: Baseline): string | undefined {
  const hit = writesIn(calls.filter(({ effect }) => effect !== undefined));
  const isOfQueue = (write: ExpectedWrite): boolean =>
    write.isInOutbox || baseline.queues.some(({ states }) => states.some(({ kind }) => kind === write.kind));
  return requiredOf(baseline)
    .filter((write) => write.isDeferred && !write.hasId && !isOfQueue(write))
    .filter((write) => write.verb !== 'opaque' && write.verb !== 'delete' && !isOverwrite(write))
    .find(({ kind }) => hit.some((write) => write.kind === kind))?.kind;
}

/** Counts as the baseline does. */
function countOf({ writes }: StackExecution, { kind, isTransient }: ExpectedWrite): number {
  return amountOf(isTransient ? writes : remainingOf(writes), kind);
}

/** A value identifies an execution only if the executions without faults have written different ones. */
function isRepetition(write: CommittedWrite, { writes }: StackExecution, { values, max }: ExpectedWrite): boolean {
  return (
    !isOverwrite(write) &&
    values.size > max &&
    writes.some((other) => other.kind === write.kind && contentOf(other) === contentOf(write))
  );
}
