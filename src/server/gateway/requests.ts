/**
 * The requests in the body of an HTTP request: JSON values, one after the other, which become encoded messages. All bodies together get one
 * share of each turn of the event loop.
 */
import type { Work } from '../../base/async/work.ts';
import { type RpcError, statusCode } from '../../etcd/grpc/status.ts';
import { readJson } from '../../etcd/proto/json.ts';
import { JsonValues } from '../../etcd/proto/json-values.ts';
import type { AnyMessageCodec } from '../../etcd/proto/table.ts';
import { heldBytesMax } from '../grpc/call.ts';
import type { GrpcServer } from '../grpc/server.ts';
import type { Exchange } from './exchange.ts';

/** Nothing follows an end or a refusal. */
export type NextRequest =
  | { readonly type: 'request'; readonly message: Uint8Array }
  | { readonly type: 'end' }
  | { readonly type: 'refused'; readonly error: RpcError };

export interface RequestTaker {
  /** Whether requests must wait. `read` must be called when they may continue. */
  readonly isPaused: boolean;
  take(next: NextRequest): void;
}

/** JSON may be this many times as long as the message that it stands for. Base64 needs a third more, and escapes some more. */
const jsonBytesFactor = 4;

export class Requests {
  readonly #table: AnyMessageCodec;
  readonly #server: GrpcServer;
  readonly #exchange: Exchange;
  readonly #taker: RequestTaker;
  readonly #values: JsonValues;
  readonly #bytesMax: number;
  /** How much of `server.heldBytes` is ours. */
  #held = 0;
  /** Reads the next request. Null between two of them. */
  #work: Work<NextRequest | null> | null = null;
  /** The first step is never put off. It is all that a small request needs. */
  #hasBegun = false;
  /** Whether `read` runs, or waits for the next turn. */
  #isReading = false;
  #isClosed = false;

  constructor(table: AnyMessageCodec, server: GrpcServer, exchange: Exchange, taker: RequestTaker) {
    this.#table = table;
    this.#server = server;
    this.#exchange = exchange;
    this.#taker = taker;
    this.#bytesMax = jsonBytesFactor * server.maxRecvBytes;
    this.#values = new JsonValues(this.#bytesMax);
  }

  push(bytes: Uint8Array): void {
    if (this.#isClosed) return;
    this.#values.push(bytes);
    this.#account(this.#held + bytes.length);
    this.read();
  }

  /** Says that the body is complete. */
  finish(): void {
    this.#values.finish();
    this.read();
  }

  /** Passes on the requests that have arrived. The client is held back until all of them are taken. */
  read(): void {
    if (this.#isReading) return;
    this.#isReading = true;
    const share = this.#server.gatewayShare;
    while (!this.#isClosed && !this.#taker.isPaused) {
      if (this.#hasBegun && share.isSpent()) {
        this.#exchange.pause();
        share.wait(() => {
          this.#isReading = false;
          this.read();
        });
        return;
      }
      this.#hasBegun = true;
      if (!this.#step()) break;
    }
    this.#isReading = false;
    if (this.#taker.isPaused && !this.#isClosed) this.#exchange.pause();
    else this.#exchange.resume();
  }

  /** Must be called when no more requests are wanted. The rest of the body is read and ignored, so that the connection can serve others. */
  close(): void {
    this.#isClosed = true;
    this.#work = null;
    this.#account(0);
    this.#exchange.resume();
  }

  /** Returns false if nothing can be done until more has arrived. */
  #step(): boolean {
    this.#work ??= this.#next();
    const step = this.#work.next();
    if (step.done !== true) return true;
    this.#work = null;
    this.#account(this.#values.heldBytes);
    if (step.value === null) return false;
    if (step.value.type !== 'request') this.close();
    this.#taker.take(step.value);
    return true;
  }

  /** Returns null if the request is not complete yet. */
  *#next(): Work<NextRequest | null> {
    if (this.#server.heldBytes > heldBytesMax)
      return refused(statusCode.resourceExhausted, `unfinished requests take more than ${heldBytesMax} bytes`);
    const next = yield* this.#values.next();
    switch (next.type) {
      case 'value': {
        const read = yield* readJson(this.#table, next.text, this.#server.elementsMax);
        return read.ok ? { type: 'request', message: read.value } : refused(statusCode.invalidArgument, read.error);
      }
      case 'malformed':
        return refused(statusCode.invalidArgument, next.error);
      case 'tooLarge':
        return refused(statusCode.resourceExhausted, `a request may have at most ${this.#bytesMax} bytes of JSON`);
      case 'incomplete':
        return null;
      case 'end':
        return next;
    }
  }

  #account(held: number): void {
    this.#server.heldBytes += held - this.#held;
    this.#held = held;
  }
}

function refused(code: RpcError['code'], message: string): NextRequest {
  return { type: 'refused', error: { code, message } };
}
