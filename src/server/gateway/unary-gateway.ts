/** A request to the gateway that becomes a call with one response. */
import type { Result } from '../../base/result.ts';
import { type RpcError, statusCode } from '../../grpc/status.ts';
import { JsonPrinter } from '../../proto/json-printer.ts';
import type { AnyMessageCodec } from '../../proto/table.ts';
import type { Deadline, Expiring } from '../grpc/deadline.ts';
import { LocalUnaryCall } from '../grpc/local-call.ts';
import type { MethodCounters } from '../grpc/method-table.ts';
import type { UnaryHandler } from '../grpc/unary-call.ts';
import { type ExchangeListener, respond } from './exchange.ts';
import { errorAnswerOf, messageHeaders } from './gateway-answer.ts';
import type { GatewayCall } from './gateway-call.ts';
import { JsonBody, printedBetween } from './json-body.ts';

/** How long a client may take to send its request. */
const requestTimeoutMs = 300_000;

const tooSlow: RpcError = {
  code: statusCode.deadlineExceeded,
  message: `the request was not complete after ${requestTimeoutMs / 1000} seconds`,
};

export class UnaryGateway implements ExchangeListener, Expiring {
  readonly #gateway: GatewayCall;
  readonly #counters: MethodCounters;
  readonly #response: AnyMessageCodec;
  readonly #handler: UnaryHandler;
  /** Limits the time until the request is complete. */
  readonly #deadline: Deadline;
  /** Whether the request is complete, or was refused. What follows it is ignored, as in etcd. */
  #isTaken = false;
  #call: LocalUnaryCall | null = null;
  readonly #body: JsonBody;

  constructor(gateway: GatewayCall, counters: MethodCounters, response: AnyMessageCodec, handler: UnaryHandler) {
    this.#gateway = gateway;
    this.#counters = counters;
    this.#response = response;
    this.#handler = handler;
    this.#body = new JsonBody(gateway.exchange);
    this.#deadline = gateway.server.expect(this, requestTimeoutMs);
  }

  data(bytes: Uint8Array): void {
    if (this.#isTaken) return;
    this.#gateway.requests.push(bytes);
    this.#read();
  }

  finished(): void {
    if (this.#isTaken) return;
    this.#gateway.requests.finish();
    this.#read();
  }

  drained(): void {
    this.#body.drained();
  }

  gone(): void {
    this.#take();
    this.#call?.cancel();
    this.#body.drop();
  }

  onExpire(): void {
    this.#take();
    this.#fail(tooSlow);
  }

  #read(): void {
    const next = this.#gateway.requests.next();
    if (next.type === 'incomplete') return;
    this.#take();
    if (next.type === 'refused') {
      this.#fail(next.error);
      return;
    }
    const { server, head } = this.#gateway;
    this.#call = new LocalUnaryCall(server, this.#counters, head, (outcome) => this.#answer(outcome));
    // An empty body stands for an empty message.
    this.#call.begin(this.#handler, next.type === 'request' ? next.message : new Uint8Array(0));
  }

  #take(): void {
    this.#isTaken = true;
    this.#gateway.requests.close();
    this.#gateway.server.deadlines.remove(this.#deadline);
  }

  #answer(outcome: Result<readonly Uint8Array[], RpcError>): void {
    if (!outcome.ok) {
      this.#fail(outcome.error);
      return;
    }
    const { exchange, common } = this.#gateway;
    const [first, ...others] = outcome.value;
    const message = first === undefined || others.length > 0 ? Buffer.concat(outcome.value) : first;
    const pieces = printedBetween('', new JsonPrinter(this.#response, message), '');
    const { value: body, done = false } = pieces.next();
    if (done && body.length <= exchange.announcedBytesMax) {
      respond(exchange, { status: 200, headers: messageHeaders, body: body.toString() }, common);
      return;
    }
    exchange.begin(200, { ...common, ...messageHeaders });
    exchange.write(body);
    if (!done) this.#body.write(pieces, message.length);
    this.#body.end('');
  }

  #fail(error: RpcError): void {
    respond(this.#gateway.exchange, errorAnswerOf(error), this.#gateway.common);
  }
}
