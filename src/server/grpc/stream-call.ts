/** A call with a stream of requests, of responses, or both. */

import { declaredLength, prefixBytes } from '../../etcd/grpc/framing.ts';
import { type RpcError, statusCode } from '../../etcd/grpc/status.ts';
import type { StreamConnection } from '../http2/stream.ts';
import { Call, type CallContext, type CallServer, heldBytesMax } from './call.ts';
import type { MethodCounters } from './method-table.ts';
import type { RequestHead } from './request-head.ts';
import { okTrailers, trailersOnly } from './response.ts';

/** The callbacks must be set before the handler returns. `end` or `fail` ends the call; later calls of them are ignored. */
export interface StreamCall extends CallContext {
  /** Called for each request message. It may be a view of the socket's buffer, and is valid only during the call. */
  onMessage(callback: (message: Uint8Array) => void): void;
  /** Called when the client will send no more messages, unless the call was cancelled before. */
  onHalfClose(callback: () => void): void;
  /** Sends a message, which the caller must not change any more. Returns false if enough is queued, until `onDrain`. */
  write(message: Uint8Array): boolean;
  /** Does the same with a message that consists of parts, which several streams may share. */
  writeParts(parts: readonly Uint8Array[]): boolean;
  /**
   * From now on, `write` also returns false while the client has yet to receive much of what it was sent. This is for calls that can then say
   * more in fewer messages.
   */
  pace(): void;
  /** The number of bytes of messages that were not sent yet. */
  readonly queuedBytes: number;
  /** Called after a `write` that returned false, when half of the queue was sent. */
  onDrain(callback: () => void): void;
  end(): void;
  fail(error: RpcError): void;
  /** Stops the messages until `resume`. Flow control holds back the client. */
  pause(): void;
  resume(): void;
}

export type StreamHandler = (call: StreamCall) => void;

/** The number of queued bytes per call at which `write` returns false. */
export const queuedBytesMax = 1 << 20;

/** A unary call has another code for this. */
const unexpectedEnd: RpcError = { code: statusCode.internal, message: 'unexpected EOF' };

export class StreamServerCall extends Call implements StreamCall {
  readonly #handler: StreamHandler;
  #messageCallback: (message: Uint8Array) => void = ignore;
  #halfCloseCallback: () => void = ignore;
  #drainCallback: () => void = ignore;
  #overfull = false;
  #isPaced = false;
  #paused = false;
  /** Whether messages are being passed on. A `resume` during that must not overtake them. */
  #reading = false;
  /** Whether the messages wait for the next turn, because the connection has had its share of this one. */
  #resting = false;
  /** Data that arrived while the call was paused or resting. */
  #unread: Buffer[] = [];
  #unreadBytes = 0;
  #endUnread = false;

  constructor(
    connection: StreamConnection,
    id: number,
    head: RequestHead,
    server: CallServer,
    counters: MethodCounters,
    handler: StreamHandler,
  ) {
    super(connection, id, head, server, counters);
    this.#handler = handler;
  }

  onMessage(callback: (message: Uint8Array) => void): void {
    this.#messageCallback = callback;
  }

  onHalfClose(callback: () => void): void {
    this.#halfCloseCallback = callback;
  }

  onDrain(callback: () => void): void {
    this.#drainCallback = callback;
  }

  write(message: Uint8Array): boolean {
    return this.writeParts([message]);
  }

  writeParts(parts: readonly Uint8Array[]): boolean {
    if (this.settled) return true;
    const bytes = this.sendParts(parts, false);
    if (this.#isPaced) this.connection.pace.sent(bytes);
    // Whoever was told to wait is told when there is room, even if there seems to be some before.
    this.#overfull ||= this.queuedBytes >= queuedBytesMax || !this.#keepsPace();
    return !this.#overfull;
  }

  pace(): void {
    this.#isPaced = true;
  }

  #keepsPace(): boolean {
    return !this.#isPaced || this.connection.pace.hasRoomFor(this);
  }

  end(): void {
    if (!this.settle(statusCode.ok)) return;
    if (this.headersSent) this.connection.sendTrailers(this, okTrailers);
    else this.connection.sendHeaders(this, trailersOnly(200, this.head.subtype, okTrailers), true);
  }

  pause(): void {
    this.#paused = true;
  }

  resume(): void {
    this.#paused = false;
    this.#readOn();
  }

  get #waits(): boolean {
    return this.#paused || this.#resting;
  }

  #readOn(): void {
    if (this.#reading) return;
    while (this.#unread.length > 0 && !this.#waits && !this.settled) {
      const chunk = this.#unread.shift() as Buffer; // not empty
      this.#unreadBytes -= chunk.length;
      this.server.heldBytes -= chunk.length;
      this.#read(chunk, 0, chunk.length);
      if (this.#unread.length > 0) this.#restIfSpent();
    }
    if (this.#endUnread && this.#unread.length === 0 && !this.#waits) {
      this.#endUnread = false;
      this.#finishInput();
    }
  }

  handleOpen(): void {
    this.startDeadline();
    if (!this.settled) this.#handler(this);
  }

  handleData(bytes: Buffer, start: number, end: number): void {
    if (this.#waits) this.#keep(bytes, start, end);
    else this.#read(bytes, start, end);
  }

  handleRemoteEnd(): void {
    if (this.#waits && this.#unread.length > 0) this.#endUnread = true;
    else this.#finishInput();
  }

  handleDrain(): void {
    if (!this.#overfull || this.queuedBytes > queuedBytesMax / 2 || !this.#keepsPace()) return;
    this.#overfull = false;
    if (!this.settled) this.#drainCallback();
  }

  protected override settle(code: number): boolean {
    if (!super.settle(code)) return false;
    this.server.heldBytes -= this.#unreadBytes;
    this.#unread = [];
    this.#unreadBytes = 0;
    return true;
  }

  /** Passes on the messages in bytes[start, end) until the handler pauses, or the time is up. */
  #read(bytes: Buffer, start: number, end: number): void {
    let pos = start;
    this.#reading = true;
    while (pos < end && !this.settled) {
      if (pos > start) this.#restIfSpent();
      if (this.#waits) {
        this.#keepFirst(bytes, pos, end);
        break;
      }
      const messageStart = pos + prefixBytes;
      const whole = this.assembler === null || this.assembler.empty;
      if (whole && messageStart <= end) {
        const next = messageStart + declaredLength(bytes, pos);
        if (next <= end && next - messageStart <= this.server.maxRecvBytes) {
          const flags = bytes[pos] as number;
          pos = next;
          this.#take(flags, bytes.subarray(messageStart, next));
          continue;
        }
      }
      const complete = this.assemble(bytes, pos, end);
      if (complete === null) {
        pos = end;
        break;
      }
      pos = this.assembler === null ? end : this.assembler.pos;
      this.#take(complete.flags, complete.message);
    }
    this.#reading = false;
    if (!this.settled) this.connection.consume(this, pos - start);
  }

  #restIfSpent(): void {
    const { share } = this.connection;
    if (this.#waits || !share.isSpent()) return;
    this.#resting = true;
    share.wait(() => {
      this.#resting = false;
      this.#readOn();
    });
  }

  #take(flags: number, message: Buffer): void {
    const request = this.unpack(flags, message);
    if (request === null) return;
    this.counters.messagesReceived++;
    this.server.receivedBytes += request.length;
    this.#messageCallback(request);
  }

  #finishInput(): void {
    if (this.settled) return;
    if (this.assembler === null || this.assembler.empty) this.#halfCloseCallback();
    else this.abort(unexpectedEnd);
  }

  #keep(bytes: Buffer, start: number, end: number): void {
    this.#unread.push(Buffer.from(bytes.subarray(start, end)));
    this.#count(end - start);
  }

  /** Keeps the rest of a chunk if the handler paused after its beginning. Data that arrived later stays behind it. */
  #keepFirst(bytes: Buffer, start: number, end: number): void {
    this.#unread.unshift(Buffer.from(bytes.subarray(start, end)));
    this.#count(end - start);
  }

  #count(bytes: number): void {
    this.#unreadBytes += bytes;
    this.server.heldBytes += bytes;
    if (this.server.heldBytes > heldBytesMax) this.failHeldTooMuch();
  }
}

function ignore(): void {}
