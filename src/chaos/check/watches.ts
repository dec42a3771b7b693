/**
 * Checks what watches told their clients against what happened: only events that a client asked for, each of them once, in order, those of
 * one revision together, none left out, and each with the right previous value.
 */
import { counted, stateText, witnessOf } from './describe.ts';
import { ChangesByKey, ExpectedChanges } from './expected-changes.ts';
import type { History } from './history.ts';
import { unknownValue } from './key-states.ts';
import type { Ledger } from './ledger.ts';
import { nobody, type RevisionOrder } from './revision-order.ts';
import type { Failed, FailureCode, Verdict } from './verdict.ts';
import { messageType, noMessage, type Watch } from './watch-tables.ts';

/** Returns null if the history has no messages of watches. */
export function checkWatches(history: History, order: RevisionOrder, ledger: Ledger): Verdict | null {
  const { watches, messages, events } = history;
  if (messages.count === 0) return null;
  const truth = { history, order, ledger, byKey: new ChangesByKey(ledger.changes) };
  for (const [number, watch] of watches.entries()) {
    const failure = new WatchCheck(truth, number, watch).run();
    if (failure !== null) return failure;
  }
  return {
    type: 'passed',
    text: `${counted(events.count, 'event')} of ${counted(watches.length, 'watch', 'watches')}`,
  };
}

/** What is known to have happened. */
interface Truth {
  readonly history: History;
  readonly order: RevisionOrder;
  readonly ledger: Ledger;
  readonly byKey: ChangesByKey;
}

class WatchCheck {
  readonly #history: History;
  readonly #order: RevisionOrder;
  readonly #ledger: Ledger;
  /** The place of the watch in the history. */
  readonly #number: number;
  readonly #watch: Watch;
  readonly #expected: ExpectedChanges;
  /** Whether it is known at which revision the watch began. Otherwise the first message tells. */
  #hasStart = false;
  /** The revision of the last event, and the changes of that revision that are still to come, by key. */
  #lastRevision = 0;
  readonly #rest = new Map<number, number>();

  constructor({ history, order, ledger, byKey }: Truth, number: number, watch: Watch) {
    this.#history = history;
    this.#order = order;
    this.#ledger = ledger;
    this.#number = number;
    this.#watch = watch;
    this.#expected = new ExpectedChanges(history, ledger.changes, watch, byKey);
    if (watch.startRevision > 0) this.#start(watch.startRevision);
    else if (watch.revision > 0) this.#start(watch.revision + 1);
  }

  /** Returns the first failure, or null. */
  run(): Failed | null {
    const { messages } = this.#history;
    for (let message = messages.firstOf(this.#number); message !== noMessage; message = messages.nextOf(message)) {
      const type = messages.typeOf(message);
      if (type === messageType.canceled) return null;
      const failure = this.#take(message, type);
      if (failure !== null) return failure;
    }
    return null;
  }

  #take(message: number, type: number): Failed | null {
    if (type === messageType.progress) return this.#progress(message);
    return type === messageType.waited ? this.#waited(message) : this.#events(message);
  }

  #start(revision: number): void {
    this.#hasStart = true;
    this.#expected.startFrom(revision);
  }

  #events(message: number): Failed | null {
    const { messages } = this.#history;
    for (let event = messages.firstEventOf(message); event < messages.endEventOf(message); event++) {
      const failure = this.#event(message, event);
      if (failure !== null) return failure;
    }
    if (this.#rest.size === 0) return null;
    const [missing] = [...this.#rest.values()].filter((change) => this.#ledger.changes.isCertain(change));
    if (missing === undefined) return null;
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
    if (!this.#hasStart) this.#start(revision);
    if (revision > this.#lastRevision) {
      const missing = this.#advanceTo(revision);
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

  /** Goes on to the changes of a revision. Returns a change before it that the client should have heard of, or null. */
  #advanceTo(revision: number): number | null {
    const { changes } = this.#ledger;
    this.#rest.clear();
    this.#lastRevision = revision;
    for (let change = this.#expected.peek(); change !== null; change = this.#expected.peek()) {
      if (changes.revisionOf(change) > revision) break;
      if (changes.revisionOf(change) === revision) this.#rest.set(changes.keyOf(change), change);
      else if (changes.isCertain(change)) return change;
      this.#expected.skip();
    }
    return null;
  }

  #progress(message: number): Failed | null {
    const revision = this.#history.messages.revisionOf(message);
    if (!this.#hasStart) this.#start(revision + 1);
    if (revision < this.#lastRevision) {
      const text = `was told that it had everything up to revision ${revision}, after an event of revision ${this.#lastRevision}`;
      return this.#fail('watch-order', text, [message]);
    }
    const missing = this.#findMissing(revision);
    if (missing === null) return null;
    const text = `was told that it had everything up to revision ${revision}, but not that ${this.#changeText(missing)}`;
    return this.#fail('watch-early-progress', text, [message], this.#ledger.changes.revisionOf(missing));
  }

  #waited(message: number): Failed | null {
    const missing = this.#hasStart ? this.#findMissing(this.#history.messages.revisionOf(message)) : null;
    if (missing === null) return null;
    const text = `was never told that ${this.#changeText(missing)}`;
    return this.#fail('watch-missing-event', text, [message], this.#ledger.changes.revisionOf(missing));
  }

  /** Returns a change up to this revision that the client has not heard of, or null. */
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
    const isExplained =
      told === previous ||
      previous === unknownValue ||
      (told === 0 && (revision <= compactRevision || changes.hadLease(change))) ||
      unknownWrites.mayHaveWritten(key, told, revision);
    if (isExplained) return null;
    // An empty value is a value, but many programs write it for a field that is missing.
    const isEmpty = told !== 0 && this.#history.values.textOf(told) === '';
    const hint = isEmpty && previous === 0 ? ' (then leave out prevValue, or write null)' : '';
    const text = `was told that before revision ${revision}, ${stateText(this.#history, key, told)}, but ${stateText(this.#history, key, previous)}${hint}`;
    return this.#fail('watch-wrong-previous', text, [message], revision);
  }

  /** Reports a change that the client should have heard of before this message, or in it. */
  #failMissing(change: number, message: number): Failed {
    const { messages } = this.#history;
    const { changes } = this.#ledger;
    const revision = changes.revisionOf(change);
    const late = this.#findEvent(changes.keyOf(change), revision, message);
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
    return `${state} since revision ${changes.revisionOf(change)}`;
  }

  /** `revision` names the write that the messages contradict. */
  #fail(code: FailureCode, text: string, messages: readonly number[], revision = 0): Failed {
    const name = this.#history.watchNames.textOf(this.#number + 1);
    const writer = revision === 0 ? nobody : this.#order.writerOf(revision);
    const witness = witnessOf(this.#history, [writer], messages);
    return { type: 'failed', code, text: `watch ${name} ${text}`, witness };
  }
}
