/**
 * Parses one direction of an HTTP/1 connection (RFC 9112): heads, and bodies that are chunked, have a length, or end with their connection.
 * Hot path: every message from a peer arrives in such a body, which node:http would pass through two streams. Lines may end with a bare line
 * feed, as in Go. Pure.
 */

export interface Http1Head {
  /** Empty in a response, as is `target`. */
  readonly method: string;
  readonly target: string;
  /** 0 in a request. */
  readonly status: number;
  /** The names are in lower case. */
  readonly headers: ReadonlyMap<string, string>;
}

export interface Http1Listener {
  /** Interim responses, such as "103 Early Hints", are skipped. */
  head(head: Http1Head): void;
  /** The bytes are only valid during the call. */
  body?(bytes: Buffer, start: number, end: number): void;
  /** The body is complete. Trailers are not waited for. */
  end?(): void;
}

export class Http1Error extends Error {
  override readonly name = 'Http1Error';
}

/** `sizeRest` is what follows the digits of a chunk's size on their line, and `chunkEnd` the line end behind its data. */
type Expected = 'head' | 'size' | 'sizeRest' | 'chunk' | 'chunkEnd' | 'trailer' | 'plain' | 'nothing';

const lineFeed = 0x0a;
const carriageReturn = 0x0d;
/** The value of each character of ASCII as a hex digit, or -1. */
const hexDigits = Int8Array.from({ length: 128 }, (_, code) =>
  '0123456789abcdef'.indexOf(String.fromCharCode(code).toLowerCase()),
);

export class Http1Parser {
  readonly #type: 'request' | 'response';
  readonly #listener: Http1Listener;
  readonly #headBytesMax: number;
  #expected: Expected = 'head';
  #head: (Http1Head & { readonly headers: Map<string, string> }) | null = null;
  /** The unterminated line of a head or of trailers, with one character for each byte. */
  #line = '';
  /** The length so far of the head, of the trailers, or of a chunk's line. */
  #framingBytes = 0;
  /** The bytes of the chunk, or of a body without chunks, that are still to come. -1 before the first digit of a size. */
  #left = -1;

  /** `headBytesMax` also limits trailers, and the line of a chunk. */
  constructor(type: 'request' | 'response', listener: Http1Listener, headBytesMax: number) {
    this.#type = type;
    this.#listener = listener;
    this.#headBytesMax = headBytesMax;
  }

  /** What the next byte belongs to. */
  get expected(): Expected {
    return this.#expected;
  }

  /** The status of a response whose first line has arrived, but not all of its headers. Otherwise null. */
  get earlyStatus(): number | null {
    return this.#head === null || isInterim(this.#head) ? null : this.#head.status;
  }

  /** Whether the end of the connection would be the orderly end of the body. */
  get mayEnd(): boolean {
    return this.#left === Number.POSITIVE_INFINITY;
  }

  /** Parses the first `length` bytes, which the caller may reuse afterwards. Throws Http1Error if they are malformed. */
  push(bytes: Buffer, length: number = bytes.length): void {
    for (let at = 0; at < length;) at = this.step(bytes, at, length);
  }

  /** As `push`, but stops after one line or one piece of a body. Returns where it has stopped. */
  step(bytes: Buffer, start: number, length: number): number {
    const expected = this.#expected;
    if (expected === 'chunk' || expected === 'plain') return this.#takeBody(bytes, start, length);
    if (expected === 'head' || expected === 'trailer') return this.#takeTextLine(bytes, start, length);
    return expected === 'nothing' ? length : this.#takeChunkLine(bytes, start, length);
  }

  /** Ignores everything from now on. */
  close(): void {
    this.#expected = 'nothing';
  }

  #takeTextLine(bytes: Buffer, start: number, length: number): number {
    const found = bytes.subarray(0, length).indexOf(lineFeed, start);
    const end = found < 0 ? length : found + 1;
    this.#framingBytes += end - start;
    if (this.#framingBytes > this.#headBytesMax) throw new Http1Error(`the ${this.#type} has too many headers`);
    this.#line += bytes.toString('latin1', start, end);
    if (found < 0) {
      // A client of TLS sends 0x16 and no line end, and then waits.
      const isFirst = this.#type === 'request' && this.#expected === 'head' && this.#head === null;
      if (isFirst && !/^[A-Z]{1,10}(?: |$)/.test(this.#line.slice(0, 11))) throw this.#malformed(this.#line);
      return end;
    }
    const line = this.#line.replace(/\r?\n$/, '');
    this.#line = '';
    if (this.#expected === 'head') this.#takeHeadLine(line);
    else if (line === '') this.#expect('head');
    return end;
  }

  #takeHeadLine(line: string): void {
    const head = this.#head;
    if (head === null) {
      const pattern =
        this.#type === 'request'
          ? /^(?<method>[A-Z]+) (?<target>\S+) HTTP\/1\.\d$/
          : /^HTTP\/1\.\d (?<status>\d{3})(?: |$)/;
      const parts = pattern.exec(line)?.groups;
      if (parts === undefined) throw this.#malformed(line);
      const { method = '', target = '', status = '0' } = parts;
      this.#head = { method, target, status: Number(status), headers: new Map() };
    } else if (line !== '') {
      const colon = line.indexOf(':');
      head.headers.set(line.slice(0, Math.max(0, colon)).toLowerCase(), line.slice(colon + 1).trim());
    } else {
      this.#head = null;
      if (!isInterim(head)) this.#beginBody(head);
    }
  }

  #beginBody(head: Http1Head): void {
    const length = bodyLength(head);
    this.#expect(length === 'chunked' ? 'size' : 'plain');
    if (length !== 'chunked') this.#left = length;
    this.#listener.head(head);
    if (length === 0) this.#endBody('head');
  }

  #takeBody(bytes: Buffer, start: number, length: number): number {
    const end = start + Math.min(this.#left, length - start);
    this.#left -= end - start;
    if (this.#left === 0 && this.#expected === 'chunk') this.#expect('chunkEnd');
    this.#listener.body?.(bytes, start, end);
    if (this.#left === 0 && this.#expected === 'plain') this.#endBody('head');
    return end;
  }

  /** Takes the bytes between the data of two chunks, up to the end of a line. */
  #takeChunkLine(bytes: Buffer, start: number, length: number): number {
    for (let at = start; at < length; at++) {
      const byte = bytes[at] ?? 0;
      if (++this.#framingBytes > this.#headBytesMax) throw new Http1Error('chunk line too long');
      if (this.#expected === 'size') {
        const digit = hexDigits[byte] ?? -1;
        if (digit >= 0 && this.#left < 2 ** 48) {
          this.#left = Math.max(this.#left, 0) * 16 + digit;
          continue;
        }
        if (digit >= 0 || this.#left < 0) throw new Http1Error('invalid byte in chunk length');
        this.#expected = 'sizeRest';
      }
      if (byte === lineFeed) {
        if (this.#expected === 'chunkEnd') this.#expect('size');
        else if (this.#left === 0) this.#endBody('trailer');
        else this.#expected = 'chunk';
        return at + 1;
      }
      if (this.#expected === 'chunkEnd' && byte !== carriageReturn) throw new Http1Error('malformed chunked encoding');
    }
    return length;
  }

  #endBody(next: Expected): void {
    if (this.#expected === 'nothing') return;
    this.#expect(next);
    this.#listener.end?.();
  }

  #expect(next: Expected): void {
    this.#expected = next;
    this.#framingBytes = 0;
    this.#left = -1;
  }

  #malformed(line: string): Http1Error {
    return new Http1Error(`malformed HTTP ${this.#type} ${JSON.stringify(line.slice(0, 64))}`);
  }
}

function isInterim({ status }: Http1Head): boolean {
  return status >= 100 && status < 200 && status !== 101;
}

/** Infinity for a response that ends with its connection. A request cannot, so one without a clear length is malformed. */
function bodyLength({ status, headers }: Http1Head): number | 'chunked' {
  if (status === 204 || status === 304) return 0;
  const encoding = headers.get('transfer-encoding')?.toLowerCase();
  const isRequest = status === 0;
  if (isRequest ? encoding === 'chunked' : encoding?.endsWith('chunked')) return 'chunked';
  const declared = headers.get('content-length') ?? (isRequest ? '0' : '');
  if ((encoding === undefined || !isRequest) && /^\d{1,15}$/.test(declared)) return Number(declared);
  if (isRequest) throw new Http1Error('the request has an unsupported transfer encoding or an invalid length');
  return Number.POSITIVE_INFINITY;
}
