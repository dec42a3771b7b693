/**
 * Writes whose place in the order is not known: they had no answer, or one without a revision. Each may explain one change of a key that no
 * other write explains, at any revision that was new when the client asked for it.
 */

import { countBelow, sortedPlaces } from '../sort-numbers.ts';
import type { History } from './history.ts';
import type { KeySpan } from './key-range.ts';
import { someLease } from './key-states.ts';
import { RangeDeletes } from './range-deletes.ts';
import { noOperation, type RevisionOrder } from './revision-order.ts';
import { operationFlag, stepType } from './tables.ts';

/** What a key became. `value` is 0 if it was deleted. */
export interface KeyChange {
  readonly key: number;
  readonly value: number;
}

/** The operations that may have made a change. */
interface Candidates {
  /** In the order of their calls. */
  readonly all: number[];
  /** Those that have not explained such a change yet, in the same order. */
  left: number[];
  /** Whether some of them may have made other changes, too. */
  areMixed: boolean;
  /** The lease that they gave to the key: 0, a certain one, or `someLease`. */
  lease: number;
}

export class UnknownWrites {
  readonly #history: History;
  readonly #order: RevisionOrder;
  /** The operations that may have made a change, by key and value. */
  readonly #candidates = new Map<number, Candidates>();
  readonly #rangeDeletes: RangeDeletes;
  /** The places of the keys that these operations may have written, in ascending order. */
  readonly #written: Float64Array;
  /** When a client first asked for an unknown change of each key. */
  readonly #firstCalls = new Map<number, number>();

  constructor(history: History, order: RevisionOrder) {
    this.#history = history;
    this.#order = order;
    const { operations } = history;
    const found: number[] = [];
    for (let operation = 0; operation < operations.count; operation++)
      if (operations.revisionOf(operation) === 0) found.push(operation);
    const calls = Float64Array.from(found, (operation) => operations.callOf(operation));
    const unknown = Array.from(sortedPlaces(calls), (place) => found[place] as number);
    this.#rangeDeletes = new RangeDeletes(history, unknown);
    const written = new Set<number>();
    for (const operation of unknown) this.#addChanges(operation, written);
    this.#written = Float64Array.from(written, (key) => history.keyOrder.placeOf(key)).sort();
    for (const candidates of this.#candidates.values()) candidates.left = [...candidates.all];
  }

  /**
   * Returns an operation that may have given the key this value (0: deleted it) at the revision or before, and uses it up. Returns `noOperation` if
   * there is none.
   */
  take(key: number, value: number, revision: number): number {
    return this.takeAll([{ key, value }], revision);
  }

  /** Does the same for changes that happened together, so that one operation must have made them all. */
  takeAll(changes: readonly KeyChange[], revision: number): number {
    const [first] = changes;
    if (first === undefined) return noOperation;
    const candidates = changes.map((change) => this.#candidatesFor(change));
    const firstOf = (operations: readonly number[] = []): number => {
      const makesAll = (candidate: number) =>
        changes.length === 1 || changes.every((change) => this.#makes(candidate, change));
      // It was requested before the others, so it fits the most revisions.
      const first = operations.find(makesAll);
      return first !== undefined && this.#canBeAt(first, revision) ? first : noOperation;
    };
    let writer = firstOf(candidates[0]?.left);
    // An operation with several changes may have been taken for another one before. So it can be taken twice.
    if (writer === noOperation && candidates[0]?.areMixed) writer = firstOf(candidates[0].all);
    if (writer === noOperation) return this.#rangeDeleteOf(changes, revision);
    for (const candidate of candidates)
      if (candidate?.left.includes(writer)) candidate.left.splice(candidate.left.indexOf(writer), 1);
    return writer;
  }

  /** Returns the lease that unknown writes with this value gave to a key: 0 if none did, and `someLease` if they differ. */
  leaseOf(key: number, value: number): number {
    return this.#candidatesFor({ key, value })?.lease ?? 0;
  }

  /** Returns the only operation that may have put this value, or `noOperation` if there are several or none. */
  onlyWriterOf(change: KeyChange): number {
    const [writer = noOperation, other] = this.#candidatesFor(change)?.all ?? [];
    return change.value === 0 || other !== undefined ? noOperation : writer;
  }

  /** Returns what else an operation did when it made these changes. Empty if some other operation may have made them. */
  othersOf(writer: number, changes: readonly KeyChange[]): KeyChange[] {
    const { operations, steps } = this.#history;
    const isOnly = changes.some(
      (change) =>
        this.#candidatesFor(change)?.all.length === 1 &&
        this.#makes(writer, change) &&
        !(change.value === 0 && this.#rangeDeletes.firstOf(change.key) !== noOperation),
    );
    const others: KeyChange[] = [];
    for (let step = operations.firstStepOf(writer); isOnly && step < operations.endStepOf(writer); step++) {
      const type = steps.typeOf(step);
      if (type === stepType.otherwise || type === stepType.deleteRange) return [];
      const change = { key: steps.subjectOf(step), value: steps.valueOf(step) };
      if (type === stepType.put && !changes.some(({ key }) => key === change.key)) others.push(change);
    }
    return others;
  }

  /** Whether an unknown write may have given the key this value (0: deleted it) at the revision or before. */
  mayHaveWritten(key: number, value: number, revision: number): boolean {
    const first = this.#candidatesFor({ key, value })?.all[0];
    if (first !== undefined && this.#canBeAt(first, revision)) return true;
    return value === 0 && this.#rangeDeleteOf([{ key, value }], revision) !== noOperation;
  }

  /** Whether some unknown write may have changed the key at the revision or before, without any client noticing. */
  mayHaveChanged(key: number, revision: number): boolean {
    const firstCall = this.#firstCalls.get(key) ?? Number.POSITIVE_INFINITY;
    if (firstCall < Number.POSITIVE_INFINITY && this.#order.revisionBefore(firstCall) < revision) return true;
    return this.#rangeDeleteOf([{ key, value: 0 }], revision) !== noOperation;
  }

  /** Returns the keys in a range that an unknown write may have written. */
  keysWrittenIn({ first, end }: KeySpan): number[] {
    const places = this.#written.subarray(countBelow(this.#written, first), countBelow(this.#written, end));
    return Array.from(places, (place) => this.#history.keyOrder.keyAt(place));
  }

  #makes(operation: number, { key, value }: KeyChange): boolean {
    const { operations, steps } = this.#history;
    for (let step = operations.firstStepOf(operation); step < operations.endStepOf(operation); step++) {
      const type = steps.typeOf(step);
      const isOfKey = type === stepType.put || type === stepType.delete;
      if (isOfKey && steps.subjectOf(step) === key && steps.valueOf(step) === value) return true;
    }
    return value === 0 && this.#rangeDeletes.isMadeBy(operation, key);
  }

  /** Returns a delete of a range that may have made all of the changes. It is not used up, because it deletes many keys. */
  #rangeDeleteOf(changes: readonly KeyChange[], revision: number): number {
    const [first] = changes;
    if (first === undefined || first.value !== 0) return noOperation;
    const earliest = this.#rangeDeletes.firstOf(first.key);
    if (earliest === noOperation || !this.#canBeAt(earliest, revision)) return noOperation;
    if (changes.length === 1) return earliest;
    for (const operation of this.#rangeDeletes.of(first.key))
      if (this.#canBeAt(operation, revision) && changes.every((change) => this.#makes(operation, change)))
        return operation;
    return noOperation;
  }

  #canBeAt(operation: number, revision: number): boolean {
    return this.#order.revisionBefore(this.#history.operations.callOf(operation)) < revision;
  }

  #addChanges(operation: number, written: Set<number>): void {
    const { operations, steps } = this.#history;
    const firstStep = operations.firstStepOf(operation);
    const end = operations.endStepOf(operation);
    const isChange = (step: number) => steps.typeOf(step) <= stepType.deleteRange;
    const isMixed = Array.from({ length: end - firstStep }, (_, at) => firstStep + at).filter(isChange).length > 1;
    for (let step = firstStep; step < end; step++) {
      const type = steps.typeOf(step);
      const key = steps.subjectOf(step);
      if (type !== stepType.put && type !== stepType.delete) continue;
      // The answer says that it deleted nothing.
      const isKnown = !operations.has(operation, operationFlag.unknown);
      if (type === stepType.delete && steps.amountOf(step) === 0 && isKnown) continue;
      if (type === stepType.put) written.add(key);
      const lease = type === stepType.put ? steps.amountOf(step) : 0;
      this.#addChange(operation, { key, value: steps.valueOf(step) }, isMixed, lease);
      // The end of its lease deletes the key again.
      if (lease !== 0) this.#addChange(operation, { key, value: 0 }, true, 0);
    }
  }

  #addChange(operation: number, change: KeyChange, isMixed: boolean, lease: number): void {
    const known = this.#candidatesFor(change);
    if (known === undefined)
      this.#candidates.set(this.#numberOf(change), { all: [operation], left: [], areMixed: isMixed, lease });
    else {
      known.all.push(operation);
      known.areMixed ||= isMixed;
      if (known.lease !== lease) known.lease = someLease;
    }
    const callMs = this.#history.operations.callOf(operation);
    this.#firstCalls.set(change.key, Math.min(this.#firstCalls.get(change.key) ?? callMs, callMs));
  }

  #candidatesFor(change: KeyChange): Candidates | undefined {
    return this.#candidates.get(this.#numberOf(change));
  }

  #numberOf({ key, value }: KeyChange): number {
    return key * (this.#history.values.last + 1) + value;
  }
}
