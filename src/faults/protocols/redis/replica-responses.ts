/**
 * The responses of `replica.ts`: replaces the errors of markers and scripts, and the answers about the role. This file
 * reads one element at a time, such as a string or the header of an array, so large values are never held. Pure.
 */
import type { Address } from '../../../supervisor/participant.ts';
import { type FrameHandling, noBytes, restOfConnection } from '../frame-rewriter.ts';
import type { ReadOnlyListener } from '../read-only-filter.ts';
import { inspectedBytesMax } from '../write-reader.ts';
import type { LoginMarkers } from './replica-login.ts';
import { markerPrefix, type Questions } from './replica-requests.ts';
import { isRoleQuestion, type RoleQuestion, replicaAnswer } from './replica-roles.ts';
import { blobTypes, lineTypes, listTypes, pairTypes } from './resp.ts';

/** A scalar, or the header of an aggregate. */
interface Element {
  /** The first byte, such as `+` or `*`. */
  readonly type: string;
  /** The rest of the first line, which may be truncated. */
  readonly line: string;
  readonly bytes: number;
  /** How many values follow as the element's items. */
  readonly items: number;
  /** Whether the element's line goes on after `bytes`. */
  readonly isTruncated: boolean;
}

/** An answer about the role, which is withheld until it is complete. */
interface Answer {
  readonly question: RoleQuestion;
  /** The answer is complete when only this many values are outstanding. */
  readonly outstandingAfter: number;
  readonly parts: Buffer[];
  bytes: number;
}

/** The responses since the marker of a `MULTI`. */
interface Transaction {
  readonly id: number;
  /** The position of the last response, as in `Questions`. */
  position: number;
}

const readOnlyError = "READONLY You can't write against a read only replica.";
const markerError = new RegExp(`^ERR unknown command \\W${markerPrefix}(\\w+)`, 'i');
/**
 * A script has tried to write, or declares that it will. Or it cannot be run read-only, because the server is too old
 * or the user lacks the right: such a script counts as a write.
 */
const scriptError =
  /^NOPERM .* to run the '(?:eval|evalsha|fcall)_ro' command|^ERR (?:Write commands are not allowed from read-only scripts\.?|Can not execute a script with write flag using \*_ro command\.|unknown command \Weval(?:sha)?_ro\W.*)/;

/**
 * Only the start of a longer line is read. The error of a marker is shorter, because the server truncates the quoted
 * arguments.
 */
export const lineBytesMax = 1_024;

export class ReplicaResponses {
  readonly #listener: ReadOnlyListener;
  readonly #primary: Address;
  readonly #login: LoginMarkers;
  readonly #takeQuestionsOf: (transactionId: number) => Questions | undefined;
  #hasResponded = false;
  #isReadOnly = false;
  #isInLongLine = false;
  /** How many values the current response still lacks, at any depth. */
  #outstanding = 0;
  /** The question that the next response answers. */
  #question: RoleQuestion | null = null;
  #transaction: Transaction | null = null;
  /** The questions in the current response to `EXEC`, by how many of its items are outstanding when the answer begins. */
  #queuedQuestions: Map<number, RoleQuestion> | null = null;
  #answer: Answer | null = null;

  constructor(
    listener: ReadOnlyListener,
    primary: Address,
    login: LoginMarkers,
    takeQuestionsOf: (id: number) => Questions | undefined,
  ) {
    this.#listener = listener;
    this.#primary = primary;
    this.#login = login;
    this.#takeQuestionsOf = takeQuestionsOf;
  }

  /** See `HandleFrame`. */
  handle(bytes: Buffer, start: number): FrameHandling | 'incomplete' {
    if (this.#isInLongLine) {
      const end = bytes.indexOf('\n', start) + 1;
      this.#isInLongLine = end === 0;
      return { bytes: (end || bytes.length) - start };
    }
    const element = elementAt(bytes, start);
    if (element === 'incomplete') return element;
    if (element === 'invalid') {
      this.#listener.onObstacle('unreadable');
      return restOfConnection;
    }
    if (!this.#hasResponded && this.#login.beginsWithHello) this.#expect('hello');
    this.#hasResponded = true;
    // A connection whose login fails gets only errors.
    if (element.type !== '-') this.#noteReadOnly();
    this.#isInLongLine = element.isTruncated;

    const counted = this.#outstanding === 0 ? this.#login.addResponse(element.type, element.line) : undefined;
    const [, marker = counted] = (element.type === '-' && !element.isTruncated && markerError.exec(element.line)) || [];
    if (marker !== undefined && marker.toLowerCase() !== 'write') {
      this.#expect(marker.toLowerCase());
      return { bytes: element.bytes, rewrite: () => noBytes };
    }
    this.#follow(element);
    if (this.#answer !== null) return this.#withhold(element, this.#answer);
    if (marker !== undefined) return this.#refusal(element, () => `${readOnlyError}\r\n`);
    if (element.type !== '-' || !scriptError.test(element.line)) return { bytes: element.bytes };
    return this.#refusal(element, (line) => line.replace(scriptError, readOnlyError));
  }

  #noteReadOnly(): void {
    if (!this.#isReadOnly) this.#listener.onReadOnly();
    this.#isReadOnly = true;
  }

  /** `marker` is a question, or the number of a transaction. */
  #expect(marker: string): void {
    this.#outstanding = 0;
    this.#question = isRoleQuestion(marker) ? marker : null;
    this.#transaction = isRoleQuestion(marker) ? null : { id: Number(marker), position: -1 };
  }

  /** Keeps track of where values begin and end, and begins an answer if the element is the start of an answer. */
  #follow(element: Element): void {
    const { type, items } = element;
    // A push answers no request, and an attribute annotates the next value.
    if (type === '>' || type === '|') {
      if (this.#outstanding === 0) this.#queuedQuestions = null;
      this.#outstanding += items;
      return;
    }

    const isResponse = this.#outstanding === 0;
    const question = isResponse ? this.#beginResponse(element) : this.#takeQueuedQuestion();
    const outstandingAfter = Math.max(0, this.#outstanding - 1);
    if (question !== null) this.#answer = { question, outstandingAfter, parts: [], bytes: 0 };
    this.#outstanding = outstandingAfter + items;
  }

  /** Returns the question that this response answers, if any. */
  #beginResponse(element: Element): RoleQuestion | null {
    const question = this.#question;
    this.#question = null;
    this.#queuedQuestions = null;
    if (this.#transaction !== null) this.#followTransaction(element, this.#transaction);
    return question;
  }

  #followTransaction({ type, line, items }: Element, transaction: Transaction): void {
    const isMulti = ++transaction.position === 0;
    if (type === '+' && line === (isMulti ? 'OK' : 'QUEUED')) return;
    this.#transaction = null;
    const questions = this.#takeQuestionsOf(transaction.id);
    // Any other response than the response to a successful `EXEC` has no answers.
    if (type !== '*' || items !== transaction.position - 1 || questions === undefined) return;
    this.#queuedQuestions = new Map([...questions].map(([position, question]) => [items - position + 1, question]));
  }

  /** The first value that begins while N values are outstanding is the Nth item from the end, and no nested value. */
  #takeQueuedQuestion(): RoleQuestion | null {
    const question = this.#queuedQuestions?.get(this.#outstanding) ?? null;
    this.#queuedQuestions?.delete(this.#outstanding);
    return question;
  }

  /** An answer that is too large passes unchanged. */
  #withhold({ bytes, isTruncated }: Element, answer: Answer): FrameHandling {
    answer.bytes += bytes;
    const isTooLarge = isTruncated || answer.bytes > inspectedBytesMax;
    const isComplete = this.#outstanding === answer.outstandingAfter;
    if (isTooLarge || isComplete) this.#answer = null;
    if (isTooLarge) return { bytes, prefix: Buffer.concat(answer.parts) };

    const rewrite = (frame: Buffer) => {
      answer.parts.push(frame);
      if (!isComplete) return noBytes;
      const response = Buffer.concat(answer.parts).toString('latin1');
      return Buffer.from(replicaAnswer(answer.question, response, this.#primary), 'latin1');
    };
    return { bytes, rewrite };
  }

  /** `change` gets the error's line without its type. */
  #refusal({ bytes }: Element, change: (line: string) => string): FrameHandling {
    this.#noteReadOnly();
    this.#listener.onError(readOnlyError);
    return { bytes, rewrite: (frame) => Buffer.from(`-${change(frame.toString('latin1', 1))}`, 'latin1') };
  }
}

function elementAt(bytes: Buffer, start: number): Element | 'incomplete' | 'invalid' {
  const type = bytes.toString('latin1', start, start + 1);
  const isLine = lineTypes.includes(type);
  if (!isLine && !(blobTypes + listTypes + pairTypes).includes(type)) return 'invalid';
  const head = bytes.subarray(start, start + lineBytesMax);
  const end = head.indexOf('\n') + 1;
  if (end === 0 && head.length < lineBytesMax) return 'incomplete';

  const line = head.toString('latin1', 1, end || head.length).trimEnd();
  const element = { type, line, bytes: end || head.length, items: 0, isTruncated: end === 0 };
  if (isLine || line === '-1') return element;
  if (!/^\d{1,10}$/.test(line)) return 'invalid';
  if (blobTypes.includes(type)) return { ...element, bytes: end + Number(line) + 2 };
  return { ...element, items: Number(line) * (pairTypes.includes(type) ? 2 : 1) };
}
