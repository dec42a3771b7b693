/** The decoder for HTTP/2 without TLS: a call is a stream. It must see the connection from its first byte. Pure. */
import { clientPreface, frameFlag, frameType } from '../../../server/http2/frame.ts';
import { HpackError } from '../../../server/http2/hpack-decoder.ts';
import type { CallHead, Operation } from '../../model/call.ts';
import type { CallDecoder, Mark } from '../decoder.ts';
import { httpOperation } from '../labels.ts';
import { type Frame, FrameScanner, HeaderReader } from './http2-frames.ts';

/** Streams that stay open, and do not belong to any one request of the application. */
const subscription = /^(?:Watch\/Watch|Lease\/LeaseKeepAlive|Election\/Observe|Health\/Watch)$/;
const readMethod = /^(?:KV\/Range|Lease\/LeaseTimeToLive|Cluster\/MemberList|Maintenance\/Status|Health\/Check)$/;

export function isHttp2(firstChunk: Buffer): boolean {
  return firstChunk.toString('latin1', 0, 5) === clientPreface.slice(0, 5);
}

export class Http2Decoder implements CallDecoder {
  hasFailed = false;
  readonly #requests = new FrameScanner(clientPreface.length);
  readonly #responses = new FrameScanner(0);
  readonly #headers = new HeaderReader();
  readonly #isCounted: () => boolean;
  /** The gRPC calls whose message has not come yet, by stream. */
  readonly #opened = new Map<number, Operation>();
  readonly #pending = new Map<number, CallHead>();

  /** While `isCounted` returns false, the decoder only follows the frames and the header table. */
  constructor(isCounted: () => boolean) {
    this.#isCounted = isCounted;
  }

  up(chunk: Buffer): readonly Mark[] {
    const marks: Mark[] = [];
    try {
      for (const frame of this.#requests.scan(chunk)) {
        const call = this.#requestAt(frame);
        if (call === null) continue;
        this.#pending.set(frame.stream, call);
        marks.push({ type: 'request', offset: frame.offset, call });
      }
    } catch (error) {
      if (!(error instanceof HpackError)) throw error;
      this.hasFailed = true;
    }
    return marks;
  }

  /** A server may send headers before it does the work, so a response begins with its data or its end. */
  down(chunk: Buffer): readonly Mark[] {
    const marks: Mark[] = [];
    for (const { type, flags, stream, offset, length } of this.#responses.scan(chunk)) {
      const call = this.#pending.get(stream);
      const isResponse = type === frameType.data || (type === frameType.headers && (flags & frameFlag.endStream) !== 0);
      if (isResponse && call !== undefined) marks.push({ type: 'response', offset, call, bytes: length });
      if (isResponse || type === frameType.rstStream) this.#forget(stream);
    }
    return marks;
  }

  /** A gRPC call begins with its message, whose size tells it from a poll. Any other begins with its headers. */
  #requestAt(frame: Frame): CallHead | null {
    const { type, stream, length } = frame;
    if (type === frameType.rstStream) this.#forget(stream);
    if (type === frameType.data) {
      const operation = this.#opened.get(stream);
      this.#opened.delete(stream);
      return operation === undefined ? null : { ...operation, requestBytes: length };
    }
    const headers = this.#headers.read(frame);
    if (headers === null) return null;
    const path = headers.get(':path');
    if (path === undefined || !this.#isCounted()) return null;
    const isGrpc = headers.get('content-type')?.startsWith('application/grpc') === true;
    const method = isGrpc ? /\b\w{1,64}\/\w{1,64}$/.exec(path)?.[0] : undefined;
    if (method === undefined)
      return { ...httpOperation(headers.get(':method') ?? '', path), requestBytes: path.length };
    if (!subscription.test(method))
      this.#opened.set(stream, { label: method, access: readMethod.test(method) ? 'read' : 'write' });
    return null;
  }

  #forget(stream: number): void {
    this.#opened.delete(stream);
    this.#pending.delete(stream);
  }
}
