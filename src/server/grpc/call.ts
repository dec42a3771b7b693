/**
 * A gRPC call on a server: an HTTP/2 stream with its method, its deadline and those who want to know about its end.
 *
 * Hot path: there is one object per request. Whatever is rarely needed is in fields that usually stay null.
 */
import { type Caller, type CancelListener, joinListeners } from '../../base/async/caller.ts';
import { MessageAssembler, prefixBytes, writePrefix } from '../../etcd/grpc/framing.ts';
import { type RpcError, rpcErrors, statusCode } from '../../etcd/grpc/status.ts';
import { frameFlag, frameHeaderBytes, frameType } from '../http2/frame.ts';
import { ServerStream, type StreamConnection } from '../http2/stream.ts';
import { decodeMessage } from './compression.ts';
import { refuseCrowded } from './crowded-request.ts';
import type { Deadline, DeadlineWheel, Expiring } from './deadline.ts';
import type { Metadata } from './metadata.ts';
import type { MethodCounters } from './method-table.ts';
import type { RequestHead } from './request-head.ts';
import { errorTrailers, okTrailers, trailersOnly } from './response.ts';

/** What the handler of any call can see. */
export interface CallContext {
  /** The request's headers. */
  readonly metadata: Metadata;
  /** "/package.Service/Method". */
  readonly method: string;
  /** The time from the request's arrival to its deadline in milliseconds, or null if the client sets none. */
  readonly deadlineMs: number | null;
  /** The common name in the client's certificate, or null. It is only known if names of certificates are names of users. */
  readonly commonName: string | null;
  /**
   * True once nobody waits for the answer any more: the client has reset the call or sent what cannot be read, its deadline has passed, or
   * the connection is gone.
   */
  readonly cancelled: boolean;
  /** Calls back once when the call is cancelled, or immediately if it already is. It does not call back if the call ends in another way. */
  onCancel(callback: () => void): void;
  /**
   * Counts the call in the metrics of its method. To be called once, when the member has let the client's call in: as in etcd, these metrics
   * know nothing of others.
   */
  admitted(): void;
}

/** What calls need from their server. */
export interface CallServer {
  readonly maxRecvBytes: number;
  /** The most elements of a request: see crowded-request.ts. */
  readonly elementsMax: number;
  /** The sum of all message sizes in bytes, without prefixes. */
  receivedBytes: number;
  sentBytes: number;
  /** The size of all request data that has not been passed to a handler yet. At most `heldBytesMax`. */
  heldBytes: number;
  readonly deadlines: DeadlineWheel;
  /** Adds a call's deadline to the wheel, and keeps the wheel turning. */
  expect(call: Expiring, timeoutMs: number): Deadline;
}

/** The most bytes of unfinished messages and unread data in all calls of a server. Above this, calls fail. */
export const heldBytesMax = 1 << 29;

/** Responses up to this size are copied into the connection's output. Larger ones are passed on by reference. */
const inlineBytesMax = 4096;

export abstract class Call extends ServerStream implements CallContext, Caller, Expiring {
  cancelled = false;
  protected readonly head: RequestHead;
  protected readonly server: CallServer;
  protected readonly counters: MethodCounters;
  /** Whether a status was decided. Everything that the handler does after that is ignored. */
  protected settled = false;
  protected headersSent = false;
  /** Holds a message that was received only in part. */
  protected assembler: MessageAssembler | null = null;
  protected isAdmitted = false;
  /** When the call was admitted, by the timer of its method; 0 without one. */
  #begun = 0;
  #deadline: Deadline | null = null;
  #cancelListener: CancelListener | null = null;

  constructor(
    connection: StreamConnection,
    id: number,
    head: RequestHead,
    server: CallServer,
    counters: MethodCounters,
  ) {
    super(connection, id);
    this.head = head;
    this.server = server;
    this.counters = counters;
    counters.open++;
  }

  admitted(): void {
    const { counters } = this;
    this.isAdmitted = true;
    counters.started++;
    if (counters.timer !== null) this.#begun = counters.timer.begin();
  }

  get metadata(): Metadata {
    return this.head.metadata;
  }

  get method(): string {
    return this.head.path;
  }

  get deadlineMs(): number | null {
    return this.head.timeoutMs;
  }

  get commonName(): string | null {
    return this.connection.commonName;
  }

  onCancel(callback: () => void): void {
    this.tellOfCancel({ callCancelled: callback });
  }

  tellOfCancel(listener: CancelListener): void {
    if (this.cancelled) {
      listener.callCancelled();
      return;
    }
    this.#cancelListener = joinListeners(this.#cancelListener, listener);
  }

  /** Ends the call with an error. Ignored if the call has already ended. */
  fail(error: RpcError): void {
    if (!this.settle(error.code)) return;
    const trailers = errorTrailers(error);
    if (this.headersSent) this.connection.sendTrailers(this, trailers);
    else this.connection.sendHeaders(this, trailersOnly(200, this.head.subtype, trailers), true);
  }

  onExpire(): void {
    this.abort(rpcErrors.deadlineExceeded);
  }

  handleGone(): void {
    if (this.settle(statusCode.canceled)) this.#cancel();
  }

  handleUncongested(): void {}

  /** Ends the call with an error that its handler does not know of, so that it is told of the end. */
  protected abort(error: RpcError): void {
    if (this.settled) return;
    this.fail(error);
    this.#cancel();
  }

  /** Ends the call and frees what it holds. Returns false if the call had already ended. */
  protected settle(code: number): boolean {
    if (this.settled) return false;
    this.settled = true;
    this.counters.open--;
    if (this.isAdmitted) {
      this.counters.ended(code === statusCode.ok ? code : this.#countedAs(code));
      this.counters.timer?.end(this.#begun);
    }
    if (this.#deadline !== null) this.server.deadlines.remove(this.#deadline);
    if (this.assembler !== null) {
      this.server.heldBytes -= this.assembler.heldBytes;
      this.assembler = null;
    }
    return true;
  }

  #countedAs(code: number): number {
    const isLate =
      code === statusCode.canceled && this.#deadline !== null && this.server.deadlines.isNear(this.#deadline);
    return isLate || code === statusCode.deadlineExceeded ? (this.counters.expiredAs ?? code) : code;
  }

  #cancel(): void {
    this.cancelled = true;
    const listener = this.#cancelListener;
    this.#cancelListener = null;
    listener?.callCancelled();
  }

  protected startDeadline(): void {
    const { timeoutMs } = this.head;
    if (timeoutMs === null) return;
    if (timeoutMs <= 0) this.onExpire();
    else this.#deadline = this.server.expect(this, timeoutMs);
  }

  protected failTooLarge(length: number): void {
    const message = `grpc: received message larger than max (${length} vs. ${this.server.maxRecvBytes})`;
    this.abort({ code: statusCode.resourceExhausted, message });
  }

  /** Returns a message as its handler gets it. Ends the call and returns null if it cannot be read. */
  protected unpack(flags: number, message: Buffer): Buffer | null {
    const { server, head } = this;
    let request = message;
    if (flags !== 0) {
      const decoded = decodeMessage(flags, head.encoding, message, server.maxRecvBytes);
      if (!decoded.ok) {
        this.abort(decoded.error);
        return null;
      }
      request = decoded.value;
    }
    const refusal = refuseCrowded(head.path, request, server.elementsMax);
    if (refusal === null) return request;
    this.abort(refusal);
    return null;
  }

  protected failHeldTooMuch(): void {
    const message = `grpc: unfinished requests take more than ${heldBytesMax} bytes`;
    this.abort({ code: statusCode.resourceExhausted, message });
  }

  /**
   * Adds data from `start` on to the current message. Returns the flags and bytes of a complete message, or null. `assembler.pos` is the
   * position up to which data was used.
   */
  protected assemble(bytes: Buffer, start: number, end: number): { flags: number; message: Buffer } | null {
    this.assembler ??= new MessageAssembler(this.server.maxRecvBytes);
    const { assembler, server } = this;
    const held = assembler.heldBytes;
    assembler.pos = start;
    const taken = assembler.take(bytes, end);
    server.heldBytes += assembler.heldBytes - held;
    if (taken.type === 'message') return taken;
    if (taken.type === 'tooLarge') this.failTooLarge(taken.length);
    else if (server.heldBytes > heldBytesMax) this.failHeldTooMuch();
    return null;
  }

  /** Sends the only message of a call, with its headers and trailers. The message must not be changed any more. */
  protected sendOnly(message: Uint8Array): void {
    const { connection, head } = this;
    const size = prefixBytes + message.length;
    if (size > inlineBytesMax || !connection.claim(this, size)) {
      this.sendParts([message], true);
      return;
    }
    this.counters.messagesSent++;
    this.server.sentBytes += message.length;
    const headers = connection.encode(head.responseHeaders);
    const trailers = connection.encode(okTrailers);
    const { output } = connection;
    output.reserve(3 * frameHeaderBytes + headers.length + size + trailers.length);
    output.frameHeader(headers.length, frameType.headers, frameFlag.endHeaders, this.id);
    output.copy(headers);
    this.headersSent = true;
    output.frameHeader(size, frameType.data, 0, this.id);
    writePrefix(output.bytes, output.pos, 0, message.length);
    output.pos += prefixBytes;
    output.copy(message);
    output.frameHeader(trailers.length, frameType.headers, frameFlag.endHeaders | frameFlag.endStream, this.id);
    output.copy(trailers);
    connection.streams.endLocally(this);
  }

  /**
   * Sends a message that consists of parts, which must not be changed any more. `last` also ends the call successfully. Returns the size of
   * the message.
   */
  protected sendParts(parts: readonly Uint8Array[], last: boolean): number {
    const { connection } = this;
    const { output } = connection;
    let length = 0;
    for (const part of parts) length += part.length;
    const size = prefixBytes + length;
    this.counters.messagesSent++;
    this.server.sentBytes += length;
    if (last || !this.headersSent || size > inlineBytesMax || !connection.claim(this, size)) {
      this.#queueParts(parts, length, last);
      return length;
    }
    output.dataFrame(size, this.id);
    writePrefix(output.bytes, output.pos, 0, length);
    output.pos += prefixBytes;
    for (const part of parts) output.copy(part);
    return length;
  }

  #queueParts(parts: readonly Uint8Array[], length: number, last: boolean): void {
    const { connection } = this;
    this.#sendResponseHeaders();
    // Many short messages may wait. Each is then one piece.
    const isShort = length <= inlineBytesMax;
    const first = Buffer.allocUnsafe(prefixBytes + (isShort ? length : 0));
    writePrefix(first, 0, 0, length);
    let pos = prefixBytes;
    if (isShort) {
      for (const part of parts) {
        first.set(part, pos);
        pos += part.length;
      }
    }
    connection.sendData(this, first);
    if (!isShort) for (const part of parts) if (part.length > 0) connection.sendData(this, part);
    if (last) connection.sendTrailers(this, okTrailers);
  }

  #sendResponseHeaders(): void {
    if (this.headersSent) return;
    this.headersSent = true;
    this.connection.sendHeaders(this, this.head.responseHeaders, false);
  }
}
