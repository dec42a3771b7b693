/**
 * The response to a request for a stream: a head, then Raft messages in HTTP chunks until the connection ends. The chunks are cut again
 * along whole messages, so that a message can be left out. Anything that is not such a response passes unchanged. Pure.
 */
import { Http1Error, Http1Parser } from '../../../base/http/http1-parser.ts';
import { type Framed, RaftFrames, type StreamType } from './raft-frames.ts';
import { headBytesMax } from './request-sniffer.ts';

const lineEnd = Buffer.from('\r\n');

export class StreamResponse {
  readonly #frames: RaftFrames;
  /** It is closed at anything that is not a chunk of the stream. */
  readonly #parser: Http1Parser = new Http1Parser(
    'response',
    {
      head: ({ status }) => {
        if (status !== 200 || this.#parser.expected !== 'size') this.#parser.close();
      },
      end: () => this.#parser.close(),
    },
    headBytesMax,
  );
  /** The beginning of a head or of a chunk's size line, which has not been passed on. */
  readonly #pending: Buffer[] = [];

  constructor(type: StreamType) {
    this.#frames = new RaftFrames(type);
  }

  /** Returns what can be passed on of the bytes so far, without the messages that `lose` picks. */
  push(chunk: Buffer, lose: () => boolean): Framed {
    const isWhole = this.#isBetweenChunks;
    const out: Buffer[] = [];
    const payload: Buffer[] = [];
    let [passed, lost, broken] = [0, 0, false];
    for (let at = 0; at < chunk.length && !broken;) {
      const part = this.#parser.expected;
      const bytes = chunk.subarray(at, this.#step(chunk, at));
      at += bytes.length;
      const next = this.#parser.expected;
      if (part === 'chunk') {
        const framed = this.#frames.push(bytes, lose);
        payload.push(...framed.bytes);
        passed += framed.passed;
        lost += framed.lost;
        broken = framed.broken;
      } else if (next === 'nothing') {
        // What was kept back goes first, and the rest passes unchanged.
        payload.push(this.#frames.end());
        closeChunk(payload, out);
        out.push(...this.#pending.splice(0), bytes);
      } else if (next === 'chunk') this.#pending.length = 0;
      else if (part === 'head' && next !== 'head') out.push(...this.#pending.splice(0), bytes);
      else if (part !== 'chunkEnd') this.#pending.push(bytes);
    }
    // Members nearly always send whole messages in whole chunks, which need not be put together again.
    if (isWhole && lost === 0 && !broken && this.#isBetweenChunks) return { bytes: [chunk], passed, lost, broken };
    closeChunk(payload, out);
    return { bytes: out, passed, lost, broken };
  }

  get #isBetweenChunks(): boolean {
    return this.#parser.expected === 'size' && this.#pending.length === 0 && this.#frames.isBetween;
  }

  /** Returns a chunk that only says that the link is alive, to go between the others. Null while there can be none. */
  linkHeartbeat(): readonly Buffer[] | null {
    const { expected } = this.#parser;
    const frame = expected === 'head' || expected === 'nothing' ? null : this.#frames.linkHeartbeat();
    if (frame === null) return null;
    const out: Buffer[] = [];
    closeChunk([frame], out);
    return out;
  }

  /** Returns what was kept back. Call this when nothing more will come. */
  end(): Buffer {
    const out: Buffer[] = [];
    closeChunk([this.#frames.end()], out);
    return Buffer.concat([...out, ...this.#pending.splice(0)]);
  }

  #step(chunk: Buffer, at: number): number {
    try {
      return this.#parser.step(chunk, at, chunk.length);
    } catch (problem) {
      if (!(problem instanceof Http1Error)) throw problem;
      this.#parser.close();
      return chunk.length;
    }
  }
}

/** Moves the gathered payload to the output as one chunk. */
function closeChunk(payload: Buffer[], out: Buffer[]): void {
  const length = payload.reduce((sum, part) => sum + part.length, 0);
  if (length > 0) out.push(Buffer.from(`${length.toString(16)}\r\n`, 'latin1'), ...payload, lineEnd);
  payload.length = 0;
}
