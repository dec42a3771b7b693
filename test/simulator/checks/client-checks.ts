/**
 * Compares the answers to clients with the state that the log leads to. Every answer names a revision, so no search through history is
 * needed. The answer to a request must match what its entry in the log does. A read must show the state of its revision. Neither may be
 * older than what any client had been told before the request.
 */
import type { LocalMember } from '../../../src/server/member/member.ts';
import { answerText } from '../model/answers.ts';
import type { Revisions } from '../model/request-model.ts';
import type { AnswerKey, StateModel } from '../model/state-model.ts';
import { Violation } from '../violation.ts';

/** The longest time-out of a request, plus the longest time for which a machine may be stopped. */
const answerMaxMs = 18_000;

/** A request of a client, and what was known to have happened by then. */
export interface Asked {
  /** No other request has the same number. */
  readonly number: number;
  readonly atMs: number;
  readonly leastRevision: number;
  /** The newest entry that any leader had committed. */
  readonly committedIndex: number;
  /** The last entry that the member had applied. */
  readonly appliedIndex: number;
}

/** One attempt of a call. It has no number unless it has reached a member. */
interface Attempted {
  readonly number: number | null;
}

export class ClientChecks {
  /** The newest revision that a client was told. */
  toldRevision = 1;
  acknowledgedWrites = 0;
  reads = 0;
  readonly #model: StateModel;
  readonly #committedIndex: () => number;
  #asked = 0;
  /** The requests that are not answered yet, by number, with the members that must answer them. */
  readonly #waiting = new Map<
    number,
    { readonly atMs: number; readonly member: LocalMember; readonly waits: number }
  >();
  /** A request that was answered more than once, or null. */
  #answeredAgain: number | null = null;
  /** For each call that its client has repeated, the attempts. */
  readonly #repeated: (readonly Attempted[])[] = [];

  /** `committedIndex` returns the newest entry that any leader has committed. */
  constructor(model: StateModel, committedIndex: () => number) {
    this.#model = model;
    this.#committedIndex = committedIndex;
  }

  /** Must be called when a client asks. The result must be passed on with the answer. `waits`: how many time-outs can follow each other. */
  ask(atMs: number, member: LocalMember, waits = 1): Asked {
    const asked = {
      number: ++this.#asked,
      atMs,
      leastRevision: this.toldRevision,
      committedIndex: this.#committedIndex(),
      appliedIndex: member.appliedIndex(),
    };
    this.#waiting.set(asked.number, { atMs, member, waits });
    return asked;
  }

  /** Records that there was an answer, whatever it says. */
  settled({ number }: Asked): void {
    if (!this.#waiting.delete(number)) this.#answeredAgain = number;
  }

  /** Checks a request that a member forwards to its leader: its client must not have given up before. */
  forwarding(number: number, name: string): void {
    if (!this.#waiting.has(number))
      throw new Violation('abandoned requests', `${name} forwards request ${number}, but its client has given up`);
  }

  /** Records the attempts of one call for keys. More may be added to them. */
  repeated(attempts: readonly Attempted[]): void {
    this.#repeated.push(attempts);
  }

  /** Checks that no call has changed keys twice because its client has repeated it. */
  checkRepeated(): void {
    for (const attempts of this.#repeated) {
      const answers = attempts.flatMap(({ number }) => (number === null ? [] : this.#model.answersTo(number)));
      const changing = answers.filter(({ hasChanged }) => hasChanged).map(({ index }) => index);
      if (changing.length > 1)
        throw new Violation('retries', `one call changes keys in the entries ${changing.join(' and ')}`);
    }
  }

  isWaiting({ number }: Asked): boolean {
    return this.#waiting.has(number);
  }

  /** Returns whether one of these members has yet to answer a request. */
  isAwaited(members: readonly (LocalMember | null)[]): boolean {
    return [...this.#waiting.values()].some(({ member }) => members.includes(member));
  }

  /**
   * Checks that each request was answered once, and that no client waits for ever: members that are still running must have answered everything
   * that was asked long ago.
   */
  checkSettled(nowMs: number, running: readonly (LocalMember | null)[]): void {
    if (this.#answeredAgain !== null)
      throw new Violation('answers', `request ${this.#answeredAgain} is answered more than once`);
    for (const [number, { atMs, member, waits }] of this.#waiting)
      if (nowMs - atMs > waits * answerMaxMs && running.includes(member))
        throw new Violation('progress', `request ${number} has no answer after ${Math.round(nowMs - atMs)} ms`);
  }

  /** Checks the answer to a request that goes through the log. This includes errors that can only come from the log. */
  answered({ number, leastRevision, committedIndex }: Asked, text: string, key: AnswerKey = number): void {
    const answers = this.#model.answersTo(key).filter(({ index }) => index > committedIndex);
    const answer = answers.find((one) => one.text === text);
    if (answer === undefined) {
      const expected = answers.length === 0 ? 'it was not carried out' : answers.map((one) => one.text).join(', or ');
      throw new Violation('answers', `request ${number} is answered "${text}", but ${expected}`);
    }
    const { revision, hasChanged } = answer;
    if (hasChanged) this.acknowledgedWrites++;
    if (revision < leastRevision || (hasChanged && revision === leastRevision))
      throw new Violation('linearizable writes', `${text} got revision ${revision}, after ${leastRevision}`);
    this.#told(revision);
  }

  /** Checks a linearizable read that is about to be answered by a member that has applied the log up to `appliedIndex`. */
  released({ committedIndex }: Asked, appliedIndex: number): void {
    if (appliedIndex < committedIndex)
      throw new Violation(
        'linearizable reads',
        `a read sees the log up to entry ${appliedIndex}, after ${committedIndex} was committed`,
      );
  }

  /** Checks a read: it must show the state after one of the entries that its member has applied during the call, up to `lastIndex`. */
  read(
    asked: Asked,
    lastIndex: number,
    isLinearizable: boolean,
    text: string,
    expected: (now: Revisions) => string,
  ): void {
    const model = this.#model;
    let index = lastIndex;
    while (index >= asked.appliedIndex && expected(model.after(index)) !== text) index--;
    if (index < asked.appliedIndex)
      throw new Violation('reads', `a client reads ${text}, where there is ${expected(model.after(lastIndex))}`);
    this.reads++;
    if (!isLinearizable) return;
    const { revision } = model.after(index);
    if (revision < asked.leastRevision)
      throw new Violation(
        'linearizable reads',
        `a read saw revision ${revision}, after ${asked.leastRevision} was told`,
      );
    this.released(asked, index);
    // An error names no revision.
    if (!text.startsWith(answerText.error(''))) this.#told(revision);
  }

  #told(revision: number): void {
    this.toldRevision = Math.max(this.toldRevision, revision);
  }
}
