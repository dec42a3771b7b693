/** Decides whether the operations on one key are linearizable, and reduces a violation to a small witness. */
import { minimalPart } from './minimal.ts';
import { anything, never, type OperationOnKey, searchOrder, usefulOf } from './search.ts';
import { ExactSituations, HashedSituations } from './visited.ts';

/** How many steps a search may take for one key. At a few million steps a second, it ends within seconds. */
const defaultStepsMax = 20_000_000;
/** How many steps may be spent on making a witness smaller. */
const minimizingStepsMax = 20_000_000;

/** Returns the history indices of a few operations on a key that have no valid order. Arguments: see `searchOrder`. */
export function contradictionIn(
  operations: readonly OperationOnKey[],
  start: number,
  stepsMax = defaultStepsMax,
): readonly number[] | 'none' | 'undecided' {
  const result = searchOrder(operations, start, new HashedSituations(), stepsMax);
  if (result.type !== 'impossible') return result.type === 'found' ? 'none' : 'undecided';
  return explain(begunBefore(operations, result.blocked.returnAt), start) ?? 'undecided';
}

/** Returns the operations that had begun by a time. Those that had not returned are indeterminate. */
function begunBefore(operations: readonly OperationOnKey[], at: number): readonly OperationOnKey[] {
  return operations
    .filter(({ callAt }) => callAt < at)
    .flatMap((operation) => (operation.returnAt <= at ? [operation] : relaxed(operation)));
}

/** Makes a write indeterminate, and drops a read. This never rules out a valid order. */
function relaxed(operation: OperationOnKey): readonly OperationOnKey[] {
  return operation.writes === anything ? [] : [{ ...operation, returnAt: never }];
}

/** How many of the latest operations are tried first as the cause of a failure. */
const latestMin = 16;

/** Finds a small set of contradictory operations. Returns null if an exact search finds a valid order after all. */
function explain(all: readonly OperationOnKey[], start: number): readonly number[] | null {
  let operations = all;
  let stepsLeft = minimizingStepsMax;
  const withOnly = (kept: readonly OperationOnKey[]) => {
    const certain = new Set(kept);
    return operations.flatMap((operation) =>
      certain.has(operation) || operation.returnAt === never ? [operation] : relaxed(operation),
    );
  };
  const isImpossible = (kept: readonly OperationOnKey[]) => {
    const result = searchOrder(withOnly(kept), start, new HashedSituations(), stepsLeft);
    stepsLeft -= result.steps;
    return result.type === 'impossible';
  };
  let suspects = all.filter(({ returnAt }) => returnAt !== never);
  for (let count = latestMin; count < suspects.length; count *= 4) {
    const latest = suspects.slice(-count);
    if (!isImpossible(latest)) continue;
    operations = usefulOf(withOnly(latest));
    suspects = latest;
  }
  const kept = minimalPart(suspects, isImpossible);
  const rest = usefulOf(withOnly(kept));
  if (searchOrder(rest, start, new ExactSituations(), defaultStepsMax).type !== 'impossible') return null;
  const sources = kept.flatMap(({ expects }) => rest.filter(({ writes }) => writes === expects).slice(-1));
  return [...kept, ...sources].map(({ operation }) => operation);
}
