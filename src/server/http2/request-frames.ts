/**
 * The frames that make up requests: HEADERS, CONTINUATION and DATA (RFC 9113 §6.1, §6.2, §6.10).
 *
 * Hot path: header blocks are decoded and data is passed on where the socket put them. Only a block in several frames is copied.
 */
import type { IdleFrames } from './abuse.ts';
import type { ConnectionHost } from './connection-host.ts';
import { ReceiveWindow } from './flow.ts';
import { ConnectionError, errorCode, frameFlag } from './frame.ts';
import type { FrameWriter } from './frame-writer.ts';
import { type HeaderList, HpackDecoder, HpackError } from './hpack-decoder.ts';
import { defaultTableBytes } from './hpack-tables.ts';
import { isWellFormedRequest, isWellFormedTrailer } from './request-check.ts';
import type { ServerStream, StreamConnection } from './stream.ts';
import type { StreamTable } from './stream-table.ts';

/** The most open streams of a connection, whatever the option says. This limits the memory, and is far more than works well. */
const streamsMax = 1 << 20;

/** The most CONTINUATION frames of one header block (CVE-2024-27316). Its size is limited, too. */
const continuationsMax = 64;

interface OpenBlock {
  readonly streamId: number;
  readonly endStream: boolean;
  readonly parts: Buffer[];
  bytes: number;
}

/** The parts of a connection that requests change. */
export interface RequestParts {
  readonly streams: StreamTable;
  readonly writer: FrameWriter;
  readonly idleFrames: IdleFrames;
}

export class RequestFrames {
  /** The header block that the next CONTINUATION continues. Until it is complete, the peer may send nothing else. */
  openBlock: OpenBlock | null = null;
  /** Whether streams are refused, because a GOAWAY has named the last one. */
  refusing = false;
  readonly #connection: StreamConnection;
  readonly #host: ConnectionHost;
  readonly #streams: StreamTable;
  readonly #writer: FrameWriter;
  readonly #idleFrames: IdleFrames;
  readonly #decoder: HpackDecoder;
  readonly #receiveWindow: ReceiveWindow;

  constructor(connection: StreamConnection, host: ConnectionHost, { streams, writer, idleFrames }: RequestParts) {
    this.#connection = connection;
    this.#host = host;
    this.#streams = streams;
    this.#writer = writer;
    this.#idleFrames = idleFrames;
    this.#decoder = new HpackDecoder(defaultTableBytes, host.options.headerListBytesMax);
    this.#receiveWindow = new ReceiveWindow(host.options.connectionWindow);
  }

  onHeaders(flags: number, streamId: number, bytes: Buffer, payloadStart: number, payloadEnd: number): void {
    if ((streamId & 1) === 0) {
      throw new ConnectionError(errorCode.protocolError, `HEADERS on stream ${streamId}, which clients cannot open`);
    }
    let start = payloadStart;
    let end = payloadEnd;
    if ((flags & frameFlag.padded) !== 0) {
      end -= padding(bytes, start, end);
      start++;
    }
    if ((flags & frameFlag.priority) !== 0) start += 5;
    if (start > end) throw new ConnectionError(errorCode.protocolError, 'HEADERS shorter than its fields and padding');
    const endStream = (flags & frameFlag.endStream) !== 0;
    if ((flags & frameFlag.endHeaders) !== 0) {
      this.#onHeaderBlock(streamId, endStream, bytes, start, end);
      return;
    }
    this.openBlock = { streamId, endStream, parts: [Buffer.from(bytes.subarray(start, end))], bytes: end - start };
  }

  onContinuation(flags: number, bytes: Buffer, start: number, end: number): void {
    const block = this.openBlock;
    if (block === null) throw new ConnectionError(errorCode.protocolError, 'CONTINUATION without HEADERS');
    block.parts.push(Buffer.from(bytes.subarray(start, end)));
    block.bytes += end - start;
    if (block.bytes > 2 * this.#host.options.headerListBytesMax || block.parts.length > continuationsMax) {
      throw new ConnectionError(errorCode.enhanceYourCalm, 'a header block without end');
    }
    if ((flags & frameFlag.endHeaders) === 0) return;
    this.openBlock = null;
    const whole = Buffer.concat(block.parts, block.bytes);
    this.#onHeaderBlock(block.streamId, block.endStream, whole, 0, whole.length);
  }

  onData(flags: number, streamId: number, bytes: Buffer, payloadStart: number, payloadEnd: number): void {
    const length = payloadEnd - payloadStart;
    if (!this.#receiveWindow.receive(length)) {
      throw new ConnectionError(errorCode.flowControlError, 'DATA beyond the window of the connection');
    }
    let start = payloadStart;
    let end = payloadEnd;
    if ((flags & frameFlag.padded) !== 0) {
      end -= padding(bytes, start, end);
      start++;
      if (start > end) throw new ConnectionError(errorCode.protocolError, 'DATA shorter than its padding');
    }
    // The window of the connection is replenished immediately. A slow stream is held back by its own window.
    const increment = this.#receiveWindow.consume(length);
    if (increment > 0) this.#writer.windowUpdate(0, increment);
    const stream = this.#streams.open.get(streamId);
    if (stream === undefined) {
      this.#onStrayData(streamId);
      return;
    }
    if (stream.remoteEnded) {
      this.#streams.fail(stream, errorCode.streamClosed);
      return;
    }
    if (length > stream.receiveAvailable) {
      this.#streams.fail(stream, errorCode.flowControlError);
      return;
    }
    stream.receiveAvailable -= length;
    const endStream = (flags & frameFlag.endStream) !== 0;
    if (start === end && !endStream) this.#idleFrames.charge('empty DATA');
    if (length > end - start) this.#connection.consume(stream, length - (end - start));
    if (stream.promisedBytes >= 0 && !keepsPromise(stream, end - start, endStream)) {
      this.#streams.fail(stream, errorCode.protocolError);
      return;
    }
    stream.remoteEnded = endStream;
    // A stream that has already answered only waits for this end.
    if (end > start && !stream.localEnded) stream.handleData(bytes, start, end);
    if (endStream) this.#onRemoteEnd(stream);
  }

  #onHeaderBlock(streamId: number, endStream: boolean, bytes: Buffer, start: number, end: number): void {
    const list = this.#decodeBlock(bytes, start, end);
    const streams = this.#streams;
    if (streamId <= streams.lastId) {
      this.#onTrailers(streamId, endStream, list);
      return;
    }
    streams.lastId = streamId;
    if (list.truncated || !isWellFormedRequest(list)) {
      this.#idleFrames.charge('malformed requests');
      streams.refuse(streamId, list.truncated ? errorCode.frameSizeError : errorCode.protocolError);
      return;
    }
    if (this.refusing || streams.open.size >= Math.min(this.#host.options.maxConcurrentStreams, streamsMax)) {
      streams.refuse(streamId, errorCode.refusedStream);
      return;
    }
    this.#host.options.traceHeaders?.(list.fields);
    const stream = this.#host.open(this.#connection, streamId, list);
    streams.open.set(streamId, stream);
    const length = list.get('content-length');
    if (length !== undefined) stream.promisedBytes = Number(length);
    stream.remoteEnded = endStream;
    stream.handleOpen();
    if (endStream) this.#onRemoteEnd(stream);
  }

  #decodeBlock(bytes: Buffer, start: number, end: number): HeaderList {
    try {
      return this.#decoder.decode(bytes, start, end);
    } catch (error) {
      if (!(error instanceof HpackError)) throw error;
      throw new ConnectionError(errorCode.compressionError, error.message);
    }
  }

  #onTrailers(streamId: number, endStream: boolean, list: HeaderList): void {
    const stream = this.#streams.open.get(streamId);
    if (stream === undefined) {
      if (this.#streams.wasReset(streamId)) return;
      throw new ConnectionError(errorCode.streamClosed, `HEADERS on stream ${streamId}, which is closed`);
    }
    if (stream.remoteEnded) {
      this.#streams.fail(stream, errorCode.streamClosed);
      return;
    }
    if (!endStream || !isWellFormedTrailer(list)) {
      this.#streams.fail(stream, errorCode.protocolError);
      return;
    }
    stream.remoteEnded = true;
    this.#onRemoteEnd(stream);
  }

  #onStrayData(streamId: number): void {
    if (streamId === 0 || streamId > this.#streams.lastId) {
      throw new ConnectionError(errorCode.protocolError, `DATA on stream ${streamId}, which is not open`);
    }
    if (this.#streams.wasReset(streamId)) return;
    this.#idleFrames.charge('stray DATA');
    this.#writer.reset(streamId, errorCode.streamClosed);
  }

  #onRemoteEnd(stream: ServerStream): void {
    if (stream.localEnded) this.#streams.remove(stream);
    else if (stream.promisedBytes > 0) this.#streams.fail(stream, errorCode.protocolError);
    else stream.handleRemoteEnd();
  }
}

/** Returns the number of padding bytes after the data, without the length byte. */
function padding(bytes: Buffer, start: number, end: number): number {
  if (start >= end) throw new ConnectionError(errorCode.frameSizeError, 'a padded frame without its padding length');
  return bytes[start] as number;
}

/** Checks the amount of data against content-length (RFC 9113 §8.1.1). */
function keepsPromise(stream: ServerStream, bytes: number, endStream: boolean): boolean {
  stream.promisedBytes -= bytes;
  return stream.promisedBytes === 0 || (stream.promisedBytes > 0 && !endStream);
}
