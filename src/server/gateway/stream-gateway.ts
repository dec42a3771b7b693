/** A request to the gateway that becomes a call with a stream of responses. Each response is a line of the body. */

import { type RpcError, statusCode } from '../../etcd/grpc/status.ts';
import { JsonPrinter, quoteForHtml } from '../../etcd/proto/json-printer.ts';
import { type LocalPeer, LocalStreamCall } from '../grpc/local-call.ts';
import type { StreamHandler } from '../grpc/stream-call.ts';
import type { Headers } from './exchange.ts';
import { errorHeaders, errorLineOf, httpStatusOf, messageHeaders } from './gateway-answer.ts';
import { type CallParts, GatewayCall } from './gateway-call.ts';
import { inOnePiece, JsonBody, printedBetween } from './json-body.ts';
import type { NextRequest } from './requests.ts';

export class StreamGateway extends GatewayCall implements LocalPeer {
  readonly #handler: StreamHandler;
  readonly #body: JsonBody;
  #call: LocalStreamCall | null = null;
  /** Whether the headers of the response were sent. */
  #hasBegun = false;

  constructor(parts: CallParts, handler: StreamHandler) {
    super(parts);
    this.#handler = handler;
    this.#body = new JsonBody(parts.exchange, () => this.#call?.drained());
  }

  /** Begins a call that takes any number of requests. Without this, the call begins with its only request. */
  open(): LocalStreamCall {
    const { server, counters, head } = this.parts;
    this.#call = new LocalStreamCall(server, counters, head, this);
    this.#call.begin(this.#handler);
    return this.#call;
  }

  // --- The client's side ---

  get isPaused(): boolean {
    return this.#call?.isPaused === true;
  }

  take(next: NextRequest): void {
    const call = this.#call;
    if (call === null) this.#takeOnly(next);
    else if (next.type === 'request') call.send(next.message);
    else if (next.type === 'refused' && next.error.code === statusCode.resourceExhausted) call.abort(next.error);
    // As in etcd, malformed JSON ends the requests, and the client is not told why.
    else call.halfClose();
  }

  drained(): void {
    this.#body.drained();
    this.#call?.drained();
  }

  gone(): void {
    this.#body.drop();
    this.close();
    this.#call?.cancel();
  }

  abort(error: RpcError): void {
    if (this.#call === null) this.refuse(error);
    else this.#call.abort(error);
  }

  #takeOnly(next: NextRequest): void {
    if (next.type === 'refused') {
      this.refuse(next.error);
      return;
    }
    this.requests.close();
    const call = this.open();
    // An empty body stands for an empty message.
    call.send(next.type === 'request' ? next.message : new Uint8Array(0));
    call.halfClose();
  }

  // --- The handler's side ---

  get queuedBytes(): number {
    return this.#body.queuedBytes;
  }

  message(message: Uint8Array): void {
    this.#begin(200, messageHeaders);
    const printer = new JsonPrinter(this.parts.response, message, quoteForHtml);
    // Clients such as etcd3gw parse each chunk on its own.
    this.#body.write(inOnePiece(printedBetween('{"result":', printer, '}\n')), message.length);
  }

  ended(error: RpcError | null): void {
    this.close();
    if (error === null) this.#begin(200, {});
    else this.#begin(httpStatusOf(error), errorHeaders);
    this.#body.end(error === null ? '' : errorLineOf(error));
  }

  resumed(): void {
    this.requests.read();
  }

  #begin(status: number, headers: Headers): void {
    if (this.#hasBegun) return;
    this.#hasBegun = true;
    this.parts.exchange.begin(status, { ...this.parts.common, ...headers });
  }
}
