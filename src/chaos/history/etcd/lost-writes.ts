/**
 * Checks that the last acknowledged writes were still there in the end. Only keys that were read after all writes to them had been acknowledged
 * can tell. The delete of a range explains any key in it that is gone.
 */

import { counted } from '../../../base/text/english.ts';
import type { Verdict } from '../verdict.ts';
import { keyText, stateText, witnessOf } from './describe.ts';
import type { History } from './history.ts';
import { noOperation } from './revision-order.ts';
import { operationFlag, stepType } from './tables.ts';

/** Returns null if no key was read in the end. */
export function checkLostWrites(history: History): Verdict | null {
  const ends = new KeyEnds(history);
  const settled = ends.settledKeys();
  const lost = settled.filter((key) => !ends.isExplained(key));
  const [first] = lost;
  if (settled.length === 0) return null;
  if (first === undefined)
    return { type: 'passed', text: `the last writes to ${counted(settled.length, 'key')} were there in the end` };
  const others = lost.length === 1 ? '' : ` and ${counted(lost.length - 1, 'other key')}`;
  const state = stateText(history, first, ends.readValues[first] ?? 0);
  const text = `the last acknowledged write to ${keyText(history, first)}${others} was lost: in the end, ${state}`;
  const witness = witnessOf(history, [ends.writers[first] ?? noOperation, ends.readers[first] ?? noOperation]);
  return { type: 'failed', code: 'write-lost', text, witness };
}

/** How each key ended: its last acknowledged writes, and the last read of it. All lists are by key. */
class KeyEnds {
  readonly #history: History;
  /** The acknowledged write that began last, and when the last of them returned. */
  readonly writers: Int32Array;
  readonly #returns: Float64Array;
  /** The read that began last, and the value that it found. */
  readonly readers: Int32Array;
  readonly readValues: Uint32Array;
  /** 1 if a write that may have been the last one explains what the read found. */
  readonly #explained: Uint8Array;

  constructor(history: History) {
    this.#history = history;
    const count = history.keys.last + 1;
    this.writers = new Int32Array(count).fill(noOperation);
    this.#returns = new Float64Array(count);
    this.readers = new Int32Array(count).fill(noOperation);
    this.readValues = new Uint32Array(count);
    this.#explained = new Uint8Array(count);
    this.#findLast();
    this.#explain();
  }

  /** Returns the keys that were read after all writes to them had been acknowledged. */
  settledKeys(): number[] {
    const { operations, keys } = this.#history;
    return Array.from({ length: keys.last }, (_, at) => at + 1).filter((key) => {
      const reader = this.readers[key] as number;
      const isRead = this.writers[key] !== noOperation && reader !== noOperation;
      return isRead && operations.callOf(reader) > (this.#returns[key] as number);
    });
  }

  isExplained(key: number): boolean {
    return this.#explained[key] === 1;
  }

  #findLast(): void {
    const { operations, steps } = this.#history;
    const lastRangeReads = new Map<number, number>();
    const deletedRanges = new Set<number>();
    for (let operation = 0; operation < operations.count; operation++) {
      const isWrite = isAcknowledgedWrite(this.#history, operation);
      const mayBeOld = operations.has(operation, operationFlag.mayBeOld);
      const end = operations.endStepOf(operation);
      for (let step = operations.firstStepOf(operation); step < end; step++) {
        const type = steps.typeOf(step);
        const subject = steps.subjectOf(step);
        if (isWrite && (type === stepType.put || type === stepType.delete)) this.#noteWrite(operation, subject);
        else if (type === stepType.deleteRange) deletedRanges.add(subject);
        else if (type === stepType.read && !mayBeOld) this.#noteRead(operation, subject, steps.valueOf(step));
        else if (type === stepType.readRange && !mayBeOld) {
          const last = lastRangeReads.get(subject) ?? operation;
          lastRangeReads.set(subject, operations.callOf(last) > operations.callOf(operation) ? last : operation);
        }
      }
    }
    for (const [range, operation] of lastRangeReads) this.#noteMissing(operation, range);
    for (const range of deletedRanges)
      for (const key of this.#history.keysIn(range)) if (this.readValues[key] === 0) this.#explained[key] = 1;
  }

  #noteWrite(operation: number, key: number): void {
    const { operations } = this.#history;
    const last = this.writers[key] as number;
    if (last === noOperation || operations.callOf(last) < operations.callOf(operation)) this.writers[key] = operation;
    this.#returns[key] = Math.max(this.#returns[key] as number, operations.returnOf(operation));
  }

  #noteRead(operation: number, key: number, value: number): void {
    const { operations } = this.#history;
    const last = this.readers[key] as number;
    if (last !== noOperation && operations.callOf(last) > operations.callOf(operation)) return;
    this.readers[key] = operation;
    this.readValues[key] = value;
  }

  /** Notes the keys of a range that a read of it did not return. */
  #noteMissing(operation: number, range: number): void {
    const { operations, steps } = this.#history;
    const returned = new Set<number>();
    for (let step = operations.firstStepOf(operation); step < operations.endStepOf(operation); step++)
      if (steps.typeOf(step) === stepType.read) returned.add(steps.subjectOf(step));
    for (const key of this.#history.keysIn(range)) if (!returned.has(key)) this.#noteRead(operation, key, 0);
  }

  /** Finds the writes that may have come last, and compares them with what was read. */
  #explain(): void {
    const { operations, steps } = this.#history;
    for (let operation = 0; operation < operations.count; operation++) {
      const end = operations.endStepOf(operation);
      for (let step = operations.firstStepOf(operation); step < end; step++) {
        const type = steps.typeOf(step);
        if (type !== stepType.put && type !== stepType.delete) continue;
        const key = steps.subjectOf(step);
        const writer = this.writers[key] as number;
        if (writer !== noOperation && operations.returnOf(operation) < operations.callOf(writer)) continue;
        const hasLease = type === stepType.put && steps.amountOf(step) !== 0;
        const found = this.readValues[key];
        if (found === steps.valueOf(step) || (found === 0 && hasLease)) this.#explained[key] = 1;
      }
    }
  }
}

function isAcknowledgedWrite({ operations }: History, operation: number): boolean {
  return operations.has(operation, operationFlag.write) && !operations.has(operation, operationFlag.unknown);
}
