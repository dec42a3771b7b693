/**
 * Calls from within the process: those of the JSON gateway, and those that locks and elections make. The same handlers answer them as the
 * calls of gRPC clients, with the same deadlines, limits and counters.
 */
import { type Caller, type CancelListener, joinListeners } from '../../base/async/caller.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { type RpcError, rpcErrors, statusCode } from '../../etcd/grpc/status.ts';
import type { CallContext, CallServer } from './call.ts';
import { refuseCrowded } from './crowded-request.ts';
import type { Deadline, Expiring } from './deadline.ts';
import type { Metadata } from './metadata.ts';
import type { MethodCounters } from './method-table.ts';
import { queuedBytesMax, type StreamCall, type StreamHandler } from './stream-call.ts';
import type { UnaryCall, UnaryHandler } from './unary-call.ts';

/** What a gRPC client would send before its first message. */
export interface LocalHead {
  /** "/package.Service/Method". */
  readonly method: string;
  readonly metadata: Metadata;
  readonly deadlineMs: number | null;
  readonly commonName: string | null;
}

abstract class LocalCall implements CallContext, Caller, Expiring {
  readonly method: string;
  readonly metadata: Metadata;
  readonly deadlineMs: number | null;
  readonly commonName: string | null;
  cancelled = false;
  protected readonly server: CallServer;
  protected readonly counters: MethodCounters;
  protected settled = false;
  protected isAdmitted = false;
  #begun = 0;
  #deadline: Deadline | null = null;
  #cancelListener: CancelListener | null = null;

  constructor(server: CallServer, counters: MethodCounters, head: LocalHead) {
    this.server = server;
    this.counters = counters;
    this.method = head.method;
    this.metadata = head.metadata;
    this.deadlineMs = head.deadlineMs;
    this.commonName = head.commonName;
    counters.open++;
  }

  admitted(): void {
    const { counters } = this;
    this.isAdmitted = true;
    counters.started++;
    if (counters.timer !== null) this.#begun = counters.timer.begin();
  }

  /** Ends the call because nobody waits for the answer any more. */
  cancel(): void {
    if (this.settle(statusCode.canceled)) this.#tellCancelled();
  }

  onCancel(callback: () => void): void {
    this.tellOfCancel({ callCancelled: callback });
  }

  tellOfCancel(listener: CancelListener): void {
    if (this.cancelled) listener.callCancelled();
    else this.#cancelListener = joinListeners(this.#cancelListener, listener);
  }

  onExpire(): void {
    this.abort(rpcErrors.deadlineExceeded);
  }

  /** Ends the call with an error that its handler does not know of, so that it is told of the end. */
  abort(error: RpcError): void {
    if (this.settled) return;
    this.fail(error);
    this.#tellCancelled();
  }

  abstract fail(error: RpcError): void;

  /** Returns false if the deadline has passed already. */
  protected startDeadline(): boolean {
    if (this.deadlineMs !== null && this.deadlineMs <= 0) this.onExpire();
    else if (this.deadlineMs !== null) this.#deadline = this.server.expect(this, this.deadlineMs);
    return !this.settled;
  }

  /** Returns false if the call has ended already. */
  protected settle(code: number): boolean {
    if (this.settled) return false;
    this.settled = true;
    this.counters.open--;
    if (this.isAdmitted) {
      this.counters.ended(code);
      this.counters.timer?.end(this.#begun);
    }
    if (this.#deadline !== null) this.server.deadlines.remove(this.#deadline);
    return true;
  }

  /** Counts the bytes of a request. Returns false, and fails, if it is too large. */
  protected accept(message: Uint8Array): boolean {
    const { maxRecvBytes } = this.server;
    if (message.length > maxRecvBytes) {
      const text = `grpc: received message larger than max (${message.length} vs. ${maxRecvBytes})`;
      this.abort({ code: statusCode.resourceExhausted, message: text });
      return false;
    }
    const refusal = refuseCrowded(this.method, message, this.server.elementsMax);
    if (refusal === null) this.server.receivedBytes += message.length;
    else this.abort(refusal);
    return refusal === null;
  }

  protected countSent(bytes: number): void {
    this.counters.messagesSent++;
    this.server.sentBytes += bytes;
  }

  #tellCancelled(): void {
    this.cancelled = true;
    const listener = this.#cancelListener;
    this.#cancelListener = null;
    listener?.callCancelled();
  }
}

/** Gets the response, in one or more parts. It is not called if the call was cancelled. */
export type LocalAnswer = (answer: Result<readonly Uint8Array[], RpcError>) => void;

export class LocalUnaryCall extends LocalCall implements UnaryCall {
  readonly #answer: LocalAnswer;

  constructor(server: CallServer, counters: MethodCounters, head: LocalHead, answer: LocalAnswer) {
    super(server, counters, head);
    this.#answer = answer;
  }

  begin(handler: UnaryHandler, request: Uint8Array): void {
    if (this.startDeadline() && this.accept(request)) handler(request, this);
  }

  override admitted(): void {
    super.admitted();
    this.counters.messagesReceived++;
  }

  respond(message: Uint8Array | readonly Uint8Array[]): void {
    if (!this.settle(statusCode.ok)) return;
    const parts = message instanceof Uint8Array ? [message] : message;
    this.countSent(parts.reduce((sum, part) => sum + part.length, 0));
    this.#answer(ok(parts));
  }

  fail(error: RpcError): void {
    if (this.settle(error.code)) this.#answer(err(error));
  }

  protected override settle(code: number): boolean {
    if (!super.settle(code)) return false;
    // As in etcd's metrics, every request has an answer, which may be an error.
    if (code !== statusCode.ok && this.isAdmitted) this.counters.messagesSent++;
    return true;
  }
}

/** The other side of a stream. */
export interface LocalPeer {
  /** The number of bytes that were given to `message` and not sent yet. When there are fewer, `LocalStreamCall.drained` must be called. */
  readonly queuedBytes: number;
  message(message: Uint8Array): void;
  /** Called once, unless the call was cancelled. `error` is null if the call has succeeded. */
  ended(error: RpcError | null): void;
  /** Called when the handler takes messages again after `isPaused` was true. */
  resumed(): void;
}

export class LocalStreamCall extends LocalCall implements StreamCall {
  /** Whether the handler wants no messages for now. They must be held back. */
  isPaused = false;
  readonly #peer: LocalPeer;
  #isOverfull = false;
  #messageCallback: (message: Uint8Array) => void = () => {};
  #halfCloseCallback: () => void = () => {};
  #drainCallback: () => void = () => {};

  constructor(server: CallServer, counters: MethodCounters, head: LocalHead, peer: LocalPeer) {
    super(server, counters, head);
    this.#peer = peer;
  }

  get queuedBytes(): number {
    return this.#peer.queuedBytes;
  }

  begin(handler: StreamHandler): void {
    if (this.startDeadline()) handler(this);
  }

  /** Passes a request to the handler. */
  send(message: Uint8Array): void {
    if (this.settled || !this.accept(message)) return;
    this.counters.messagesReceived++;
    this.#messageCallback(message);
  }

  /** Says that no more requests will follow. */
  halfClose(): void {
    if (!this.settled) this.#halfCloseCallback();
  }

  /** Must be called when fewer bytes are queued than before. */
  drained(): void {
    if (!this.#isOverfull || this.queuedBytes > queuedBytesMax / 2) return;
    this.#isOverfull = false;
    if (!this.settled) this.#drainCallback();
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
    if (this.settled) return true;
    this.countSent(message.length);
    this.#peer.message(message);
    this.#isOverfull ||= this.queuedBytes >= queuedBytesMax;
    return !this.#isOverfull;
  }

  writeParts(parts: readonly Uint8Array[]): boolean {
    return this.write(Buffer.concat(parts));
  }

  /** A caller in this process gets everything at once. */
  pace(): void {}

  end(): void {
    if (this.settle(statusCode.ok)) this.#peer.ended(null);
  }

  fail(error: RpcError): void {
    if (this.settle(error.code)) this.#peer.ended(error);
  }

  pause(): void {
    this.isPaused = true;
  }

  resume(): void {
    if (!this.isPaused) return;
    this.isPaused = false;
    if (!this.settled) this.#peer.resumed();
  }
}
