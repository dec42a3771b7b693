/** A request to the gateway that becomes a call with one response. */
import type { Result } from '../../base/result.ts';
import { type RpcError, statusCode } from '../../etcd/grpc/status.ts';
import { JsonPrinter } from '../../etcd/proto/json-printer.ts';
import type { Deadline } from '../grpc/deadline.ts';
import { LocalUnaryCall } from '../grpc/local-call.ts';
import type { UnaryHandler } from '../grpc/unary-call.ts';
import { respond } from './exchange.ts';
import { messageHeaders } from './gateway-answer.ts';
import { type CallParts, GatewayCall } from './gateway-call.ts';
import { JsonBody, printedBetween } from './json-body.ts';
import type { NextRequest } from './requests.ts';

/** How long a client may take to send its request. */
const requestTimeoutMs = 300_000;

const tooSlow: RpcError = {
  code: statusCode.deadlineExceeded,
  message: `the request was not complete after ${requestTimeoutMs / 1000} seconds`,
};

export class UnaryGateway extends GatewayCall {
  readonly isPaused = false;
  readonly #handler: UnaryHandler;
  /** Limits the time until the request is complete. */
  readonly #deadline: Deadline;
  #call: LocalUnaryCall | null = null;
  readonly #body: JsonBody;

  constructor(parts: CallParts, handler: UnaryHandler) {
    super(parts);
    this.#handler = handler;
    this.#body = new JsonBody(parts.exchange);
    this.#deadline = parts.server.expect({ onExpire: () => this.refuse(tooSlow) }, requestTimeoutMs);
  }

  take(next: NextRequest): void {
    if (next.type === 'refused') {
      this.refuse(next.error);
      return;
    }
    const { server, counters, head } = this.parts;
    // What follows the request is ignored, as in etcd.
    this.requests.close();
    server.deadlines.remove(this.#deadline);
    this.#call = new LocalUnaryCall(server, counters, head, (outcome) => this.#answer(outcome));
    // An empty body stands for an empty message.
    this.#call.begin(this.#handler, next.type === 'request' ? next.message : new Uint8Array(0));
  }

  drained(): void {
    this.#body.drained();
  }

  gone(): void {
    this.close();
    this.#call?.cancel();
    this.#body.drop();
  }

  abort(error: RpcError): void {
    if (this.#call === null) this.refuse(error);
    else this.#call.abort(error);
  }

  protected override close(): void {
    super.close();
    this.parts.server.deadlines.remove(this.#deadline);
  }

  #answer(outcome: Result<readonly Uint8Array[], RpcError>): void {
    if (!outcome.ok) {
      this.refuse(outcome.error);
      return;
    }
    this.close();
    const { exchange, common, response } = this.parts;
    const [first, ...others] = outcome.value;
    const message = first === undefined || others.length > 0 ? Buffer.concat(outcome.value) : first;
    const pieces = printedBetween('', new JsonPrinter(response, message), '');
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
}
