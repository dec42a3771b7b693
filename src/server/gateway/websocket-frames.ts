/**
 * The frames of a WebSocket (RFC 6455), as a server reads and writes them. There are no extensions, as in etcd, which is why this is not
 * left to a package. The texts of violations are those of etcd's library, because the client gets them in the last frame.
 */
import { isUtf8 } from 'node:buffer';

export const opcode = { continuation: 0, text: 1, binary: 2, close: 8, ping: 9, pong: 10 } as const;

/** Takes what a client sends. */
export interface FrameSink {
  /** Gets a part of a message. The bytes are valid only during the call. */
  payload(bytes: Uint8Array): void;
  messageEnded(): void;
  pinged(payload: Buffer): void;
  /** `code` is null if the client gives none. Nothing is read after this. */
  closed(code: number | null): void;
}

/** The code of a close frame that answers a violation. */
export const protocolError = 1002;

/** The longest payload of a close frame, a ping or a pong. */
const controlBytesMax = 125;

/** The longest header: two bytes, eight for the length and four for the mask. */
const headerBytesMax = 14;

const maskBytes = 4;

/** Reads frames from chunks of any size. Only headers and control frames are held back, so a message needs no memory here. */
export class FrameReader {
  readonly #sink: FrameSink;
  readonly #header = Buffer.alloc(headerBytesMax);
  #headerLength = 0;
  /** The bytes that are left of the current frame's payload. */
  #remaining = 0;
  /** The position of the next byte in the mask. */
  #maskAt = 0;
  #control: Buffer[] = [];
  #isInMessage = false;
  #isClosed = false;

  constructor(sink: FrameSink) {
    this.#sink = sink;
  }

  /** Returns what is wrong with the frames, or null. After a violation, nothing more may be read. */
  read(chunk: Uint8Array): string | null {
    let position = 0;
    while (position < chunk.length && !this.#isClosed) {
      if (this.#remaining === 0) {
        this.#header[this.#headerLength++] = chunk[position++] as number;
        const fault = this.#checkHeader();
        if (fault !== null) return fault;
        continue;
      }
      const part = Buffer.from(chunk.subarray(position, position + this.#remaining));
      position += part.length;
      this.#remaining -= part.length;
      this.#unmask(part);
      if (this.#isControl) this.#control.push(part);
      else this.#sink.payload(part);
      const fault = this.#remaining === 0 ? this.#endFrame() : null;
      if (fault !== null) return fault;
    }
    return null;
  }

  get #opcode(): number {
    return (this.#header[0] as number) & 0x0f;
  }

  get #isFinal(): boolean {
    return (this.#header[0] as number) >= 0x80;
  }

  get #isControl(): boolean {
    return this.#opcode >= opcode.close;
  }

  /** Called for each byte of a header. */
  #checkHeader(): string | null {
    if (this.#headerLength < 2) return null;
    const shortLength = (this.#header[1] as number) & 0x7f;
    if (this.#headerLength === 2) {
      const fault = this.#faultOf(shortLength);
      if (fault !== null) return fault;
    }
    const lengthBytes = shortLength === 126 ? 2 : shortLength === 127 ? 8 : 0;
    if (this.#headerLength < 2 + lengthBytes + maskBytes) return null;
    const length =
      lengthBytes === 0 ? shortLength : this.#header.readUIntBE(lengthBytes === 2 ? 2 : 4, lengthBytes === 2 ? 2 : 6);
    if (lengthBytes === 8 && this.#header.readUInt16BE(2) > 0) return 'frame is too long';
    this.#remaining = length;
    this.#maskAt = 2 + lengthBytes;
    return length === 0 ? this.#endFrame() : null;
  }

  #faultOf(shortLength: number): string | null {
    const [first, second] = this.#header as unknown as readonly [number, number];
    if ((first & 0x70) !== 0) return `unexpected reserved bits 0x${(first & 0x70).toString(16)}`;
    if (this.#isControl) {
      if (this.#opcode > opcode.pong) return `unknown opcode ${this.#opcode}`;
      if (shortLength > controlBytesMax) return 'control frame length > 125';
      if (!this.#isFinal) return 'control frame not final';
    } else if (this.#opcode > opcode.binary) return `unknown opcode ${this.#opcode}`;
    else if (this.#opcode === opcode.continuation) {
      if (!this.#isInMessage) return 'continuation after final message frame';
    } else if (this.#isInMessage) return 'message start before final message frame';
    return second < 0x80 ? 'incorrect mask flag' : null;
  }

  #unmask(part: Buffer): void {
    const header = this.#header;
    const start = this.#headerLength - maskBytes;
    let at = this.#maskAt - start;
    for (let i = 0; i < part.length; i++) {
      part[i] = (part[i] as number) ^ (header[start + at] as number);
      at = (at + 1) & 3;
    }
    this.#maskAt = start + at;
  }

  #endFrame(): string | null {
    const kind = this.#opcode;
    const isFinal = this.#isFinal;
    const isControl = this.#isControl;
    this.#headerLength = 0;
    if (!isControl) {
      this.#isInMessage = !isFinal;
      if (isFinal) this.#sink.messageEnded();
      return null;
    }
    const payload = Buffer.concat(this.#control);
    this.#control = [];
    if (kind === opcode.ping) this.#sink.pinged(payload);
    return kind === opcode.close ? this.#close(payload) : null;
  }

  #close(payload: Buffer): string | null {
    const code = payload.length < 2 ? null : payload.readUInt16BE(0);
    if (code !== null && !isCloseCode(code)) return 'invalid close code';
    if (code !== null && !isUtf8(payload.subarray(2))) return 'invalid utf8 payload in close frame';
    this.#isClosed = true;
    this.#sink.closed(code);
    return null;
  }
}

/** Returns whether a client may send this code (RFC 6455 §7.4). */
function isCloseCode(code: number): boolean {
  return (code >= 1000 && code <= 1003) || (code >= 1007 && code <= 1013) || (code >= 3000 && code <= 4999);
}

/** Returns a frame of the server, which has no mask. A message may have several frames; only the last is final. */
export function frameOf(kind: number, payload: Uint8Array, isFinal = true): Buffer {
  const { length } = payload;
  const lengthBytes = length < 126 ? 0 : length < 65_536 ? 2 : 8;
  const frame = Buffer.allocUnsafe(2 + lengthBytes + length);
  frame[0] = (isFinal ? 0x80 : 0) | kind;
  frame[1] = lengthBytes === 0 ? length : lengthBytes === 2 ? 126 : 127;
  if (lengthBytes === 2) frame.writeUInt16BE(length, 2);
  else if (lengthBytes === 8) frame.writeBigUInt64BE(BigInt(length), 2);
  frame.set(payload, 2 + lengthBytes);
  return frame;
}

/** Returns a close frame with a code, or without one. */
export function closeFrame(code: number | null, text = ''): Buffer {
  const payload = Buffer.from(`\0\0${text}`).subarray(code === null ? 2 : 0);
  if (code !== null) payload.writeUInt16BE(code, 0);
  return frameOf(opcode.close, payload.subarray(0, controlBytesMax));
}
