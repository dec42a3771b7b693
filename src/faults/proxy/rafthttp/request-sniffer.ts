/**
 * Finds out what a caller wants, one request at a time, because rafthttp sends requests of different kinds on the same connection. The
 * bytes come out as they went in. Pure.
 */
import { Http1Error, type Http1Head, Http1Parser } from '../../../base/http/http1-parser.ts';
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

export class RequestSniffer {
  /** The beginning of a head that has not ended, and has not been passed on. */
  readonly #pending: Buffer[] = [];
  /** The request whose head the parser has just completed. */
  readonly #completed: SniffedRequest[] = [];
  readonly #parser = new Http1Parser(
    'request',
    { head: (head) => this.#completed.push(requestOf(head)) },
    headBytesMax,
  );

  /** Returns what can be passed on of the bytes so far. */
  push(chunk: Buffer): readonly Piece[] {
    const pieces: Piece[] = [];
    let at = 0;
    try {
      while (at < chunk.length) {
        const isHead = this.#parser.expected === 'head';
        const bytes = chunk.subarray(at, this.#parser.step(chunk, at, chunk.length));
        at += bytes.length;
        if (isHead) this.#pending.push(bytes);
        else pieces.push({ bytes, request: null });
        const request = this.#completed.pop();
        if (request !== undefined) pieces.push({ bytes: this.end(), request });
      }
    } catch (problem) {
      if (!(problem instanceof Http1Error)) throw problem;
      this.#parser.close();
      this.#pending.push(chunk.subarray(at));
      pieces.push({ bytes: this.end(), request: { kind: 'opaque', stream: null } });
    }
    return pieces;
  }

  /** Returns what was kept back. Call this when nothing more will come. */
  end(): Buffer {
    return Buffer.concat(this.#pending.splice(0));
  }
}

function requestOf({ method, target }: Http1Head): SniffedRequest {
  if (method === 'GET' && target.startsWith('/raft/stream/')) {
    const [, stream] = /^\/raft\/stream\/(message|msgapp)\//.exec(target) ?? [];
    return { kind: 'stream', stream: stream === 'message' || stream === 'msgapp' ? stream : null };
  }
  const isPost = method === 'POST' && (target === '/raft' || target === '/raft/snapshot');
  return { kind: isPost ? 'post' : 'other', stream: null };
}
