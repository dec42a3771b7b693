/** Finds the frames and the headers in one direction of an HTTP/2 connection. Pure. */
import { frameFlag, frameHeaderBytes, frameType } from '../../../server/http2/frame.ts';
import { HpackDecoder, HpackError } from '../../../server/http2/hpack-decoder.ts';

const headerBytesMax = 1024 * 1024;
const priorityBytes = 5;

export interface Frame {
  readonly type: number;
  readonly flags: number;
  readonly stream: number;
  readonly length: number;
  /** Empty unless the frame has headers, or data that the scanner keeps. */
  readonly payload: Buffer[];
  /** As in `Mark`. */
  offset: number;
}

/** Finds the boundaries of frames. Unlike the member's `FrameDecoder`, it reports offsets and copies no data. */
export class FrameScanner {
  readonly #header = Buffer.alloc(frameHeaderBytes);
  readonly #keepsData: boolean;
  #headerBytes = 0;
  #frame: Frame | null = null;
  #remainingBytes: number;

  constructor(prefaceBytes: number, { keepsData = false } = {}) {
    this.#keepsData = keepsData;
    this.#remainingBytes = prefaceBytes;
  }

  /** Returns the frames that end in this chunk. */
  scan(chunk: Buffer): readonly Frame[] {
    const frames: Frame[] = [];
    if (this.#frame !== null) this.#frame.offset = 0;
    for (let at = 0; at < chunk.length;) {
      if (this.#remainingBytes > 0) {
        const end = Math.min(chunk.length, at + this.#remainingBytes);
        if (this.#frame !== null && (this.#keepsData || hasHeaders(this.#frame.type)))
          this.#frame.payload.push(chunk.subarray(at, end));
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

export class HeaderReader {
  readonly #hpack = new HpackDecoder(headerBytesMax, headerBytesMax);
  #block: Buffer = Buffer.alloc(0);

  /** Returns the headers that this frame completes, if any. Throws HpackError. */
  read(frame: Frame): ReturnType<HpackDecoder['decode']> | null {
    const { type, flags } = frame;
    if (!hasHeaders(type)) return null;
    this.#block = type === frameType.headers ? contentOf(frame) : Buffer.concat([this.#block, ...frame.payload]);
    if (this.#block.length > headerBytesMax) throw new HpackError('the header block is too large');
    if ((flags & frameFlag.endHeaders) === 0) return null;
    return this.#hpack.decode(this.#block, 0, this.#block.length);
  }
}

function hasHeaders(type: number): boolean {
  return type === frameType.headers || type === frameType.continuation;
}

/** Returns the payload of a HEADERS or DATA frame without padding and priority (RFC 9113 §6.1, §6.2). */
export function contentOf({ flags, payload }: Frame): Buffer {
  const bytes = Buffer.concat(payload);
  const isPadded = (flags & frameFlag.padded) !== 0;
  const start = (isPadded ? 1 : 0) + (flags & frameFlag.priority ? priorityBytes : 0);
  return bytes.subarray(start, bytes.length - (isPadded ? (bytes[0] ?? 0) : 0));
}
