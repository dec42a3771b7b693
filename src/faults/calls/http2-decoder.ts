/** The decoder for HTTP/2 without TLS: a call is a stream. It must see the connection from its first byte. Pure. */
import { clientPreface, frameFlag, frameHeaderBytes, frameType } from '../../server/http2/frame.ts';
import { HpackDecoder, HpackError } from '../../server/http2/hpack-decoder.ts';
import type { CallHead } from './call.ts';
import type { CallDecoder, Mark } from './decoder.ts';
import { httpLabel } from './labels.ts';

const headerBytesMax = 1024 * 1024;
const priorityBytes = 5;
/** Streams that stay open, and do not belong to any one request of the application. */
const subscription = /^(?:Watch\/Watch|Lease\/LeaseKeepAlive|Election\/Observe|Health\/Watch)$/;

export function isHttp2(firstChunk: Buffer): boolean {
  return firstChunk.toString('latin1', 0, 5) === clientPreface.slice(0, 5);
}

export class Http2Decoder implements CallDecoder {
  hasFailed = false;
  readonly #requests = new FrameScanner(clientPreface.length);
  readonly #responses = new FrameScanner(0);
  readonly #hpack = new HpackDecoder(headerBytesMax, headerBytesMax);
  readonly #isCounted: () => boolean;
  #block: Buffer = Buffer.alloc(0);
  /** The labels of gRPC calls whose message has not come yet, by stream. */
  readonly #opened = new Map<number, string>();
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
    const { type, flags, stream, length } = frame;
    if (type === frameType.rstStream) this.#forget(stream);
    if (type === frameType.data) {
      const label = this.#opened.get(stream);
      this.#opened.delete(stream);
      return label === undefined ? null : { label, requestBytes: length };
    }
    if (!hasHeaders(type)) return null;
    this.#block = type === frameType.headers ? fragmentOf(frame) : Buffer.concat([this.#block, ...frame.payload]);
    if (this.#block.length > headerBytesMax) throw new HpackError('the header block is too large');
    if ((flags & frameFlag.endHeaders) === 0) return null;
    const headers = this.#hpack.decode(this.#block, 0, this.#block.length);
    const path = headers.get(':path');
    if (path === undefined || !this.#isCounted()) return null;
    const isGrpc = headers.get('content-type')?.startsWith('application/grpc') === true;
    const method = isGrpc ? /\b\w{1,64}\/\w{1,64}$/.exec(path)?.[0] : undefined;
    if (method === undefined)
      return { label: httpLabel(headers.get(':method') ?? '', path), requestBytes: path.length };
    if (!subscription.test(method)) this.#opened.set(stream, method);
    return null;
  }

  #forget(stream: number): void {
    this.#opened.delete(stream);
    this.#pending.delete(stream);
  }
}

interface Frame {
  readonly type: number;
  readonly flags: number;
  readonly stream: number;
  readonly length: number;
  /** Empty unless the frame has headers. */
  readonly payload: Buffer[];
  /** As in `Mark`. */
  offset: number;
}

/** Finds the boundaries of frames. Unlike the member's `FrameDecoder`, it reports offsets and copies no data. */
class FrameScanner {
  readonly #header = Buffer.alloc(frameHeaderBytes);
  #headerBytes = 0;
  #frame: Frame | null = null;
  #remainingBytes: number;

  constructor(prefaceBytes: number) {
    this.#remainingBytes = prefaceBytes;
  }

  /** Returns the frames that end in this chunk. */
  scan(chunk: Buffer): readonly Frame[] {
    const frames: Frame[] = [];
    if (this.#frame !== null) this.#frame.offset = 0;
    for (let at = 0; at < chunk.length; ) {
      if (this.#remainingBytes > 0) {
        const end = Math.min(chunk.length, at + this.#remainingBytes);
        if (this.#frame !== null && hasHeaders(this.#frame.type)) this.#frame.payload.push(chunk.subarray(at, end));
        this.#remainingBytes -= end - at;
        at = end;
      } else {
        this.#header[this.#headerBytes++] = chunk.readUInt8(at++);
        if (this.#headerBytes === frameHeaderBytes) this.#begin(Math.max(0, at - frameHeaderBytes));
      }
      if (this.#frame === null || this.#remainingBytes > 0) continue;
      frames.push(this.#frame);
      this.#frame = null;
    }
    return frames;
  }

  #begin(offset: number): void {
    const header = this.#header;
    const [length, stream] = [header.readUIntBE(0, 3), header.readUInt32BE(5) & 0x7fff_ffff];
    this.#frame = { type: header.readUInt8(3), flags: header.readUInt8(4), stream, length, payload: [], offset };
    this.#remainingBytes = length;
    this.#headerBytes = 0;
  }
}

function hasHeaders(type: number): boolean {
  return type === frameType.headers || type === frameType.continuation;
}

/** Returns the payload of a HEADERS frame without padding and priority (RFC 9113 §6.2). */
function fragmentOf({ flags, payload }: Frame): Buffer {
  const bytes = Buffer.concat(payload);
  const isPadded = (flags & frameFlag.padded) !== 0;
  const start = (isPadded ? 1 : 0) + (flags & frameFlag.priority ? priorityBytes : 0);
  return bytes.subarray(start, bytes.length - (isPadded ? (bytes[0] ?? 0) : 0));
}
