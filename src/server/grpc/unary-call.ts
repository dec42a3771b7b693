/** A call with one request and one response. */

import type { Caller } from '../../base/async/caller.ts';
import { declaredLength, prefixBytes } from '../../etcd/grpc/framing.ts';
import { type RpcError, statusCode } from '../../etcd/grpc/status.ts';
import type { StreamConnection } from '../http2/stream.ts';
import { Call, type CallContext, type CallServer, heldBytesMax } from './call.ts';
import type { MethodCounters } from './method-table.ts';
import type { RequestHead } from './request-head.ts';

/** Exactly one of `respond` and `fail` must be called, once. Later calls are ignored, and so are calls after a cancellation. */
export interface UnaryCall extends CallContext, Caller {
  /** Sends the response, whole or in parts. The caller must not change it any more. */
  respond(message: Uint8Array | readonly Uint8Array[]): void;
  fail(error: RpcError): void;
}

/** Handles a call. `request` may be a view of the socket's buffer, and is valid only during the call. */
export type UnaryHandler = (request: Uint8Array, call: UnaryCall) => void;

const noRequest: RpcError = {
  code: statusCode.internal,
  message: 'cardinality violation: received no request message from non-server-streaming RPC',
};
const unexpectedEnd: RpcError = { code: statusCode.unknown, message: 'unexpected EOF' };

export class UnaryServerCall extends Call implements UnaryCall {
  readonly #handler: UnaryHandler;
  /** Whether the request is complete. It was passed to the handler, or waits for its turn in `parked`. */
  #taken = false;
  #parked: Buffer | null = null;

  constructor(
    connection: StreamConnection,
    id: number,
    head: RequestHead,
    server: CallServer,
    counters: MethodCounters,
    handler: UnaryHandler,
  ) {
    super(connection, id, head, server, counters);
    this.#handler = handler;
  }

  override admitted(): void {
    super.admitted();
    this.counters.messagesReceived++;
  }

  respond(message: Uint8Array | readonly Uint8Array[]): void {
    if (!this.settle(statusCode.ok)) return;
    if (message instanceof Uint8Array) this.sendOnly(message);
    else this.sendParts(message, true);
  }

  handleOpen(): void {
    this.startDeadline();
  }

  handleData(bytes: Buffer, start: number, end: number): void {
    this.connection.consume(this, end - start);
    // Everything after the first message is ignored. grpc-go answers such a call, too.
    if (this.#taken) return;
    if (this.assembler === null && end - start >= prefixBytes) {
      const length = declaredLength(bytes, start);
      const messageStart = start + prefixBytes;
      if (end - messageStart >= length && length <= this.server.maxRecvBytes) {
        this.#take(bytes[start] as number, bytes.subarray(messageStart, messageStart + length));
        return;
      }
    }
    const complete = this.assemble(bytes, start, end);
    if (complete !== null) this.#take(complete.flags, complete.message);
  }

  handleRemoteEnd(): void {
    if (!this.#taken) this.fail(this.assembler === null || this.assembler.empty ? noRequest : unexpectedEnd);
  }

  handleDrain(): void {}

  override handleUncongested(): void {
    const request = this.#unpark();
    if (request !== null) this.#handler(request, this);
  }

  protected override settle(code: number): boolean {
    if (!super.settle(code)) return false;
    this.#unpark();
    // As in etcd's metrics, every request has an answer, which may be an error.
    if (code !== statusCode.ok && this.isAdmitted) this.counters.messagesSent++;
    return true;
  }

  #unpark(): Buffer | null {
    const request = this.#parked;
    if (request === null) return null;
    this.#parked = null;
    this.server.heldBytes -= request.length;
    return request;
  }

  #take(flags: number, message: Buffer): void {
    this.#taken = true;
    const request = this.unpack(flags, message);
    if (request === null) return;
    this.server.receivedBytes += request.length;
    if (this.connection.sendQueue.congested) {
      this.#parked = Buffer.from(request);
      this.server.heldBytes += request.length;
      if (this.server.heldBytes > heldBytesMax) this.failHeldTooMuch();
      else this.connection.sendQueue.park(this);
      return;
    }
    this.#handler(request, this);
  }
}
