/** Carries out a history once more, in the order of its revisions. Hot path: see tables.ts. */
import { keyText } from './describe.ts';
import type { FoundChange } from './found-changes.ts';
import type { History } from './history.ts';
import type { KeySpan } from './key-range.ts';
import { isLive, unknownState, unknownValue } from './key-states.ts';
import { RevisionLedger } from './ledger.ts';
import { noOperation, type RevisionOrder } from './revision-order.ts';
import { isCondition, operationFlag, stepType } from './tables.ts';

/** Returns what is known of the keys. It has the first answer that does not fit its revision. */
export function replay(history: History, order: RevisionOrder): RevisionLedger {
  const ledger = new RevisionLedger(history, order);
  const replayer = new Replayer(history, order, ledger);
  for (const operation of order.sorted) replayer.carryOut(operation);
  ledger.applyFound(Number.POSITIVE_INFINITY, replayer.checkUnanswered);
  return ledger;
}

/** A key that holds a lock. */
interface LockKey {
  readonly key: number;
  readonly createRevision: number;
}

class Replayer {
  readonly #history: History;
  readonly #order: RevisionOrder;
  readonly #ledger: RevisionLedger;
  readonly #spans: readonly KeySpan[];
  #lastWriter = noOperation;
  /** The ranges of which every key has been deleted since the history began. */
  readonly #emptied = new Set<number>();
  /** The key that holds each lock. */
  readonly #holders = new Map<number, LockKey>();
  /** For each key: the step of the last read of a range that returned it, or -1. */
  readonly #returnedBy: Int32Array;
  /** For each key: 1 if some operation asks to put it. */
  readonly #isPut: Uint8Array;

  constructor(history: History, order: RevisionOrder, ledger: RevisionLedger) {
    this.#history = history;
    this.#order = order;
    this.#ledger = ledger;
    this.#spans = history.ranges.map((range) => history.keyOrder.spanOf(range));
    const { keys, steps } = history;
    this.#returnedBy = new Int32Array(keys.last + 1).fill(-1);
    this.#isPut = new Uint8Array(keys.last + 1);
    for (let step = 0; step < steps.count; step++)
      if (steps.typeOf(step) === stepType.put) this.#isPut[steps.subjectOf(step)] = 1;
  }

  carryOut(operation: number): void {
    const { operations, steps } = this.#history;
    const revision = operations.revisionOf(operation);
    this.#ledger.applyFound(revision, this.checkUnanswered);
    const isWrite = operations.has(operation, operationFlag.write);
    if (isWrite) this.#noteWriter(operation, revision);
    /** The revision whose state the operation has found. */
    const before = isWrite ? revision - 1 : revision;
    const hasFalseCondition = operations.has(operation, operationFlag.conditionFalse);
    if (hasFalseCondition) this.#checkFalseCondition(operation, before);
    const end = operations.endStepOf(operation);
    for (let step = operations.firstStepOf(operation); step < end; step++) {
      const type = steps.typeOf(step);
      const subject = steps.subjectOf(step);
      const value = steps.valueOf(step);
      const amount = steps.amountOf(step);
      if (type === stepType.put) this.#ledger.change(subject, value, revision, operation, amount);
      else if (type === stepType.read) this.#ledger.compare(operation, subject, value, amount, before);
      else if (type === stepType.readRange) {
        this.#compareRange(operation, step, before);
        step += amount;
      } else if (type === stepType.delete) this.#delete(operation, subject, amount, before, revision);
      else if (type === stepType.deleteRange) this.#deleteRange(operation, subject, amount, before, revision);
      else if (type === stepType.revoke) this.#revoke(operation, subject, revision);
      else if (type === stepType.lock || type === stepType.unlock) this.#checkHolders(operation, step, revision);
      else if (isCondition(type) && !hasFalseCondition) this.#checkCondition(operation, step, before);
    }
  }

  /** Checks the conditions of a transaction without an answer, if clients saw a put that shows which of its branches was executed. */
  readonly checkUnanswered = (found: readonly FoundChange[]): void => {
    const { operations, steps } = this.#history;
    for (const change of found) {
      const writer = this.#ledger.unknownWrites.onlyWriterOf(change);
      if (writer === noOperation || !operations.has(writer, operationFlag.unknown)) continue;
      const first = operations.firstStepOf(writer);
      const isPut = (step: number) =>
        steps.typeOf(step) === stepType.put &&
        steps.subjectOf(step) === change.key &&
        steps.valueOf(step) === change.value;
      let step = first;
      while (!isPut(step) && steps.typeOf(step) !== stepType.otherwise) step++;
      if (!isPut(step)) this.#checkFalseCondition(writer, change.revision - 1);
      else
        for (step = first; isCondition(steps.typeOf(step)); step++)
          this.#checkNotFalse(writer, step, change.revision - 1);
      return;
    }
  };

  #noteWriter(operation: number, revision: number): void {
    const last = this.#lastWriter;
    if (last !== noOperation && this.#history.operations.revisionOf(last) === revision)
      this.#ledger.fail('revision-reused', `two writes were acknowledged with revision ${revision}`, [last, operation]);
    if (revision === 1)
      this.#ledger.fail(
        'revision-reused',
        'a write was acknowledged with revision 1, which is that of an empty cluster',
        [operation],
      );
    this.#lastWriter = operation;
  }

  /** Checks a read of a range, whose keys follow `step` as reads. */
  #compareRange(operation: number, step: number, revision: number): void {
    const { steps, keyOrder } = this.#history;
    const span = this.#spans[steps.subjectOf(step)];
    const count = steps.amountOf(step);
    if (span === undefined) return;
    const fail = (key: number, reason: string) =>
      this.#ledger.fail('wrong-answer', `a read returned ${keyText(this.#history, key)}${reason}`, [operation]);
    for (let at = step + 1; at <= step + count; at++) {
      const key = steps.subjectOf(at);
      const place = keyOrder.placeOf(key);
      if (place < span.first || place >= span.end) fail(key, ', which it did not ask for');
      if (this.#returnedBy[key] === step) fail(key, ' twice');
      this.#returnedBy[key] = step;
      this.#ledger.compare(operation, key, steps.valueOf(at), steps.amountOf(at), revision);
    }
    if (this.#ledger.states.countIn(span) === count) return;
    // Some keys that may exist are missing in the answer.
    for (const key of this.#ledger.states.possibleIn(span))
      if (this.#returnedBy[key] !== step) this.#ledger.compare(operation, key, 0, 0, revision);
  }

  #liveKeysIn(span: KeySpan): number[] {
    const { states } = this.#ledger;
    return states.possibleIn(span).filter((key) => isLive(states.valueOf(key)));
  }

  #delete(operation: number, key: number, deleted: number, before: number, revision: number): void {
    const now = this.#ledger.states.valueOf(key);
    if (deleted === 0) this.#ledger.compare(operation, key, 0, 0, before);
    else {
      if (now === 0 && !this.#ledger.isDoubtful(key, before)) {
        const text = `a delete removed ${keyText(this.#history, key)}, which did not exist at revision ${before}`;
        this.#ledger.fail('wrong-answer', text, this.#ledger.witnesses(operation, key));
      }
      this.#ledger.change(key, 0, revision, operation, 0);
    }
  }

  #deleteRange(operation: number, range: number, deleted: number, before: number, revision: number): void {
    const span = this.#spans[range];
    if (span === undefined) return;
    const live = this.#liveKeysIn(span);
    const isEmptied = this.#emptied.has(range);
    this.#emptied.add(range);
    if (deleted === 0) {
      for (const key of live) this.#ledger.compare(operation, key, 0, 0, before);
      return;
    }
    const mayBeFromBefore = this.#history.setting.start === 'unknown' && !isEmptied;
    const doubtful = this.#doubtfulKeysIn(span, before, mayBeFromBefore);
    // What was there before the history began may have keys that the history never names.
    const mayHaveOthers = deleted > live.length && mayBeFromBefore;
    if (live.length !== deleted && doubtful.size === 0 && !mayHaveOthers) {
      const text = `a delete removed ${deleted} keys, but ${live.length} existed at revision ${before}`;
      this.#ledger.fail('wrong-answer', text, [operation]);
    }
    for (const key of live) if (!doubtful.has(key)) this.#ledger.change(key, 0, revision, operation, 0);
    for (const key of doubtful) this.#ledger.change(key, 0, revision, operation, 0, false);
  }

  /** Returns the keys of a range of which nobody knows whether they exist. Only unknown writes can have created one that was gone. */
  #doubtfulKeysIn(span: KeySpan, revision: number, mayBeFromBefore: boolean): ReadonlySet<number> {
    const { states, unknownWrites } = this.#ledger;
    const isDoubtful = (key: number) => states.valueOf(key) === unknownValue || this.#ledger.isDoubtful(key, revision);
    if (!mayBeFromBefore)
      return new Set([...states.possibleIn(span), ...unknownWrites.keysWrittenIn(span)].filter(isDoubtful));
    const all = Array.from({ length: span.end - span.first }, (_, at) => this.#history.keyOrder.keyAt(span.first + at));
    return new Set(all.filter(isDoubtful));
  }

  #revoke(operation: number, lease: number, revision: number): void {
    for (const key of this.#ledger.keysOf(lease)) {
      const mayHaveChanged = this.#ledger.unknownWrites.mayHaveChanged(key, revision);
      this.#ledger.change(key, 0, revision, operation, 0, !mayHaveChanged);
      // If it did, it may have lost the lease, and so still be there.
      if (mayHaveChanged) this.#ledger.states.set(key, unknownState);
    }
  }

  /** Checks that no earlier holder of a lock has its key when another one gets the lock, and that the holder has none after it unlocked. */
  #checkHolders(operation: number, step: number, revision: number): void {
    const { steps } = this.#history;
    const lock = steps.subjectOf(step);
    const own = this.#keyCreatedAt(steps.amountOf(step));
    const last = this.#holders.get(lock);
    const isOwn = last?.key === own?.key;
    if (steps.typeOf(step) === stepType.unlock) {
      if (own !== undefined) this.#checkGone(operation, own, revision);
      if (isOwn) this.#holders.delete(lock);
      return;
    }
    if (revision < steps.amountOf(step))
      this.#ledger.fail('wrong-answer', `a client got a lock at revision ${revision}, before its key was created`, [
        operation,
      ]);
    if (last !== undefined && !isOwn) this.#checkGone(operation, last, revision);
    if (own === undefined) this.#holders.delete(lock);
    else this.#holders.set(lock, own);
  }

  /** Returns the key that a lock created at a revision, if the history names it. */
  #keyCreatedAt(createRevision: number): LockKey | undefined {
    const { operations, steps } = this.#history;
    const writer = this.#order.writerOf(createRevision);
    return writer === noOperation
      ? undefined
      : { key: steps.subjectOf(operations.firstStepOf(writer)), createRevision };
  }

  /** Checks that a key no longer holds a lock. If it was created again, its client has only asked for the lock again. */
  #checkGone(operation: number, { key, createRevision }: LockKey, revision: number): void {
    const { states } = this.#ledger;
    const isAnother = isLive(states.valueOf(key)) && states.createRevisionOf(key) !== createRevision;
    if (!isAnother) this.#ledger.compare(operation, key, 0, 0, revision);
  }

  /** Checks a condition that held, as the answer says. */
  #checkCondition(operation: number, step: number, revision: number): void {
    const { steps } = this.#history;
    const key = steps.subjectOf(step);
    if (steps.typeOf(step) === stepType.valueIs) this.#ledger.compare(operation, key, steps.valueOf(step), 0, revision);
    else if (this.#isUndescribed(key)) this.#ledger.states.set(key, unknownState);
    else this.#checkNotFalse(operation, step, revision);
  }

  /** Whether a key belongs to something that the history does not describe, such as a lock: nobody writes it, and nobody has read it. */
  #isUndescribed(key: number): boolean {
    return this.#isPut[key] === 0 && this.#ledger.states.seenRevisionOf(key) === 0;
  }

  #checkNotFalse(operation: number, step: number, revision: number): void {
    const key = this.#history.steps.subjectOf(step);
    if (this.#isTrue(step) !== false || this.#isUndescribed(key) || this.#isDoubtful(step, revision)) return;
    const text = `a transaction succeeded at revision ${revision + 1}, although its condition on ${keyText(this.#history, key)} was false`;
    this.#ledger.fail('wrong-answer', text, this.#ledger.witnesses(operation, key));
  }

  /** Checks a transaction of which some condition was false, as the answer says. */
  #checkFalseCondition(operation: number, revision: number): void {
    const { operations, steps } = this.#history;
    const keys: number[] = [];
    for (let step = operations.firstStepOf(operation); step < operations.endStepOf(operation); step++) {
      if (!isCondition(steps.typeOf(step))) break;
      const key = steps.subjectOf(step);
      if (this.#isTrue(step) !== true || this.#isDoubtful(step, revision)) return;
      keys.push(key);
    }
    if (keys.length === 0) return;
    const text = `a transaction found a condition false at revision ${revision}, although all were true`;
    this.#ledger.fail(
      'wrong-answer',
      text,
      keys.flatMap((key) => this.#ledger.witnesses(operation, key)),
    );
  }

  /** Whether a change that no client saw may have decided a condition. A read of the same value does not show that the revisions are the same. */
  #isDoubtful(step: number, revision: number): boolean {
    const { steps } = this.#history;
    const { states } = this.#ledger;
    const key = steps.subjectOf(step);
    const isOnValue = steps.typeOf(step) === stepType.valueIs || states.valueOf(key) === 0;
    return this.#ledger.isDoubtful(key, revision, isOnValue ? states.seenRevisionOf(key) : states.modRevisionOf(key));
  }

  /** Returns null if it is not known. */
  #isTrue(step: number): boolean | null {
    const { steps } = this.#history;
    const key = steps.subjectOf(step);
    const type = steps.typeOf(step);
    const now = this.#ledger.states.valueOf(key);
    if (type === stepType.someCondition || now === unknownValue) return null;
    if (type === stepType.valueIs) return now === steps.valueOf(step);
    if (now === 0) return false;
    const revision =
      type === stepType.modRevisionIs
        ? this.#ledger.states.modRevisionOf(key)
        : this.#ledger.states.createRevisionOf(key);
    return revision === 0 ? null : revision === steps.amountOf(step);
  }
}
