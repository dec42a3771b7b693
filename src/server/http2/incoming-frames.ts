/**
 * Everything that a client sends on a connection. This checks the order of frames, passes those of requests on to `RequestFrames`, and
 * handles the others itself. Violations that end the connection are thrown as ConnectionError.
 */
import type { Clock, Timer } from '../../base/ports.ts';
import { Budget, IdleFrames, type PingStrikes } from './abuse.ts';
import type { ConnectionHost } from './connection-host.ts';
import { windowMax } from './flow.ts';
import {
  ConnectionError,
  clientPreface,
  defaultMaxFrameBytes,
  type ErrorCode,
  errorCode,
  FrameDecoder,
  type FrameSink,
  frameFlag,
  frameType,
  largestMaxFrameBytes,
  settingId,
} from './frame.ts';
import type { FrameWriter } from './frame-writer.ts';
import type { HpackEncoder } from './hpack-encoder.ts';
import { RequestFrames } from './request-frames.ts';
import type { SendQueue } from './send-queue.ts';
import type { StreamConnection } from './stream.ts';
import type { StreamTable } from './stream-table.ts';

/**
 * The limits for streams that the peer resets. They are generous, because cancelled contexts are common, but resets are not free
 * (CVE-2023-44487).
 */
const resetsBurst = 20_000;
const resetsPerSecond = 2000;

/** The time limit from the connection to the client's first SETTINGS. */
const prefaceTimeoutMs = 120_000;

/** What the input does to its connection as a whole. */
export interface ReceivingConnection extends StreamConnection {
  handlePingAnswer(payload: Buffer): boolean;
  destroy(): void;
}

/** The parts of a connection that its input changes. */
export interface ReceivingParts {
  readonly streams: StreamTable;
  readonly sendQueue: SendQueue;
  readonly writer: FrameWriter;
  readonly encoder: HpackEncoder;
  readonly pings: PingStrikes;
}

export class IncomingFrames implements FrameSink {
  readonly requests: RequestFrames;
  readonly #connection: ReceivingConnection;
  readonly #streams: StreamTable;
  readonly #sendQueue: SendQueue;
  readonly #clock: Clock;
  readonly #writer: FrameWriter;
  readonly #encoder: HpackEncoder;
  readonly #pings: PingStrikes;
  readonly #decoder: FrameDecoder;
  readonly #idleFrames: IdleFrames;
  readonly #resets: Budget;
  #prefaceSeen = 0;
  /** Whether the client has sent its first SETTINGS, with which its preface ends. */
  #greeted = false;
  readonly #prefaceTimer: Timer;

  constructor(connection: ReceivingConnection, host: ConnectionHost, parts: ReceivingParts) {
    const { clock } = host;
    const { streams, sendQueue, writer, encoder, pings } = parts;
    this.#connection = connection;
    this.#streams = streams;
    this.#sendQueue = sendQueue;
    this.#clock = clock;
    this.#writer = writer;
    this.#encoder = encoder;
    this.#pings = pings;
    this.#decoder = new FrameDecoder(this, defaultMaxFrameBytes);
    this.#idleFrames = new IdleFrames(clock);
    this.#resets = new Budget(resetsBurst, resetsPerSecond, clock.monotonicMs());
    this.requests = new RequestFrames(connection, host, { streams, writer, idleFrames: this.#idleFrames });
    this.#prefaceTimer = clock.after(prefaceTimeoutMs, () => connection.destroy());
  }

  /** Returns the number of bytes at the end of the chunk that must wait, because the connection has had its share of this turn. */
  read(chunk: Buffer): number {
    const rest = this.#prefaceSeen < clientPreface.length ? this.#readPreface(chunk) : chunk;
    return this.#decoder.push(rest);
  }

  /** Called by the frame decoder. */
  needsRest(): boolean {
    return this.#connection.share.isSpent();
  }

  close(): void {
    this.#prefaceTimer.cancel();
  }

  #readPreface(chunk: Buffer): Buffer {
    const length = Math.min(clientPreface.length - this.#prefaceSeen, chunk.length);
    const expected = clientPreface.slice(this.#prefaceSeen, this.#prefaceSeen + length);
    if (chunk.toString('latin1', 0, length) !== expected) {
      throw new ConnectionError(errorCode.protocolError, 'a connection preface that is not HTTP/2');
    }
    this.#prefaceSeen += length;
    return chunk.subarray(length);
  }

  /** Called by the frame decoder. */
  frame(type: number, flags: number, streamId: number, bytes: Buffer, start: number, end: number): void {
    // An earlier frame of the same chunk may have ended the connection.
    if (!this.#connection.usable) return;
    if (!this.#greeted) this.#greet(type, flags);
    const { requests } = this;
    if (requests.openBlock !== null && (type !== frameType.continuation || streamId !== requests.openBlock.streamId)) {
      throw new ConnectionError(errorCode.protocolError, 'a frame inside a header block');
    }
    switch (type) {
      case frameType.data:
        requests.onData(flags, streamId, bytes, start, end);
        break;
      case frameType.headers:
        requests.onHeaders(flags, streamId, bytes, start, end);
        break;
      case frameType.windowUpdate:
        this.#onWindowUpdate(streamId, bytes, start, end);
        break;
      case frameType.rstStream:
        this.#onReset(streamId, bytes, start, end);
        break;
      case frameType.settings:
        this.#onSettings(flags, streamId, bytes, start, end);
        break;
      case frameType.ping:
        this.#onPing(flags, streamId, bytes, start, end);
        break;
      case frameType.continuation:
        requests.onContinuation(flags, bytes, start, end);
        break;
      case frameType.goAway:
        this.#onGoAway(streamId, start, end);
        break;
      case frameType.priority:
        this.#onPriority(streamId, start, end);
        break;
      case frameType.pushPromise:
        throw new ConnectionError(errorCode.protocolError, 'PUSH_PROMISE from a client');
      default:
        this.#idleFrames.charge('unknown');
    }
  }

  #greet(type: number, flags: number): void {
    if (type !== frameType.settings || (flags & frameFlag.ack) !== 0) {
      throw new ConnectionError(errorCode.protocolError, 'the first frame is not SETTINGS');
    }
    this.#greeted = true;
    this.#prefaceTimer.cancel();
  }

  #onWindowUpdate(streamId: number, bytes: Buffer, start: number, end: number): void {
    if (end - start !== 4) throw new ConnectionError(errorCode.frameSizeError, 'WINDOW_UPDATE is not 4 bytes long');
    const increment = bytes.readUInt32BE(start) & 0x7fffffff;
    if (streamId === 0) {
      if (increment === 0) throw new ConnectionError(errorCode.protocolError, 'WINDOW_UPDATE of 0');
      this.#sendQueue.growWindow(increment);
      return;
    }
    const stream = this.#streams.open.get(streamId);
    if (stream === undefined) {
      this.#checkNotIdle('WINDOW_UPDATE', streamId);
      return;
    }
    if (increment === 0) this.#streams.fail(stream, errorCode.protocolError);
    else if (!this.#sendQueue.growStreamWindow(stream, increment))
      this.#streams.fail(stream, errorCode.flowControlError);
  }

  #onReset(streamId: number, bytes: Buffer, start: number, end: number): void {
    if (end - start !== 4) throw new ConnectionError(errorCode.frameSizeError, 'RST_STREAM is not 4 bytes long');
    this.#checkNotIdle('RST_STREAM', streamId);
    if (!this.#resets.take(1, this.#clock.monotonicMs())) {
      throw new ConnectionError(errorCode.enhanceYourCalm, 'too many resets');
    }
    const stream = this.#streams.open.get(streamId);
    if (stream === undefined) return;
    this.#streams.resetByPeer(stream, bytes.readUInt32BE(start) as ErrorCode); // any number is possible, because it is only reported
  }

  /** Throws if the client has never opened the stream. */
  #checkNotIdle(frame: string, streamId: number): void {
    if (streamId <= this.#streams.lastId && (streamId & 1) === 1) return;
    throw new ConnectionError(errorCode.protocolError, `${frame} on stream ${streamId}, which is idle`);
  }

  #onSettings(flags: number, streamId: number, bytes: Buffer, start: number, end: number): void {
    if (streamId !== 0) throw new ConnectionError(errorCode.protocolError, 'SETTINGS on a stream');
    this.#idleFrames.charge('SETTINGS');
    if ((flags & frameFlag.ack) !== 0) {
      if (end > start) throw new ConnectionError(errorCode.frameSizeError, 'SETTINGS acknowledged with a payload');
      return;
    }
    if ((end - start) % 6 !== 0) throw new ConnectionError(errorCode.frameSizeError, 'SETTINGS of an odd length');
    let window: number | null = null;
    for (let pos = start; pos < end; pos += 6) {
      const id = bytes.readUInt16BE(pos);
      const value = bytes.readUInt32BE(pos + 2);
      this.#applySetting(id, value);
      if (id === settingId.initialWindowSize) window = value;
    }
    // This takes a step for each open stream, so only the frame's last value does it.
    if (window !== null) this.#sendQueue.setInitialWindow(window, this.#streams.open.values());
    this.#writer.settingsAck();
  }

  #applySetting(id: number, value: number): void {
    switch (id) {
      case settingId.headerTableSize:
        this.#encoder.setPeerTableSize(value);
        break;
      case settingId.enablePush:
        if (value > 1) throw new ConnectionError(errorCode.protocolError, 'SETTINGS_ENABLE_PUSH is neither 0 nor 1');
        break;
      case settingId.initialWindowSize:
        if (value > windowMax) {
          throw new ConnectionError(errorCode.flowControlError, 'SETTINGS_INITIAL_WINDOW_SIZE above 2^31-1');
        }
        break;
      case settingId.maxFrameSize:
        if (value < defaultMaxFrameBytes || value > largestMaxFrameBytes) {
          throw new ConnectionError(errorCode.protocolError, 'SETTINGS_MAX_FRAME_SIZE out of range');
        }
        break; // we send frames of the default size: see `sendFrameBytesMax`
      default:
    }
  }

  #onPing(flags: number, streamId: number, bytes: Buffer, start: number, end: number): void {
    if (streamId !== 0) throw new ConnectionError(errorCode.protocolError, 'PING on a stream');
    if (end - start !== 8) throw new ConnectionError(errorCode.frameSizeError, 'PING is not 8 bytes long');
    const payload = bytes.subarray(start, end);
    if ((flags & frameFlag.ack) !== 0) {
      if (!this.#connection.handlePingAnswer(payload)) this.#idleFrames.charge('PING acknowledgements');
      return;
    }
    const { size } = this.#streams.open;
    this.#writer.pingAcknowledgement(payload, size > 0);
    if (!this.#pings.ping(size, this.#clock.monotonicMs())) {
      throw new ConnectionError(errorCode.enhanceYourCalm, 'too_many_pings');
    }
  }

  #onGoAway(streamId: number, start: number, end: number): void {
    if (streamId !== 0) throw new ConnectionError(errorCode.protocolError, 'GOAWAY on a stream');
    if (end - start < 8) throw new ConnectionError(errorCode.frameSizeError, 'GOAWAY is shorter than 8 bytes');
    // GOAWAY forbids us to open streams, which servers never do. The client closes the connection when it is done.
    this.#idleFrames.charge('GOAWAY');
  }

  #onPriority(streamId: number, start: number, end: number): void {
    if (streamId === 0) throw new ConnectionError(errorCode.protocolError, 'PRIORITY on stream 0');
    this.#idleFrames.charge('PRIORITY');
    if (end - start === 5) return;
    const stream = this.#streams.open.get(streamId);
    if (stream !== undefined) this.#streams.fail(stream, errorCode.frameSizeError);
    else this.#writer.reset(streamId, errorCode.frameSizeError);
  }
}
