/** Finds the deletes of ranges that may have removed a key, among those whose place in the order is not known. */
import type { History } from './history.ts';
import type { KeySpan } from './key-range.ts';
import { noOperation } from './revision-order.ts';
import { operationFlag, stepType } from './tables.ts';

interface DeletedRange {
  readonly span: KeySpan;
  /** The operation that deletes this range and nothing else, and was called first. It fits wherever a later one does. */
  first: number;
  /** Operations that do something else as well. */
  readonly others: number[];
}

export class RangeDeletes {
  readonly #history: History;
  readonly #ranges = new Map<number, DeletedRange>();
  /** By the place of each key: the delete that was called first, or `noOperation`. Empty if there are no deletes. */
  readonly #first: Int32Array;

  /** `operations` are those to search, in the order of their calls. */
  constructor(history: History, operations: readonly number[]) {
    this.#history = history;
    for (const operation of operations) this.#add(operation);
    this.#first = this.#findFirst(operations);
  }

  /** Returns the delete of a key that was called first, or `noOperation`. */
  firstOf(key: number): number {
    return this.#first.length === 0 ? noOperation : (this.#first[this.#history.keyOrder.placeOf(key)] as number);
  }

  /** Returns the deletes of a key, without those that can explain no more than others. */
  of(key: number): readonly number[] {
    const place = this.#history.keyOrder.placeOf(key);
    const found: number[] = [];
    for (const { span, first, others } of this.#ranges.values()) {
      if (place < span.first || place >= span.end) continue;
      if (first !== noOperation) found.push(first);
      found.push(...others);
    }
    return found;
  }

  /** Whether an operation may have deleted a range with this key. */
  isMadeBy(operation: number, key: number): boolean {
    const place = this.#history.keyOrder.placeOf(key);
    return this.#rangesOf(operation).some((range) => {
      const span = this.#ranges.get(range)?.span;
      return span !== undefined && span.first <= place && place < span.end;
    });
  }

  #add(operation: number): void {
    const { operations, ranges, keyOrder } = this.#history;
    const isAlone = operations.endStepOf(operation) - operations.firstStepOf(operation) === 1;
    for (const number of this.#rangesOf(operation)) {
      const range = ranges[number];
      if (range === undefined) continue;
      const known = this.#ranges.get(number) ?? { span: keyOrder.spanOf(range), first: noOperation, others: [] };
      this.#ranges.set(number, known);
      if (!isAlone) known.others.push(operation);
      else if (known.first === noOperation) known.first = operation;
    }
  }

  /** Returns the ranges that an operation may have deleted, by their places in the history. */
  #rangesOf(operation: number): readonly number[] {
    const { operations, steps } = this.#history;
    const isUnknown = operations.has(operation, operationFlag.unknown);
    const found: number[] = [];
    for (let step = operations.firstStepOf(operation); step < operations.endStepOf(operation); step++)
      // Otherwise the answer says that it deleted nothing.
      if (steps.typeOf(step) === stepType.deleteRange && (isUnknown || steps.amountOf(step) > 0))
        found.push(steps.subjectOf(step));
    return found;
  }

  #findFirst(operations: readonly number[]): Int32Array {
    if (this.#ranges.size === 0) return new Int32Array(0);
    const count = this.#history.keys.last;
    const first = new Int32Array(count).fill(noOperation);
    /** For each place: a later one before which all have their delete already. */
    const next = Uint32Array.from({ length: count + 1 }, (_, place) => place);
    const openFrom = (place: number): number => {
      let open = place;
      while (next[open] !== open) {
        next[open] = next[next[open] as number] as number;
        open = next[open] as number;
      }
      return open;
    };
    for (const operation of operations) {
      for (const range of this.#rangesOf(operation)) {
        const { first: from, end } = this.#ranges.get(range)?.span ?? { first: 0, end: 0 };
        for (let place = openFrom(from); place < end; place = openFrom(place)) {
          first[place] = operation;
          next[place] = place + 1;
        }
      }
    }
    return first;
  }
}
