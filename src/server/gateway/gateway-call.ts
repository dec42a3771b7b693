/** A request to the gateway on its way to a handler, and the ways in which it ends without the handler's answer. */
import { type RpcError, statusCode } from '../../etcd/grpc/status.ts';
import type { AnyMessageCodec } from '../../etcd/proto/table.ts';
import type { Deadline } from '../grpc/deadline.ts';
import type { LocalHead } from '../grpc/local-call.ts';
import type { MethodCounters } from '../grpc/method-table.ts';
import type { GrpcServer } from '../grpc/server.ts';
import { type Exchange, type ExchangeListener, type Headers, respond } from './exchange.ts';
import { errorAnswerOf } from './gateway-answer.ts';
import { type NextRequest, Requests, type RequestTaker } from './requests.ts';

export interface CallParts {
  readonly exchange: Exchange;
  /** Headers that every answer gets. */
  readonly common: Headers;
  readonly server: GrpcServer;
  readonly head: LocalHead;
  readonly counters: MethodCounters;
  readonly request: AnyMessageCodec;
  readonly response: AnyMessageCodec;
}

/**
 * A client that has closed its side of the connection may still read, or may be gone: TCP does not tell. etcd cancels its call at once.
 * Here the call gets this long for its answer, unless it waits for other clients. A client that is gone must not get a lock.
 */
const halfClosedMsMax = 1000;
const waitingForOthers: ReadonlySet<string> = new Set([
  '/etcdserverpb.Watch/Watch',
  '/v3lockpb.Lock/Lock',
  '/v3electionpb.Election/Campaign',
  '/v3electionpb.Election/Observe',
]);

const cancelled: RpcError = { code: statusCode.canceled, message: 'context canceled' };

export abstract class GatewayCall implements ExchangeListener, RequestTaker {
  protected readonly parts: CallParts;
  protected readonly requests: Requests;
  #deadline: Deadline | null = null;

  constructor(parts: CallParts) {
    this.parts = parts;
    this.requests = new Requests(parts.request, parts.server, parts.exchange, this);
    parts.server.gatewayCalls.add(this);
  }

  abstract readonly isPaused: boolean;
  abstract take(next: NextRequest): void;
  abstract drained(): void;
  abstract gone(): void;
  /** Answers with an error, and tells the handler that the call is over. */
  abstract abort(error: RpcError): void;

  data(bytes: Uint8Array): void {
    this.requests.push(bytes);
  }

  finished(): void {
    this.requests.finish();
  }

  halfClosed(): void {
    const { server, head } = this.parts;
    if (!server.gatewayCalls.has(this)) return;
    if (waitingForOthers.has(head.method)) this.abort(cancelled);
    else this.#deadline = server.expect({ onExpire: () => this.abort(cancelled) }, halfClosedMsMax);
  }

  /** Must be called when the answer is decided, or the client has gone. */
  protected close(): void {
    const { server } = this.parts;
    this.requests.close();
    server.gatewayCalls.delete(this);
    if (this.#deadline !== null) server.deadlines.remove(this.#deadline);
  }

  /** Sends an error as the whole answer. */
  protected refuse(error: RpcError): void {
    this.close();
    respond(this.parts.exchange, errorAnswerOf(error), this.parts.common);
  }
}
