/** Checks histories without revisions: each key needs an order of operations that explains all responses. */

import { counted } from '../../../base/text/english.ts';
import { contradictionIn } from '../contradiction.ts';
import { anyState } from '../search.ts';
import type { Failed, Verdict } from '../verdict.ts';
import { keyText, stateText, witnessOf } from './describe.ts';
import type { History } from './history.ts';
import { KeyOperations, pairsMax } from './key-operations.ts';
import { operationFlag, stepType } from './tables.ts';

/** Searches key by key. A key that takes more than `stepsMax` steps is left undecided, unless another key fails. */
export function checkLinearizability(history: History, stepsMax?: number): Verdict {
  const unwritten = findUnwritten(history);
  if (unwritten !== null) return unwritten;
  const operations = new KeyOperations(history);
  if (operations.isTooLarge)
    return undecided(`reads and deletes of ranges concern more than ${pairsMax} keys: add revisions to the history`);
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
  return undecided(`too many possible orders for ${keyText(history, first)}${others}: add revisions to the history`);
}

/** Finds a serializable read of a value whose write had not begun. The search skips such reads: they may be stale. */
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
