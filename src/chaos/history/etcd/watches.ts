/**
 * Checks what watches told their clients against what happened: only events that a client asked for, each of them once, in order, those of
 * one revision together, none left out, and each with the right previous value.
 */

import { counted } from '../../../base/text/english.ts';
import type { Failed, FailureCode, Verdict } from '../verdict.ts';
import { stateText, witnessOf } from './describe.ts';
import { ChangesByKey, ExpectedChanges } from './expected-changes.ts';
import type { History } from './history.ts';
import { unknownValue } from './key-states.ts';
import type { RevisionLedger } from './ledger.ts';
import { noOperation, type RevisionOrder } from './revision-order.ts';
import { messageType, noMessage, type Watch } from './watch-tables.ts';

/** A watch may have stalled if it lacks the event of a write that was acknowledged this long before the last operation began. */
const stalledMs = 1000;

/** Returns null if no watch was told anything, and none should have been. */
export function checkWatches(history: History, order: RevisionOrder, ledger: RevisionLedger): Verdict | null {
  const { watches, messages, events } = history;
  const truth = { history, order, ledger, byKey: new ChangesByKey(ledger.changes) };
  const horizon = horizonOf(history, order);
  let stalled: Verdict | null = null;
  for (const [number, watch] of watches.entries()) {
    const check = new WatchCheck(truth, number, watch);
    const failure = check.run();
    if (failure !== null) return failure;
    stalled ??= check.findStall(horizon);
  }
  if (stalled !== null || messages.count === 0) return stalled;
  // Cancellations alone show nothing.
  if (horizon.reached === 0)
    return { type: 'undecided', text: 'no watch got an event or a progress notification: write to a watched key' };
  return {
    type: 'passed',
    text: `${counted(events.count, 'event')} of ${counted(watches.length, 'watch', 'watches')}`,
  };
}

/** How far the watches of a history got, all together. */
interface Horizon {
  /** The highest revision that a watch reported or waited for. */
  readonly reached: number;
  /** The events of writes that were acknowledged before this time have had enough time to arrive. */
  readonly dueMs: number;
}

function horizonOf({ watches, messages, operations }: History, order: RevisionOrder): Horizon {
  let reached = order.watched.revisionBefore(Number.POSITIVE_INFINITY);
  for (let message = 0; message < messages.count; message++) {
    if (messages.typeOf(message) !== messageType.waited) continue;
    // Waiting proves nothing if it is unknown where the watch began.
    const watch = watches[messages.watchOf(message)];
    if (watch?.startRevision || watch?.revision) reached = Math.max(reached, messages.revisionOf(message));
  }
  // If no watch has reported anything, every acknowledged write counts.
  if (reached === 0) return { reached, dueMs: Number.POSITIVE_INFINITY };
  let lastMs = 0;
  for (let operation = 0; operation < operations.count; operation++)
    lastMs = Math.max(lastMs, operations.callOf(operation));
  return { reached, dueMs: lastMs - stalledMs };
}

/** What is known to have happened. */
interface Truth {
  readonly history: History;
  readonly order: RevisionOrder;
  readonly ledger: RevisionLedger;
  readonly byKey: ChangesByKey;
}

class WatchCheck {
  readonly #history: History;
  readonly #order: RevisionOrder;
  readonly #ledger: RevisionLedger;
  /** The place of the watch in the history. */
  readonly #number: number;
  readonly #watch: Watch;
  readonly #expected: ExpectedChanges;
  /** The revision at which the watch began. If its line does not say, this is 0 until the first message tells. */
  #startRevision = 0;
  /** The revision of the last event, and the changes of that revision that are still to come, by key. */
  #lastRevision = 0;
  readonly #rest = new Map<number, number>();
  #isCanceled = false;
  #hasWaited = false;

  constructor({ history, order, ledger, byKey }: Truth, number: number, watch: Watch) {
    this.#history = history;
    this.#order = order;
    this.#ledger = ledger;
    this.#number = number;
    this.#watch = watch;
    this.#expected = new ExpectedChanges(history, ledger.changes, watch, byKey);
    if (watch.startRevision > 0) this.#start(watch.startRevision);
    else if (watch.revision > 0) {
      // etcd reads the revision for its answer after the watch has begun, so the events of writes in between may follow.
      const first = history.messages.firstOf(number);
      const early = first === noMessage ? 0 : this.#firstRevisionOf(first);
      this.#start(early > 0 && early <= watch.revision ? early : watch.revision + 1);
    }
  }

  /** Returns the first failure, or null. */
  run(): Failed | null {
    const { messages } = this.#history;
    for (let message = messages.firstOf(this.#number); message !== noMessage; message = messages.nextOf(message)) {
      const failure = this.#take(message, messages.typeOf(message));
      if (failure !== null) return failure;
    }
    return null;
  }

  /**
   * Returns an undecided verdict if this watch lacks an event that is due, and no watch got that far. Its client may simply have closed it, as
   * clients do that go on with another watch. Must be called after `run`.
   */
  findStall({ reached, dueMs }: Horizon): Verdict | null {
    if (this.#isCanceled || this.#hasWaited) return null;
    const { changes } = this.#ledger;
    const { startRevision, revision, atMs } = this.#watch;
    const start = startRevision || (revision || this.#order.revisionBefore(atMs)) + 1;
    this.#expected.startFrom(Math.max(start, reached + 1));
    for (let change = this.#expected.peek(); change !== null; change = this.#expected.peek()) {
      this.#expected.skip();
      const writer = this.#order.writerOf(changes.revisionOf(change));
      if (writer === noOperation || !changes.isCertain(change)) continue;
      if (this.#history.operations.returnOf(writer) > dueMs) return null;
      const name = this.#history.watchNames.textOf(this.#number + 1);
      const text = `watch ${name} may have stalled before it was told that ${this.#changeText(change)}: end it with a "waited" or "canceled" line`;
      return { type: 'undecided', text, isIncomplete: true };
    }
    return null;
  }

  #take(message: number, type: number): Failed | null {
    if (type === messageType.canceled) return this.#canceled(message);
    if (type === messageType.progress) return this.#progress(message);
    return type === messageType.waited ? this.#waited(message) : this.#events(message);
  }

  #start(revision: number): void {
    this.#startRevision = revision;
    this.#expected.startFrom(revision);
  }

  #events(message: number): Failed | null {
    const { messages } = this.#history;
    for (let event = messages.firstEventOf(message); event < messages.endEventOf(message); event++) {
      const failure = this.#event(message, event);
      if (failure !== null) return failure;
    }
    const missing = this.#findRest();
    if (missing === null) return null;
    const next = messages.nextOf(message);
    const isSplit = next !== noMessage && this.#firstRevisionOf(next) === this.#lastRevision;
    if (isSplit)
      return this.#fail('watch-split-revision', `got revision ${this.#lastRevision} in parts`, [message, next]);
    return this.#failMissing(missing, message);
  }

  #event(message: number, event: number): Failed | null {
    const { events } = this.#history;
    const { changes } = this.#ledger;
    const key = events.keyOf(event);
    const value = events.valueOf(event);
    const revision = events.revisionOf(event);
    if (!this.#expected.isWanted(key, value)) {
      const text = `got an event that it did not ask for: ${this.#eventText(event)}`;
      return this.#fail('watch-foreign-event', text, [message]);
    }
    if (this.#startRevision === 0) this.#start(revision);
    if (revision > this.#lastRevision) {
      const missing = this.#findRest() ?? this.#advanceTo(revision);
      if (missing !== null) return this.#failMissing(missing, message);
    }
    const change = revision === this.#lastRevision ? this.#rest.get(key) : undefined;
    if (change === undefined) return this.#failUnexpected(message, event);
    this.#rest.delete(key);
    if (changes.valueOf(change) !== value) {
      const truth = stateText(this.#history, key, changes.valueOf(change));
      return this.#fail(
        'watch-wrong-event',
        `was told that ${this.#eventText(event)}, but ${truth} there`,
        [message],
        revision,
      );
    }
    return this.#watch.prevKv ? this.#checkPrevious(message, event, change) : null;
  }

  /** Returns a change of the last revision that the client has not received, or null. */
  #findRest(): number | null {
    for (const change of this.#rest.values()) if (this.#ledger.changes.isCertain(change)) return change;
    return null;
  }

  /** Goes on to the changes of a revision. Returns a change before it that the client should have received, or null. */
  #advanceTo(revision: number): number | null {
    const { changes } = this.#ledger;
    this.#rest.clear();
    this.#lastRevision = revision;
    for (let change = this.#expected.peek(); change !== null; change = this.#expected.peek()) {
      if (changes.revisionOf(change) > revision) break;
      if (changes.revisionOf(change) === revision && changes.isExact(change))
        this.#rest.set(changes.keyOf(change), change);
      else if (changes.isCertain(change)) return change;
      this.#expected.skip();
    }
    return null;
  }

  #progress(message: number): Failed | null {
    const revision = this.#history.messages.revisionOf(message);
    if (this.#startRevision === 0) this.#start(revision + 1);
    if (revision < this.#lastRevision) {
      const text = `was told that it had everything up to revision ${revision}, after an event of revision ${this.#lastRevision}`;
      return this.#fail('watch-order', text, [message]);
    }
    const missing = this.#findMissing(revision);
    if (missing === null) return null;
    const text = `was told that it had everything up to revision ${revision}, but not that ${this.#changeText(missing)}`;
    return this.#fail('watch-early-progress', text, [message], this.#ledger.changes.revisionOf(missing));
  }

  /** Messages may still arrive after a client has cancelled its watch. They are checked like any others. */
  #canceled(message: number): Failed | null {
    this.#isCanceled = true;
    const compactRevision = this.#history.messages.revisionOf(message);
    const { startRevision } = this.#watch;
    if (compactRevision === 0 || compactRevision > startRevision) return null;
    const text = `was cancelled for a compaction at revision ${compactRevision}, although it starts at revision ${startRevision}`;
    return this.#fail('watch-wrong-cancel', text, [message]);
  }

  #waited(message: number): Failed | null {
    if (this.#isCanceled || this.#startRevision === 0) return null;
    this.#hasWaited = true;
    const missing = this.#findMissing(this.#history.messages.revisionOf(message));
    if (missing === null) return null;
    const text = `was never told that ${this.#changeText(missing)}`;
    return this.#fail('watch-missing-event', text, [message], this.#ledger.changes.revisionOf(missing));
  }

  /** Returns a change up to this revision that the client has not received, or null. */
  #findMissing(revision: number): number | null {
    const { changes } = this.#ledger;
    for (let change = this.#expected.peek(); change !== null; change = this.#expected.peek()) {
      if (changes.revisionOf(change) > revision) break;
      if (changes.isCertain(change)) return change;
      this.#expected.skip();
    }
    return null;
  }

  #checkPrevious(message: number, event: number, change: number): Failed | null {
    const { events, compactRevision } = this.#history;
    const { changes, unknownWrites } = this.#ledger;
    const key = events.keyOf(event);
    const told = events.previousOf(event);
    const previous = changes.previousOf(change);
    const revision = changes.revisionOf(change);
    // A change that nobody saw needs a free revision, and one that this watch did not have to report.
    const unwatched = this.#watch.noPut || this.#watch.noDelete ? revision : this.#startRevision;
    const seen = changes.seenRevisionOf(change);
    const mayHaveMissed = seen < unwatched && this.#order.hasRoom(seen, unwatched - 1);
    const isExplained =
      told === previous ||
      previous === unknownValue ||
      (told === 0 && revision <= compactRevision) ||
      (mayHaveMissed &&
        ((told === 0 && changes.hadLease(change)) || unknownWrites.mayHaveWritten(key, told, revision)));
    if (isExplained) return null;
    // An empty value is a value, but many programs write it for a field that is missing.
    const isEmpty = told !== 0 && this.#history.values.textOf(told) === '';
    const hint = isEmpty && previous === 0 ? ' (then leave out prevValue, or write null)' : '';
    const text = `was told that before revision ${revision}, ${stateText(this.#history, key, told)}, but ${stateText(this.#history, key, previous)}${hint}`;
    return this.#fail('watch-wrong-previous', text, [message], revision);
  }

  /** Reports a change that the client should have received before this message, or in it. */
  #failMissing(change: number, message: number): Failed {
    const { messages } = this.#history;
    const { changes } = this.#ledger;
    const revision = changes.revisionOf(change);
    const late = changes.isExact(change) ? this.#findEvent(changes.keyOf(change), revision, message) : null;
    if (late !== null) {
      const text = `was told too late that ${this.#changeText(change)}`;
      return this.#fail('watch-order', text, [...new Set([message, late.message])], revision);
    }
    const isFirst = this.#watch.startRevision > 0 && message === messages.firstOf(this.#number);
    const code = isFirst ? 'watch-skipped-start' : 'watch-missing-event';
    return this.#fail(code, `was not told that ${this.#changeText(change)}`, [message], revision);
  }

  /** Finds the first event of this key and revision, from a message on. */
  #findEvent(key: number, revision: number, from: number): { readonly message: number; readonly event: number } | null {
    const { messages, events } = this.#history;
    for (let message = from; message !== noMessage; message = messages.nextOf(message)) {
      for (let event = messages.firstEventOf(message); event < messages.endEventOf(message); event++)
        if (events.keyOf(event) === key && events.revisionOf(event) === revision) return { message, event };
    }
    return null;
  }

  /** Reports an event that has no place where it came. */
  #failUnexpected(message: number, event: number): Failed {
    const state = this.#eventText(event);
    const { messages, events } = this.#history;
    const revision = events.revisionOf(event);
    const first = this.#findEvent(events.keyOf(event), revision, messages.firstOf(this.#number));
    if (first !== null && first.event < event)
      return this.#fail('watch-repeated-event', `was told twice that ${state}`, [first.message, message]);
    if (revision < this.#lastRevision) {
      const text = `was told that ${state}, after an event of revision ${this.#lastRevision}`;
      return this.#fail('watch-order', text, [message]);
    }
    return this.#fail('watch-wrong-event', `was told that ${state}, which did not happen there`, [message], revision);
  }

  #firstRevisionOf(message: number): number {
    const { messages, events } = this.#history;
    const first = messages.firstEventOf(message);
    return first < messages.endEventOf(message) ? events.revisionOf(first) : 0;
  }

  #eventText(event: number): string {
    const { events } = this.#history;
    const state = stateText(this.#history, events.keyOf(event), events.valueOf(event));
    return `${state} since revision ${events.revisionOf(event)}`;
  }

  #changeText(change: number): string {
    const { changes } = this.#ledger;
    const state = stateText(this.#history, changes.keyOf(change), changes.valueOf(change));
    return `${state} since revision ${changes.revisionOf(change)}${changes.isExact(change) ? '' : ' or earlier'}`;
  }

  /** `revision` names the write that the messages contradict. */
  #fail(code: FailureCode, text: string, messages: readonly number[], revision = 0): Failed {
    const name = this.#history.watchNames.textOf(this.#number + 1);
    const writer = revision === 0 ? noOperation : this.#order.writerOf(revision);
    const witness = witnessOf(this.#history, [writer], messages);
    return { type: 'failed', code, text: `watch ${name} ${text}`, witness };
  }
}
