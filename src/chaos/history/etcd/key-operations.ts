/**
 * Splits a history into the operations on each key, for histories without revisions. A history is linearizable only if the operations on
 * each key are. What a transaction says about several keys together is lost.
 */
import { anything, never, type OperationOnKey } from '../search.ts';
import { sortedPlaces } from '../sort-numbers.ts';
import type { History } from './history.ts';
import type { KeySpan } from './key-range.ts';
import { noOperation } from './revision-order.ts';
import { isCondition, operationFlag, stepType } from './tables.ts';

/**
 * The most pairs of an operation and a key. Reads and deletes of ranges concern every key in their range, so that a few thousand of them could
 * make millions of pairs.
 */
export const pairsMax = 16_000_000;

export class KeyOperations {
  readonly #history: History;
  /** When each operation began and ended, as places among all calls and returns. */
  readonly #callsAt: Uint32Array;
  readonly #returnsAt: Uint32Array;
  readonly #spans: readonly KeySpan[];
  /** The operations on the first key in the order of their calls, then those on the second key, and so on. */
  readonly #byKey: Uint32Array;
  readonly #starts: Uint32Array;
  /** Whether there are more pairs than `pairsMax`. Then there are no operations. */
  readonly isTooLarge: boolean;

  constructor(history: History) {
    this.#history = history;
    const { operations, keys, ranges } = history;
    const count = operations.count;
    const times = new Float64Array(2 * count);
    for (let operation = 0; operation < count; operation++) {
      times[operation] = operations.callOf(operation);
      times[count + operation] = operations.returnOf(operation);
    }
    // A call goes before a return at the same time: the two operations may have overlapped.
    const sorted = sortedPlaces(times);
    this.#callsAt = new Uint32Array(count);
    this.#returnsAt = new Uint32Array(count);
    for (const [at, place] of sorted.entries()) {
      if (place < count) this.#callsAt[place] = at;
      else this.#returnsAt[place - count] = at;
    }

    this.#spans = ranges.map((range) => history.keyOrder.spanOf(range));
    this.#starts = new Uint32Array(keys.last + 2);
    let pairs = 0;
    const calls = sorted.filter((place) => place < count);
    for (const operation of calls) {
      this.#visitKeys(operation, (key) => {
        this.#starts[key + 1] = (this.#starts[key + 1] as number) + 1;
        pairs++;
      });
      if (pairs > pairsMax) break;
    }
    this.isTooLarge = pairs > pairsMax;
    this.#byKey = new Uint32Array(this.isTooLarge ? 0 : pairs);
    if (this.isTooLarge) return;
    for (let key = 0; key <= keys.last; key++)
      this.#starts[key + 1] = (this.#starts[key + 1] as number) + (this.#starts[key] as number);
    const ends = this.#starts.slice();
    for (const operation of calls) {
      this.#visitKeys(operation, (key) => {
        const end = ends[key] as number;
        this.#byKey[end] = operation;
        ends[key] = end + 1;
      });
    }
  }

  /** Returns the operations on a key in the order of their calls. */
  of(key: number): OperationOnKey[] {
    const found: OperationOnKey[] = this.#history.setting.start === 'unknown' ? [endOfUnknownLease] : [];
    for (let at = this.#starts[key] as number; at < (this.#starts[key + 1] as number); at++)
      this.#add(found, this.#byKey[at] as number, key);
    return found;
  }

  #visitKeys(operation: number, visit: (key: number) => void): void {
    const { operations, steps, keyOrder } = this.#history;
    const first = operations.firstStepOf(operation);
    const end = operations.endStepOf(operation);
    // A serializable read has no place in the order of time.
    if (operations.has(operation, operationFlag.mayBeOld)) return;
    const seen = end - first > 1 ? new Set<number>() : null;
    const visitOnce = (key: number) => {
      if (seen?.has(key) === true) return;
      seen?.add(key);
      visit(key);
    };
    for (let step = first; step < end; step++) {
      const type = steps.typeOf(step);
      const subject = steps.subjectOf(step);
      if (type === stepType.deleteRange || type === stepType.readRange) {
        const span = this.#spans[subject];
        for (let place = span?.first ?? 0; place < (span?.end ?? 0); place++) visitOnce(keyOrder.keyAt(place));
      } else if (type <= stepType.someCondition) visitOnce(subject);
    }
  }

  /** Adds what an operation means for a key. If one of two branches may have happened, each of them counts as an operation. */
  #add(found: OperationOnKey[], operation: number, key: number): void {
    const { operations, steps } = this.#history;
    const isUnknown = operations.has(operation, operationFlag.unknown);
    const callAt = this.#callsAt[operation] as number;
    const returnAt = isUnknown ? never : (this.#returnsAt[operation] as number);
    let part = { ...untouched };
    const finish = () => {
      const isUseful = part.writes !== anything || (part.expects !== anything && !isUnknown);
      if (isUseful) found.push({ operation, callAt, returnAt, ...part });
      part = { ...untouched };
    };
    const end = operations.endStepOf(operation);
    for (let step = operations.firstStepOf(operation); step < end; step++) {
      if (steps.typeOf(step) === stepType.otherwise) finish();
      else this.#addStep(part, operation, step, key);
    }
    finish();
    for (let step = operations.firstStepOf(operation); step < end; step++) {
      const hasLease =
        steps.typeOf(step) === stepType.put && steps.subjectOf(step) === key && steps.amountOf(step) !== 0;
      // The end of the lease may delete the key at any time after that.
      if (hasLease)
        found.push({ operation, callAt, returnAt: never, expects: steps.valueOf(step), isOther: false, writes: 0 });
    }
  }

  #addStep(part: Part, operation: number, step: number, key: number): void {
    const { operations, steps, keyOrder } = this.#history;
    const type = steps.typeOf(step);
    const subject = steps.subjectOf(step);
    const amount = steps.amountOf(step);
    const isUnknown = operations.has(operation, operationFlag.unknown);
    if (type === stepType.readRange || type === stepType.deleteRange) {
      const span = this.#spans[subject];
      const place = keyOrder.placeOf(key);
      if (span === undefined || place < span.first || place >= span.end) return;
      if (type === stepType.deleteRange) {
        if (amount === 0 && !isUnknown) expect(part, 0, false);
        else part.writes = 0;
      } else if (!this.#isAmong(key, step + 1, amount)) expect(part, 0, false);
      return;
    }
    if (subject !== key) return;
    const value = steps.valueOf(step);
    const hasFalseCondition = operations.has(operation, operationFlag.conditionFalse);
    if (type === stepType.put) part.writes = value;
    else if (type === stepType.read) expect(part, value, false);
    else if (type === stepType.delete) {
      if (!isUnknown) expect(part, 0, amount > 0);
      if (isUnknown || amount > 0) part.writes = 0;
    } else if (type === stepType.valueIs) {
      // If one of several conditions was false, nobody knows which.
      if (!hasFalseCondition) expect(part, value, false);
      else if (this.#hasOneCondition(operation)) expect(part, value, true);
    } else if (type < stepType.someCondition && !hasFalseCondition) expect(part, 0, true);
  }

  /** Whether a key is among the `count` steps from `first` on. */
  #isAmong(key: number, first: number, count: number): boolean {
    const { steps } = this.#history;
    for (let step = first; step < first + count; step++) if (steps.subjectOf(step) === key) return true;
    return false;
  }

  #hasOneCondition(operation: number): boolean {
    const { operations, steps } = this.#history;
    const second = operations.firstStepOf(operation) + 1;
    return second >= operations.endStepOf(operation) || !isCondition(steps.typeOf(second));
  }
}

/** What was there before the history began may have had a lease, whose end deletes the key. */
const endOfUnknownLease: OperationOnKey = {
  operation: noOperation,
  callAt: 0,
  returnAt: never,
  expects: anything,
  isOther: false,
  writes: 0,
};

type Part = { -readonly [Name in 'expects' | 'isOther' | 'writes']: OperationOnKey[Name] };
const untouched: Part = { expects: anything, isOther: false, writes: anything };

/** Notes what an operation found. What it found after its own write, or less exactly than before, says nothing more. */
function expect(part: Part, value: number, isOther: boolean): void {
  if (part.writes !== anything || (part.expects !== anything && (isOther || !part.isOther))) return;
  part.expects = value;
  part.isOther = isOther;
}
