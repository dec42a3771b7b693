/** Cuts a JSON value whose syntax was checked into tokens. The errors are those of Go's protojson. A token may be megabytes long. */

import type { Work } from '../../base/async/work.ts';
import { goQuote } from '../../base/go/quote.ts';
import { isSpace } from './json-syntax.ts';
import type { JsonText } from './json-values.ts';

export interface Token {
  readonly kind: '{' | '}' | '[' | ']' | 'string' | 'number' | 'true' | 'false' | 'null';
  /** The token is bytes[start, end). */
  readonly start: number;
  readonly end: number;
  /** The contents of a string, or the source of any other token. */
  readonly text: string;
}

/** What is wrong with a value. `at` is the position of the token, or null if the error names none. */
export class JsonError extends Error {
  readonly at: number | null;
  readonly isOfSyntax: boolean;

  constructor(message: string, at: number | null = null, kind: 'syntax' | 'meaning' = 'meaning') {
    super(message);
    this.at = at;
    this.isOfSyntax = kind === 'syntax';
  }
}

/** A step ends after about this many bytes. Each may be a token of its own. */
const bytesPerStep = 4096;

/** An error shows no more of a token than this. */
const shownBytesMax = 64 * 1024;

const wordKinds: Readonly<Record<string, Token['kind']>> = { t: 'true', f: 'false', n: 'null' };

const utf8 = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

export class JsonTokens {
  readonly #bytes: Buffer;
  #position = 0;
  #stepEnd = bytesPerStep;

  constructor(text: JsonText) {
    this.#bytes = Buffer.from(text.buffer, text.byteOffset, text.length);
  }

  /** Returns the next token, which must exist. Throws JsonError. Commas and colons can be skipped, because the syntax was checked. */
  *next(): Work<Token> {
    const bytes = this.#bytes;
    let start = this.#skip(this.#position, isBetweenTokens);
    for (; this.#endsStep(start); start = this.#skip(start, isBetweenTokens)) yield;
    const first = String.fromCharCode(bytes[start] as number);
    if (first === '"') return yield* this.#string(start);
    const isBracket = first === '{' || first === '}' || first === '[' || first === ']';
    let end = isBracket ? start + 1 : this.#skip(start, isOfWord);
    for (; !isBracket && this.#endsStep(end); end = this.#skip(end, isOfWord)) yield;
    this.#position = end;
    const kind = isBracket ? first : (wordKinds[first] ?? 'number');
    return { kind, start, end, text: isBracket ? first : bytes.toString('latin1', start, end) };
  }

  /** Returns a token as the client wrote it. */
  source({ start, end }: Token): string {
    if (end - start <= shownBytesMax) return this.#bytes.toString('utf8', start, end);
    return `${this.#bytes.toString('utf8', start, start + shownBytesMax)}...`;
  }

  /** Returns the text of an error with its line and column, both from 1 on. Columns count characters. */
  *explain({ message, at, isOfSyntax }: JsonError): Work<string> {
    if (at === null) return message;
    let line = 1;
    let column = 1;
    for (let position = 0; position < at; position++) {
      const byte = this.#bytes[position] as number;
      if (byte === 0x0a) {
        line++;
        column = 1;
      } else if (!continuesCharacter(byte)) column++;
      if ((position + 1) % bytesPerStep === 0) yield;
    }
    return `proto: ${isOfSyntax ? 'syntax error ' : ''}(line ${line}:${column}): ${message}`;
  }

  /** Returns the position of the first byte that is not of a kind, or the end of the step. */
  #skip(from: number, isOfKind: (byte: number) => boolean): number {
    const bytes = this.#bytes;
    const end = Math.min(this.#stepEnd, bytes.length);
    let position = from;
    while (position < end && isOfKind(bytes[position] as number)) position++;
    return position;
  }

  #endsStep(position: number): boolean {
    if (position < this.#stepEnd) return false;
    this.#stepEnd = position + bytesPerStep;
    return true;
  }

  *#string(start: number): Work<Token> {
    let text = '';
    this.#position = start + 1;
    while (this.#bytes[this.#position] !== 0x22) {
      if (this.#endsStep(this.#position)) yield;
      text += this.#piece(start);
    }
    return { kind: 'string', start, end: ++this.#position, text };
  }

  /** Reads the string at `start` up to its end, or up to the first whole character after the end of the step. */
  #piece(start: number): string {
    const bytes = this.#bytes;
    const from = this.#position;
    const stepEnd = this.#stepEnd;
    let end = from;
    let isAscii = true;
    let hasEscapes = false;
    let halfPair = -1;
    for (let byte = bytes[end] as number; byte !== 0x22 && halfPair < 0; byte = bytes[end] as number) {
      // A character has at most three further bytes.
      if (end >= stepEnd && (!continuesCharacter(byte) || end >= stepEnd + 3)) break;
      if (byte === 0x5c) {
        hasEscapes = true;
        const length = this.#escapeBytes(end);
        if (length === 0) halfPair = end;
        end += length;
      } else {
        if (byte >= 0x80) isAscii = false;
        end++;
      }
    }
    this.#position = end;
    const contents = isAscii ? bytes.toString('latin1', from, end) : this.#decode(start, from, end);
    if (halfPair >= 0) throw this.#halfPairError(start, halfPair + 6);
    return hasEscapes ? JSON.parse(`"${contents}"`) : contents;
  }

  /** Returns the length of an escape. A surrogate pair counts as one. Returns 0 for half a pair, which JSON.parse would accept. */
  #escapeBytes(at: number): number {
    if (this.#bytes[at + 1] !== 0x75) return 2;
    const escapes = this.#bytes.toString('latin1', at, at + 10);
    if (!/^\\ud[89a-f]/i.test(escapes)) return 6;
    return /^\\ud[89ab]..\\ud[c-f]/i.test(escapes) ? 12 : 0;
  }

  /** The error shows the six bytes after the first half, wherever the string ends. */
  #halfPairError(start: number, next: number): JsonError {
    if (next + 6 > this.#bytes.length) return new JsonError('proto: unexpected EOF');
    const partner = this.#bytes.toString('utf8', next, next + 6);
    return new JsonError(`invalid escape code ${goQuote(partner)} in string`, start, 'syntax');
  }

  #decode(start: number, from: number, end: number): string {
    try {
      return utf8.decode(this.#bytes.subarray(from, end));
    } catch {
      throw new JsonError('invalid UTF-8 in string', start, 'syntax');
    }
  }
}

function continuesCharacter(byte: number): boolean {
  return (byte & 0xc0) === 0x80;
}

function isBetweenTokens(byte: number): boolean {
  return isSpace(byte) || byte === 0x2c || byte === 0x3a;
}

/** Returns whether a byte belongs to a number or a literal that has begun. */
function isOfWord(byte: number): boolean {
  return !isSpace(byte) && byte !== 0x2c && byte !== 0x5d && byte !== 0x7d;
}
