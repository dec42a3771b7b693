/**
 * Parses the HTTP/1.1 answer to a request for a stream (RFC 9112): a head, and a body that is chunked, has a length, or ends with its
 * connection. Hot path: every message from a peer arrives in such a body, which node:http would pass through two streams. Pure.
 */
import { StreamError } from './stream-codec.ts';

export interface AnswerHead {
  readonly status: number;
  /** The names are in lower case. */
  readonly headers: ReadonlyMap<string, string>;
}

export interface AnswerEvents {
  head(head: AnswerHead): void;
  /** The receiver owns the bytes. */
  body(bytes: Buffer): void;
  end(): void;
}

const headBytesMax = 16 * 1024;
const lineFeed = 0x0a;
const carriageReturn = 0x0d;

/** `sizeRest` is what follows the digits of a chunk's size on their line, and `chunkEnd` the line end behind its data. */
type Expected = 'head' | 'size' | 'sizeRest' | 'chunk' | 'chunkEnd' | 'plain' | 'nothing';

export class AnswerParser {
  readonly #events: AnswerEvents;
  #expected: Expected = 'head';
  #head = '';
  /** The bytes of the chunk, or of a body without chunks, that are still to come. -1 before the first digit of a size. */
  #left = -1;

  constructor(events: AnswerEvents) {
    this.#events = events;
  }

  /** Whether the end of the connection would be the orderly end of the body. */
  get mayEnd(): boolean {
    return this.#left === Number.POSITIVE_INFINITY;
  }

  /** Parses the first `length` bytes, which the caller may reuse afterwards. Throws StreamError if they are not such an answer. */
  push(bytes: Buffer, length: number): void {
    let at = this.#expected === 'head' ? this.#takeHead(bytes, length) : 0;
    while (at < length && this.#expected !== 'nothing') {
      if (this.#expected === 'chunk' || this.#expected === 'plain') at = this.#takeBody(bytes, at, length);
      else at = this.#takeLine(bytes, at, length);
    }
  }

  /** Ignores everything from now on. */
  close(): void {
    this.#expected = 'nothing';
  }

  #takeHead(bytes: Buffer, length: number): number {
    const before = this.#head.length;
    this.#head += bytes.toString('latin1', 0, length);
    const end = this.#head.indexOf('\r\n\r\n');
    if ((end < 0 ? this.#head.length : end) > headBytesMax) throw new StreamError('the response has too many headers');
    if (end < 0) return length;
    const head = parseHead(this.#head.slice(0, end));
    this.#head = '';
    const isChunked = head.headers.get('transfer-encoding')?.toLowerCase() === 'chunked';
    const declared = head.headers.get('content-length') ?? '';
    this.#expected = isChunked ? 'size' : 'plain';
    if (!isChunked) this.#left = /^\d{1,15}$/.test(declared) ? Number(declared) : Number.POSITIVE_INFINITY;
    this.#events.head(head);
    if (this.#left === 0) this.#end();
    return end + 4 - before;
  }

  #takeBody(bytes: Buffer, start: number, length: number): number {
    const count = Math.min(this.#left, length - start);
    const body = Buffer.allocUnsafe(count);
    bytes.copy(body, 0, start, start + count);
    this.#left -= count;
    if (this.#left === 0 && this.#expected === 'chunk') this.#expected = 'chunkEnd';
    this.#events.body(body);
    if (this.#left === 0 && this.#expected === 'plain') this.#end();
    return start + count;
  }

  /** Takes the bytes between the data of two chunks, up to the end of a line. */
  #takeLine(bytes: Buffer, start: number, length: number): number {
    for (let at = start; at < length; at++) {
      const byte = bytes[at] ?? 0;
      if (this.#expected === 'size') {
        const digit = hexDigits[byte] ?? -1;
        if (digit >= 0 && this.#left < 2 ** 48) {
          this.#left = Math.max(this.#left, 0) * 16 + digit;
          continue;
        }
        if (digit >= 0 || this.#left < 0) throw new StreamError('invalid byte in chunk length');
        this.#expected = 'sizeRest';
      }
      if (byte === lineFeed) {
        this.#endLine();
        return at + 1;
      }
      if (this.#expected === 'chunkEnd' && byte !== carriageReturn) throw new StreamError('malformed chunked encoding');
    }
    return length;
  }

  #endLine(): void {
    if (this.#expected === 'chunkEnd') {
      this.#expected = 'size';
      this.#left = -1;
    } else if (this.#left === 0) this.#end();
    else this.#expected = 'chunk';
  }

  #end(): void {
    if (this.#expected === 'nothing') return;
    this.close();
    this.#events.end();
  }
}

/** The value of each character of ASCII as a hex digit, or -1. */
const hexDigits = Int8Array.from({ length: 128 }, (_, code) =>
  '0123456789abcdef'.indexOf(String.fromCharCode(code).toLowerCase()),
);

function parseHead(text: string): AnswerHead {
  const [first = '', ...lines] = text.split('\r\n');
  const [, status] = /^HTTP\/1\.[01] (\d{3})(?: |$)/.exec(first) ?? [];
  if (status === undefined) throw new StreamError(`malformed HTTP response ${JSON.stringify(first.slice(0, 64))}`);
  const headers = new Map<string, string>();
  for (const line of lines) {
    const colon = line.indexOf(':');
    headers.set(line.slice(0, Math.max(0, colon)).toLowerCase(), line.slice(colon + 1).trim());
  }
  return { status: Number(status), headers };
}
