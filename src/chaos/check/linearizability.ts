/** Checks histories without revisions: is there an order of the operations on each key that explains all their answers? */
import { counted, keyText, stateText, witnessOf } from './describe.ts';
import type { History } from './history.ts';
import { anything, KeyOperations, never, type OperationOnKey, pairsMax } from './key-operations.ts';
import { minimalPart } from './minimal.ts';
import { anyState, searchOrder, usefulOf } from './search.ts';
import { operationFlag, stepType } from './tables.ts';
import type { Failed, Verdict } from './verdict.ts';
import { ExactSituations, HashedSituations } from './visited.ts';

/** How many steps a search may take for one key. At a few million steps a second, it ends within seconds. */
const defaultStepsMax = 20_000_000;
/** How many steps may be spent on making a witness smaller. */
const minimizingStepsMax = 20_000_000;

/** Searches one key after the other. Keys that take more than `stepsMax` steps are left undecided, unless another one fails. */
export function checkLinearizability(history: History, stepsMax = defaultStepsMax): Verdict {
  const unwritten = findUnwritten(history);
  if (unwritten !== null) return unwritten;
  const operations = new KeyOperations(history);
  if (operations.isTooLarge)
    return undecided(`reads and deletes of ranges concern more than ${pairsMax} keys; revisions would help`);
  const start = history.setting.start === 'unknown' ? anyState : 0;
  const open: number[] = [];
  for (let key = 1; key <= history.keys.last; key++) {
    const found = contradictionIn(operations.of(key), start, stepsMax);
    if (found === 'undecided') open.push(key);
    if (typeof found === 'string') continue;
    const text = `no order of these operations on ${keyText(history, key)} explains their answers`;
    return { type: 'failed', code: 'not-linearizable', text, witness: witnessOf(history, found) };
  }
  const [first] = open;
  if (first === undefined)
    return { type: 'passed', text: `${counted(history.keys.last, 'key')}, searched for an order` };
  const others = open.length === 1 ? '' : ` and ${counted(open.length - 1, 'other key')}`;
  return undecided(
    `too many possible orders for ${keyText(history, first)}${others}; revisions in the history would help`,
  );
}

/** Returns the places in the history of the few operations on a key that no order explains. See `searchOrder` for the arguments. */
export function contradictionIn(
  operations: readonly OperationOnKey[],
  start: number,
  stepsMax = defaultStepsMax,
): readonly number[] | 'none' | 'undecided' {
  const result = searchOrder(operations, start, new HashedSituations(), stepsMax);
  if (result.type !== 'impossible') return result.type === 'found' ? 'none' : 'undecided';
  return explain(begunBefore(operations, result.blocked.returnAt), start) ?? 'undecided';
}

/** Finds a serializable read of a value that nobody had asked to write yet. The search leaves such reads out, because they may be old. */
function findUnwritten(history: History): Failed | null {
  const { operations, steps, values, setting } = history;
  if (setting.start === 'unknown') return null;
  const pairOf = (step: number) => steps.subjectOf(step) * (values.last + 1) + steps.valueOf(step);
  /** For each pair of a key and a value: the serializable read of it that returned first. */
  const reads = new Map<number, { readonly operation: number; readonly step: number }>();
  const visit = (type: number, take: (operation: number, step: number, readMs: number) => void) => {
    for (let operation = 0; operation < operations.count; operation++) {
      for (let step = operations.firstStepOf(operation); step < operations.endStepOf(operation); step++) {
        if (steps.typeOf(step) !== type || steps.valueOf(step) === 0) continue;
        const read = reads.get(pairOf(step));
        take(operation, step, read === undefined ? Number.POSITIVE_INFINITY : operations.returnOf(read.operation));
      }
    }
  };
  visit(stepType.read, (operation, step, readMs) => {
    if (operations.has(operation, operationFlag.mayBeOld) && operations.returnOf(operation) < readMs)
      reads.set(pairOf(step), { operation, step });
  });
  visit(stepType.put, (operation, step, readMs) => {
    if (operations.callOf(operation) <= readMs) reads.delete(pairOf(step));
  });
  const [read] = reads.values();
  if (read === undefined) return null;
  const state = stateText(history, steps.subjectOf(read.step), steps.valueOf(read.step));
  const text = `a client was told that ${state}, which nobody had written`;
  return { type: 'failed', code: 'unwritten-value', text, witness: witnessOf(history, [read.operation]) };
}

function undecided(text: string): Verdict {
  return { type: 'undecided', text };
}

/** Returns what had begun at a time. Whatever had not returned by then may not have happened. */
function begunBefore(operations: readonly OperationOnKey[], at: number): readonly OperationOnKey[] {
  return operations.filter(({ callAt }) => callAt < at).flatMap((one) => (one.returnAt <= at ? [one] : relaxed(one)));
}

/** Returns a write as one that may not have happened, and nothing for a read. This never rules out an order that was possible. */
function relaxed(operation: OperationOnKey): readonly OperationOnKey[] {
  return operation.writes === anything ? [] : [{ ...operation, returnAt: never }];
}

/** How many of the latest operations are tried first as the cause of a failure. */
const latestMin = 16;

/** Finds the few operations that contradict each other. Returns null if an exact search finds an order for them after all. */
function explain(all: readonly OperationOnKey[], start: number): readonly number[] | null {
  let operations = all;
  let stepsLeft = minimizingStepsMax;
  const withOnly = (kept: readonly OperationOnKey[]) => {
    const certain = new Set(kept);
    return operations.flatMap((one) => (certain.has(one) || one.returnAt === never ? [one] : relaxed(one)));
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
