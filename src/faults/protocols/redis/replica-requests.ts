/** The requests of `replica.ts`: renames writes and scripts, and inserts markers. No argument is changed. Pure. */
import { type FrameHandling, restOfConnection } from '../frame-rewriter.ts';
import { remember } from '../remember.ts';
import { isRefusedByReplica, scriptCommands } from './replica-commands.ts';
import type { LoginMarkers } from './replica-login.ts';
import { isRoleQuestion, type RoleQuestion } from './replica-roles.ts';
import { bulkString } from './resp.ts';

/** A marker is this prefix, followed by `write`, a `RoleQuestion`, or the number of a transaction. */
export const markerPrefix = 'clusterctl-stale-primary-';

/** The commands of a transaction that ask for the server's role, by their index. `MULTI` has index 0. */
export type Questions = ReadonlyMap<number, RoleQuestion>;

/** The start of a request: its name, and its first arguments that are short enough to be keywords. */
interface Head {
  /** In lower case. */
  readonly words: readonly string[];
  readonly bytes: number;
  /** Returns the text of the head with another name. */
  renamed(name: string): string;
}

/** `CLIENT REPLY SKIP` has the most words that matter. */
const headWordsMax = 3;
/** No command has a longer name. */
const wordBytesMax = 64;
/** Covers `headWordsMax` words with their lengths. */
const headBytesMax = 256;
/** Further questions in one transaction get the primary's answer. */
const questionsMax = 16;

export class ReplicaRequests {
  readonly #login: LoginMarkers;
  /** How many arguments of the current array follow its head. */
  #argumentsLeft = 0;
  #isInInlineCommand = false;
  #transaction: { readonly id: number; position: number } | null = null;
  #lastTransactionId = 0;
  /** Has only the transactions with questions. */
  readonly #questions = new Map<number, Map<number, RoleQuestion>>();
  /** `CLIENT REPLY SKIP` is meant for the next request, and not for a marker. */
  #skipsNextResponse = false;

  constructor(login: LoginMarkers) {
    this.#login = login;
  }

  /** See `HandleFrame`. The server closes a connection with an invalid request, so the rest may pass. */
  handle(bytes: Buffer, start: number): FrameHandling | 'incomplete' {
    if (this.#isInInlineCommand) {
      const end = bytes.indexOf('\n', start) + 1;
      this.#isInInlineCommand = end === 0;
      return { bytes: (end || bytes.length) - start };
    }
    if (this.#argumentsLeft > 0) {
      const header = headerAt(bytes, start, '$');
      if (typeof header === 'string') return header === 'invalid' ? restOfConnection : header;
      this.#argumentsLeft--;
      return { bytes: header.end - start + header.length + 2 };
    }

    const head = bytes[start] === '*'.charCodeAt(0) ? this.#arrayHead(bytes, start) : this.#inlineHead(bytes, start);
    if (typeof head === 'string') return head === 'invalid' ? restOfConnection : head;
    return this.#handleHead(head);
  }

  /** Returns the questions of a transaction once. Call this when the transaction has ended or failed. */
  takeQuestionsOf(id: number): Questions | undefined {
    const questions = this.#questions.get(id);
    this.#questions.delete(id);
    return questions;
  }

  #arrayHead(bytes: Buffer, start: number): Head | 'incomplete' | 'invalid' {
    const array = headerAt(bytes, start, '*');
    if (typeof array === 'string') return array;
    const words: string[] = [];
    let [end, nameEnd] = [array.end, array.end];
    while (words.length < Math.min(array.length, headWordsMax)) {
      const header = headerAt(bytes, end, '$');
      if (typeof header === 'string') return header;
      if (header.length > wordBytesMax) break;
      end = header.end + header.length + 2;
      if (end > bytes.length) return 'incomplete';
      if (words.push(bytes.toString('latin1', header.end, end - 2).toLowerCase()) === 1) nameEnd = end;
    }

    this.#argumentsLeft = array.length - words.length;
    const renamed = (name: string) =>
      `*${array.length}\r\n${bulkString(name)}${bytes.toString('latin1', nameEnd, end)}`;
    return { words, bytes: end - start, renamed };
  }

  #inlineHead(bytes: Buffer, start: number): Head | 'incomplete' {
    const [text = '', lineEnd] = /^[^\n]*(\n)?/.exec(bytes.toString('latin1', start, start + headBytesMax)) ?? [];
    if (lineEnd === undefined && text.length < headBytesMax) return 'incomplete';
    this.#isInInlineCommand = lineEnd === undefined;
    const words = (text.match(/\S+/g) ?? []).map((word) => word.replace(/^(["'])(.*)\1$/, '$2').toLowerCase());
    return { words, bytes: text.length, renamed: (name) => text.replace(/\S+/, name) };
  }

  #handleHead({ words: [name, subcommand = '', option], bytes, renamed }: Head): FrameHandling {
    // The server ignores an empty request.
    if (name === undefined && this.#argumentsLeft === 0) return { bytes };
    const wanted = this.#markerBefore(name ?? '');
    const isOpeningHello = name === 'hello' && this.#login.isFirstRequest;
    if (isOpeningHello) this.#login.beginsWithHello = true;
    const marker = this.#skipsNextResponse || isOpeningHello ? null : wanted;
    this.#skipsNextResponse = name === 'client' && subcommand === 'reply' && option === 'skip';
    this.#login.addRequest(marker, name === 'reset' && subcommand === '');

    if (marker !== null) return { bytes, prefix: Buffer.from(`*1\r\n${bulkString(markerPrefix + marker)}`) };
    const newName = nameOnPrimary(name ?? '', subcommand);
    return { bytes, rewrite: newName === null ? undefined : () => Buffer.from(renamed(newName), 'latin1') };
  }

  /**
   * A marker would fail a transaction. So a marker precedes every `MULTI`, and the questions after the `MULTI` are
   * counted from there.
   */
  #markerBefore(name: string): string | null {
    const transaction = this.#transaction;
    if (transaction === null) {
      if (name !== 'multi') return isRoleQuestion(name) ? name : null;
      this.#transaction = { id: ++this.#lastTransactionId, position: 0 };
      return String(this.#transaction.id);
    }

    transaction.position++;
    if (name === 'exec' || name === 'discard' || name === 'reset') this.#transaction = null;
    if (isRoleQuestion(name)) {
      const questions = this.#questions.get(transaction.id) ?? new Map<number, RoleQuestion>();
      if (questions.size < questionsMax) questions.set(transaction.position, name);
      remember(this.#questions, transaction.id, questions);
    }
    return null;
  }
}

/**
 * Returns the name with which a primary treats the command as a replica would, or null if the command's own name has
 * that effect.
 */
function nameOnPrimary(name: string, subcommand: string): string | null {
  if (isRefusedByReplica(name, subcommand)) return `${markerPrefix}write`;
  return scriptCommands.has(name) ? `${name}_ro` : null;
}

/** Reads a line such as `$5`. A negative length of an array counts as 0. */
function headerAt(
  bytes: Buffer,
  start: number,
  type: '*' | '$',
): { readonly length: number; readonly end: number } | 'incomplete' | 'invalid' {
  const text = bytes.toString('latin1', start, start + 16);
  const [line, found, digits] = /^([*$])(-?\d{1,12})\r\n/.exec(text) ?? [];
  if (line === undefined) return /^(?:[*$]-?\d{0,12}\r?)?$/.test(text) ? 'incomplete' : 'invalid';
  if (found !== type || (type === '$' && Number(digits) < 0)) return 'invalid';
  return { length: Math.max(0, Number(digits)), end: start + line.length };
}
