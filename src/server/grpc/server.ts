/** The gRPC server. It finds the method of each request from an HTTP/2 connection by its path, and creates a call object. */
import type { Clock, Timer } from '../../base/ports.ts';
import { type RpcError, statusCode } from '../../etcd/grpc/status.ts';
import { systemClock } from '../http2/clock.ts';
import { type ConnectionOptions, defaultConnectionOptions } from '../http2/connection-host.ts';
import type { HeaderList } from '../http2/hpack-decoder.ts';
import { ServerStream, type StreamConnection } from '../http2/stream.ts';
import { TurnShare } from '../http2/turn-share.ts';
import type { CallServer } from './call.ts';
import { defaultElementsMax } from './crowded-request.ts';
import { Deadline, DeadlineWheel, type Expiring, tickMs } from './deadline.ts';
import { type Method, MethodTable, type StreamTraits } from './method-table.ts';
import { type Refusal, RequestHead } from './request-head.ts';
import { errorTrailers, trailersOnly } from './response.ts';
import { type StreamHandler, StreamServerCall } from './stream-call.ts';
import { type UnaryHandler, UnaryServerCall } from './unary-call.ts';

export type { CallContext } from './call.ts';
export type { StreamCall, StreamHandler } from './stream-call.ts';
export type { UnaryCall, UnaryHandler } from './unary-call.ts';

export interface GrpcServerOptions {
  /** The largest decompressed request message in bytes. Larger ones fail with RESOURCE_EXHAUSTED. */
  readonly maxRecvBytes: number;
  /** The options of each connection. */
  readonly connection: ConnectionOptions;
  readonly clock: Clock;
}

/** Options that differ from etcd's defaults. */
export interface GrpcServerChoices {
  readonly maxRecvBytes?: number;
  readonly elementsMax?: number;
  readonly connection?: Partial<ConnectionOptions>;
  readonly clock?: Clock;
}

/** etcd's default: 1.5 MiB for requests, and 512 KiB for what surrounds them. */
const defaultMaxRecvBytes = 2_097_152;

/** etcd's gateway is a client of its gRPC server, and this is how it sees that server stop. */
const serverGone: RpcError = { code: statusCode.unavailable, message: 'error reading from server: EOF' };

export class GrpcServer implements CallServer {
  readonly options: GrpcServerOptions;
  readonly maxRecvBytes: number;
  readonly elementsMax: number;
  readonly deadlines: DeadlineWheel;
  receivedBytes = 0;
  sentBytes = 0;
  heldBytes = 0;
  /** The requests to the JSON gateway that have no answer yet, or an unfinished stream of them. */
  readonly gatewayCalls = new Set<{ abort(error: RpcError): void }>();
  /** The time for reading their JSON. */
  readonly gatewayShare: TurnShare;
  readonly #methods = new MethodTable<UnaryHandler, StreamHandler>();
  #wheelTimer: Timer | null = null;

  /** Options that are not given are as in etcd. */
  constructor(options: GrpcServerChoices = {}) {
    const { maxRecvBytes = defaultMaxRecvBytes, connection = {}, clock = systemClock } = options;
    this.options = { maxRecvBytes, connection: { ...defaultConnectionOptions, ...connection }, clock };
    this.maxRecvBytes = maxRecvBytes;
    this.elementsMax = options.elementsMax ?? defaultElementsMax;
    this.deadlines = new DeadlineWheel(clock.monotonicMs());
    this.gatewayShare = new TurnShare(clock);
  }

  /** Adds a unary method. `fullMethod` has the form "/package.Service/Method". */
  addUnary(fullMethod: string, handler: UnaryHandler): void {
    this.#methods.add(fullMethod, { type: 'unary', call: handler });
  }

  addStream(fullMethod: string, handler: StreamHandler, traits?: StreamTraits): void {
    this.#methods.add(fullMethod, { type: 'stream', call: handler }, traits);
  }

  /** Returns a method by its path, for calls from within the process. */
  find(path: string): Method<UnaryHandler, StreamHandler> | undefined {
    return this.#methods.find(path);
  }

  /** Returns all methods with their counters. */
  methods(): IterableIterator<Method<UnaryHandler, StreamHandler>> {
    return this.#methods.all();
  }

  /** Whether any call is in progress that ends by itself, including calls from within the process. */
  get isAnswering(): boolean {
    for (const { endsByItself, counters } of this.#methods.all()) if (endsByItself && counters.open > 0) return true;
    return false;
  }

  /** Whether any call is in progress, streams included. */
  get hasCalls(): boolean {
    return [...this.#methods.all()].some(({ counters }) => counters.open > 0);
  }

  /** Ends the calls of the gateway with an error, so that their HTTP answers are complete. */
  endGatewayCalls(): void {
    for (const call of this.gatewayCalls) call.abort(serverGone);
  }

  /** Creates the call of a request. Called by HTTP/2 connections. */
  open(connection: StreamConnection, id: number, headers: HeaderList): ServerStream {
    const head = this.#head(headers);
    if (head.refusal !== null) return new RefusedCall(connection, id, head.refusal, head.subtype);
    const method = this.#methods.find(head.path);
    if (method === undefined) {
      return new RefusedCall(connection, id, { httpStatus: 200, error: this.#methods.explainMissing(head.path) }, '');
    }
    const { handler, counters } = method;
    return handler.type === 'unary'
      ? new UnaryServerCall(connection, id, head, this, counters, handler.call)
      : new StreamServerCall(connection, id, head, this, counters, handler.call);
  }

  #head(headers: HeaderList): RequestHead {
    if (headers.memo instanceof RequestHead) return headers.memo;
    const head = new RequestHead(headers, this.#explain);
    headers.memo = head;
    return head;
  }

  readonly #explain = (path: string): RpcError | null =>
    this.#methods.find(path) === undefined ? this.#methods.explainMissing(path) : null;

  /** Called by calls: see CallServer. */
  expect(call: Expiring, timeoutMs: number): Deadline {
    const { clock } = this.options;
    const nowMs = clock.monotonicMs();
    if (this.#wheelTimer === null) {
      // The wheel does not turn while it is empty, so it must catch up first.
      this.deadlines.advance(nowMs);
      this.#wheelTimer = clock.every(tickMs, () => this.#turnWheel());
    }
    const deadline = new Deadline(call, nowMs + timeoutMs);
    this.deadlines.add(deadline);
    return deadline;
  }

  #turnWheel(): void {
    this.deadlines.advance(this.options.clock.monotonicMs());
    if (this.deadlines.count > 0) return;
    this.#wheelTimer?.cancel();
    this.#wheelTimer = null;
  }
}

/** A request that is refused because of its headers alone: it is not gRPC, has no known method, or is malformed. */
class RefusedCall extends ServerStream {
  readonly #refusal: Refusal;
  readonly #subtype: string;

  constructor(connection: StreamConnection, id: number, refusal: Refusal, subtype: string) {
    super(connection, id);
    this.#refusal = refusal;
    this.#subtype = subtype;
  }

  handleOpen(): void {
    const { httpStatus, error } = this.#refusal;
    this.connection.sendHeaders(this, trailersOnly(httpStatus, this.#subtype, errorTrailers(error)), true);
  }

  handleData(): void {}
  handleRemoteEnd(): void {}
  handleGone(): void {}
  handleDrain(): void {}
  handleUncongested(): void {}
}
