/** Checks a register with compare-and-set. */

import { contradictionIn } from '../contradiction.ts';
import { shown } from '../fields.ts';
import { anything, never, type OperationOnKey, usefulOf } from '../search.ts';
import { sortedPlaces } from '../sort-numbers.ts';
import { Texts } from '../texts.ts';
import type { Verdict } from '../verdict.ts';
import { failed, keyText, undecided } from './describe.ts';
import { lostForGood } from './final-state.ts';
import {
  byUniqueValue,
  hasChanged,
  type KeyHistory,
  mayHaveChanged,
  type Objections,
  type Operation,
} from './history.ts';
import { foundBy, sequentialContradiction } from './sequential.ts';

/** The writes that may have happened, by their values. */
type Writers = ReadonlyMap<unknown, readonly Operation[]>;

export function checkRegister(history: KeyHistory): Objections {
  const { consistency, allow, operations, finals } = history;
  const writers = Map.groupBy(operations.filter(mayHaveChanged), ({ value }) => value);
  const invented = withInitialHint(inventedValue(history, writers), history);
  const losses = finals.map((read) => lostWrite(history, writers, read));
  if (consistency === 'linearizable') {
    const linearizability = invented ?? withInitialHint(checkLinearizable(history), history);
    return { linearizability, ...lostForGood(losses) };
  }
  return {
    ...(consistency === 'sequential'
      ? { 'sequential order': invented ?? checkSequential(history) }
      : { 'invented values': invented }),
    ...(finals.length > 0 &&
      !allow.includes('lost') && { 'lost writes': losses.find((loss) => loss !== null) ?? null }),
  };
}

/** A value that is found before any write has returned may be the one with which the register starts. */
function withInitialHint(verdict: Verdict | null, { operations, initial }: KeyHistory): Verdict | null {
  if (verdict?.type !== 'failed' || initial !== undefined) return verdict;
  const firstWriteMs = operations.filter(hasChanged).reduce((ms, { returnMs }) => Math.min(ms, returnMs), Infinity);
  const lines = new Set(verdict.witness.map(({ line }) => line));
  const early = operations.filter(({ line, callMs }) => lines.has(line) && callMs < firstWriteMs);
  const value = early.map(foundBy).find((found) => typeof found === 'string');
  if (value === undefined) return verdict;
  return { ...verdict, text: `${verdict.text} (if the register starts with ${shown(value)}, pass that as --initial)` };
}

function inventedValue({ key, operations, initial = null }: KeyHistory, writers: Writers): Verdict | null {
  for (const operation of operations) {
    const found = foundBy(operation);
    const [first] = writers.get(found) ?? [];
    if (found === undefined || found === initial || (first !== undefined && first.callMs <= operation.returnMs))
      continue;
    const text = `a client found ${shown(found)} in ${keyText(key)}, which nobody had written`;
    return failed('unwritten-value', text, [operation, first ?? operations.find(({ value }) => value === found)]);
  }
  return null;
}

/** The weaker levels alone would let a store drop any write, by putting it early in the order. */
function lostWrite({ key, operations }: KeyHistory, writers: Writers, finalRead: Operation): Verdict | null {
  const last = operations.findLast((operation) => hasChanged(operation) && operation.returnMs < finalRead.callMs);
  const sources = writers.get(finalRead.answer) ?? [];
  if (last === undefined || sources.some(({ returnMs }) => returnMs >= last.callMs)) return null;
  const text = `the last acknowledged write to ${keyText(key)} was lost`;
  return failed('write-lost', text, [sources.at(-1), last, finalRead]);
}

function checkSequential(history: KeyHistory): Verdict | null {
  const { key, operations, initial = null } = history;
  const writers = byUniqueValue(operations.filter(mayHaveChanged));
  // With repeated values the problem is NP-complete. But linearizability implies sequential consistency.
  if (writers === null || writers.has(initial))
    return checkLinearizable(history) && undecided(`give each write to ${keyText(key)} a unique value`);
  const witness = sequentialContradiction(operations, writers, initial);
  return (
    witness &&
    failed('not-sequential', `no single order of the writes to ${keyText(key)} fits what each client saw`, witness)
  );
}

function checkLinearizable({ key, operations, initial = null }: KeyHistory): Verdict | null {
  const all = forSearch(operations, initial);
  // Any indeterminate write could explain a refused cas, which makes the search much larger. Usually none is needed.
  const likely = new Set(usefulOf(all.filter(({ isOther }) => !isOther)));
  const fewer = all.filter((operation) => operation.isOther || likely.has(operation));
  if (fewer.length < all.length && contradictionIn(fewer, 0) === 'none') return null;
  const found = contradictionIn(all, 0);
  if (found === 'none') return null;
  if (found === 'undecided')
    return undecided(`too many possible orders for ${keyText(key)}: use more keys or fewer clients`);
  const text = `no order of these operations on ${keyText(key)} explains their answers`;
  return failed(
    'not-linearizable',
    text,
    found.map((place) => operations[place]),
  );
}

/** The initial value gets the number 0. */
function forSearch(operations: readonly Operation[], initial: string | null): readonly OperationOnKey[] {
  // A call goes before a return at the same time: the two operations may have overlapped.
  const times = [...operations.map(({ callMs }) => callMs), ...operations.map(({ returnMs }) => returnMs)];
  const ranks = new Uint32Array(times.length);
  for (const [rank, place] of sortedPlaces(new Float64Array(times)).entries()) ranks[place] = rank;
  const values = new Texts();
  const numberOf = (value: unknown) => (value === initial ? 0 : values.numberOf(JSON.stringify(value ?? null)));
  const expectations = operations.map(({ type, answer, expected }) =>
    type === 'write' ? anything : numberOf(type === 'read' ? answer : expected),
  );
  // Unobserved values are interchangeable, so the search tries only one of them.
  const unseen = values.last + 1;
  const writtenNumber = (value: unknown) => (value === initial ? 0 : values.find(JSON.stringify(value)) || unseen);
  return operations.flatMap((operation, place) => {
    if (operation.outcome !== 'ok' && !mayHaveChanged(operation)) return [];
    return {
      operation: place,
      callAt: ranks[place] ?? 0,
      returnAt: operation.outcome === 'ok' ? (ranks[operations.length + place] ?? 0) : never,
      expects: expectations[place] ?? anything,
      isOther: operation.answer === false,
      writes: mayHaveChanged(operation) ? writtenNumber(operation.value) : anything,
    };
  });
}
