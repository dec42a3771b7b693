/** Checks a register with compare-and-set, which has no value at first. */

import { groupBy } from '../../../base/group-by.ts';
import { contradictionIn } from '../contradiction.ts';
import { shown } from '../fields.ts';
import { anything, never, type OperationOnKey, usefulOf } from '../search.ts';
import { sortedPlaces } from '../sort-numbers.ts';
import { Texts } from '../texts.ts';
import type { Verdict } from '../verdict.ts';
import { failed, keyText, undecided } from './describe.ts';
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
  const writers = groupBy(operations.filter(mayHaveChanged), ({ value }) => value);
  const invented = inventedValue(history, writers);
  if (consistency === 'linearizable') return { linearizability: invented ?? checkLinearizable(history) };
  return {
    ...(consistency === 'sequential'
      ? { 'sequential order': invented ?? checkSequential(history) }
      : { 'invented values': invented }),
    ...(finals.length > 0 && !allow.includes('lost') && { 'lost writes': lostWrite(history, writers) }),
  };
}

function inventedValue({ key, operations }: KeyHistory, writers: Writers): Verdict | null {
  for (const operation of operations) {
    const found = foundBy(operation) ?? null;
    const [first] = writers.get(found) ?? [];
    if (found === null || (first !== undefined && first.callMs <= operation.returnMs)) continue;
    const text = `a client found ${shown(found)} in ${keyText(key)}, which nobody had written`;
    return failed('unwritten-value', text, [operation, first ?? operations.find(({ value }) => value === found)]);
  }
  return null;
}

/** The weaker levels alone would let a store drop any write, by putting it early in the order. */
function lostWrite({ key, operations, finals }: KeyHistory, writers: Writers): Verdict | null {
  for (const read of finals) {
    const last = operations.findLast((one) => hasChanged(one) && one.returnMs < read.callMs);
    const sources = writers.get(read.answer) ?? [];
    if (last === undefined || sources.some(({ returnMs }) => returnMs >= last.callMs)) continue;
    return failed('write-lost', `the last acknowledged write to ${keyText(key)} was lost`, [
      sources.at(-1),
      last,
      read,
    ]);
  }
  return null;
}

function checkSequential(history: KeyHistory): Verdict | null {
  const { key, operations } = history;
  const writers = byUniqueValue(operations.filter(mayHaveChanged));
  // With repeated values the question is NP-complete. But what is linearizable is sequential too.
  if (writers === null)
    return checkLinearizable(history) && undecided(`give each write to ${keyText(key)} a value of its own`);
  const witness = sequentialContradiction(operations, writers);
  return (
    witness &&
    failed('not-sequential', `no single order of the writes to ${keyText(key)} fits what each client saw`, witness)
  );
}

function checkLinearizable({ key, operations }: KeyHistory): Verdict | null {
  const all = forSearch(operations);
  // Any write without an answer could explain a refused cas, which makes the search much larger. Mostly none is needed.
  const likely = new Set(usefulOf(all.filter(({ isOther }) => !isOther)));
  const fewer = all.filter((one) => one.isOther || likely.has(one));
  if (fewer.length < all.length && contradictionIn(fewer, 0) === 'none') return null;
  const found = contradictionIn(all, 0);
  if (found === 'none') return null;
  if (found === 'undecided')
    return undecided(`too many possible orders for ${keyText(key)}; more keys or fewer clients would help`);
  const text = `no order of these operations on ${keyText(key)} explains their answers`;
  return failed(
    'not-linearizable',
    text,
    found.map((place) => operations[place]),
  );
}

function forSearch(operations: readonly Operation[]): readonly OperationOnKey[] {
  // A call goes before a return at the same time: the two operations may have overlapped.
  const times = [...operations.map(({ callMs }) => callMs), ...operations.map(({ returnMs }) => returnMs)];
  const ranks = new Uint32Array(times.length);
  for (const [rank, place] of sortedPlaces(new Float64Array(times)).entries()) ranks[place] = rank;
  const values = new Texts();
  const numberOf = (value: unknown) => (typeof value === 'string' ? values.numberOf(value) : 0);
  const expectations = operations.map(({ type, answer, expected }) =>
    type === 'write' ? anything : numberOf(type === 'read' ? answer : expected),
  );
  // The values that nobody looks for are all alike, so the search tries only one of them.
  const unseen = values.last + 1;
  return operations.flatMap((one, place) => {
    if (one.outcome !== 'ok' && !mayHaveChanged(one)) return [];
    return {
      operation: place,
      callAt: ranks[place] ?? 0,
      returnAt: one.outcome === 'ok' ? (ranks[operations.length + place] ?? 0) : never,
      expects: expectations[place] ?? anything,
      isOther: one.answer === false,
      writes: mayHaveChanged(one) ? values.find(String(one.value)) || unseen : anything,
    };
  });
}
