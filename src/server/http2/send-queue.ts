/**
 * Response data that cannot be sent yet, because of flow control or a full socket. It waits per stream without being copied. All waiting
 * streams send their frames in turn.
 */
import { defaultWindow, sendable, windowMax } from './flow.ts';
import { ConnectionError, defaultMaxFrameBytes, errorCode, frameHeaderBytes, frameType } from './frame.ts';
import type { HeaderTemplate } from './hpack-encoder.ts';
import type { Output } from './output.ts';
import { type ServerStream, StreamQueue } from './stream.ts';

/** The most bytes that are held back on one connection. Above this, new requests must wait. */
const queuedBytesMax = 1 << 26;
const unparkBatch = 16;

/**
 * The size of the frames that we send. Larger ones than the default would gain nothing and delay other streams, whatever the peer allows.
 */
export const sendFrameBytesMax = defaultMaxFrameBytes;

export interface SendQueueOwner {
  /** Called when a frame of queued data is sent. */
  handleDataSent(): void;
  /** Called when a stream's queue was sent completely. These trailers must follow. */
  sendTrailers(stream: ServerStream, template: HeaderTemplate): void;
}

export class SendQueue {
  /** The initial window of streams: the peer's SETTINGS_INITIAL_WINDOW_SIZE. */
  initialWindow = defaultWindow;
  /** The window of the whole connection. */
  window = defaultWindow;
  /** The sum over all streams. */
  queuedBytes = 0;
  readonly #output: Output;
  readonly #owner: SendQueueOwner;
  #waiting: ServerStream[] = [];
  readonly #parked: ServerStream[] = [];

  constructor(output: Output, owner: SendQueueOwner) {
    this.#output = output;
    this.#owner = owner;
  }

  /** Returns true if a frame of `bytes` of this stream may be written immediately. The windows are then debited. */
  claim(stream: ServerStream, bytes: number): boolean {
    if (
      bytes > this.window ||
      bytes > stream.sendWindow ||
      bytes > sendFrameBytesMax ||
      stream.queue !== null ||
      this.#output.stalled
    ) {
      return false;
    }
    this.window -= bytes;
    stream.sendWindow -= bytes;
    return true;
  }

  push(stream: ServerStream, bytes: Uint8Array): void {
    if (bytes.length === 0) return;
    stream.queue ??= new StreamQueue();
    stream.queue.chunks.push(bytes);
    stream.queue.bytes += bytes.length;
    this.queuedBytes += bytes.length;
    this.#wait(stream, stream.queue);
  }

  /** Drops a stream's queue. */
  drop(stream: ServerStream): void {
    if (stream.queue === null) return;
    this.queuedBytes -= stream.queue.bytes;
    stream.queue = null;
    // Parked requests may be able to continue at the end of the turn.
    if (this.#parked.length > 0) this.#output.reserve(0);
  }

  clear(): void {
    this.#waiting = [];
    this.#parked.length = 0;
  }

  /** Handles a WINDOW_UPDATE for the connection. Throws ConnectionError. */
  growWindow(increment: number): void {
    this.window += increment;
    if (this.window > windowMax) {
      throw new ConnectionError(errorCode.flowControlError, 'the window of the connection overflows');
    }
  }

  /** Handles a WINDOW_UPDATE for a stream. Returns false if its window overflows. */
  growStreamWindow(stream: ServerStream, increment: number): boolean {
    stream.sendWindow += increment;
    if (stream.sendWindow > windowMax) return false;
    if (stream.queue !== null) this.#wait(stream, stream.queue);
    return true;
  }

  /**
   * Handles the peer's SETTINGS_INITIAL_WINDOW_SIZE, which also changes the windows of open streams (RFC 9113 §6.9.2). Throws
   * ConnectionError.
   */
  setInitialWindow(value: number, streams: Iterable<ServerStream>): void {
    const delta = value - this.initialWindow;
    this.initialWindow = value;
    for (const stream of streams) {
      if (this.growStreamWindow(stream, delta)) continue;
      throw new ConnectionError(errorCode.flowControlError, `the window of stream ${stream.id} overflows`);
    }
  }

  /** Whether so much data is held back that new requests should wait. */
  get congested(): boolean {
    return this.queuedBytes > queuedBytesMax;
  }

  /** Calls the stream's `handleUncongested` when less data is held back. Streams are called in the order of parking. */
  park(stream: ServerStream): void {
    this.#parked.push(stream);
  }

  /** Sends one frame of each waiting stream in turn, as far as the windows and the socket allow. */
  pump(): void {
    let pass = this.#waiting;
    while (pass.length > 0 && this.window > 0 && this.#hasRoom()) {
      // The next pass contains the streams that can continue after their turn, and those whose owners add data meanwhile.
      this.#waiting = [];
      let served = 0;
      for (; served < pass.length && this.window > 0 && this.#hasRoom(); served++) {
        const stream = pass[served] as ServerStream;
        const { queue } = stream;
        if (queue === null) continue;
        if (this.#sendFrame(stream, queue)) this.#waiting.push(stream);
        else queue.waiting = false;
      }
      // Streams that missed this pass lead the next. With small windows, they would otherwise wait for the others to end.
      if (served < pass.length) this.#waiting = pass.slice(served).concat(this.#waiting);
      pass = this.#waiting;
    }
    this.#unpark();
  }

  #wait(stream: ServerStream, queue: StreamQueue): void {
    if (queue.waiting) return;
    queue.waiting = true;
    this.#waiting.push(stream);
    // The queue is processed when the input or the turn is over, so that many streams share one pass.
    this.#output.reserve(0);
  }

  #hasRoom(): boolean {
    if (!this.#output.full) return true;
    this.#output.flush();
    return !this.#output.full;
  }

  /** Sends one frame of a stream's queue. Returns true if the stream could send more. */
  #sendFrame(stream: ServerStream, queue: StreamQueue): boolean {
    const bytes = sendable(queue.bytes, this.window, stream.sendWindow, sendFrameBytesMax);
    if (bytes === 0) return false;
    this.window -= bytes;
    stream.sendWindow -= bytes;
    queue.bytes -= bytes;
    this.queuedBytes -= bytes;
    this.#output.reserve(frameHeaderBytes);
    this.#output.frameHeader(bytes, frameType.data, 0, stream.id);
    this.#writeFrom(queue, bytes);
    this.#owner.handleDataSent();
    if (queue.bytes > 0) {
      stream.handleDrain();
      return true;
    }
    stream.queue = null;
    if (queue.trailers !== null) this.#owner.sendTrailers(stream, queue.trailers);
    else stream.handleDrain();
    return false;
  }

  #writeFrom(queue: StreamQueue, bytes: number): void {
    const { chunks } = queue;
    let left = bytes;
    let done = 0;
    while (left > 0) {
      const chunk = chunks[done] as Uint8Array;
      const end = Math.min(chunk.length, queue.offset + left);
      this.#output.piece(chunk.subarray(queue.offset, end));
      left -= end - queue.offset;
      queue.offset = end;
      if (end === chunk.length) {
        done++;
        queue.offset = 0;
      }
    }
    if (done > 0) chunks.splice(0, done);
  }

  #unpark(): void {
    while (this.#parked.length > 0 && !this.congested) {
      for (const stream of this.#parked.splice(0, unparkBatch)) if (!stream.localEnded) stream.handleUncongested();
    }
  }
}
