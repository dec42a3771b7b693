/** A request to the gateway that becomes a call with a stream of responses. Each response is a line of the body. */

import { type RpcError, statusCode } from '../../grpc/status.ts';
import { JsonPrinter, quoteForHtml } from '../../proto/json-printer.ts';
import type { AnyMessageCodec } from '../../proto/table.ts';
import { type LocalPeer, LocalStreamCall } from '../grpc/local-call.ts';
import type { MethodCounters } from '../grpc/method-table.ts';
import type { StreamHandler } from '../grpc/stream-call.ts';
import { type ExchangeListener, type Headers, respond } from './exchange.ts';
import { errorAnswerOf, errorHeaders, errorLineOf, httpStatusOf, messageHeaders } from './gateway-answer.ts';
import type { GatewayCall } from './gateway-call.ts';
import { inOnePiece, JsonBody, printedBetween } from './json-body.ts';
import type { NextRequest } from './requests.ts';

export class StreamGateway implements ExchangeListener, LocalPeer {
  readonly #gateway: GatewayCall;
  readonly #counters: MethodCounters;
  readonly #response: AnyMessageCodec;
  readonly #handler: StreamHandler;
  readonly #body: JsonBody;
  #call: LocalStreamCall | null = null;
  /** Whether the headers of the response were sent. */
  #hasBegun = false;
  /** Whether no more requests are wanted. */
  #isFull = false;
  #isReading = false;

  constructor(gateway: GatewayCall, counters: MethodCounters, response: AnyMessageCodec, handler: StreamHandler) {
    this.#gateway = gateway;
    this.#counters = counters;
    this.#response = response;
    this.#handler = handler;
    this.#body = new JsonBody(gateway.exchange, () => this.#call?.drained());
  }

  /** Begins a call that takes any number of requests. Without this, the call begins with its only request. */
  open(): LocalStreamCall {
    this.#call = new LocalStreamCall(this.#gateway.server, this.#counters, this.#gateway.head, this);
    this.#call.begin(this.#handler);
    return this.#call;
  }

  // --- The client's side ---

  data(bytes: Uint8Array): void {
    if (this.#isFull) return;
    this.#gateway.requests.push(bytes);
    this.#read();
  }

  finished(): void {
    this.#gateway.requests.finish();
    this.#read();
  }

  drained(): void {
    this.#body.drained();
    this.#call?.drained();
  }

  gone(): void {
    this.#body.drop();
    this.#refuseMore();
    this.#call?.cancel();
  }

  #read(): void {
    // A handler may pause and resume while it gets a request.
    if (this.#isReading) return;
    this.#isReading = true;
    while (!this.#isFull && this.#call?.isPaused !== true) {
      const next = this.#gateway.requests.next();
      if (next.type === 'incomplete') break;
      if (this.#call === null) this.#takeOnly(next);
      else this.#takeNext(this.#call, next);
    }
    if (this.#call?.isPaused === true && !this.#isFull) this.#gateway.exchange.pause();
    this.#isReading = false;
  }

  #takeOnly(next: Exclude<NextRequest, { type: 'incomplete' }>): void {
    this.#refuseMore();
    if (next.type === 'refused') {
      respond(this.#gateway.exchange, errorAnswerOf(next.error), this.#gateway.common);
      return;
    }
    const call = this.open();
    // An empty body stands for an empty message.
    call.send(next.type === 'request' ? next.message : new Uint8Array(0));
    call.halfClose();
  }

  #takeNext(call: LocalStreamCall, next: Exclude<NextRequest, { type: 'incomplete' }>): void {
    if (next.type === 'request') {
      call.send(next.message);
      return;
    }
    this.#refuseMore();
    // As in etcd, malformed JSON ends the requests, and the client is not told why.
    if (next.type === 'refused' && next.error.code === statusCode.resourceExhausted) call.abort(next.error);
    else call.halfClose();
  }

  #refuseMore(): void {
    this.#isFull = true;
    this.#gateway.requests.close();
  }

  // --- The handler's side ---

  get queuedBytes(): number {
    return this.#body.queuedBytes;
  }

  message(message: Uint8Array): void {
    this.#begin(200, messageHeaders);
    const printer = new JsonPrinter(this.#response, message, quoteForHtml);
    // Clients such as etcd3gw parse each chunk on its own.
    this.#body.write(inOnePiece(printedBetween('{"result":', printer, '}\n')), message.length);
  }

  ended(error: RpcError | null): void {
    this.#refuseMore();
    if (error === null) this.#begin(200, {});
    else this.#begin(httpStatusOf(error), errorHeaders);
    this.#body.end(error === null ? '' : errorLineOf(error));
    // The rest of the request is read and ignored, so that the connection can serve another one.
    this.#gateway.exchange.resume();
  }

  resumed(): void {
    this.#gateway.exchange.resume();
    this.#read();
  }

  #begin(status: number, headers: Headers): void {
    if (this.#hasBegun) return;
    this.#hasBegun = true;
    this.#gateway.exchange.begin(status, { ...this.#gateway.common, ...headers });
  }
}
