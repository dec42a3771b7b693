/**
 * Finds out what a caller wants, one request at a time, because rafthttp sends requests of different kinds on the same connection. The
 * bytes come out as they went in. Pure.
 */
import type { ConnectionKind } from '../link-policy.ts';
import type { StreamType } from './raft-frames.ts';

/** Bytes to pass on. The head of a request also says what the connection is used for from there on. */
export interface Piece {
  readonly bytes: Buffer;
  /** Null if nothing changes. */
  readonly request: SniffedRequest | null;
}

export interface SniffedRequest {
  readonly kind: ConnectionKind;
  /** The type of a stream. Null if the request is for something else, or for a stream of unknown type. */
  readonly stream: StreamType | null;
}

/** A longer head cannot come from a member. From there on the connection is opaque. */
export const headBytesMax = 16 * 1024;
const methodBytesMax = 10;
const chunkLineBytesMax = 1_024;
const headEnd = Buffer.from('\r\n\r\n');
const lineEnd = Buffer.from('\r\n');

type Expected =
  | { readonly type: 'head' }
  | { readonly type: 'body'; left: number }
  | { readonly type: 'chunkLine' }
  /** The data of a chunk, and the line end after it. */
  | { readonly type: 'chunk'; left: number }
  | { readonly type: 'trailer' }
  | { readonly type: 'opaque' };

export class RequestSniffer {
  #expected: Expected = { type: 'head' };
  /** The beginning of a head or a line that has not ended, and has not been passed on. */
  #pending: Buffer = Buffer.alloc(0);

  /** Returns what can be passed on of the bytes so far. */
  push(chunk: Buffer): readonly Piece[] {
    const pieces: Piece[] = [];
    let rest = this.#pending.length === 0 ? chunk : Buffer.concat([this.#pending, chunk]);
    this.#pending = Buffer.alloc(0);
    while (rest.length > 0) {
      const [piece, taken] = this.#next(rest);
      if (piece === null) {
        this.#pending = rest;
        break;
      }
      pieces.push(piece);
      rest = rest.subarray(taken);
    }
    return pieces;
  }

  /** Returns what was kept back. Call this when nothing more will come. */
  end(): Buffer {
    const rest = this.#pending;
    this.#pending = Buffer.alloc(0);
    return rest;
  }

  /** Returns the next piece and its length, or null if more bytes must come first. */
  #next(rest: Buffer): readonly [Piece | null, number] {
    const expected = this.#expected;
    switch (expected.type) {
      case 'opaque':
        return [plain(rest), rest.length];
      case 'head':
        return this.#head(rest);
      case 'body':
      case 'chunk': {
        const bytes = rest.subarray(0, expected.left);
        expected.left -= bytes.length;
        if (expected.left === 0) this.#expected = { type: expected.type === 'body' ? 'head' : 'chunkLine' };
        return [plain(bytes), bytes.length];
      }
      case 'chunkLine':
      case 'trailer':
        return this.#line(rest, expected.type);
    }
  }

  #head(rest: Buffer): readonly [Piece | null, number] {
    if (!mayBeginRequest(rest)) return this.#giveUp(rest);
    const end = rest.indexOf(headEnd);
    if (end < 0) return rest.length > headBytesMax ? this.#giveUp(rest) : [null, 0];
    const length = end + headEnd.length;
    const head = rest.toString('latin1', 0, end);
    const request = requestOf(head);
    const body = bodyOf(head);
    if (request === null || body === null || length > headBytesMax) return this.#giveUp(rest);
    this.#expected = body;
    return [{ bytes: rest.subarray(0, length), request }, length];
  }

  #line(rest: Buffer, type: 'chunkLine' | 'trailer'): readonly [Piece | null, number] {
    const end = rest.indexOf(lineEnd);
    if (end < 0) return rest.length > chunkLineBytesMax ? this.#giveUp(rest) : [null, 0];
    const length = end + lineEnd.length;
    const line = rest.toString('latin1', 0, end);
    if (type === 'trailer') {
      if (line === '') this.#expected = { type: 'head' };
      return [plain(rest.subarray(0, length)), length];
    }
    const size = chunkSize(line);
    if (size === null) return this.#giveUp(rest);
    this.#expected = size === 0 ? { type: 'trailer' } : { type: 'chunk', left: size + lineEnd.length };
    return [plain(rest.subarray(0, length)), length];
  }

  #giveUp(rest: Buffer): readonly [Piece, number] {
    this.#expected = { type: 'opaque' };
    return [{ bytes: rest, request: { kind: 'opaque', stream: null } }, rest.length];
  }
}

function plain(bytes: Buffer): Piece {
  return { bytes, request: null };
}

/** Whether the bytes can begin a request. Methods are upper-case words, but a TLS record begins with 0x16. */
function mayBeginRequest(bytes: Buffer): boolean {
  return /^[A-Z]{1,10}(?: |$)/.test(bytes.toString('latin1', 0, Math.min(bytes.length, methodBytesMax + 1)));
}

function requestOf(head: string): SniffedRequest | null {
  const [, method, path] = /^([A-Z]+) (\S+) HTTP\/1\.[01](?:\r\n|$)/.exec(head) ?? [];
  if (method === undefined || path === undefined) return null;
  if (method === 'GET' && path.startsWith('/raft/stream/')) {
    const [, stream] = /^\/raft\/stream\/(message|msgapp)\//.exec(path) ?? [];
    return { kind: 'stream', stream: stream === 'message' || stream === 'msgapp' ? stream : null };
  }
  const isPost = method === 'POST' && (path === '/raft' || path === '/raft/snapshot');
  return { kind: isPost ? 'post' : 'other', stream: null };
}

/** Returns what follows a head, or null if the length of that is not clear. */
function bodyOf(head: string): Expected | null {
  if (/\r\nTransfer-Encoding:/i.test(head)) {
    return /\r\nTransfer-Encoding:[ \t]*chunked[ \t]*(?:\r\n|$)/i.test(head) ? { type: 'chunkLine' } : null;
  }
  const [, length] = /\r\nContent-Length:[ \t]*(\d{1,15})[ \t]*(?:\r\n|$)/i.exec(head) ?? [];
  if (length === undefined) return /\r\nContent-Length:/i.test(head) ? null : { type: 'head' };
  return Number(length) === 0 ? { type: 'head' } : { type: 'body', left: Number(length) };
}

/** Returns the size at the beginning of a chunk (RFC 9112 section 7.1), without extensions. Null if there is none. */
export function chunkSize(line: string): number | null {
  const [, digits] = /^([0-9a-f]{1,12})[ \t]*(?:;|$)/i.exec(line) ?? [];
  return digits === undefined ? null : Number.parseInt(digits, 16);
}
