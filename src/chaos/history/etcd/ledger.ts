/**
 * The value of each key at each revision, as far as a history proves it. A replay (replay.ts) goes through the revisions in order, and
 * compares the answers to operations with these values. Hot path: see tables.ts.
 */

import type { Failed, FailureCode } from '../verdict.ts';
import { Changes } from './changes.ts';
import { stateText, witnessOf } from './describe.ts';
import { type FoundChange, findChanges } from './found-changes.ts';
import type { History } from './history.ts';
import { gone, KeyStates, someLease, unknownState, unknownValue } from './key-states.ts';
import { noOperation, type RevisionOrder } from './revision-order.ts';
import { operationFlag, stepType } from './tables.ts';
import { UnknownWrites } from './unknown-writes.ts';

/** A client saw that a key was gone, and only the end of its lease can be the reason. */
export interface LeaseEnd {
  readonly lease: number;
  readonly key: number;
  /** The operation that gave the key its lease. */
  readonly writer: number;
  /** An operation, or else the message of a watch. */
  readonly operation: number;
  readonly message: number;
}

export class RevisionLedger {
  /** What happened to the keys, as far as it is known. */
  readonly changes = new Changes();
  readonly states: KeyStates;
  /** The first answer that does not fit. */
  failure: Failed | null = null;
  readonly leaseEnds: LeaseEnd[] = [];
  /** For each lease: the read that began last of those that saw one of its keys. */
  readonly leaseSightings = new Map<number, number>();
  readonly #history: History;
  readonly #order: RevisionOrder;
  readonly #found: readonly FoundChange[];
  #nextFound = 0;
  /** The keys that were given each lease. Some may have lost it since. */
  readonly #keysOfLeases = new Map<number, Set<number>>();
  /** Changes up to this revision may have happened before the history began. */
  readonly #firstRevision: number;
  #unknownWrites: UnknownWrites | null = null;

  constructor(history: History, order: RevisionOrder) {
    const { keys, ranges, setting, operations } = history;
    this.#history = history;
    this.#order = order;
    const isUnknown = setting.start === 'unknown';
    this.states = new KeyStates(
      keys.last,
      isUnknown ? unknownState : gone,
      ranges.length === 0 ? null : history.keyOrder,
    );
    this.#found = findChanges(history, order);
    const first = order.sorted.find((operation) => !operations.has(operation, operationFlag.mayBeOld));
    this.#firstRevision = !isUnknown
      ? 0
      : first === undefined
        ? Number.POSITIVE_INFINITY
        : operations.revisionOf(first);
  }

  /** Built only if there are changes that an unknown write may explain. */
  get unknownWrites(): UnknownWrites {
    this.#unknownWrites ??= new UnknownWrites(this.#history, this.#order);
    return this.#unknownWrites;
  }

  /** Compares what an operation was told about a key with what the key was at `revision`. */
  compare(operation: number, key: number, value: number, modRevision: number, revision: number): void {
    const states = this.states;
    const now = states.valueOf(key);
    if (modRevision > this.#history.operations.revisionOf(operation)) {
      const text = `a client was told that ${stateText(this.#history, key, value)} since revision ${modRevision}, in an answer with an earlier revision`;
      this.fail('wrong-answer', text, [operation]);
    }
    const nowModRevision = states.modRevisionOf(key);
    const isEqual =
      now === value && (modRevision === nowModRevision || modRevision === 0 || nowModRevision === 0 || value === 0);
    if (!isEqual) {
      const writer =
        now === unknownValue ? noOperation : this.#unseenWriter(operation, key, value, modRevision, revision);
      if (writer === null) {
        this.#failState(operation, key, value, modRevision, revision);
        return;
      }
      if (now !== unknownValue && !this.#isFromBefore(key)) this.#noteUnseenChange(operation, key, value);
      states.set(key, { value, modRevision, createRevision: 0, lease: this.#leaseOf(key, value, writer), writer });
    }
    states.see(key, revision, operation);
    const lease = states.leaseOf(key);
    if (lease === 0 || lease === someLease) return;
    // An unknown write may have written the same value again, without the lease.
    const isSame = modRevision !== 0 && modRevision === states.modRevisionOf(key);
    if (isSame || !this.unknownWrites.mayHaveWritten(key, value, revision)) this.#noteSighting(lease, operation);
  }

  /** Records a change of which an operation saw only the result. No watch has reported it, or its revision would be known. */
  #noteUnseenChange(operation: number, key: number, value: number): void {
    const revision = this.#history.operations.revisionOf(operation);
    const seenRevision = this.states.seenRevisionOf(key);
    this.changes.add({
      revision,
      key,
      value,
      previous: unknownValue,
      hadLease: false,
      seenRevision,
      isCertain: true,
      isExact: false,
    });
  }

  /** Returns the lease that an unknown write gave to a key. `noOperation` wrote what was there before the history began. */
  #leaseOf(key: number, value: number, writer: number): number {
    if (value === 0) return 0;
    return writer === noOperation ? someLease : this.unknownWrites.leaseOf(key, value);
  }

  /**
   * Finds out what may have given a key another value since a client last saw it, at a revision that is not known. Returns the unknown
   * write, `noOperation` if the key's lease has ended, and null if there is no explanation.
   */
  #unseenWriter(operation: number, key: number, value: number, modRevision: number, revision: number): number | null {
    const states = this.states;
    if (this.#isFromBefore(key) && modRevision <= this.#firstRevision) return noOperation;
    // If the revision of the change were known, it would have been applied there.
    if (value !== 0 && modRevision !== 0) return null;
    if (!this.#order.hasRoom(states.seenRevisionOf(key), revision)) return null;
    const lease = states.leaseOf(key);
    if (value === 0 && lease !== 0) {
      this.#noteLeaseEnd({ lease, key, operation, message: noOperation }, revision);
      return noOperation;
    }
    const writer = this.unknownWrites.take(key, value, revision);
    return writer === noOperation ? null : writer;
  }

  /** Whether nobody has seen the key since the history began. If it was not empty then, anything may have happened before. */
  #isFromBefore(key: number): boolean {
    return this.states.seenRevisionOf(key) < this.#firstRevision;
  }

  /** Returns the lease of a key. It is unknown if the key was last seen before the history began. */
  #leaseNow(key: number): number {
    return this.#isFromBefore(key) ? someLease : this.states.leaseOf(key);
  }

  /** If another client may have deleted the key while its lease lived, this says nothing about the lease, and returns false. */
  #noteLeaseEnd(end: Omit<LeaseEnd, 'writer'>, revision: number): boolean {
    if (end.lease === someLease || this.unknownWrites.mayHaveWritten(end.key, 0, revision)) return false;
    this.leaseEnds.push({ ...end, writer: this.states.writerOf(end.key) });
    return true;
  }

  /** Whether a key may have changed after `since`, up to `revision`, without any client noticing. Such a change needs a free revision. */
  isDoubtful(key: number, revision: number, since = this.states.seenRevisionOf(key)): boolean {
    if (this.#isFromBefore(key)) return true;
    if (!this.#order.hasRoom(since, revision)) return false;
    return this.states.leaseOf(key) !== 0 || this.unknownWrites.mayHaveChanged(key, revision);
  }

  /** Applies the changes up to a revision that no acknowledged write explains. `before` is called ahead of those of each revision. */
  applyFound(revision: number, before: (found: readonly FoundChange[]) => void): void {
    for (;;) {
      const first = this.#found[this.#nextFound];
      if (first === undefined || first.revision > revision) return;
      let end = this.#nextFound + 1;
      while (this.#found[end]?.revision === first.revision) end++;
      const found = this.#found.slice(this.#nextFound, end);
      if (first.revision > this.#firstRevision) before(found);
      this.#applyTogether(found, first.revision);
      this.#nextFound = end;
    }
  }

  /** Applies the changes of one revision, which one operation must have made, or the end of a lease. */
  #applyTogether(found: readonly FoundChange[], revision: number): void {
    const { unknownWrites } = this;
    const isFromBefore = revision <= this.#firstRevision;
    const haveLeases = found.every(({ key, value }) => value === 0 && this.#leaseNow(key) !== 0);
    const writer = isFromBefore || haveLeases ? noOperation : unknownWrites.takeAll(found, revision);
    let ended: { readonly lease: number; readonly aliveAt: number } | null = null;
    for (const { key, value, operation, message } of found) {
      const lease = this.#leaseNow(key);
      if (value === 0 && lease !== 0) {
        if (this.#noteLeaseEnd({ lease, key, operation, message }, revision))
          ended ??= { lease, aliveAt: this.states.modRevisionOf(key) };
      } else if (writer === noOperation && !isFromBefore) {
        // The end of a lease deletes keys that several operations have written.
        const isExplained = value === 0 && unknownWrites.mayHaveWritten(key, 0, revision);
        if (!isExplained) this.#failUnwritten(found);
      }
      this.change(key, value, revision, writer, this.#leaseOf(key, value, writer));
    }
    if (ended !== null) this.#deleteKeysOf(ended.lease, ended.aliveAt, revision);
    if (writer === noOperation) return;
    for (const { key, value } of unknownWrites.othersOf(writer, found))
      this.change(key, value, revision, writer, this.#leaseOf(key, value, writer));
  }

  /** Deletes the other keys of a lease that lived from the revision `aliveAt` until `revision`. All keys of a lease go together. */
  #deleteKeysOf(lease: number, aliveAt: number, revision: number): void {
    for (const key of this.keysOf(lease)) {
      // The key may have gone with an earlier lease of the same id, or an unknown write may have taken the lease from it.
      const mayBeGone =
        aliveAt === 0 || this.#isFromBefore(key) || this.#order.hasRoom(this.states.seenRevisionOf(key), aliveAt);
      if (!mayBeGone && !this.unknownWrites.mayHaveChanged(key, revision))
        this.change(key, 0, revision, noOperation, 0);
    }
  }

  /** Returns the keys that may have a lease. */
  keysOf(lease: number): readonly number[] {
    const keys = this.#keysOfLeases.get(lease) ?? new Set();
    // A client may use one id for many leases, each with keys of its own.
    for (const key of keys) if (this.states.leaseOf(key) !== lease) keys.delete(key);
    return [...keys];
  }

  /** Records the change of a key at a revision. If `isCertain` is false, the change may have happened earlier. */
  change(key: number, value: number, revision: number, writer: number, lease: number, isCertain = true): void {
    const states = this.states;
    const previous = states.valueOf(key);
    const hadLease = states.leaseOf(key) !== 0;
    // What was deleted must have existed.
    const isVague = previous === unknownValue || this.#isFromBefore(key) || (value === 0 && previous === 0);
    const seenRevision = states.seenRevisionOf(key);
    this.changes.add({
      revision,
      key,
      value,
      previous: isVague ? unknownValue : previous,
      hadLease,
      seenRevision,
      isCertain,
      isExact: true,
    });
    // An unseen change may have created or deleted the key since its last known one.
    const isCreationKnown = !isVague && value !== 0 && !this.isDoubtful(key, revision - 1, states.modRevisionOf(key));
    const created = !isCreationKnown ? 0 : previous === 0 ? revision : states.createRevisionOf(key);
    const isNewLock = this.#history.lockKeys.get(key)?.creations.has(revision) === true;
    states.set(
      key,
      value === 0
        ? { ...gone, modRevision: revision, writer }
        : { value, modRevision: revision, createRevision: isNewLock ? revision : created, lease, writer },
    );
    states.see(key, revision, writer);
    if (lease === 0 || lease === someLease || value === 0) return;
    const keys = this.#keysOfLeases.get(lease);
    if (keys === undefined) this.#keysOfLeases.set(lease, new Set([key]));
    else keys.add(key);
  }

  #noteSighting(lease: number, operation: number): void {
    const { operations } = this.#history;
    if (operations.has(operation, operationFlag.mayBeOld)) return;
    const last = this.leaseSightings.get(lease);
    if (last === undefined || operations.callOf(last) < operations.callOf(operation))
      this.leaseSightings.set(lease, operation);
  }

  /** Reports that the answer to an operation contradicts the state of a key. */
  #failState(operation: number, key: number, value: number, modRevision: number, revision: number): void {
    if (this.failure !== null) return;
    const now = this.states.valueOf(key);
    const writer = this.#writerOf(key, value, modRevision);
    const told = stateText(this.#history, key, value);
    if (value !== 0 && writer === noOperation)
      this.fail('unwritten-value', `a client was told that ${told}, which nobody wrote${this.#startHint()}`, [
        operation,
      ]);
    else {
      const text = `${stateText(this.#history, key, now)} at revision ${revision}, but a client was told that ${told}`;
      this.fail('wrong-answer', text, [writer, ...this.witnesses(operation, key)]);
    }
  }

  #failUnwritten(found: readonly FoundChange[]): void {
    const [first] = found;
    if (first === undefined || this.failure !== null) return;
    const state = stateText(this.#history, first.key, first.value);
    const text = `nobody wrote what clients saw at revision ${first.revision}: ${state}${this.#startHint()}`;
    this.fail('unwritten-value', text, [first.operation], [first.message]);
  }

  #startHint(): string {
    return this.#history.isStartAssumed ? ' (if the key existed before, add "start":"unknown" to the first line)' : '';
  }

  /** Returns the last operation that gave a key this value, preferably at this revision. */
  #writerOf(key: number, value: number, modRevision: number): number {
    const atRevision = modRevision === 0 ? noOperation : this.#order.writerOf(modRevision);
    if (atRevision !== noOperation || value === 0) return atRevision;
    const { operations, steps } = this.#history;
    for (let operation = operations.count - 1; operation >= 0; operation--) {
      for (let step = operations.firstStepOf(operation); step < operations.endStepOf(operation); step++) {
        const isPut = steps.typeOf(step) === stepType.put;
        if (isPut && steps.subjectOf(step) === key && steps.valueOf(step) === value) return operation;
      }
    }
    return noOperation;
  }

  /**
   * Returns the operation that gave a key its state, and the one that contradicts that. If it is not certain that the first one happened,
   * an operation that saw its effect is added.
   */
  witnesses(operation: number, key: number): number[] {
    const writer = this.states.writerOf(key);
    const isCertain = writer !== noOperation && this.#history.operations.revisionOf(writer) > 0;
    return isCertain ? [writer, operation] : [writer, this.states.seenByOf(key), operation];
  }

  /** Reports that some operations contradict each other. Only the first such report counts. */
  fail(code: FailureCode, text: string, operations: readonly number[], messages: readonly number[] = []): void {
    this.failure ??= { type: 'failed', code, text, witness: witnessOf(this.#history, operations, messages) };
  }
}
