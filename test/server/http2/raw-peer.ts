/** An HTTP/2 client on a real socket. It sends any bytes that a test wants, and keeps the frames that come back. */
import { connect, type Socket } from 'node:net';
import {
  clientPreface,
  FrameDecoder,
  frameFlag,
  frameHeaderBytes,
  frameType,
  writeFrameHeader,
} from '../../../src/server/http2/frame.ts';
import { HpackDecoder } from '../../../src/server/http2/hpack-decoder.ts';
import { HpackEncoder } from '../../../src/server/http2/hpack-encoder.ts';

export interface Frame {
  readonly type: number;
  readonly flags: number;
  readonly streamId: number;
  readonly payload: Buffer;
  /** The decoded fields of a HEADERS frame. */
  readonly fields: readonly string[];
}

export function frame(type: number, flags: number, streamId: number, payload: Uint8Array = Buffer.alloc(0)): Buffer {
  const header = Buffer.alloc(frameHeaderBytes);
  writeFrameHeader(header, 0, payload.length, type, flags, streamId);
  return Buffer.concat([header, payload]);
}

export function settings(...pairs: readonly (readonly [number, number])[]): Buffer {
  const payload = Buffer.alloc(6 * pairs.length);
  pairs.forEach(([id, value], i) => {
    payload.writeUInt16BE(id, 6 * i);
    payload.writeUInt32BE(value, 6 * i + 2);
  });
  return frame(frameType.settings, 0, 0, payload);
}

export function word(value: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeUInt32BE(value);
  return bytes;
}

export const preface = Buffer.concat([Buffer.from(clientPreface), settings()]);

/** Returns the headers of a gRPC request with some changes. Null removes a field. */
export function requestFields(path: string, changes: Readonly<Record<string, string | null>> = {}): string[] {
  const fields: Record<string, string | null> = {
    ':method': 'POST',
    ':scheme': 'http',
    ':path': path,
    ':authority': 'localhost',
    'content-type': 'application/grpc',
    te: 'trailers',
    ...changes,
  };
  return Object.entries(fields).flatMap(([name, value]) => (value === null ? [] : [name, value]));
}

/** Puts a gRPC message into a DATA frame. */
export function dataFrame(streamId: number, message: Uint8Array, flags: number = frameFlag.endStream): Buffer {
  const prefix = Buffer.alloc(5);
  prefix.writeUInt32BE(message.length, 1);
  return frame(frameType.data, flags, streamId, Buffer.concat([prefix, message]));
}

export class RawPeer {
  readonly socket: Socket;
  readonly frames: Frame[] = [];
  closed = false;
  /** Whether it answers pings, as every client should. */
  answersPings = false;
  readonly #encoder = new HpackEncoder();
  readonly #decoder = new HpackDecoder(4096, 1 << 20);
  #waiters: (() => void)[] = [];
  #pings = 0;

  private constructor(socket: Socket) {
    this.socket = socket;
    // The peer never acknowledges the server's SETTINGS, because nothing changes for the server until it does.
    const frames = new FrameDecoder(
      {
        frame: (type, flags, streamId, bytes, start, end) => {
          const payload = Buffer.from(bytes.subarray(start, end));
          const fields = type === frameType.headers ? this.#decoder.decode(payload, 0, payload.length).fields : [];
          this.frames.push({ type, flags, streamId, payload, fields });
          if (type === frameType.ping && flags === 0 && this.answersPings) this.answer(payload);
        },
      },
      1 << 24,
    );
    socket.on('data', (chunk: Buffer) => {
      frames.push(chunk);
      this.#wake();
    });
    socket.on('error', () => {});
    socket.on('close', () => {
      this.closed = true;
      this.#wake();
    });
  }

  static async connect(port: number, first: Buffer = preface): Promise<RawPeer> {
    const socket = connect(port, '127.0.0.1');
    const peer = new RawPeer(socket);
    await new Promise((resolve) => socket.once('connect', resolve));
    if (first.length > 0) socket.write(first);
    return peer;
  }

  send(...frames: readonly Buffer[]): void {
    this.socket.write(Buffer.concat(frames));
  }

  headers(streamId: number, fields: readonly string[], flags = 0): Buffer {
    const block = Buffer.from(this.#encoder.encode({ fields, repeats: false }));
    return frame(frameType.headers, flags | frameFlag.endHeaders, streamId, block);
  }

  /** Answers a ping. */
  answer(payload: Buffer): void {
    this.send(frame(frameType.ping, frameFlag.ack, 0, payload));
  }

  /** Returns a complete unary request. */
  call(streamId: number, path: string, message: Uint8Array = Buffer.alloc(0)): Buffer {
    return Buffer.concat([this.headers(streamId, requestFields(path)), dataFrame(streamId, message)]);
  }

  /** Waits for a matching frame, which need not be the last one. */
  async until(matches: (frame: Frame) => boolean): Promise<Frame> {
    for (;;) {
      const found = this.frames.find(matches);
      if (found !== undefined) return found;
      if (this.closed)
        throw new Error(
          `closed after ${JSON.stringify(this.frames.map(({ type, payload }) => [type, payload.toString('hex')]))}`,
        );
      await this.#changed();
    }
  }

  async untilClosed(): Promise<void> {
    while (!this.closed) await this.#changed();
  }

  /** Returns the error in the GOAWAY frame that ends the connection. */
  async goAway(): Promise<{ readonly code: number; readonly text: string; readonly lastStreamId: number }> {
    const { payload } = await this.until(({ type }) => type === frameType.goAway);
    return {
      lastStreamId: payload.readUInt32BE(0),
      code: payload.readUInt32BE(4),
      text: payload.toString('latin1', 8),
    };
  }

  /** Returns the error in the RST_STREAM frame of a stream. */
  async reset(streamId: number): Promise<number> {
    const found = await this.until((frame) => frame.type === frameType.rstStream && frame.streamId === streamId);
    return found.payload.readUInt32BE(0);
  }

  /** Returns the last frame of a stream. */
  end(streamId: number): Promise<Frame> {
    return this.until(
      (frame) => frame.streamId === streamId && frame.type <= 1 && (frame.flags & frameFlag.endStream) !== 0,
    );
  }

  /** Returns all DATA that a stream has sent so far. */
  data(streamId: number): Buffer {
    return Buffer.concat(
      this.frames
        .filter((frame) => frame.type === frameType.data && frame.streamId === streamId)
        .map(({ payload }) => payload),
    );
  }

  /** Waits until the server has processed everything that was sent before, and until its output has arrived. */
  async sync(): Promise<void> {
    // Output that waits for its turn is sent after the last frame of the input, so the first answer may arrive before it.
    await this.#ping();
    await this.#ping();
  }

  async #ping(): Promise<void> {
    const token = Buffer.alloc(8);
    token.writeUInt32BE(++this.#pings, 4);
    this.send(frame(frameType.ping, 0, 0, token));
    await this.until(
      ({ type, flags, payload }) => type === frameType.ping && (flags & frameFlag.ack) !== 0 && payload.equals(token),
    );
  }

  destroy(): void {
    this.socket.destroy();
  }

  #changed(): Promise<void> {
    return new Promise((resolve) => {
      this.#waiters.push(resolve);
    });
  }

  #wake(): void {
    for (const resolve of this.#waiters.splice(0)) resolve();
  }
}
