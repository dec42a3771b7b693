/** Finds the run that a late write without an id belongs to. Pure. */

import type { ComparedRun } from './amounts.ts';
import { type Baseline, balanced, type ExpectedWrite, isCleanup, requiredOf } from './baseline.ts';
import { amountOf, contentOf, isOverwrite, type RunWrite, remainingOf } from './run-writes.ts';

export interface StackRun extends ComparedRun {
  readonly isFaulted: boolean;
  /** It was watched alone, so only their values can show that writes of that time are not its own. */
  readonly isTrial: boolean;
}

/** Moves the surplus writes of each run to an earlier run that has made the same write, or that lacks it. */
export function reassignLateWrites<Run extends StackRun>(baseline: Baseline, given: readonly Run[]): readonly Run[] {
  const runs = given.map((run) => ({ ...run, writes: run.writes.filter((write) => !baseline.isBackground(write)) }));
  const required = requiredOf(baseline);
  const cleanups = baseline.writes.filter((write) => write.exemption === balanced && isCleanup(write));
  const hasBegun = ({ hasSucceeded, writes }: StackRun): boolean =>
    hasSucceeded || required.some(({ kind }) => amountOf(remainingOf(writes), kind) > 0);
  for (const [at, run] of runs.entries())
    for (const expected of [...required, ...cleanups])
      for (const write of run.writes.filter(({ kind, hasId }) => kind === expected.kind && !hasId).reverse()) {
        if (countOf(run, expected) <= expected.max) break;
        const earlier = runs.slice(0, at);
        const lacking = earlier.filter((other) => !run.isTrial && countOf(other, expected) < expected.min);
        const owner =
          earlier.findLast((other) => isRepetition(write, other, expected)) ??
          lacking.findLast(hasBegun) ??
          (run.isFaulted || (expected.isDeferred && expected !== required[0]) ? undefined : lacking.at(-1));
        if (owner === undefined) continue;
        run.writes.splice(run.writes.indexOf(write), 1);
        owner.writes.push(write);
      }
  return runs;
}

/** Counts as the baseline does. */
function countOf({ writes }: StackRun, { kind, isTransient }: ExpectedWrite): number {
  return amountOf(isTransient ? writes : remainingOf(writes), kind);
}

/** A value identifies a run only if the runs without faults have written different ones. */
function isRepetition(write: RunWrite, { writes }: StackRun, { values, max }: ExpectedWrite): boolean {
  return (
    !isOverwrite(write) &&
    values.size > max &&
    writes.some((other) => other.kind === write.kind && contentOf(other) === contentOf(write))
  );
}
